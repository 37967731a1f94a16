package coterie.replication.strong;

import static coterie.replication.strong.StrongScriptedCluster.ask;
import static coterie.replication.strong.StrongScriptedCluster.cells;
import static coterie.replication.strong.StrongScriptedCluster.change;
import static coterie.replication.strong.StrongScriptedCluster.primaries;
import static coterie.replication.strong.StrongScriptedCluster.read;
import static coterie.replication.strong.StrongScriptedCluster.send;
import static coterie.replication.strong.StrongScriptedCluster.sweep;
import static coterie.replication.strong.StrongScriptedCluster.write;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest.Change;
import coterie.replication.strong.register.Condition;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.transport.message.RegisterRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A write with a request id takes effect once, and always gets its first answer. */
class RequestIdTest {

    private static final List<String> NODES = List.of("n1", "n2", "n3");

    private final ScriptedCluster troupe = StrongScriptedCluster.founded(NODES.size());

    @Test
    void aWriteThatIsSentAgainDoesNotUndoALaterOne() {
        StrongOutcome answer = ask(troupe, "n1", "k", write("one", "a"));
        change(troupe, "n2", "k", "two");

        NODES.forEach(
                node -> assertThat(ask(troupe, node, "k", write("one", "a"))).isEqualTo(answer));
        assertThat(read(troupe, "n3", "k")).isEqualTo("two");
    }

    @Test
    void aConditionThatFailedStaysFailed() {
        change(troupe, "n1", "k", "one");
        Change create = new Change(Condition.Absent.ABSENT, write("two", null).value(), "a");
        StrongOutcome answer = ask(troupe, "n1", "k", create);
        change(troupe, "n1", "k", null);

        assertThat(ask(troupe, "n2", "k", create))
                .isEqualTo(answer)
                .isInstanceOf(StrongOutcome.ConditionFailed.class);
        assertThat(read(troupe, "n3", "k")).isEqualTo("Absent");
    }

    @Test
    void anotherWriteOfTheKeyUnderTheSameIdIsRejected() {
        assertThat(ask(troupe, "n1", "k", write("one", "a")))
                .isInstanceOf(StrongOutcome.Changed.class);

        assertThat(ask(troupe, "n2", "k", write("two", "a")))
                .isEqualTo(StrongOutcome.IdInUse.ID_IN_USE);
        assertThat(ask(troupe, "n2", "other", write("two", "a")))
                .isInstanceOf(StrongOutcome.Changed.class);
        assertThat(read(troupe, "n3", "k")).isEqualTo("one");
    }

    @Test
    void moreWritesAtOnceThanARegisterHasRoomForAreAllRemembered() {
        int writes = 400;
        List<List<StrongOutcome>> answers = new ArrayList<>();
        for (int i = 0; i < 2 * writes; i++) {
            answers.add(send(troupe, NODES.get(i % 3), "k", write("v", "id" + i % writes)));
        }
        troupe.pass(5_000);
        List<String> primaries = primaries(troupe, "k");
        troupe.crash(primaries.getFirst());

        for (int i = 0; i < writes; i++) {
            assertThat(ask(troupe, primaries.getLast(), "k", write("v", "id" + i)))
                    .isInstanceOf(StrongOutcome.Changed.class)
                    .isIn(answers.get(i))
                    .isIn(answers.get(i + writes));
        }
        assertThat(cells(troupe, primaries.getLast()))
                .allMatch(one -> one.cell().sizeBytes() < 2_000);
    }

    @Test
    void receiptsOutlastADeleteForTenMinutesAndThenLeaveNothing() {
        List<StrongOutcome> answers =
                IntStream.range(0, 20)
                        .mapToObj(i -> ask(troupe, "n1", "k", write("v", "id" + i)))
                        .toList();
        change(troupe, "n1", "k", null);
        troupe.pass(RegisterCell.RECEIPT_MILLIS - 20_000);
        sweep(troupe, NODES);
        assertThat(ask(troupe, "n2", "k", write("v", "id0"))).isEqualTo(answers.getFirst());
        assertThat(ask(troupe, "n2", "k", write("v", "id19"))).isEqualTo(answers.getLast());

        troupe.pass(30_000);
        sweep(troupe, NODES);

        NODES.forEach(node -> assertThat(cells(troupe, node)).isEmpty());
    }

    @Test
    void aRequestIdIsRememberedThoughAllClocksJumpAhead() {
        StrongOutcome answer = ask(troupe, "n1", "k", write("v", "a"));
        change(troupe, "n1", "k", null);

        troupe.jumpWallClocks(2 * RegisterCell.RECEIPT_MILLIS);
        sweep(troupe, NODES);

        assertThat(ask(troupe, "n2", "k", write("v", "a"))).isEqualTo(answer);
    }

    @Test
    void aWriteGoesToAnotherProposerWhereTheFirstStandsStillWithIt() {
        List<String> primaries = primaries(troupe, "k");
        boolean[] isPaused = {false};
        troupe.onArrival((to, message) -> {
            isPaused[0] |= message instanceof RegisterRequest.Propose;
            return !isPaused[0] || !to.value().equals(primaries.getFirst());
        });

        List<StrongOutcome> answers = send(troupe, primaries.getLast(), "k", write("v", "a"));
        troupe.pass(500);

        assertThat(answers).singleElement().isInstanceOf(StrongOutcome.Changed.class);
    }
}
