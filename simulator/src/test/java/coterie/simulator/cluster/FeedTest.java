package coterie.simulator.cluster;

import static coterie.simulator.cluster.FourNodeCluster.KEY;
import static coterie.simulator.cluster.FourNodeCluster.TIMEOUT_NANOS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import coterie.cluster.api.FeedOutcome;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.message.ConsensusMessage;
import coterie.cluster.metadata.Command;
import coterie.cluster.register.Condition;
import coterie.features.feed.FeedPeerRequest;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.register.RegisterReply;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.transaction.TransactionCleanup;
import coterie.node.Node;
import coterie.replication.repair.RepairReply;
import coterie.replication.repair.RepairRequest;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.check.NamedValues;
import coterie.storage.row.Stamp;
import coterie.storage.scan.ChangeFilter;
import coterie.storage.scan.ShardTable;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import java.lang.management.ManagementFactory;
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
 * Tests each guarantee of the change feed with a scripted scenario. Each scenario must pass
 * normally, and fail if the matching {@link FeedFault} is planted.
 */
@Tag("ci")
class FeedTest {
    private static final long RETENTION_MILLIS = 200_000;

    private final FourNodeCluster cluster = new FourNodeCluster(ExpiryFault.NONE);
    private FeedInterceptor interceptor = plantFault(FeedFault.NONE);
    private FeedFault fault = FeedFault.NONE;
    private int nextNode;

    private FeedInterceptor plantFault(FeedFault planted) {
        FeedInterceptor newInterceptor = new FeedInterceptor(cluster.simulation, planted);
        cluster.simulation.setInterceptor(newInterceptor);
        return newInterceptor;
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @SuppressWarnings("JUnitMethodInvoked") // the same scenario must fail with the fault
    void plantedFaultIsDetected(FeedFault planted) {
        fault = planted;
        interceptor = plantFault(planted);
        assertThatThrownBy(
                        () -> {
                            switch (planted) {
                                case INDEXES_ONLY_AT_COORDINATOR ->
                                        writeIsDeliveredWhenItsCoordinatorDoesNotRespond();
                                case TRUSTS_UNKNOWN_RUN ->
                                        shardRestoredToBeforeItsFirstChangeIsRescannedFromStart();
                                case TRUSTS_POSITION_PAST_RUN_END ->
                                        restoredShardIsRescannedFromThePositionOfItsBackup();
                                case CURSOR_SKIPS_ROWS, NO_DEDUP, NO_BACKFILL ->
                                        aConsumerThatChangesNodesAfterEachPageGetsEachKeyOnce();
                                case IGNORES_CHANGE_CONTEXT ->
                                        feedDoesNotCatchUpUntilWriteOnOneReplicaIsReadable();
                                case READS_UNSETTLED_BALLOT ->
                                        strongWriteChosenAfterItsRowWasScannedIsDelivered();
                                case DEDUPS_BY_KEY_ONLY ->
                                        writeIsDeliveredEvenIfOneReplicaMissedIt();
                                case EARLY_PURGE ->
                                        tombstonesAreRetainedForFeedWithoutRepeatedScans();
                                case CURSOR_NEVER_EXPIRES, ALWAYS_RENEWS_CURSOR ->
                                        aConsumerThatCannotCatchUpInTimeMustStartAgain();
                                case SKIPS_UNRESPONSIVE_SHARD, TRUSTS_INCOMPLETE_SHARD ->
                                        feedDoesNotCatchUpWhileMostReplicasAreSilentOrIncomplete();
                                case IGNORES_EPOCH_MISMATCH -> aNodeInAnOlderEpochDoesNotCatchUp();
                                case EMITS_UNREPLICATED_STATE ->
                                        oldValueDoesNotReappearWhenTheOnlyReplicaOfAWriteIsLost();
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
                        cluster.sendAndAwait(listener ->
                                cluster.node(0).propose(set, TIMEOUT_NANOS, listener::accept)))
                .isInstanceOf(ProposalResult.Committed.class);
        interceptor.hasFeed = true;
        cluster.advanceMillis(1_000);
    }

    private FeedConsumer enableFeedAndCreateConsumer(boolean isStrong) {
        setFeed(RETENTION_MILLIS, 1);
        return new FeedConsumer(
                FeedConsumer.wholeBucketFilter(cluster.simulation, isStrong), fault);
    }

    private boolean poll(FeedConsumer consumer, int index, int limit) {
        Node node = cluster.node(index);
        return consumer.applyAndCheckCaughtUp(
                node,
                cluster.sendAndAwait(listener ->
                        node.feeds().changes(consumer.request(node, limit, 0), listener::accept)));
    }

    /** Polls until the consumer has caught up, using a different node for each page. */
    private void catchUp(FeedConsumer consumer, int limit) {
        for (int pages = 0; !poll(consumer, nextNode++ % 4, limit); pages++) {
            assertThat(pages).as("pages").isLessThan(200);
            cluster.advanceMillis(20);
        }
    }

    private void catchUpAndAssertValues(FeedConsumer consumer, String... names) {
        catchUp(consumer, 100);
        assertThat(consumer.bucketCopy.getOrDefault(KEY, List.of()))
                .as("the feed's copy")
                .containsExactly(names);
    }

    private NodeId id(int node) {
        return cluster.machines.get(node).id();
    }

    private static Content value(String name) {
        return NamedValues.create(name, 0);
    }

    private void writeMany(int keys) {
        for (int i = 0; i < keys; i++) {
            PutRequest put =
                    new PutRequest(
                            Key.of(KEY.bucket(), ("key" + i).getBytes(UTF_8)),
                            value("v" + i),
                            null,
                            3,
                            ReplicaCount.Symbolic.ALL,
                            Quorum.Kind.STRICT,
                            TIMEOUT_NANOS);
            assertThat(
                            cluster.sendAndAwait(listener ->
                                    cluster.node(0).ordinaryKeys().put(put, listener::accept)))
                    .isInstanceOf(WriteOutcome.Written.class);
        }
    }

    /** Returns an action that restores the node's directory to its present state. */
    private Runnable backUp(int node) {
        Machine machine = cluster.machines.get(node);
        List<SimulatedDisk> disks = machine.disks().copyAll();
        byte[] runHistory = machine.runHistoryDisk().read();
        return () -> {
            machine.crash();
            machine.restore(disks, runHistory);
            machine.changeFileIdentity();
            machine.start();
            cluster.advanceMillis(8_000);
        };
    }

    @Test
    void aConsumerThatChangesNodesAfterEachPageGetsEachKeyOnce() {
        writeMany(40);
        FeedConsumer consumer = enableFeedAndCreateConsumer(false);
        catchUp(consumer, 3);
        assertThat(consumer.bucketCopy).as("the feed's copy").hasSize(40);
        assertThat(consumer.eventCount).as("the feed's events").isEqualTo(40);
    }

    @Test
    void feedFiltersByPartitionAndPrefixAndCanStartFromNow() {
        FeedConsumer lateConsumer = enableFeedAndCreateConsumer(false);
        writeMany(20);
        int partitions = cluster.simulation.partitioner().partitions();
        List<Key> keys = new ArrayList<>();
        for (int part = 0; part < 2; part++) {
            FeedConsumer halfConsumer =
                    new FeedConsumer(
                            new ChangeFilter(
                                    KEY.bucket(),
                                    false,
                                    "key1".getBytes(UTF_8),
                                    part * partitions / 2,
                                    (part + 1) * partitions / 2),
                            fault);
            catchUp(halfConsumer, 100);
            keys.addAll(halfConsumer.bucketCopy.keySet());
        }
        assertThat(keys).hasSize(11).doesNotHaveDuplicates();
        lateConsumer.startsFromNow = true;
        catchUp(lateConsumer, 100);
        cluster.put(0, value("new"), null, 3);
        catchUpAndAssertValues(lateConsumer, "new");
        assertThat(lateConsumer.eventCount).isOne();
    }

    @Test
    void writeIsDeliveredWhenItsCoordinatorDoesNotRespond() {
        FeedConsumer consumer = enableFeedAndCreateConsumer(false);
        cluster.put(0, value("v"), null, 3);
        interceptor.dropFilter =
                (from, _, message) ->
                        from.equals(id(0)) && message instanceof FeedPeerRequest.ChangePage;
        catchUpAndAssertValues(consumer, "v");
    }

    @Test
    void writeIsDeliveredEvenIfOneReplicaMissedIt() {
        FeedConsumer consumer = enableFeedAndCreateConsumer(false);
        CausalContext context = cluster.put(0, value("old"), null, 3);
        catchUpAndAssertValues(consumer, "old");
        interceptor.dropFilter =
                (_, to, message) -> to.equals(id(2)) && message instanceof WriteRequest.Replicate;
        cluster.put(0, value("new"), context, 2);
        catchUpAndAssertValues(consumer, "new");
    }

    @Test
    void feedDoesNotCatchUpUntilWriteOnOneReplicaIsReadable() {
        FeedConsumer consumer = enableFeedAndCreateConsumer(false);
        interceptor.dropFilter =
                (from, _, message) ->
                        from.equals(id(0))
                                && (message instanceof WriteRequest.Replicate
                                        || message instanceof ReadReply);
        cluster.put(0, value("v"), null, 1);
        assertThat(poll(consumer, 3, 100)).as("the feed has caught up").isFalse();
        interceptor.dropFilter = (_, _, _) -> false;
        catchUpAndAssertValues(consumer, "v");
    }

    @Test
    void strongWriteChosenAfterItsRowWasScannedIsDelivered() {
        FeedConsumer consumer = enableFeedAndCreateConsumer(true);
        cluster.putStrong(0, value("old"));
        cluster.advanceMillis(100);
        catchUpAndAssertValues(consumer, "old");
        List<Runnable> delayed = new ArrayList<>();
        interceptor.dropFilter =
                (from, to, message) ->
                        from.equals(id(0))
                                && message instanceof RegisterRequest.AcceptorCall request
                                && request.request() instanceof AcceptorRequest.Accept
                                && delayed.add(() ->
                                        Objects.requireNonNull(
                                                        cluster.simulation.machine(to).process())
                                                .node()
                                                .peerListener()
                                                .onMessage(from, message));
        cluster.node(0)
                .strongKeys()
                .execute(
                        new StrongRequest(
                                KEY,
                                new StrongRequest.Change(Condition.Always.ALWAYS, value("new")),
                                null,
                                TIMEOUT_NANOS),
                        _ -> {});
        cluster.advanceMillis(30);
        Node other = cluster.node(1);
        var _ =
                other.feeds()
                        .changes(
                                consumer.request(other, 100, 0),
                                outcome -> consumer.applyAndCheckCaughtUp(other, outcome));
        cluster.advanceMillis(150);
        interceptor.dropFilter = (_, _, _) -> false;
        delayed.forEach(Runnable::run);
        cluster.advanceMillis(3_000);
        catchUpAndAssertValues(consumer, "new");
    }

    @Test
    void restoredShardIsRescannedFromThePositionOfItsBackup() {
        FeedConsumer consumer = enableFeedAndCreateConsumer(false);
        CausalContext context = cluster.put(0, value("first"), null, 3);
        assertWriteAfterRestoreIsDelivered(backUp(0), consumer, context);
    }

    @Test
    void shardRestoredToBeforeItsFirstChangeIsRescannedFromStart() {
        FeedConsumer consumer = enableFeedAndCreateConsumer(false);
        assertWriteAfterRestoreIsDelivered(backUp(0), consumer, CausalContext.EMPTY);
    }

    private void assertWriteAfterRestoreIsDelivered(
            Runnable restore, FeedConsumer consumer, CausalContext initialContext) {
        CausalContext context = initialContext;
        for (int i = 0; i < 10; i++) {
            context = cluster.put(0, value("v" + i), context, 3);
        }
        catchUpAndAssertValues(consumer, "v9");
        restore.run();
        cluster.repair();
        interceptor.dropFilter =
                (from, _, message) ->
                        from.equals(id(0)) && message instanceof WriteRequest.Replicate;
        cluster.put(0, value("last"), context, 1);
        interceptor.dropFilter = (_, _, _) -> false;
        catchUpAndAssertValues(consumer, "last");
    }

    @Test
    void feedDoesNotCatchUpWhileMostReplicasAreSilentOrIncomplete() {
        FeedConsumer consumer = enableFeedAndCreateConsumer(false);
        Runnable restore = backUp(0);
        interceptor.dropFilter =
                (_, to, message) -> to.equals(id(2)) && message instanceof WriteRequest.Replicate;
        cluster.put(0, value("v"), null, 2);
        interceptor.dropFilter =
                (from, _, message) ->
                        from.equals(id(1))
                                && (message instanceof FeedPeerRequest.ChangePage
                                        || message instanceof RepairReply
                                        || message instanceof RepairRequest);
        restore.run();
        poll(consumer, 3, 100);
        assertThat(poll(consumer, 3, 100)).as("the feed has caught up").isFalse();
        interceptor.dropFilter = (_, _, _) -> false;
        catchUpAndAssertValues(consumer, "v");
    }

    @Test
    void aNodeInAnOlderEpochDoesNotCatchUp() {
        FeedConsumer consumer = enableFeedAndCreateConsumer(false);
        catchUp(consumer, 100);
        interceptor.dropFilter =
                (_, to, message) -> to.equals(id(3)) && message instanceof ConsensusMessage;
        Command advanceEpoch =
                new Command.SetLease(
                        2 * cluster.node(0).metadata().lease().durationNanos(),
                        cluster.node(0).adoptedEpoch());
        cluster.sendAndAwait(
                listener -> cluster.node(0).propose(advanceEpoch, TIMEOUT_NANOS, listener::accept));
        cluster.advanceMillis(50);
        assertThat(cluster.node(3).adoptedEpoch()).isLessThan(cluster.node(0).adoptedEpoch());
        assertThat(poll(consumer, 3, 100)).as("the feed has caught up").isFalse();
    }

    @Test
    void oldValueDoesNotReappearWhenTheOnlyReplicaOfAWriteIsLost() {
        FeedConsumer consumer = enableFeedAndCreateConsumer(false);
        CausalContext context = cluster.put(0, value("old"), null, 3);
        catchUpAndAssertValues(consumer, "old");
        interceptor.dropFilter = (_, _, message) -> message instanceof WriteRequest.Replicate;
        cluster.put(0, value("new"), context, 1);
        poll(consumer, 3, 100);
        cluster.machines.get(0).crash();
        interceptor.dropFilter = (_, _, _) -> false;
        // Replicas count as unresponsive until their dropped write-backs are assumed lost.
        cluster.advanceMillis(6_000);
        cluster.put(1, value("other"), null, 2);
        poll(consumer, 3, 100);
        assertThat(consumer.bucketCopy.get(KEY)).contains("other");
        assertThat(consumer.resurrected).as("the feed's resurrected values").isEmpty();
    }

    private void repairFor(int seconds, Runnable afterEachRound) {
        for (int i = 0; i < seconds / 10; i++) {
            cluster.repair();
            afterEachRound.run();
        }
    }

    @Test
    void tombstonesAreRetainedForFeedWithoutRepeatedScans() {
        FeedConsumer ordinary = enableFeedAndCreateConsumer(false);
        FeedConsumer strong = enableFeedAndCreateConsumer(true);
        CausalContext context = cluster.put(0, value("v"), null, 3);
        cluster.putStrong(0, value("s"));
        catchUpAndAssertValues(ordinary, "v");
        catchUpAndAssertValues(strong, "s");
        cluster.put(0, Tombstone.TOMBSTONE, context, 3);
        cluster.executeStrong(
                0, new StrongRequest.Change(Condition.Always.ALWAYS, Tombstone.TOMBSTONE));
        repairFor(20, () -> {});
        int scans = interceptor.registerScans;
        repairFor(150, () -> {});
        assertThat(interceptor.registerScans).isEqualTo(scans);
        catchUpAndAssertValues(ordinary);
        catchUpAndAssertValues(strong);
        assertThat(ordinary.restarts + strong.restarts).isZero();
        repairFor(120, () -> {});
        assertThat(
                        cluster.rowCount(ShardTable.RECORDS)
                                + cluster.rowCount(ShardTable.REGISTER_LISTING))
                .isZero();
    }

    @Test
    void aConsumerThatCannotCatchUpInTimeMustStartAgain() {
        FeedConsumer consumer = enableFeedAndCreateConsumer(false);
        CausalContext context = cluster.put(0, value("v"), null, 3);
        catchUpAndAssertValues(consumer, "v");
        cluster.put(0, Tombstone.TOMBSTONE, context, 3);
        interceptor.dropFilter = (_, _, message) -> message instanceof FeedPeerRequest.ChangePage;
        repairFor(260, () -> poll(consumer, 3, 100));
        interceptor.dropFilter = (_, _, _) -> false;
        catchUpAndAssertValues(consumer);
    }

    @Test
    void onlyRetentionChangeInvalidatesCursorsAndDisablingFeedDropsIndex() {
        writeMany(5);
        assertThat(cluster.rowCount(ShardTable.CHANGES) + interceptor.feedMessages).isZero();
        FeedConsumer consumer = enableFeedAndCreateConsumer(false);
        catchUp(consumer, 100);
        setFeed(RETENTION_MILLIS, 2);
        catchUp(consumer, 100);
        assertThat(consumer.restarts).isZero();
        setFeed(2 * RETENTION_MILLIS, 3);
        catchUp(consumer, 100);
        assertThat(consumer.restarts).isOne();
        assertThat(consumer.bucketCopy).hasSize(5);
        setFeed(0, 0);
        cluster.advanceMillis(5_000);
        Node node = cluster.node(3);
        assertThat(
                        cluster.sendAndAwait(listener ->
                                node.feeds()
                                        .changes(consumer.request(node, 1, 0), listener::accept)))
                .isEqualTo(FeedOutcome.Rejection.NO_FEED);
        assertThat(cluster.rowCount(ShardTable.CHANGES))
                .as("only each shard's run history remains")
                .isLessThanOrEqualTo(cluster.machines.stream().mapToInt(Machine::shardCount).sum());
    }

    @Test
    void waitingConsumersAndWatchersAreWokenByAWriteAndSendNothingMeanwhile() {
        FeedConsumer consumer = enableFeedAndCreateConsumer(false);
        Node node = cluster.node(3);
        int[] signals = {0};
        var _ = node.feeds().watch(KEY, false, null, 50_000 * Scenario.MILLIS, () -> signals[0]++);
        cluster.advanceMillis(500);
        int sent = interceptor.feedMessages;
        signals[0] = 0;
        cluster.advanceMillis(20_000);
        assertThat(interceptor.feedMessages + signals[0]).isEqualTo(sent);
        var _ =
                node.feeds()
                        .changes(
                                consumer.request(node, 100, 30_000),
                                outcome -> consumer.applyAndCheckCaughtUp(node, outcome));
        cluster.advanceMillis(6_000);
        cluster.put(0, value("v"), null, 3);
        cluster.advanceMillis(100);
        assertThat(signals[0]).isEqualTo(3);
        assertThat(consumer.bucketCopy).containsOnlyKeys(KEY);
    }

    @Test
    void consumersAndWatchesOfALargeValueShareItsReads() {
        int consumers = 400;
        int valueBytes = 1_000_000;
        byte[] incompressible = new byte[valueBytes];
        new SplittableRandom(1).nextBytes(incompressible);
        FeedConsumer consumer = enableFeedAndCreateConsumer(false);
        catchUp(consumer, 100);
        Node node = cluster.node(3);
        List<Integer> eventCounts = new ArrayList<>();
        int[] signals = {0};
        for (int i = 0; i < consumers; i++) {
            var _ =
                    node.feeds()
                            .changes(
                                    consumer.request(node, 100, 30_000),
                                    outcome ->
                                            eventCounts.add(
                                                    outcome instanceof FeedOutcome.Events page
                                                            ? page.events().size()
                                                            : -1));
            var _ =
                    node.feeds()
                            .watch(
                                    KEY,
                                    false,
                                    Stamp.NONE,
                                    50_000 * Scenario.MILLIS,
                                    () -> signals[0]++);
        }
        cluster.advanceMillis(1_000);
        ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
        long before = threads.getCurrentThreadAllocatedBytes();

        cluster.put(0, new Content("a/b", incompressible), null, 3);
        cluster.advanceMillis(1_000);

        assertThat((threads.getCurrentThreadAllocatedBytes() - before) / valueBytes)
                .as("copies of the value")
                .isLessThan(consumers);
        assertThat(eventCounts).hasSize(consumers).containsOnly(1);
        assertThat(signals[0]).isEqualTo(3 * consumers);
    }

    @Test
    void aWatchSignalsOnlyForReplicasThatDifferFromWhatWasRead() {
        int[] signals = {0, 0};
        cluster.advanceMillis(500);
        var _ =
                cluster.node(3)
                        .feeds()
                        .watch(
                                KEY,
                                false,
                                Stamp.NONE,
                                50_000 * Scenario.MILLIS,
                                () -> signals[0]++);
        cluster.advanceMillis(500);
        assertThat(signals[0]).isZero();

        cluster.put(0, value("v"), null, 3);
        var _ =
                cluster.node(3)
                        .feeds()
                        .watch(
                                KEY,
                                false,
                                Stamp.NONE,
                                50_000 * Scenario.MILLIS,
                                () -> signals[1]++);
        cluster.advanceMillis(500);

        assertThat(signals).containsExactly(3, 3);
    }

    /**
     * Starts a transaction on node 3, and withholds the reply to its intent until the returned
     * action is run.
     */
    private Runnable openTransaction(List<Object> outcomes) {
        List<Runnable> delayed = new ArrayList<>();
        Set<Long> intents = new HashSet<>();
        interceptor.dropFilter =
                (from, _, message) -> {
                    if (message instanceof RegisterRequest.Propose step && from.equals(id(3))) {
                        if (step.action() instanceof StrongRequest.PlaceIntent) {
                            intents.add(step.id());
                        }
                        return step.action() instanceof StrongRequest.ResolveIntent;
                    }
                    return message instanceof RegisterReply.ProposeReply reply
                            && intents.contains(reply.id())
                            && delayed.add(
                                    () -> cluster.node(3).peerListener().onMessage(from, message));
                };
        TransactionRequest.Part part =
                new TransactionRequest.Part(KEY, Condition.Always.ALWAYS, value("new"));
        cluster.node(3)
                .strongKeys()
                .transact(
                        new TransactionRequest("t", List.of(part), null, TIMEOUT_NANOS),
                        outcomes::add);
        cluster.advanceMillis(200);
        assertThat(delayed).hasSize(1);
        return delayed.getFirst();
    }

    @Test
    void aTransactionThatCommitsAfterItsIntentWasReadReachesFeedsAndWatches() {
        FeedConsumer consumer = enableFeedAndCreateConsumer(true);
        List<Object> outcomes = new ArrayList<>();
        Runnable commit = openTransaction(outcomes);
        Node node = cluster.node(1);
        int[] signals = {0};
        var _ = node.feeds().watch(KEY, true, null, 50_000 * Scenario.MILLIS, () -> signals[0]++);
        var _ =
                node.feeds()
                        .changes(
                                consumer.request(node, 100, 0),
                                page -> consumer.applyAndCheckCaughtUp(node, page));
        cluster.advanceMillis(200);
        signals[0] = 0;
        commit.run();
        cluster.advanceMillis(200);
        assertThat(outcomes).singleElement().isInstanceOf(TransactionOutcome.Committed.class);
        catchUpAndAssertValues(consumer, "new");

        cluster.machines.get(3).crash();
        cluster.advanceMillis(TransactionCleanup.ABANDONED_AFTER_MILLIS + 2_000);
        assertThat(signals[0]).isPositive();
    }

    @Test
    void caughtUpConsumerHasEveryCommittedTransactionDespiteDelays() {
        FeedConsumer consumer = enableFeedAndCreateConsumer(true);
        SplittableRandom random = new SplittableRandom(1);
        interceptor.dropFilter =
                (from, to, message) -> {
                    if (!(message instanceof RegisterRequest.Propose)) {
                        return false;
                    }
                    Node receiver =
                            Objects.requireNonNull(cluster.simulation.machine(to).process()).node();
                    cluster.simulation
                            .scheduler()
                            .after(
                                    random.nextLong(100 * Scenario.MILLIS),
                                    "a slow step",
                                    () -> receiver.peerListener().onMessage(from, message));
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
            cluster.node(i % 4)
                    .strongKeys()
                    .transact(
                            new TransactionRequest(name, parts, null, TIMEOUT_NANOS),
                            outcomes::add);
            while (outcomes.isEmpty()) {
                poll(consumer, random.nextInt(4), 100);
            }
            assertThat(outcomes).singleElement().isInstanceOf(TransactionOutcome.Committed.class);
            catchUp(consumer, 100);
            assertThat(consumer.bucketCopy.values()).hasSize(3).containsOnly(List.of(name));
        }
        assertThat(consumer.resurrected).isEmpty();
    }

    @Test
    void aTransactionWhoseCoordinatorDiedDoesNotHoldUpTheFeed() {
        FeedConsumer consumer = enableFeedAndCreateConsumer(true);
        cluster.putStrong(0, value("old"));
        var _ = openTransaction(new ArrayList<>());
        cluster.machines.get(3).crash();
        cluster.advanceMillis(200);
        assertThat(poll(consumer, 1, 100)).isTrue();
        assertThat(consumer.bucketCopy.get(KEY)).containsExactly("old");
    }

    @Test
    void aCancelledWatchLeavesNothingWaitingAtTheReplicas() {
        Runnable cancel =
                cluster.node(3)
                        .feeds()
                        .watch(KEY, false, Stamp.NONE, 50_000 * Scenario.MILLIS, () -> {});
        cluster.advanceMillis(100);
        cancel.run();
        cluster.advanceMillis(100);
        List<NodeId> woken = new ArrayList<>();
        interceptor.dropFilter =
                (from, _, message) ->
                        message instanceof FeedPeerRequest.StampsReply && woken.add(from);
        cluster.put(0, value("v"), null, 3);
        cluster.advanceMillis(100);
        assertThat(woken).isEmpty();
    }

    @Test
    void longerRetentionKeepsValidCursorsAndStillRejectsExpiredOnes() {
        setFeed(5_000, 1);
        FeedConsumer expired =
                new FeedConsumer(FeedConsumer.wholeBucketFilter(cluster.simulation, false), fault);
        FeedConsumer stillValid = new FeedConsumer(expired.filter, fault);
        catchUp(expired, 100);
        cluster.advanceMillis(6_000);
        catchUp(stillValid, 100);
        Node node = cluster.node(0);
        for (long millis : List.of(60_000L, 60_000L, 90_000L)) {
            Command extendRetention =
                    new Command.SetBucket(
                            KEY.bucket(),
                            BucketProperties.DEFAULT.withFeed(millis, 3),
                            false,
                            node.clusterMillis());
            cluster.sendAndAwait(
                    listener -> node.propose(extendRetention, TIMEOUT_NANOS, listener::accept));
        }
        cluster.advanceMillis(6_000);
        catchUp(stillValid, 100);
        catchUp(expired, 100);
        assertThat(List.of(stillValid.restarts, expired.restarts)).containsExactly(0, 1);
    }
}
