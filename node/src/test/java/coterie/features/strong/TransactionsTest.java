package coterie.features.strong;

import static coterie.features.strong.StrongScriptedCluster.TIMEOUT_NANOS;
import static coterie.features.strong.StrongScriptedCluster.awaitOutcome;
import static coterie.features.strong.StrongScriptedCluster.key;
import static coterie.features.strong.StrongScriptedCluster.putOrDelete;
import static coterie.features.strong.StrongScriptedCluster.read;
import static coterie.features.strong.StrongScriptedCluster.sendAndWait;
import static coterie.features.strong.StrongScriptedCluster.unconditionalWrite;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.SnapshotOutcome;
import coterie.cluster.api.StrongKeys;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.api.TransactionRequest.Part;
import coterie.cluster.environment.Event;
import coterie.cluster.environment.RetentionClock;
import coterie.cluster.register.Condition;
import coterie.cluster.register.FencingToken;
import coterie.cluster.register.Intent;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.cluster.shard.RecordMemoryPressure;
import coterie.cluster.testkit.TestRings;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.replica.StoredRegister;
import coterie.features.strong.transaction.TransactionCleanup;
import coterie.features.strong.transaction.Transactions;
import coterie.node.testkit.ScriptedCluster;
import coterie.ring.Key;
import coterie.storage.memory.Quota;
import coterie.storage.scan.RegisterRowScan;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests transactions on real nodes, with one scripted scenario per test. */
class TransactionsTest {

    private static final List<String> ALL_NODES = List.of("n1", "n2", "n3");

    private final ScriptedCluster cluster = StrongScriptedCluster.bootstrap(3);

    private static Part put(String key, String value) {
        return new Part(
                key(key),
                Condition.Always.ALWAYS,
                new Content("text/plain", value.getBytes(UTF_8)));
    }

    private List<TransactionOutcome> begin(
            String node, String id, @Nullable FencingToken fencingToken, Part... parts) {
        List<TransactionOutcome> outcomes = new ArrayList<>();
        cluster.node(node)
                .strongKeys()
                .transact(
                        new TransactionRequest(id, List.of(parts), fencingToken, TIMEOUT_NANOS),
                        outcomes::add);
        return outcomes;
    }

    private TransactionOutcome transact(String node, String id, Part... parts) {
        return awaitOutcome(cluster, begin(node, id, null, parts));
    }

    private StrongOutcome request(String node, StrongRequest request) {
        List<StrongOutcome> outcomes = new ArrayList<>();
        cluster.node(node).strongKeys().execute(request, outcomes::add);
        return awaitOutcome(cluster, outcomes);
    }

    private SnapshotOutcome snapshot(String... keys) {
        List<SnapshotOutcome> outcomes = new ArrayList<>();
        cluster.node("n1")
                .strongKeys()
                .snapshot(
                        Stream.of(keys).map(StrongScriptedCluster::key).toList(),
                        TIMEOUT_NANOS,
                        outcomes::add);
        return awaitOutcome(cluster, outcomes);
    }

    private Stream<RegisterState> registerStates(String node) {
        return StrongScriptedCluster.registerRows(cluster, node).stream()
                .map(entry ->
                        Objects.requireNonNull(StoredRegister.decode(entry.row()))
                                .register()
                                .state());
    }

    /**
     * Finds a name whose key has a proposer other than n1, so that the test can intercept n1's
     * requests for it.
     */
    private String nameNotProposedByN1(String prefix, Function<String, Key> keyOf) {
        return IntStream.range(0, 100)
                .mapToObj(i -> prefix + i)
                .filter(name ->
                        !TestRings.possibleReplicas(cluster.membership().ring(), keyOf.apply(name))
                                .getFirst()
                                .equals(ScriptedCluster.id("n1")))
                .findFirst()
                .orElseThrow();
    }

    /**
     * Crashes n1 while its transaction holds the keys, before or after the commit. Returns the
     * transaction id.
     */
    private String crashCoordinatorHoldingKeys(
            boolean hasCommitted, @Nullable FencingToken fencingToken, Part... parts) {
        cluster.setMessageFilter((_, message) ->
                !(message instanceof RegisterRequest.Propose propose
                        && (propose.action() instanceof StrongRequest.ResolveIntent
                                || (!hasCommitted
                                        && propose.action()
                                                instanceof
                                                StrongRequest.Change(
                                                        Condition.Unchanged _,
                                                        _,
                                                        _,
                                                        _,
                                                        _)))));
        String id = nameNotProposedByN1("t", Transactions::recordKeyOf);
        List<TransactionOutcome> outcomes = begin("n1", id, fencingToken, parts);
        cluster.advanceMillis(100);
        cluster.crash("n1");
        cluster.setMessageFilter((_, _) -> true);
        assertThat(outcomes).hasSize(hasCommitted ? 1 : 0);
        assertThat(registerStates("n2").filter(state -> state.intent() != null))
                .hasSize(parts.length);
        return id;
    }

    @Test
    void writtenKeysShareOneVersionAndCheckedKeyKeepsItsVersion() {
        putOrDelete(cluster, "n1", "checked", "old");
        StrongOutcome.Found checked =
                (StrongOutcome.Found)
                        sendAndWait(cluster, "n1", "checked", StrongRequest.Read.READ);

        TransactionOutcome outcome =
                transact(
                        "n2",
                        "t",
                        put("a", "1"),
                        put("b", "2"),
                        new Part(key("checked"), new Condition.Unchanged(checked.version()), null));

        Version version = ((TransactionOutcome.Committed) outcome).version();
        assertThat(
                        ((SnapshotOutcome.Taken) snapshot("a", "b", "checked", "none"))
                                .values()
                                .values())
                .extracting(StrongOutcome.Found::version)
                .containsExactly(version, version, checked.version());
        assertThat(read(cluster, "n3", "checked")).isEqualTo("old");
    }

    @Test
    void rejectionIsPermanentAndItsIdCannotBeReused() {
        putOrDelete(cluster, "n1", "taken", "old");
        Part checkAbsent = new Part(key("taken"), Condition.Absent.ABSENT, null);
        TransactionOutcome rejected = transact("n1", "t", put("a", "1"), checkAbsent);
        putOrDelete(cluster, "n1", "taken", null);

        assertThat(transact("n2", "t", checkAbsent, put("a", "1")))
                .isInstanceOf(TransactionOutcome.Rejected.class)
                .isEqualTo(rejected);
        assertThat(transact("n3", "t", put("a", "2"), checkAbsent))
                .isEqualTo(StrongOutcome.IdInUse.ID_IN_USE);
        assertThat(read(cluster, "n3", "a")).isEqualTo("Absent");
    }

    @Test
    void onlyTransactionRecordNeedsPaxosPhase1WhenKeysWereJustWritten() {
        putOrDelete(cluster, "n1", "a", "0");
        putOrDelete(cluster, "n1", "b", "0");
        long prepares = cluster.count(Event.STRONG_PREPARE);

        assertThat(transact("n1", "t", put("a", "1"), put("b", "1")))
                .isInstanceOf(TransactionOutcome.Committed.class);
        cluster.advanceMillis(100);

        assertThat(cluster.count(Event.STRONG_PREPARE)).isEqualTo(prepares + 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void readsAndListingsFollowTheDecisionBeforeAndAfterCleanup(boolean hasCommitted) {
        String created = nameNotProposedByN1("new", StrongScriptedCluster::key);
        String deleted = nameNotProposedByN1("old", StrongScriptedCluster::key);
        putOrDelete(cluster, "n1", deleted, "0");
        var _ =
                crashCoordinatorHoldingKeys(
                        hasCommitted,
                        null,
                        put(created, "1"),
                        new Part(key(deleted), Condition.Always.ALWAYS, Tombstone.TOMBSTONE));

        for (int iteration = 0; iteration < 2; iteration++) {
            assertThat(read(cluster, "n2", created)).isEqualTo(hasCommitted ? "1" : "Absent");
            assertThat(StrongScriptedCluster.listAllKeys(cluster, "n3", "", 10))
                    .containsExactly(hasCommitted ? created : deleted);
            cluster.advanceMillis(TransactionCleanup.ABANDONED_AFTER_MILLIS);
            assertThat(registerStates("n2")).allMatch(state -> state.intent() == null);
        }
    }

    @Test
    void writeAbortsDeadTransactionAfterASecondAndItCanBeRetried() {
        String id = crashCoordinatorHoldingKeys(false, null, put("a", "1"), put("b", "1"));

        assertThat(
                        request(
                                "n2",
                                new StrongRequest(
                                        key("a"),
                                        unconditionalWrite("2", null),
                                        null,
                                        300_000_000)))
                .isEqualTo(new Failure.Contended(key("a")));
        List<StrongOutcome> longTimeoutWrite =
                StrongScriptedCluster.send(cluster, "n2", "a", unconditionalWrite("3", "once"));
        cluster.advanceMillis(1_100);

        assertThat(longTimeoutWrite).singleElement().isInstanceOf(StrongOutcome.Changed.class);
        assertThat(read(cluster, "n3", "b")).isEqualTo("Absent");
        assertThat(transact("n3", id, put("a", "1"), put("b", "1")))
                .isInstanceOf(TransactionOutcome.Committed.class);
        assertThat(read(cluster, "n3", "a")).isEqualTo("1");
    }

    @Test
    void transactionCannotCommitAfterAReadWithAHigherFencingToken() {
        FencingToken newer = new FencingToken("lock", 2);
        String id = crashCoordinatorHoldingKeys(false, new FencingToken("lock", 1), put("a", "1"));

        assertThat(
                        request(
                                "n2",
                                new StrongRequest(
                                        key("a"), StrongRequest.Read.READ, newer, TIMEOUT_NANOS)))
                .isEqualTo(StrongOutcome.Absent.ABSENT);

        assertThat(cluster.count(Event.TRANSACTION_ABORTED)).isOne();
        assertThat(
                        awaitOutcome(
                                cluster,
                                begin("n3", id, new FencingToken("lock", 1), put("a", "1"))))
                .isEqualTo(
                        new TransactionOutcome.Rejected(key("a"), new StrongOutcome.Fenced(newer)));
    }

    @Test
    void sweepCleansUpAfterClusterCrashAndPurgesRecordTenMinutesLater() {
        String key = nameNotProposedByN1("k", StrongScriptedCluster::key);
        String id = crashCoordinatorHoldingKeys(true, null, put(key, "1"));
        List.of("n2", "n3").forEach(cluster::crash);
        cluster.advanceMillis(2 * RetentionClock.RETENTION_MILLIS);
        ALL_NODES.forEach(node -> StrongScriptedCluster.start(cluster, node));
        cluster.advanceMillis(20_000);
        assertThat(registerStates("n2")).allMatch(state -> state.intent() == null);
        assertThat(read(cluster, "n1", key)).isEqualTo("1");

        putOrDelete(cluster, "n1", key, "2");
        cluster.advanceMillis(RetentionClock.RETENTION_MILLIS - 60_000);
        StrongScriptedCluster.sweep(cluster, ALL_NODES);
        assertThat(transact("n2", id, put(key, "1")))
                .isInstanceOf(TransactionOutcome.Committed.class);
        assertThat(read(cluster, "n1", key)).isEqualTo("2");

        cluster.advanceMillis(RetentionClock.RETENTION_MILLIS + 60_000);
        StrongScriptedCluster.sweep(cluster, ALL_NODES);
        for (String node : ALL_NODES) {
            assertThat(StrongScriptedCluster.registerRows(cluster, node))
                    .extracting(RegisterRowScan.Entry::key)
                    .containsExactly(key(key));
        }
    }

    @Test
    void transactionWithMaximumKeyCountWritesAllKeys() {
        Part[] parts =
                IntStream.range(0, TransactionRequest.MAX_KEYS)
                        .mapToObj(i -> put("k" + i, "v"))
                        .toArray(Part[]::new);

        assertThat(transact("n1", "t", parts)).isInstanceOf(TransactionOutcome.Committed.class);

        assertThat(StrongScriptedCluster.listAllKeys(cluster, "n2", "", 200)).hasSize(parts.length);
    }

    @Test
    @Tag("ci")
    void maximumSizeValueCanBeReplacedButFiveExceedTheSnapshotLimit() {
        String largest = "x".repeat(StrongRequest.MAX_VALUE_BYTES);
        List.of("a", "b", "c", "d", "e").forEach(key -> putOrDelete(cluster, "n1", key, largest));

        assertThat(transact("n1", "t", put("a", largest)))
                .isInstanceOf(TransactionOutcome.Committed.class);
        assertThat(snapshot("a", "b", "c", "d")).isInstanceOf(SnapshotOutcome.Taken.class);
        assertThat(snapshot("a", "b", "c", "d", "e")).isEqualTo(SnapshotOutcome.TooLarge.TOO_LARGE);
    }

    @Test
    void withoutAMajorityTheOutcomeIsUnknown() {
        List.of("n2", "n3").forEach(cluster::crash);

        assertThat(transact("n1", "t", put("a", "1")))
                .isInstanceOfSatisfying(
                        Failure.QuorumNotMet.class,
                        failure ->
                                assertThat(failure.outcome()).isEqualTo(Failure.Outcome.UNKNOWN));
    }

    @Test
    void retriedWriteRecordsItsHigherFencingTokenOnAHeldKey() {
        StrongOutcome first =
                request(
                        "n2",
                        new StrongRequest(
                                key("a"),
                                unconditionalWrite("0", "once"),
                                new FencingToken("lock", 1),
                                TIMEOUT_NANOS));
        String id = crashCoordinatorHoldingKeys(false, new FencingToken("lock", 1), put("a", "1"));

        assertThat(
                        request(
                                "n2",
                                new StrongRequest(
                                        key("a"),
                                        unconditionalWrite("0", "once"),
                                        new FencingToken("lock", 2),
                                        TIMEOUT_NANOS)))
                .isEqualTo(first);

        assertThat(
                        awaitOutcome(
                                cluster,
                                begin("n3", id, new FencingToken("lock", 1), put("a", "1"))))
                .isInstanceOf(TransactionOutcome.Rejected.class);
    }

    @Test
    void duplicateIntentAfterCleanupDoesNotUndoALaterWrite() {
        TransactionOutcome.Committed committed =
                (TransactionOutcome.Committed) transact("n1", "t", put("a", "1"));
        putOrDelete(cluster, "n1", "a", "2");
        Intent duplicate = new Intent("t", committed.version(), put("a", "1").newValue());

        cluster.node("n1")
                .executeTransactionStep(
                        new StrongRequest(
                                key("a"),
                                new StrongRequest.PlaceIntent(duplicate, Condition.Always.ALWAYS),
                                null,
                                TIMEOUT_NANOS),
                        _ -> {});
        cluster.advanceMillis(100);

        assertThat(read(cluster, "n2", "a")).isEqualTo("2");
    }

    @Test
    void concurrentSnapshotsBeyondTheMemoryLimitAreRejected() {
        List<String> names = List.of("a", "b", "c", "d");
        names.forEach(key -> putOrDelete(cluster, "n1", key, "x".repeat(2 << 20)));
        cluster.setMessageFilter((_, message) ->
                !(message instanceof RegisterRequest.AcceptorCall acceptorCall
                        && acceptorCall.key().equals(key("d"))));
        Quota responses = cluster.node("n1").memory().responses();
        long heldByOthers = responses.limit() - (32 << 20);
        responses.forceAcquire(heldByOthers);
        List<Class<?>> outcomes = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            cluster.node("n1")
                    .strongKeys()
                    .snapshot(
                            names.stream().map(StrongScriptedCluster::key).toList(),
                            TIMEOUT_NANOS,
                            outcome -> outcomes.add(outcome.getClass()));
        }
        cluster.advanceMillis(100);
        cluster.setMessageFilter((_, _) -> true);
        cluster.advanceMillis(5_000);

        assertThat(outcomes)
                .hasSize(6)
                .contains(Failure.Overloaded.class, SnapshotOutcome.Taken.class);
        assertThat(responses.used()).isEqualTo(heldByOthers);
        assertThat(snapshot("a", "b", "c", "d")).isInstanceOf(SnapshotOutcome.Taken.class);
    }

    @Test
    void aKeyThatWasHeldWhenTheDisksFilledCanBeDeleted() {
        putOrDelete(cluster, "n1", "a", "0");
        var _ = crashCoordinatorHoldingKeys(false, null, put("a", "1"));
        ALL_NODES.forEach(node -> cluster.disk(node).fill(false));
        cluster.advanceMillis(100);

        assertThat(transact("n2", "other", put("b", "1"))).isEqualTo(Failure.StorageFull.FULL);
        putOrDelete(cluster, "n2", "a", null);
    }

    /**
     * Sends many requests for one key, and returns the largest distance between a request's send
     * order and its completion order.
     */
    private int maxReorderingOnAHotKey() {
        List<Integer> completionOrder = new ArrayList<>();
        List<Object> outcomes = new ArrayList<>();
        int requests = 60;
        for (int i = 0; i < requests; i++) {
            int number = i;
            Consumer<Object> recordOutcome =
                    outcome -> {
                        completionOrder.add(number);
                        outcomes.add(outcome);
                    };
            StrongKeys node = cluster.node(ALL_NODES.get(i % 3)).strongKeys();
            if (i % 10 == 9) {
                node.execute(
                        new StrongRequest(
                                key("hot"),
                                StrongScriptedCluster.unconditionalWrite("" + i, null),
                                null,
                                TIMEOUT_NANOS),
                        recordOutcome::accept);
            } else {
                node.transact(
                        new TransactionRequest(
                                "t" + i, List.of(put("hot", "" + i)), null, TIMEOUT_NANOS),
                        recordOutcome::accept);
            }
            cluster.advanceMillis(4);
        }
        cluster.advanceMillis(5_000);

        assertThat(outcomes).hasSize(requests);
        return outcomes.stream().anyMatch(Failure.class::isInstance)
                ? requests
                : IntStream.range(0, requests)
                        .map(index -> Math.abs(completionOrder.get(index) - index))
                        .max()
                        .orElseThrow();
    }

    @Test
    void requestsForAHotKeyAreServedInTheirOrderOfArrival() {
        // Some reordering is expected:
        // the time to reach the proposer depends on the request's kind and node.
        assertThat(maxReorderingOnAHotKey()).isLessThanOrEqualTo(6);
    }

    @Test
    void hotKeyRequestsAreReorderedWhenTheQueueIsBypassed() {
        cluster.setMessageFilter((to, message) -> {
            if (message instanceof RegisterRequest.Propose sent
                    && sent.action() instanceof StrongRequest.PlaceIntent intend) {
                var bypass = new StrongRequest.PlaceIntent(intend.intent(), intend.condition());
                cluster.node(to.value())
                        .peerListener()
                        .onMessage(
                                cluster.senderOf(message),
                                new RegisterRequest.Propose(
                                        sent.id(),
                                        sent.epoch(),
                                        sent.key(),
                                        bypass,
                                        sent.fencingToken(),
                                        sent.timeoutMillis(),
                                        false));
                return false;
            }
            return true;
        });

        assertThat(maxReorderingOnAHotKey()).isGreaterThan(20);
    }

    /**
     * Transaction cleanup, repair and receipt archiving all load registers through Paxos rounds
     * like this one.
     */
    @Test
    void roundOnALargeRegisterWaitsUntilTheNodeHasFreeMemory() {
        String proposer = StrongScriptedCluster.primaries(cluster, "large").getFirst();
        putOrDelete(cluster, proposer, "large", "x".repeat(1 << 20));
        cluster.stop(proposer);
        StrongScriptedCluster.start(cluster, proposer);
        Runnable releaseMemory = RecordMemoryPressure.exhaust(cluster.node(proposer));
        List<StrongOutcome> outcomes = new ArrayList<>();
        StrongRequest cleanUp =
                new StrongRequest(
                        key("large"),
                        new StrongRequest.ResolveIntent(new Version(1, 1), false),
                        null,
                        TIMEOUT_NANOS);

        cluster.node(proposer).executeTransactionStep(cleanUp, outcomes::add);
        cluster.advanceMillis(1_000);
        assertThat(outcomes).isEmpty();

        releaseMemory.run();
        assertThat(awaitOutcome(cluster, outcomes)).isNotInstanceOf(Failure.class);
    }
}
