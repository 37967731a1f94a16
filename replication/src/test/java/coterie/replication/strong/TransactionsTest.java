package coterie.replication.strong;

import static coterie.replication.strong.StrongScriptedCluster.TIMEOUT_NANOS;
import static coterie.replication.strong.StrongScriptedCluster.ask;
import static coterie.replication.strong.StrongScriptedCluster.change;
import static coterie.replication.strong.StrongScriptedCluster.first;
import static coterie.replication.strong.StrongScriptedCluster.key;
import static coterie.replication.strong.StrongScriptedCluster.read;
import static coterie.replication.strong.StrongScriptedCluster.write;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.Failure;
import coterie.replication.api.SnapshotOutcome;
import coterie.replication.api.StrongKeys;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.TransactionOutcome;
import coterie.replication.api.TransactionRequest;
import coterie.replication.api.TransactionRequest.Part;
import coterie.replication.shard.Event;
import coterie.replication.shard.NoRoom;
import coterie.replication.strong.register.Condition;
import coterie.replication.strong.register.FencingToken;
import coterie.replication.strong.register.Intent;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.strong.register.Version;
import coterie.replication.strong.transaction.TransactionCleanup;
import coterie.replication.strong.transaction.Transactions;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.transport.message.RegisterRequest;
import coterie.ring.Key;
import coterie.storage.CellScan;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions on whole nodes, one schedule each. */
class TransactionsTest {

    private static final List<String> ALL = List.of("n1", "n2", "n3");

    private final ScriptedCluster troupe = StrongScriptedCluster.founded(3);

    private static Part put(String key, String value) {
        return new Part(
                key(key),
                Condition.Always.ALWAYS,
                new Content("text/plain", value.getBytes(UTF_8)));
    }

    private List<TransactionOutcome> begin(
            String node, String id, @Nullable FencingToken fence, Part... parts) {
        List<TransactionOutcome> outcomes = new ArrayList<>();
        troupe.node(node)
                .strongKeys()
                .transact(
                        new TransactionRequest(id, List.of(parts), fence, TIMEOUT_NANOS),
                        outcomes::add);
        return outcomes;
    }

    private TransactionOutcome transact(String node, String id, Part... parts) {
        return first(troupe, begin(node, id, null, parts));
    }

    private StrongOutcome request(String node, StrongRequest request) {
        List<StrongOutcome> outcomes = new ArrayList<>();
        troupe.node(node).strongKeys().strong(request, outcomes::add);
        return first(troupe, outcomes);
    }

    private SnapshotOutcome snapshot(String... keys) {
        List<SnapshotOutcome> outcomes = new ArrayList<>();
        troupe.node("n1")
                .strongKeys()
                .snapshot(
                        Stream.of(keys).map(StrongScriptedCluster::key).toList(),
                        TIMEOUT_NANOS,
                        outcomes::add);
        return first(troupe, outcomes);
    }

    private Stream<RegisterState> states(String node) {
        return StrongScriptedCluster.cells(troupe, node).stream()
                .map(entry ->
                        Objects.requireNonNull(RegisterCell.of(entry.cell())).register().state());
    }

    /** A name whose key n1 does not propose, so that all that n1 asks of it is a message. */
    private String elsewhere(String prefix, Function<String, Key> keyOf) {
        return IntStream.range(0, 100)
                .mapToObj(i -> prefix + i)
                .filter(name ->
                        !ScriptedCluster.list(troupe.membership().ring(), keyOf.apply(name))
                                .getFirst()
                                .equals(ScriptedCluster.id("n1")))
                .findFirst()
                .orElseThrow();
    }

    /** Lets n1 die once it holds the keys, before or after its commit, and returns the id. */
    private String dieHolding(boolean hasCommitted, @Nullable FencingToken fence, Part... parts) {
        troupe.onArrival((_, message) ->
                !(message instanceof RegisterRequest.Propose propose
                        && (propose.action() instanceof StrongRequest.Resolve
                                || (!hasCommitted
                                        && propose.action()
                                                instanceof
                                                StrongRequest.Change(
                                                        Condition.Unchanged _,
                                                        _,
                                                        _,
                                                        _)))));
        String id = elsewhere("t", Transactions::recordOf);
        List<TransactionOutcome> heard = begin("n1", id, fence, parts);
        troupe.pass(100);
        troupe.crash("n1");
        troupe.onArrival((_, _) -> true);
        assertThat(heard).hasSize(hasCommitted ? 1 : 0);
        assertThat(states("n2").filter(state -> state.intent() != null)).hasSize(parts.length);
        return id;
    }

    @Test
    void writtenKeysGetOneVersionAndACheckedOneKeepsItsOwn() {
        change(troupe, "n1", "checked", "old");
        StrongOutcome.Found checked =
                (StrongOutcome.Found) ask(troupe, "n1", "checked", StrongRequest.Read.READ);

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
        assertThat(read(troupe, "n3", "checked")).isEqualTo("old");
    }

    @Test
    void aRejectionStaysAndAnotherRequestCannotHaveItsId() {
        change(troupe, "n1", "taken", "old");
        Part free = new Part(key("taken"), Condition.Absent.ABSENT, null);
        TransactionOutcome rejected = transact("n1", "t", put("a", "1"), free);
        change(troupe, "n1", "taken", null);

        assertThat(transact("n2", "t", free, put("a", "1")))
                .isInstanceOf(TransactionOutcome.Refused.class)
                .isEqualTo(rejected);
        assertThat(transact("n3", "t", put("a", "2"), free))
                .isEqualTo(StrongOutcome.IdInUse.ID_IN_USE);
        assertThat(read(troupe, "n3", "a")).isEqualTo("Absent");
    }

    @Test
    void onlyTheRecordNeedsPromisesWhereTheKeysWereJustWritten() {
        change(troupe, "n1", "a", "0");
        change(troupe, "n1", "b", "0");
        long prepares = troupe.count(Event.STRONG_PREPARE);

        assertThat(transact("n1", "t", put("a", "1"), put("b", "1")))
                .isInstanceOf(TransactionOutcome.Committed.class);
        troupe.pass(100);

        assertThat(troupe.count(Event.STRONG_PREPARE)).isEqualTo(prepares + 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void readsAndListingsGoByTheRecordUntilItsProposerHasCleanedUp(boolean hasCommitted) {
        String created = elsewhere("new", StrongScriptedCluster::key);
        String deleted = elsewhere("old", StrongScriptedCluster::key);
        change(troupe, "n1", deleted, "0");
        var _ =
                dieHolding(
                        hasCommitted,
                        null,
                        put(created, "1"),
                        new Part(key(deleted), Condition.Always.ALWAYS, Tombstone.TOMBSTONE));

        for (int turn = 0; turn < 2; turn++) {
            assertThat(read(troupe, "n2", created)).isEqualTo(hasCommitted ? "1" : "Absent");
            assertThat(StrongScriptedCluster.listed(troupe, "n3", "", 10))
                    .containsExactly(hasCommitted ? created : deleted);
            troupe.pass(TransactionCleanup.LEFT_MILLIS);
            assertThat(states("n2")).allMatch(state -> state.intent() == null);
        }
    }

    @Test
    void aWriteWaitsASecondForADeadCoordinatorAndTheIdCanBeSentAgain() {
        String id = dieHolding(false, null, put("a", "1"), put("b", "1"));

        assertThat(request("n2", new StrongRequest(key("a"), write("2", null), null, 300_000_000)))
                .isEqualTo(new Failure.Contended(key("a")));
        List<StrongOutcome> patient =
                StrongScriptedCluster.send(troupe, "n2", "a", write("3", "once"));
        troupe.pass(1_100);

        assertThat(patient).singleElement().isInstanceOf(StrongOutcome.Changed.class);
        assertThat(read(troupe, "n3", "b")).isEqualTo("Absent");
        assertThat(transact("n3", id, put("a", "1"), put("b", "1")))
                .isInstanceOf(TransactionOutcome.Committed.class);
        assertThat(read(troupe, "n3", "a")).isEqualTo("1");
    }

    @Test
    void noLowerTokenCommitsBehindAReadWithAHigherOne() {
        FencingToken newer = new FencingToken("lock", 2);
        String id = dieHolding(false, new FencingToken("lock", 1), put("a", "1"));

        assertThat(
                        request(
                                "n2",
                                new StrongRequest(
                                        key("a"), StrongRequest.Read.READ, newer, TIMEOUT_NANOS)))
                .isEqualTo(StrongOutcome.Absent.ABSENT);

        assertThat(troupe.count(Event.TRANSACTION_ABORTED)).isOne();
        assertThat(first(troupe, begin("n3", id, new FencingToken("lock", 1), put("a", "1"))))
                .isEqualTo(
                        new TransactionOutcome.Refused(key("a"), new StrongOutcome.Fenced(newer)));
    }

    @Test
    void sweepsCleanUpAfterAllHaveDiedAndTheRecordGoesTenMinutesLater() {
        String key = elsewhere("k", StrongScriptedCluster::key);
        String id = dieHolding(true, null, put(key, "1"));
        List.of("n2", "n3").forEach(troupe::crash);
        troupe.pass(2 * RegisterCell.RECEIPT_MILLIS);
        ALL.forEach(node -> StrongScriptedCluster.start(troupe, node));
        troupe.pass(20_000);
        assertThat(states("n2")).allMatch(state -> state.intent() == null);
        assertThat(read(troupe, "n1", key)).isEqualTo("1");

        change(troupe, "n1", key, "2");
        troupe.pass(RegisterCell.RECEIPT_MILLIS - 60_000);
        StrongScriptedCluster.sweep(troupe, ALL);
        assertThat(transact("n2", id, put(key, "1")))
                .isInstanceOf(TransactionOutcome.Committed.class);
        assertThat(read(troupe, "n1", key)).isEqualTo("2");

        troupe.pass(RegisterCell.RECEIPT_MILLIS + 60_000);
        StrongScriptedCluster.sweep(troupe, ALL);
        for (String node : ALL) {
            assertThat(StrongScriptedCluster.cells(troupe, node))
                    .extracting(CellScan.Entry::key)
                    .containsExactly(key(key));
        }
    }

    @Test
    void allKeysOfTheLargestTransactionChange() {
        Part[] parts =
                IntStream.range(0, TransactionRequest.MAX_KEYS)
                        .mapToObj(i -> put("k" + i, "v"))
                        .toArray(Part[]::new);

        assertThat(transact("n1", "t", parts)).isInstanceOf(TransactionOutcome.Committed.class);

        assertThat(StrongScriptedCluster.listed(troupe, "n2", "", 200)).hasSize(parts.length);
    }

    @Test
    void theLargestValueCanBeReplacedButFiveOfThemMakeNoSnapshot() {
        String largest = "x".repeat(StrongRequest.MAX_VALUE_BYTES);
        List.of("a", "b", "c", "d", "e").forEach(key -> change(troupe, "n1", key, largest));

        assertThat(transact("n1", "t", put("a", largest)))
                .isInstanceOf(TransactionOutcome.Committed.class);
        assertThat(snapshot("a", "b", "c", "d")).isInstanceOf(SnapshotOutcome.Taken.class);
        assertThat(snapshot("a", "b", "c", "d", "e")).isEqualTo(SnapshotOutcome.TooLarge.TOO_LARGE);
    }

    @Test
    void withoutAMajorityTheOutcomeIsUnknown() {
        List.of("n2", "n3").forEach(troupe::crash);

        assertThat(transact("n1", "t", put("a", "1")))
                .isInstanceOfSatisfying(
                        Failure.QuorumNotMet.class,
                        missed -> assertThat(missed.outcome()).isEqualTo(Failure.Outcome.UNKNOWN));
    }

    @Test
    void aRepeatedWriteWithAHigherTokenRecordsItAtAHeldKey() {
        StrongOutcome first =
                request(
                        "n2",
                        new StrongRequest(
                                key("a"),
                                write("0", "once"),
                                new FencingToken("lock", 1),
                                TIMEOUT_NANOS));
        String id = dieHolding(false, new FencingToken("lock", 1), put("a", "1"));

        assertThat(
                        request(
                                "n2",
                                new StrongRequest(
                                        key("a"),
                                        write("0", "once"),
                                        new FencingToken("lock", 2),
                                        TIMEOUT_NANOS)))
                .isEqualTo(first);

        assertThat(first(troupe, begin("n3", id, new FencingToken("lock", 1), put("a", "1"))))
                .isInstanceOf(TransactionOutcome.Refused.class);
    }

    @Test
    void aCopyOfAnIntentThatComesAfterTheCleanUpUndoesNothing() {
        TransactionOutcome.Committed done =
                (TransactionOutcome.Committed) transact("n1", "t", put("a", "1"));
        change(troupe, "n1", "a", "2");
        Intent copy = new Intent("t", done.version(), put("a", "1").next());

        troupe.node("n1")
                .step(
                        new StrongRequest(
                                key("a"),
                                new StrongRequest.Intend(copy, Condition.Always.ALWAYS),
                                null,
                                TIMEOUT_NANOS),
                        _ -> {});
        troupe.pass(100);

        assertThat(read(troupe, "n2", "a")).isEqualTo("2");
    }

    @Test
    void snapshotsThatHoldTooMuchTogetherAreShed() {
        List<String> names = List.of("a", "b", "c", "d");
        names.forEach(key -> change(troupe, "n1", key, "x".repeat(2 << 20)));
        troupe.onArrival((_, message) ->
                !(message instanceof RegisterRequest.Ask ask && ask.key().equals(key("d"))));
        List<Class<?>> outcomes = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            troupe.node("n1")
                    .strongKeys()
                    .snapshot(
                            names.stream().map(StrongScriptedCluster::key).toList(),
                            TIMEOUT_NANOS,
                            outcome -> outcomes.add(outcome.getClass()));
        }
        troupe.pass(100);
        troupe.onArrival((_, _) -> true);
        troupe.pass(5_000);

        assertThat(outcomes)
                .hasSize(6)
                .contains(Failure.Overloaded.class, SnapshotOutcome.Taken.class);
        assertThat(snapshot("a", "b", "c", "d")).isInstanceOf(SnapshotOutcome.Taken.class);
    }

    @Test
    void aKeyThatWasHeldWhenTheDisksFilledCanBeDeleted() {
        change(troupe, "n1", "a", "0");
        var _ = dieHolding(false, null, put("a", "1"));
        ALL.forEach(node -> troupe.disk(node).fill(false));
        troupe.pass(100);

        assertThat(transact("n2", "other", put("b", "1"))).isEqualTo(Failure.StorageFull.FULL);
        change(troupe, "n2", "a", null);
    }

    /** Sends requests for one key, and returns by how many places one was served out of order. */
    private int disorderOfRequestsForAHotKey() {
        List<Integer> served = new ArrayList<>();
        List<Object> outcomes = new ArrayList<>();
        int requests = 60;
        for (int i = 0; i < requests; i++) {
            int number = i;
            Consumer<Object> note =
                    outcome -> {
                        served.add(number);
                        outcomes.add(outcome);
                    };
            StrongKeys node = troupe.node(ALL.get(i % 3)).strongKeys();
            if (i % 10 == 9) {
                node.strong(
                        new StrongRequest(
                                key("hot"),
                                StrongScriptedCluster.write("" + i, null),
                                null,
                                TIMEOUT_NANOS),
                        note::accept);
            } else {
                node.transact(
                        new TransactionRequest(
                                "t" + i, List.of(put("hot", "" + i)), null, TIMEOUT_NANOS),
                        note::accept);
            }
            troupe.pass(4);
        }
        troupe.pass(5_000);

        assertThat(outcomes).hasSize(requests);
        return outcomes.stream().anyMatch(Failure.class::isInstance)
                ? requests
                : IntStream.range(0, requests)
                        .map(place -> Math.abs(served.get(place) - place))
                        .max()
                        .orElseThrow();
    }

    @Test
    void requestsForAHotKeyAreServedInTheirOrderOfArrival() {
        // A request reaches the proposer a few milliseconds earlier or later, by its kind and node.
        assertThat(disorderOfRequestsForAHotKey()).isLessThanOrEqualTo(6);
    }

    @Test
    void transactionsThatBypassTheQueueAreDetected() {
        troupe.onArrival((to, message) -> {
            if (message instanceof RegisterRequest.Propose sent
                    && sent.action() instanceof StrongRequest.Intend intend) {
                var bypass = new StrongRequest.Intend(intend.intent(), intend.condition());
                troupe.node(to.value())
                        .peerListener()
                        .received(
                                troupe.senderOf(message),
                                new RegisterRequest.Propose(
                                        sent.id(),
                                        sent.epoch(),
                                        sent.key(),
                                        bypass,
                                        sent.fence(),
                                        sent.timeoutMillis(),
                                        false));
                return false;
            }
            return true;
        });

        assertThat(disorderOfRequestsForAHotKey()).isGreaterThan(20);
    }

    /** Clean-ups, repairs and archiving all read their registers in such rounds. */
    @Test
    void aRoundDoesNotKeepALargeRegisterWhileTheNodeHasNoRoom() {
        String proposer = StrongScriptedCluster.primaries(troupe, "large").getFirst();
        change(troupe, proposer, "large", "x".repeat(1 << 20));
        troupe.stop(proposer);
        StrongScriptedCluster.start(troupe, proposer);
        Runnable free = NoRoom.in(troupe.node(proposer));
        List<StrongOutcome> outcomes = new ArrayList<>();
        StrongRequest cleanUp =
                new StrongRequest(
                        key("large"),
                        new StrongRequest.Resolve(new Version(1, 1), false),
                        null,
                        TIMEOUT_NANOS);

        troupe.node(proposer).step(cleanUp, outcomes::add);
        troupe.pass(1_000);
        assertThat(outcomes).isEmpty();

        free.run();
        assertThat(first(troupe, outcomes)).isNotInstanceOf(Failure.class);
    }
}
