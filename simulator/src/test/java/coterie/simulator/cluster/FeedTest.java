package coterie.simulator.cluster;

import static coterie.simulator.cluster.ExpiringCluster.KEY;
import static coterie.simulator.cluster.ExpiringCluster.TIMEOUT_NANOS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.replication.Node;
import coterie.replication.api.BucketProperties;
import coterie.replication.api.FeedOutcome;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.TransactionOutcome;
import coterie.replication.api.TransactionRequest;
import coterie.replication.api.WriteOutcome;
import coterie.replication.membership.ProposalResult;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.Command;
import coterie.replication.strong.register.AcceptorRequest;
import coterie.replication.strong.register.Condition;
import coterie.replication.strong.transaction.TransactionCleanup;
import coterie.replication.transport.message.ConsensusMessage;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.RegisterReply;
import coterie.replication.transport.message.RegisterRequest;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.ChangeFilter;
import coterie.storage.Stamp;
import coterie.storage.table.ShardTable;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Each rule of the change feed in a scenario that passes, and fails with the rule's planted fault.
 */
@Tag("ci")
class FeedTest {
    private static final long RETENTION_MILLIS = 200_000;

    private final ExpiringCluster nodes = new ExpiringCluster(ExpiryFault.NONE);
    private FeedInterceptor wires = plant(FeedFault.NONE);
    private FeedFault fault = FeedFault.NONE;
    private int turn;

    private FeedInterceptor plant(FeedFault planted) {
        FeedInterceptor interceptor = new FeedInterceptor(nodes.cluster, planted);
        nodes.cluster.intercept(interceptor);
        return interceptor;
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @SuppressWarnings("JUnitMethodInvoked") // the same scenario must fail with the fault
    void aPlantedFaultIsFound(FeedFault planted) {
        fault = planted;
        wires = plant(planted);
        assertThatThrownBy(
                        () -> {
                            switch (planted) {
                                case WRITES_ONLY -> aWriteIsListedWithoutItsCoordinator();
                                case NO_RUNS -> aDirectoryFromBeforeTheRunIsReadFromItsStart();
                                case PAST_RUN_END -> aRestoredDirectoryIsReadFromWhereItsRunEnded();
                                case CURSOR_FIRST, NO_DEDUP, NO_BACKFILL ->
                                        aConsumerThatChangesNodesAfterEachPageGetsEachKeyOnce();
                                case NO_CONTEXT ->
                                        aWriteOnOneReplicaHoldsUpItsShardUntilItCanBeRead();
                                case UNSETTLED -> aVoteThatIsChosenLaterIsNotMissed();
                                case ANY_STAMP -> aReplicaThatMissedAWriteDoesNotHideIt();
                                case EARLY_COLLECTION ->
                                        tombstonesStayForTheFeedWithoutRepeatedSweeps();
                                case NO_410, ALWAYS_FRESH ->
                                        aConsumerThatCannotCatchUpInTimeMustStartAgain();
                                case IGNORES_SILENT, TRUSTS_INCOMPLETE ->
                                        nobodyCatchesUpWithoutAReplicaOfEachMajority();
                                case ANY_EPOCH -> aNodeInAnOlderEpochDoesNotCatchUp();
                                case REPLICA_STATE ->
                                        eventsDoNotGoBackWhenTheOnlyReplicaOfAWriteIsLost();
                                case NONE -> {}
                            }
                        })
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("the feed");
    }

    private void setFeed(long millis, long id) {
        Command set =
                new Command.SetBucket(KEY.bucket(), BucketProperties.DEFAULT.withFeed(millis, id));
        assertThat(
                        nodes.ask(listener ->
                                nodes.node(0).propose(set, TIMEOUT_NANOS, listener::accept)))
                .isInstanceOf(ProposalResult.Agreed.class);
        wires.hasFeed = true;
        nodes.pass(1_000);
    }

    private FeedConsumer consumer(boolean isStrong) {
        setFeed(RETENTION_MILLIS, 1);
        return new FeedConsumer(FeedConsumer.all(nodes.cluster, isStrong), fault);
    }

    private boolean poll(FeedConsumer consumer, int index, int limit) {
        Node node = nodes.node(index);
        return consumer.take(
                node,
                nodes.ask(listener ->
                        node.feeds().changes(consumer.request(node, limit, 0), listener::accept)));
    }

    /** Asks another node for each page. */
    private void catchUp(FeedConsumer consumer, int limit) {
        for (int pages = 0; !poll(consumer, turn++ % 4, limit); pages++) {
            assertThat(pages).as("pages").isLessThan(200);
            nodes.pass(20);
        }
    }

    private void assertCopy(FeedConsumer consumer, String... names) {
        catchUp(consumer, 100);
        assertThat(consumer.copy.getOrDefault(KEY, List.of()))
                .as("the feed's copy")
                .containsExactly(names);
    }

    private NodeId id(int node) {
        return nodes.machines.get(node).id();
    }

    private static Content value(String name) {
        return NamedValues.named(name, 0);
    }

    private void writeMany(int keys) {
        for (int i = 0; i < keys; i++) {
            PutRequest put =
                    new PutRequest(
                            Key.of(KEY.bucket(), ("key" + i).getBytes(UTF_8)),
                            value("v" + i),
                            null,
                            3,
                            ReplicaCount.Word.ALL,
                            Quorum.Kind.STRICT,
                            TIMEOUT_NANOS);
            assertThat(
                            nodes.ask(listener ->
                                    nodes.node(0).ordinaryKeys().put(put, listener::accept)))
                    .isInstanceOf(WriteOutcome.Written.class);
        }
    }

    /** Returns an action that restores the node's directory to its present state. */
    private Runnable copyOf(int node) {
        Machine machine = nodes.machines.get(node);
        List<SimulatedDisk> disks = machine.disks().copies();
        byte[] lives = machine.lives().found();
        return () -> {
            machine.crash();
            machine.putBack(disks, lives);
            machine.copyFiles();
            machine.start();
            nodes.pass(8_000);
        };
    }

    @Test
    void aConsumerThatChangesNodesAfterEachPageGetsEachKeyOnce() {
        writeMany(40);
        FeedConsumer consumer = consumer(false);
        catchUp(consumer, 3);
        assertThat(consumer.copy).as("the feed's copy").hasSize(40);
        assertThat(consumer.events).as("the feed's events").isEqualTo(40);
    }

    @Test
    void partsAndPrefixesDivideTheKeysAndNowSkipsThePast() {
        FeedConsumer late = consumer(false);
        writeMany(20);
        int partitions = nodes.cluster.partitioner().partitions();
        List<Key> keys = new ArrayList<>();
        for (int part = 0; part < 2; part++) {
            FeedConsumer half =
                    new FeedConsumer(
                            new ChangeFilter(
                                    KEY.bucket(),
                                    false,
                                    "key1".getBytes(UTF_8),
                                    part * partitions / 2,
                                    (part + 1) * partitions / 2),
                            fault);
            catchUp(half, 100);
            keys.addAll(half.copy.keySet());
        }
        assertThat(keys).hasSize(11).doesNotHaveDuplicates();
        late.skipsPast = true;
        catchUp(late, 100);
        nodes.put(0, value("new"), null, 3);
        assertCopy(late, "new");
        assertThat(late.events).isOne();
    }

    @Test
    void aWriteIsListedWithoutItsCoordinator() {
        FeedConsumer consumer = consumer(false);
        nodes.put(0, value("v"), null, 3);
        wires.loses =
                (from, _, message) -> from.equals(id(0)) && message instanceof PeerReply.ChangePage;
        assertCopy(consumer, "v");
    }

    @Test
    void aReplicaThatMissedAWriteDoesNotHideIt() {
        FeedConsumer consumer = consumer(false);
        CausalContext seen = nodes.put(0, value("old"), null, 3);
        assertCopy(consumer, "old");
        wires.loses =
                (_, to, message) -> to.equals(id(2)) && message instanceof WriteRequest.Replicate;
        nodes.put(0, value("new"), seen, 2);
        assertCopy(consumer, "new");
    }

    @Test
    void aWriteOnOneReplicaHoldsUpItsShardUntilItCanBeRead() {
        FeedConsumer consumer = consumer(false);
        wires.loses =
                (from, _, message) ->
                        from.equals(id(0))
                                && (message instanceof WriteRequest.Replicate
                                        || message instanceof PeerReply.ReadReply);
        nodes.put(0, value("v"), null, 1);
        assertThat(poll(consumer, 3, 100)).as("the feed has caught up").isFalse();
        wires.loses = (_, _, _) -> false;
        assertCopy(consumer, "v");
    }

    @Test
    void aVoteThatIsChosenLaterIsNotMissed() {
        FeedConsumer consumer = consumer(true);
        nodes.putStrong(0, value("old"));
        nodes.pass(100);
        assertCopy(consumer, "old");
        List<Runnable> delayed = new ArrayList<>();
        wires.loses =
                (from, to, message) ->
                        from.equals(id(0))
                                && message instanceof RegisterRequest.Ask ask
                                && ask.request() instanceof AcceptorRequest.Accept
                                && delayed.add(() ->
                                        Objects.requireNonNull(nodes.cluster.machine(to).process())
                                                .node()
                                                .peerListener()
                                                .received(from, message));
        nodes.node(0)
                .strongKeys()
                .strong(
                        new StrongRequest(
                                KEY,
                                new StrongRequest.Change(Condition.Always.ALWAYS, value("new")),
                                null,
                                TIMEOUT_NANOS),
                        _ -> {});
        nodes.pass(30);
        Node other = nodes.node(1);
        var _ =
                other.feeds()
                        .changes(
                                consumer.request(other, 100, 0),
                                outcome -> consumer.take(other, outcome));
        nodes.pass(150);
        wires.loses = (_, _, _) -> false;
        delayed.forEach(Runnable::run);
        nodes.pass(3_000);
        assertCopy(consumer, "new");
    }

    @Test
    void aRestoredDirectoryIsReadFromWhereItsRunEnded() {
        FeedConsumer consumer = consumer(false);
        CausalContext seen = nodes.put(0, value("first"), null, 3);
        readAfter(copyOf(0), consumer, seen);
    }

    @Test
    void aDirectoryFromBeforeTheRunIsReadFromItsStart() {
        FeedConsumer consumer = consumer(false);
        readAfter(copyOf(0), consumer, CausalContext.EMPTY);
    }

    private void readAfter(Runnable restore, FeedConsumer consumer, CausalContext first) {
        CausalContext seen = first;
        for (int i = 0; i < 10; i++) {
            seen = nodes.put(0, value("v" + i), seen, 3);
        }
        assertCopy(consumer, "v9");
        restore.run();
        nodes.repair();
        wires.loses =
                (from, _, message) ->
                        from.equals(id(0)) && message instanceof WriteRequest.Replicate;
        nodes.put(0, value("last"), seen, 1);
        wires.loses = (_, _, _) -> false;
        assertCopy(consumer, "last");
    }

    @Test
    void nobodyCatchesUpWithoutAReplicaOfEachMajority() {
        FeedConsumer consumer = consumer(false);
        Runnable restore = copyOf(0);
        wires.loses =
                (_, to, message) -> to.equals(id(2)) && message instanceof WriteRequest.Replicate;
        nodes.put(0, value("v"), null, 2);
        wires.loses =
                (from, _, message) ->
                        from.equals(id(1))
                                && (message instanceof PeerReply.ChangePage
                                        || message instanceof RepairReply
                                        || message instanceof RepairRequest);
        restore.run();
        poll(consumer, 3, 100);
        assertThat(poll(consumer, 3, 100)).as("the feed has caught up").isFalse();
        wires.loses = (_, _, _) -> false;
        assertCopy(consumer, "v");
    }

    @Test
    void aNodeInAnOlderEpochDoesNotCatchUp() {
        FeedConsumer consumer = consumer(false);
        catchUp(consumer, 100);
        wires.loses = (_, to, message) -> to.equals(id(3)) && message instanceof ConsensusMessage;
        Command next =
                new Command.SetLease(
                        2 * nodes.node(0).agreed().lease().heldNanos(), nodes.node(0).adopted());
        nodes.ask(listener -> nodes.node(0).propose(next, TIMEOUT_NANOS, listener::accept));
        nodes.pass(50);
        assertThat(nodes.node(3).adopted()).isLessThan(nodes.node(0).adopted());
        assertThat(poll(consumer, 3, 100)).as("the feed has caught up").isFalse();
    }

    @Test
    void eventsDoNotGoBackWhenTheOnlyReplicaOfAWriteIsLost() {
        FeedConsumer consumer = consumer(false);
        CausalContext seen = nodes.put(0, value("old"), null, 3);
        assertCopy(consumer, "old");
        wires.loses = (_, _, message) -> message instanceof WriteRequest.Replicate;
        nodes.put(0, value("new"), seen, 1);
        poll(consumer, 3, 100);
        nodes.machines.get(0).crash();
        wires.loses = (_, _, _) -> false;
        nodes.put(1, value("other"), null, 2);
        poll(consumer, 3, 100);
        assertThat(consumer.copy.get(KEY)).contains("other");
        assertThat(consumer.returned).as("the feed's returned values").isEmpty();
    }

    private void repairFor(int seconds, Runnable meanwhile) {
        for (int i = 0; i < seconds / 10; i++) {
            nodes.repair();
            meanwhile.run();
        }
    }

    @Test
    void tombstonesStayForTheFeedWithoutRepeatedSweeps() {
        FeedConsumer ordinary = consumer(false);
        FeedConsumer strong = consumer(true);
        CausalContext seen = nodes.put(0, value("v"), null, 3);
        nodes.putStrong(0, value("s"));
        assertCopy(ordinary, "v");
        assertCopy(strong, "s");
        nodes.put(0, Tombstone.TOMBSTONE, seen, 3);
        nodes.strong(0, new StrongRequest.Change(Condition.Always.ALWAYS, Tombstone.TOMBSTONE));
        repairFor(20, () -> {});
        int scans = wires.cellScans;
        repairFor(150, () -> {});
        assertThat(wires.cellScans).isEqualTo(scans);
        assertCopy(ordinary);
        assertCopy(strong);
        assertThat(ordinary.restarts + strong.restarts).isZero();
        repairFor(120, () -> {});
        assertThat(nodes.rows(ShardTable.RECORDS) + nodes.rows(ShardTable.CELL_LISTING)).isZero();
    }

    @Test
    void aConsumerThatCannotCatchUpInTimeMustStartAgain() {
        FeedConsumer consumer = consumer(false);
        CausalContext seen = nodes.put(0, value("v"), null, 3);
        assertCopy(consumer, "v");
        nodes.put(0, Tombstone.TOMBSTONE, seen, 3);
        wires.loses = (_, _, message) -> message instanceof PeerReply.ChangePage;
        repairFor(260, () -> poll(consumer, 3, 100));
        wires.loses = (_, _, _) -> false;
        assertCopy(consumer);
    }

    @Test
    void cursorsSurviveOtherPropertiesButNoOtherRetentionAndTheIndexGoesWithTheFeed() {
        writeMany(5);
        assertThat(nodes.rows(ShardTable.CHANGES) + wires.feedMessages).isZero();
        FeedConsumer consumer = consumer(false);
        catchUp(consumer, 100);
        setFeed(RETENTION_MILLIS, 2);
        catchUp(consumer, 100);
        assertThat(consumer.restarts).isZero();
        setFeed(2 * RETENTION_MILLIS, 3);
        catchUp(consumer, 100);
        assertThat(consumer.restarts).isOne();
        assertThat(consumer.copy).hasSize(5);
        setFeed(0, 0);
        nodes.pass(5_000);
        Node node = nodes.node(3);
        assertThat(
                        nodes.ask(listener ->
                                node.feeds()
                                        .changes(consumer.request(node, 1, 0), listener::accept)))
                .isEqualTo(FeedOutcome.Rejection.NO_FEED);
        assertThat(nodes.rows(ShardTable.CHANGES))
                .as("only the runs")
                .isLessThanOrEqualTo(nodes.machines.stream().mapToInt(Machine::shards).sum());
    }

    @Test
    void waitingConsumersAndWatchersAreWokenByAWriteAndSendNothingMeanwhile() {
        FeedConsumer consumer = consumer(false);
        Node node = nodes.node(3);
        int[] signals = {0};
        var _ = node.feeds().watch(KEY, false, null, 50_000 * Scenario.MILLIS, () -> signals[0]++);
        nodes.pass(500);
        int sent = wires.feedMessages;
        signals[0] = 0;
        nodes.pass(20_000);
        assertThat(wires.feedMessages + signals[0]).isEqualTo(sent);
        var _ =
                node.feeds()
                        .changes(
                                consumer.request(node, 100, 30_000),
                                outcome -> consumer.take(node, outcome));
        nodes.pass(6_000);
        nodes.put(0, value("v"), null, 3);
        nodes.pass(100);
        assertThat(signals[0]).isEqualTo(3);
        assertThat(consumer.copy).containsOnlyKeys(KEY);
    }

    @Test
    void aWatchSignalsOnlyForReplicasThatDifferFromWhatWasRead() {
        int[] signals = {0, 0};
        nodes.pass(500);
        var _ =
                nodes.node(3)
                        .feeds()
                        .watch(
                                KEY,
                                false,
                                Stamp.NONE,
                                50_000 * Scenario.MILLIS,
                                () -> signals[0]++);
        nodes.pass(500);
        assertThat(signals[0]).isZero();

        nodes.put(0, value("v"), null, 3);
        var _ =
                nodes.node(3)
                        .feeds()
                        .watch(
                                KEY,
                                false,
                                Stamp.NONE,
                                50_000 * Scenario.MILLIS,
                                () -> signals[1]++);
        nodes.pass(500);

        assertThat(signals).containsExactly(3, 3);
    }

    /** Starts a transaction on node 3, which learns of its intent only when the result is run. */
    private Runnable openTransaction(List<Object> outcomes) {
        List<Runnable> delayed = new ArrayList<>();
        Set<Long> intents = new HashSet<>();
        wires.loses =
                (from, _, message) -> {
                    if (message instanceof RegisterRequest.Propose step && from.equals(id(3))) {
                        if (step.action() instanceof StrongRequest.Intend) {
                            intents.add(step.id());
                        }
                        return step.action() instanceof StrongRequest.Resolve;
                    }
                    return message instanceof RegisterReply.ProposeReply reply
                            && intents.contains(reply.id())
                            && delayed.add(
                                    () -> nodes.node(3).peerListener().received(from, message));
                };
        TransactionRequest.Part part =
                new TransactionRequest.Part(KEY, Condition.Always.ALWAYS, value("new"));
        nodes.node(3)
                .strongKeys()
                .transact(
                        new TransactionRequest("t", List.of(part), null, TIMEOUT_NANOS),
                        outcomes::add);
        nodes.pass(200);
        assertThat(delayed).hasSize(1);
        return delayed.getFirst();
    }

    @Test
    void aTransactionThatCommitsAfterItsIntentWasReadReachesFeedsAndWatches() {
        FeedConsumer consumer = consumer(true);
        List<Object> outcomes = new ArrayList<>();
        Runnable commit = openTransaction(outcomes);
        Node node = nodes.node(1);
        int[] signals = {0};
        var _ = node.feeds().watch(KEY, true, null, 50_000 * Scenario.MILLIS, () -> signals[0]++);
        var _ =
                node.feeds()
                        .changes(consumer.request(node, 100, 0), page -> consumer.take(node, page));
        nodes.pass(200);
        signals[0] = 0;
        commit.run();
        nodes.pass(200);
        assertThat(outcomes).singleElement().isInstanceOf(TransactionOutcome.Committed.class);
        assertCopy(consumer, "new");

        nodes.machines.get(3).crash();
        nodes.pass(TransactionCleanup.LEFT_MILLIS + 2_000);
        assertThat(signals[0]).isPositive();
    }

    @Test
    void noCaughtUpPageLacksACommittedTransactionHoweverItsStepsAreDelayed() {
        FeedConsumer consumer = consumer(true);
        SplittableRandom random = new SplittableRandom(1);
        wires.loses =
                (from, to, message) -> {
                    if (!(message instanceof RegisterRequest.Propose)) {
                        return false;
                    }
                    Node receiver =
                            Objects.requireNonNull(nodes.cluster.machine(to).process()).node();
                    nodes.cluster
                            .schedule()
                            .after(
                                    random.nextLong(100 * Scenario.MILLIS),
                                    "a slow step",
                                    () -> receiver.peerListener().received(from, message));
                    return true;
                };
        for (int i = 0; i < 12; i++) {
            String name = "t" + i;
            List<TransactionRequest.Part> parts =
                    Stream.of("a", "b", "c")
                            .map(key -> Key.of(KEY.bucket(), key.getBytes(UTF_8)))
                            .map(key ->
                                    new TransactionRequest.Part(
                                            key, Condition.Always.ALWAYS, value(name)))
                            .toList();
            List<Object> outcomes = new ArrayList<>();
            nodes.node(i % 4)
                    .strongKeys()
                    .transact(
                            new TransactionRequest(name, parts, null, TIMEOUT_NANOS),
                            outcomes::add);
            while (outcomes.isEmpty()) {
                poll(consumer, random.nextInt(4), 100);
            }
            assertThat(outcomes).singleElement().isInstanceOf(TransactionOutcome.Committed.class);
            catchUp(consumer, 100);
            assertThat(consumer.copy.values()).hasSize(3).containsOnly(List.of(name));
        }
        assertThat(consumer.returned).isEmpty();
    }

    @Test
    void aTransactionWhoseCoordinatorDiedDoesNotHoldUpTheFeed() {
        FeedConsumer consumer = consumer(true);
        nodes.putStrong(0, value("old"));
        var _ = openTransaction(new ArrayList<>());
        nodes.machines.get(3).crash();
        nodes.pass(200);
        assertThat(poll(consumer, 1, 100)).isTrue();
        assertThat(consumer.copy.get(KEY)).containsExactly("old");
    }

    @Test
    void aCancelledWatchLeavesNothingWaitingAtTheReplicas() {
        Runnable cancel =
                nodes.node(3)
                        .feeds()
                        .watch(KEY, false, Stamp.NONE, 50_000 * Scenario.MILLIS, () -> {});
        nodes.pass(100);
        cancel.run();
        nodes.pass(100);
        List<NodeId> woken = new ArrayList<>();
        wires.loses = (from, _, message) -> message instanceof PeerReply.Stamped && woken.add(from);
        nodes.put(0, value("v"), null, 3);
        nodes.pass(100);
        assertThat(woken).isEmpty();
    }

    @Test
    void aLongerRetentionKeepsValidCursorsButRevivesNoExpiredOne() {
        setFeed(5_000, 1);
        FeedConsumer expired = new FeedConsumer(FeedConsumer.all(nodes.cluster, false), fault);
        FeedConsumer away = new FeedConsumer(expired.filter, fault);
        catchUp(expired, 100);
        nodes.pass(6_000);
        catchUp(away, 100);
        Node node = nodes.node(0);
        Command upgrade = new Command.Upgrade(ClusterVersion.V0_4, node.adopted());
        nodes.ask(listener -> node.propose(upgrade, TIMEOUT_NANOS, listener::accept));
        for (long millis : List.of(60_000L, 60_000L, 90_000L)) {
            Command raise =
                    new Command.SetBucket(
                            KEY.bucket(),
                            BucketProperties.DEFAULT.withFeed(millis, 3),
                            false,
                            node.clusterMillis());
            nodes.ask(listener -> node.propose(raise, TIMEOUT_NANOS, listener::accept));
        }
        nodes.pass(6_000);
        catchUp(away, 100);
        catchUp(expired, 100);
        assertThat(List.of(away.restarts, expired.restarts)).containsExactly(0, 1);
    }
}
