package coterie.replication.rollback;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.membership.metadata.MemberDirectories.Registration;
import coterie.ring.NodeId;
import coterie.storage.binary.MalformedException;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReturnCheckTest {

    private static final NodeId PEER = new NodeId("n2");
    private static final long CURRENT_AT = 1_000;
    private static final ProcessRun OWN = new ProcessRun(7, 3, 50, 500);
    private static final ProcessRun LATER_CHECKPOINT = new ProcessRun(7, 4, 60, 500);
    private static final RunHistory HISTORY =
            RunHistory.NONE.withLocalRun(OWN).withCurrentAt(CURRENT_AT);

    private static Registration registeredAt(long millis) {
        return new Registration(42, millis, List.of());
    }

    private static String verdict(ReturnCheck check, boolean isAnotherRegistered) {
        return switch (check.refusal(isAnotherRegistered ? registeredAt(400) : null)) {
            case null -> "serves";
            case Refusal.Outdated _ -> "outdated";
            case Refusal.Replaced _ -> "replaced";
        };
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            textBlock =
                    """
                    a restart after purges,              7, 3, 50, 500, 2000, false, false, serves
                    a lost end of the log,               7, 3, 51, 500, 2000, false, false, serves
                    a snapshot before any purge,         7, 4, 60, 500,  999, false, false, serves
                    a snapshot before a purge,           7, 4, 60, 500, 1000, false, false, outdated
                    a copy from an earlier run,          8, 0,  0, 600,  999, false, false, serves
                    such a copy before a purge,          8, 0,  0, 600, 1000, false, false, outdated
                    an unrecorded older directory,       8, 0,  0, 600,    0, true,  false, replaced
                    an unrecorded younger directory,     8, 0,  0, 400,    0, true,  false, serves
                    a snapshot of an unrecorded one,     7, 4, 60, 500,    0, true,  false, serves
                    a readmitted directory,              8, 0,  0, 600,  999, true,  true,  serves
                    a readmitted one before a purge,     8, 0,  0, 600, 1000, true,  true,  outdated
                    the same if no member remembers it,  0, 0,  0,   0, 1000, true,  true,  outdated
                    """)
    void oneReplyDecides(
            String situation,
            long runId,
            long checkpoint,
            long position,
            long order,
            long purgedUpTo,
            boolean isAnotherRegistered,
            boolean isReadmitted,
            String expected) {
        ReturnCheck check = new ReturnCheck(HISTORY, isReadmitted);

        check.onReply(PEER, new ProcessRun(runId, checkpoint, position, order), purgedUpTo, false);

        assertThat(verdict(check, isAnotherRegistered)).as(situation).isEqualTo(expected);
    }

    @Test
    void oneMemberMayKnowTheRollbackAndAnotherThePurge() {
        ReturnCheck check = new ReturnCheck(HISTORY, false);
        check.onReply(PEER, OWN, CURRENT_AT, false);
        assertThat(check.isInDoubt()).isTrue();

        check.onReply(new NodeId("n3"), LATER_CHECKPOINT, 0, false);

        assertThat(check.refusal(null)).isEqualTo(new Refusal.Outdated(CURRENT_AT, PEER));
    }

    @Test
    void memberWithANewDiskDoesNotStopANodeThatServes() {
        ReturnCheck check = new ReturnCheck(HISTORY, false);
        check.onReply(PEER, LATER_CHECKPOINT, 0, false);

        check.onReply(new NodeId("n3"), ProcessRun.NONE, CURRENT_AT, true);
        assertThat(verdict(check, false)).isEqualTo("serves");

        check.onReply(new NodeId("n4"), LATER_CHECKPOINT, CURRENT_AT, true);
        assertThat(verdict(check, false)).isEqualTo("outdated");
    }

    @Test
    void laterRegistrationNeedsNoWitness() {
        Registration later = registeredAt(OWN.runOrder() + 1);

        assertThat(new ReturnCheck(HISTORY, false).refusal(later))
                .isEqualTo(new Refusal.Replaced());
        assertThat(new ReturnCheck(HISTORY, false).refusal(registeredAt(OWN.runOrder()))).isNull();
        assertThat(new ReturnCheck(HISTORY, true).refusal(later)).as("readmitted").isNull();
        assertThat(new ReturnCheck(HISTORY.withCurrentAt(0), false).refusal(later))
                .as("new")
                .isNull();
    }

    @Test
    void newDirectoryIsNeverRefused() {
        ReturnCheck check = new ReturnCheck(RunHistory.NONE.withLocalRun(OWN), false);

        check.onReply(PEER, new ProcessRun(8, 0, 0, 600), Long.MAX_VALUE, false);

        assertThat(verdict(check, true)).isEqualTo("serves");
    }

    @Test
    void historyOfAnOlderReleaseIsCurrentAsOfItsLastStartOrPurge() throws MalformedException {
        byte[] bytes = HISTORY.withPeerRun(PEER, LATER_CHECKPOINT).encode();
        RunHistory older = RunHistory.decode(Arrays.copyOf(bytes, bytes.length - Long.BYTES));

        assertThat(older.withEstimatedCurrentAt(0).currentAtMillis()).isEqualTo(501);
        assertThat(older.withEstimatedCurrentAt(800).currentAtMillis()).isEqualTo(800);
        assertThat(RunHistory.decode(bytes).withEstimatedCurrentAt(2_000).currentAtMillis())
                .isEqualTo(CURRENT_AT);
    }
}
