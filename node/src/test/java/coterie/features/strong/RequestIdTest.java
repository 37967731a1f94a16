package coterie.features.strong;

import static coterie.features.strong.StrongScriptedCluster.primaries;
import static coterie.features.strong.StrongScriptedCluster.putOrDelete;
import static coterie.features.strong.StrongScriptedCluster.read;
import static coterie.features.strong.StrongScriptedCluster.registerRows;
import static coterie.features.strong.StrongScriptedCluster.send;
import static coterie.features.strong.StrongScriptedCluster.sendAndWait;
import static coterie.features.strong.StrongScriptedCluster.sweep;
import static coterie.features.strong.StrongScriptedCluster.unconditionalWrite;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest.Change;
import coterie.cluster.environment.RetentionClock;
import coterie.cluster.register.Condition;
import coterie.features.strong.register.RegisterRequest;
import coterie.node.testkit.ScriptedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests that a write with a request id takes effect once, and that every retry gets the original
 * response.
 */
class RequestIdTest {

    private static final List<String> NODES = List.of("n1", "n2", "n3");

    private final ScriptedCluster cluster = StrongScriptedCluster.bootstrap(NODES.size());

    @Test
    void retriedWriteDoesNotUndoALaterWrite() {
        StrongOutcome response = sendAndWait(cluster, "n1", "k", unconditionalWrite("one", "a"));
        putOrDelete(cluster, "n2", "k", "two");

        NODES.forEach(node ->
                assertThat(sendAndWait(cluster, node, "k", unconditionalWrite("one", "a")))
                        .isEqualTo(response));
        assertThat(read(cluster, "n3", "k")).isEqualTo("two");
    }

    @Test
    void retryOfFailedConditionalWriteFailsAgain() {
        putOrDelete(cluster, "n1", "k", "one");
        Change create =
                new Change(Condition.Absent.ABSENT, unconditionalWrite("two", null).value(), "a");
        StrongOutcome response = sendAndWait(cluster, "n1", "k", create);
        putOrDelete(cluster, "n1", "k", null);

        assertThat(sendAndWait(cluster, "n2", "k", create))
                .isEqualTo(response)
                .isInstanceOf(StrongOutcome.ConditionFailed.class);
        assertThat(read(cluster, "n3", "k")).isEqualTo("Absent");
    }

    @Test
    void differentWriteWithSameKeyAndIdIsRejected() {
        assertThat(sendAndWait(cluster, "n1", "k", unconditionalWrite("one", "a")))
                .isInstanceOf(StrongOutcome.Changed.class);

        assertThat(sendAndWait(cluster, "n2", "k", unconditionalWrite("two", "a")))
                .isEqualTo(StrongOutcome.IdInUse.ID_IN_USE);
        assertThat(sendAndWait(cluster, "n2", "other", unconditionalWrite("two", "a")))
                .isInstanceOf(StrongOutcome.Changed.class);
        assertThat(read(cluster, "n3", "k")).isEqualTo("one");
    }

    @Test
    void concurrentWritesBeyondReceiptCapacityAreAllDeduplicated() {
        int writes = 400;
        List<List<StrongOutcome>> responses = new ArrayList<>();
        for (int i = 0; i < 2 * writes; i++) {
            responses.add(
                    send(
                            cluster,
                            NODES.get(i % 3),
                            "k",
                            unconditionalWrite("v", "id" + i % writes)));
        }
        cluster.advanceMillis(5_000);
        List<String> primaries = primaries(cluster, "k");
        cluster.crash(primaries.getFirst());

        for (int i = 0; i < writes; i++) {
            assertThat(
                            sendAndWait(
                                    cluster,
                                    primaries.getLast(),
                                    "k",
                                    unconditionalWrite("v", "id" + i)))
                    .isInstanceOf(StrongOutcome.Changed.class)
                    .isIn(responses.get(i))
                    .isIn(responses.get(i + writes));
        }
        assertThat(registerRows(cluster, primaries.getLast()))
                .allMatch(entry -> entry.row().sizeBytes() < 2_000);
    }

    @Test
    void receiptsSurviveADeleteForTenMinutesAndAreThenPurged() {
        List<StrongOutcome> responses =
                IntStream.range(0, 20)
                        .mapToObj(i ->
                                sendAndWait(cluster, "n1", "k", unconditionalWrite("v", "id" + i)))
                        .toList();
        putOrDelete(cluster, "n1", "k", null);
        cluster.advanceMillis(RetentionClock.RETENTION_MILLIS - 20_000);
        sweep(cluster, NODES);
        assertThat(sendAndWait(cluster, "n2", "k", unconditionalWrite("v", "id0")))
                .isEqualTo(responses.getFirst());
        assertThat(sendAndWait(cluster, "n2", "k", unconditionalWrite("v", "id19")))
                .isEqualTo(responses.getLast());

        cluster.advanceMillis(30_000);
        sweep(cluster, NODES);

        NODES.forEach(node -> assertThat(registerRows(cluster, node)).isEmpty());
    }

    @Test
    void receiptSurvivesWhenAllClocksJumpAhead() {
        StrongOutcome response = sendAndWait(cluster, "n1", "k", unconditionalWrite("v", "a"));
        putOrDelete(cluster, "n1", "k", null);

        cluster.jumpWallClocks(2 * RetentionClock.RETENTION_MILLIS);
        sweep(cluster, NODES);

        assertThat(sendAndWait(cluster, "n2", "k", unconditionalWrite("v", "a")))
                .isEqualTo(response);
    }

    @Test
    void writeFailsOverToAnotherProposerWhenTheFirstStalls() {
        List<String> primaries = primaries(cluster, "k");
        boolean[] isPaused = {false};
        cluster.setMessageFilter((to, message) -> {
            isPaused[0] |= message instanceof RegisterRequest.Propose;
            return !isPaused[0] || !to.value().equals(primaries.getFirst());
        });

        List<StrongOutcome> responses =
                send(cluster, primaries.getLast(), "k", unconditionalWrite("v", "a"));
        cluster.advanceMillis(500);

        assertThat(responses).singleElement().isInstanceOf(StrongOutcome.Changed.class);
    }
}
