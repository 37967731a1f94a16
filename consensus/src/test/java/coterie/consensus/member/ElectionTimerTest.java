package coterie.consensus.member;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.NodeId;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ElectionTimerTest {

    private static final NodeId FORMER = new NodeId("n1");
    private static final NodeId LEADER = new NodeId("n2");
    private static final NodeId OTHER = new NodeId("n3");

    private final ElectionTimer timer =
            new ElectionTimer(LogSettings.DEFAULT, new SplittableRandom(1), 0);

    @Test
    void presumedLeaderThatNamesAnotherIsBelievedAtOnce() {
        timer.onLeaderReported(LEADER, LEADER, true, 1);
        timer.onLeaderReported(FORMER, FORMER, true, 2); // an earlier message that was overtaken

        timer.onLeaderReported(LEADER, FORMER, true, 3);

        assertThat(timer.leader(4)).isEqualTo(LEADER);
    }

    @Test
    void hearsayDoesNotReplaceALeaderThatWasJustHeard() {
        timer.onLeaderMessage(LEADER, 1);

        timer.onLeaderReported(FORMER, OTHER, true, 2);

        assertThat(timer.leader(3)).isEqualTo(LEADER);
    }
}
