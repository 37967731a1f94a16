package coterie.features.strong;

import static coterie.features.strong.StrongScriptedCluster.TIMEOUT_NANOS;
import static coterie.features.strong.StrongScriptedCluster.awaitOutcome;
import static coterie.features.strong.StrongScriptedCluster.key;
import static coterie.features.strong.StrongScriptedCluster.putOrDelete;
import static coterie.features.strong.StrongScriptedCluster.read;
import static coterie.features.strong.StrongScriptedCluster.send;
import static coterie.features.strong.StrongScriptedCluster.sendAndWait;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest.Change;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.api.TransactionRequest.Part;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Count;
import coterie.cluster.register.Increment;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.register.RegisterRequest;
import coterie.node.testkit.ScriptedCluster;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Increments of strong keys, alone and in transactions. */
class IncrementTest {

    private final ScriptedCluster cluster = StrongScriptedCluster.bootstrap(4);

    private static Change add(long amount, long maximum, @Nullable String id) {
        return new Change(
                Condition.Always.ALWAYS, Increment.ZERO, id, "", new Increment(amount, 0, maximum));
    }

    private static long valueOf(StrongOutcome outcome) {
        return Objects.requireNonNull(((StrongOutcome.Changed) outcome).count()).value();
    }

    private static Count count(long value) {
        return new Count(value, Value.NEVER);
    }

    private TransactionOutcome transfer(String node, String id, long amount) {
        List<Part> parts = List.of(part("from", -amount), part("to", amount));
        List<TransactionOutcome> outcomes = new ArrayList<>();
        cluster.node(node)
                .strongKeys()
                .transact(new TransactionRequest(id, parts, null, TIMEOUT_NANOS), outcomes::add);
        return awaitOutcome(cluster, outcomes);
    }

    private static Part part(String name, long amount) {
        Increment increment = new Increment(amount, 0, Long.MAX_VALUE);
        return new Part(key(name), Condition.Always.ALWAYS, Increment.ZERO, "", 0, increment);
    }

    private List<AcceptorRequest> recordRequestsToAcceptors() {
        List<AcceptorRequest> requests = new ArrayList<>();
        cluster.setMessageFilter((_, message) -> {
            if (message instanceof RegisterRequest.AcceptorCall call) {
                requests.add(call.request());
            }
            return true;
        });
        return requests;
    }

    @Test
    void concurrentIncrementsShareRoundsAndStopAtTheMaximum() {
        List<AcceptorRequest> requests = recordRequestsToAcceptors();
        List<List<StrongOutcome>> responses =
                IntStream.range(0, 200)
                        .mapToObj(i -> send(cluster, "n" + (1 + i % 4), "k", add(1, 150, null)))
                        .toList();
        cluster.advanceMillis(100);

        List<StrongOutcome> outcomes = responses.stream().map(List::getFirst).toList();
        assertThat(outcomes)
                .filteredOn(StrongOutcome.Changed.class::isInstance)
                .map(IncrementTest::valueOf)
                .containsExactlyInAnyOrderElementsOf(
                        LongStream.rangeClosed(1, 150).boxed().toList());
        assertThat(outcomes)
                .filteredOn(new StrongOutcome.NotIncremented(count(150))::equals)
                .hasSize(50);
        assertThat(requests.stream().filter(AcceptorRequest.Accept.class::isInstance).distinct())
                .hasSizeLessThan(8);
    }

    @Test
    void incrementOfAnIdleCounterTakesOneRoundTrip() {
        sendAndWait(cluster, "n1", "k", add(1, 9, null));
        List<AcceptorRequest> requests = recordRequestsToAcceptors();

        assertThat(valueOf(sendAndWait(cluster, "n1", "k", add(1, 9, null)))).isEqualTo(2);
        assertThat(requests).isNotEmpty().allMatch(AcceptorRequest.Accept.class::isInstance);
    }

    @Test
    void incrementSeesTheValueOfAnEarlierWrite() {
        for (String id : new String[] {null, "a"}) {
            putOrDelete(cluster, "n1", "k", " 41\n");
            assertThat(valueOf(sendAndWait(cluster, "n2", "k", add(1, 99, id)))).isEqualTo(42);
            assertThat(read(cluster, "n3", "k")).isEqualTo("42");
        }
        putOrDelete(cluster, "n1", "k", "4.5");
        assertThat(sendAndWait(cluster, "n2", "k", add(1, 99, "b")))
                .isEqualTo(new StrongOutcome.NotIncremented(null));
    }

    @Test
    void resendGetsTheFirstResponseEvenFromTheArchive() {
        List<StrongOutcome> first =
                IntStream.range(0, 30)
                        .mapToObj(i -> sendAndWait(cluster, "n1", "k", add(1, 15, "id" + i)))
                        .toList();
        putOrDelete(cluster, "n1", "k", null);

        for (int i = 0; i < first.size(); i++) {
            assertThat(sendAndWait(cluster, "n2", "k", add(1, 15, "id" + i)))
                    .isEqualTo(first.get(i));
        }
        assertThat(first.getLast()).isEqualTo(new StrongOutcome.NotIncremented(count(15)));
        assertThat(List.of(add(2, 15, "id0"), add(1, 16, "id0")))
                .map(change -> sendAndWait(cluster, "n2", "k", change))
                .containsOnly(StrongOutcome.IdInUse.ID_IN_USE);
        assertThat(read(cluster, "n3", "k")).isEqualTo("Absent");
    }

    @Test
    void incrementThatFullDisksRejectIsNotCounted() {
        sendAndWait(cluster, "n1", "k", add(1, 9, "a"));
        List.of("n1", "n2", "n3", "n4").forEach(node -> cluster.disk(node).fill(false));
        cluster.advanceMillis(100);

        for (String id : new String[] {null, "b"}) {
            assertThat(sendAndWait(cluster, "n2", "k", add(1, 9, id))).isInstanceOf(Failure.class);
        }
        assertThat(read(cluster, "n3", "k")).isEqualTo("1");
    }

    @Test
    void transactionIncrementsAllKeysOrNone() {
        putOrDelete(cluster, "n1", "from", "100");

        TransactionOutcome first = transfer("n1", "t1", 70);
        assertThat(((TransactionOutcome.Committed) first).counts())
                .isEqualTo(Map.of(key("from"), count(30), key("to"), count(70)));
        assertThat(transfer("n2", "t2", 70))
                .isEqualTo(
                        new TransactionOutcome.Rejected(
                                key("from"), new StrongOutcome.NotIncremented(count(30))));
        assertThat(transfer("n3", "t1", 70)).isEqualTo(first);
        assertThat(transfer("n3", "t1", 7)).isEqualTo(StrongOutcome.IdInUse.ID_IN_USE);
        assertThat(read(cluster, "n4", "from")).isEqualTo("30");
        assertThat(read(cluster, "n4", "to")).isEqualTo("70");
    }
}
