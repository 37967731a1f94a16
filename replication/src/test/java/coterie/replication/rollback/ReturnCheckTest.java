package coterie.replication.rollback;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.metadata.MemberDirectories.Registration;
import coterie.replication.rollback.ReturnCheck.Members;
import coterie.replication.rollback.ReturnCheck.Progress;
import coterie.replication.rollback.ReturnCheck.Reply;
import coterie.replication.rollback.ReturnCheck.Risk;
import coterie.replication.rollback.ReturnCheck.State;
import coterie.replication.rollback.ReturnCheck.Verdict;
import coterie.ring.NodeId;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReturnCheckTest {

    private static final NodeId N2 = new NodeId("n2");
    private static final NodeId N3 = new NodeId("n3");
    private static final NodeId N4 = new NodeId("n4");
    private static final List<NodeId> OTHERS = List.of(N2, N3, N4);
    private static final long SECOND = 1_000_000_000L;
    private static final long CURRENT_AT = 1_000;
    private static final ProcessRun OWN = new ProcessRun(7, 3, 50, 500);
    private static final ProcessRun LATER = new ProcessRun(7, 4, 60, 500);
    private static final RunHistory HISTORY =
            RunHistory.NONE.withLocalRun(OWN).withCurrentAt(CURRENT_AT);
    private static final Progress AT_FIRST = new Progress(0, false, false, false);

    /** Takes words from "copy", "readmitted", "accepted", "refused" and "new". */
    private static ReturnCheck check(String flags) {
        RunHistory history =
                flags.contains("refused")
                        ? HISTORY.withPurges(PurgeHistory.NONE.withRefusal())
                        : HISTORY;
        return new ReturnCheck(
                history,
                flags.contains("new") ? 0 : CURRENT_AT,
                flags.contains("copy"),
                flags.contains("readmitted"),
                flags.contains("accepted"));
    }

    private static Members members(List<NodeId> others, @Nullable Registration otherDirectory) {
        return new Members(others, Set.of(), Set.of(), otherDirectory);
    }

    private static Reply reply(NodeId member, ProcessRun witnessed, long watermark) {
        return new Reply(member, witnessed, watermark, 0, false);
    }

    private static String describe(Verdict verdict) {
        return switch (verdict.refusal()) {
            case null -> verdict.state().name();
            case Refusal.MissedPurge _ -> "outdated";
            case Refusal.Unchecked _ -> "unchecked";
            case Refusal.Replaced _ -> "replaced";
        };
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            textBlock =
                    """
                    a restart after purges,             7, 3, 50, 500, 2000,   0, -,          CURRENT
                    a lost end of the log,              7, 3, 51, 500, 2000,   0, -,          REPAIRING_IN_QUARANTINE
                    a snapshot before any purge,        7, 4, 60, 500,  999,   0, -,          REPAIRING_IN_QUARANTINE
                    a snapshot before a purge,          7, 4, 60, 500, 1000,   0, -,          outdated
                    the same if accepted,               7, 4, 60, 500, 1000,   0, accepted,   REPAIRING
                    a copy from an earlier run,         8, 0,  0, 600,  999,   0, -,          REPAIRING_IN_QUARANTINE
                    such a copy before a purge,         8, 0,  0, 600, 1000,   0, -,          outdated
                    an unrecorded older directory,      8, 0,  0, 600,    0, 400, -,          replaced
                    the same if accepted,               8, 0,  0, 600, 1000, 400, accepted,   replaced
                    a late run of the predecessor,     42, 0,  0, 600,    0, 400, -,          REPAIRING_IN_QUARANTINE
                    a run of a registered successor,   42, 0,  0, 600,    0, 501, -,          replaced
                    an unrecorded younger directory,    8, 0,  0, 400,    0, 400, -,          REPAIRING_IN_QUARANTINE
                    a snapshot of an unrecorded one,    7, 4, 60, 500,    0, 400, -,          REPAIRING_IN_QUARANTINE
                    a later registration,               0, 0,  0,   0,    0, 501, -,          replaced
                    a simultaneous registration,        0, 0,  0,   0,    0, 500, -,          CURRENT
                    a readmitted directory,             8, 0,  0, 600,  999, 501, readmitted, REPAIRING_IN_QUARANTINE
                    a readmitted one before a purge,    8, 0,  0, 600, 1000, 400, readmitted, outdated
                    the same if no member remembers it, 0, 0,  0,   0, 1000, 400, readmitted, outdated
                    a refused one that nobody knows,    0, 0,  0,   0, 1000,   0, refused,    outdated
                    a refused one without evidence,     7, 3, 50, 500,  999,   0, refused,    CURRENT
                    a new directory,                    8, 0,  0, 600, 2000, 501, new,        REPAIRING
                    """)
    void oneReplyDecides(
            String situation,
            long runId,
            long checkpoint,
            long position,
            long order,
            long watermark,
            long registeredAt,
            String flags,
            String expected) {
        Reply reply = reply(N2, new ProcessRun(runId, checkpoint, position, order), watermark);
        Registration other =
                registeredAt == 0 ? null : new Registration(42, registeredAt, List.of());

        Verdict verdict =
                check(flags).verdict(List.of(reply), members(List.of(N2), other), AT_FIRST);

        assertThat(describe(verdict)).as(situation).isEqualTo(expected);
    }

    /** Each reply may show the rollback, the purge, both or neither. */
    @ParameterizedTest
    @CsvSource({"-", "copy", "refused", "readmitted", "copy accepted"})
    void everyOrderOfThreeRepliesGivesTheSameVerdictAndSharesNothingInDoubt(String flags) {
        ReturnCheck check = check(flags);
        boolean isKnownAsOld = flags.equals("refused") || flags.equals("readmitted");
        for (int knowledge = 0; knowledge < 64; knowledge++) {
            for (String order : List.of("012", "021", "102", "120", "201", "210")) {
                List<Reply> replies = new ArrayList<>();
                boolean showsRollback = false;
                boolean showsPurge = false;
                for (int member : order.chars().map(digit -> digit - '0').toArray()) {
                    boolean rollback = (knowledge >> (2 * member) & 1) != 0;
                    boolean purge = (knowledge >> (2 * member) & 2) != 0;
                    replies.add(
                            reply(OTHERS.get(member), rollback ? LATER : OWN, purge ? 2_000 : 0));
                    showsRollback |= rollback;
                    showsPurge |= purge;

                    Verdict verdict =
                            check.verdict(
                                    replies,
                                    members(OTHERS, null),
                                    new Progress(0, false, true, false));

                    boolean isOld = showsRollback || isKnownAsOld;
                    boolean isGuarded = !flags.contains("accepted");
                    State expected;
                    if (isGuarded && isOld && showsPurge) {
                        expected = State.REFUSED;
                    } else if (replies.size() == 3) {
                        expected = State.CURRENT;
                    } else {
                        expected =
                                isGuarded && (isOld || showsPurge)
                                        ? State.QUARANTINED
                                        : State.CHECKING;
                    }
                    assertThat(verdict.state()).as("%s", replies).isEqualTo(expected);
                }
            }
        }
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            textBlock =
                    """
                    a member is slow,               -,                0, slow,         CHECKING
                    still slow,                     -,                4, slow,         CHECKING
                    it has timed out,               -,                5, slow,         CURRENT
                    it has just disconnected,       -,                0, disconnected, CHECKING
                    it stays disconnected,          -,                1, disconnected, CURRENT
                    a copy waits without a limit,   copy,            99, disconnected, CHECKING
                    but not for a dead member,      copy,             5, removed,      CURRENT
                    nor once it is trusted,         copy,             5, trusted,      CURRENT
                    nor for a member that is new,   copy,            99, served,       CURRENT
                    a refused directory waits too,  refused,         99, disconnected, QUARANTINED
                    unless it is accepted,          refused accepted, 5, slow,         CURRENT
                    """)
    void missingReplyHoldsTheNode(
            String situation, String flags, long seconds, String state, State expected) {
        Members members =
                new Members(
                        List.of(N2, N3),
                        state.equals("removed") ? Set.of(N3) : Set.of(),
                        state.equals("disconnected") ? Set.of(N3) : Set.of(),
                        null);
        Progress progress =
                new Progress(
                        seconds * SECOND, state.equals("trusted"), false, state.equals("served"));

        Verdict verdict = check(flags).verdict(List.of(reply(N2, OWN, 0)), members, progress);

        assertThat(verdict.state()).as(situation).isEqualTo(expected);
        assertThat(verdict.awaited())
                .isEqualTo(
                        expected != State.CURRENT && !flags.equals("-") ? List.of(N3) : List.of());
    }

    @Test
    void copyThatHasHeardOfALaterPurgeSharesNothingUntilEveryWitnessHasReplied() {
        Progress timedOut = new Progress(99 * SECOND, false, false, false);
        // A member with a new disk knows of the purge, but remembers no run of this node.
        List<Reply> replies = List.of(reply(N3, new ProcessRun(0, 0, 0, 0), 2_000));
        Members members = members(List.of(N2, N3), null);

        Verdict waiting = check("copy").verdict(replies, members, timedOut);
        Verdict withoutPurge = check("copy").verdict(List.of(reply(N3, OWN, 0)), members, timedOut);
        Verdict trusted =
                check("copy")
                        .verdict(replies, members, new Progress(99 * SECOND, true, false, false));

        assertThat(waiting.state()).isEqualTo(State.QUARANTINED);
        assertThat(withoutPurge.state().isQuarantined()).isFalse();
        assertThat(trusted.state().isQuarantined()).isFalse();
    }

    @Test
    void oneWitnessEndsTheWaitOfACopyButNotOfARefusedDirectory() {
        List<Reply> replies = List.of(reply(N2, LATER, 0));
        Progress timedOut = new Progress(9 * SECOND, false, false, false);

        Verdict copy = check("copy").verdict(replies, members(OTHERS, null), timedOut);
        Verdict refused = check("refused").verdict(replies, members(OTHERS, null), timedOut);

        assertThat(copy.state()).isEqualTo(State.REPAIRING);
        assertThat(refused.state()).isEqualTo(State.QUARANTINED);
    }

    @Test
    void timeoutAloneNeverMakesADirectoryCurrent() {
        Progress timedOut = new Progress(9 * SECOND, false, false, false);

        Verdict isolated = check("-").verdict(List.of(), members(OTHERS, null), timedOut);
        Verdict single = check("-").verdict(List.of(), members(List.of(), null), AT_FIRST);

        assertThat(isolated.state()).isEqualTo(State.UNCONFIRMED);
        assertThat(single.state()).isEqualTo(State.CURRENT);
    }

    @ParameterizedTest
    @CsvSource({
        "refused, 4, QUARANTINED",
        "refused, 5, unchecked",
        "refused accepted, 5, UNCONFIRMED"
    })
    void refusalStandsIfNoMemberReplies(String flags, long seconds, String expected) {
        Progress progress = new Progress(seconds * SECOND, false, false, false);

        assertThat(describe(check(flags).verdict(List.of(), members(OTHERS, null), progress)))
                .isEqualTo(expected);
    }

    @Test
    void memberThatJoinedLaterRefusesOnlyIfItRemembersTheLostProgress() {
        Reply first = reply(N2, LATER, 0);
        Progress serving = new Progress(9 * SECOND, false, true, true);
        Reply joined = new Reply(N3, ProcessRun.NONE, 2_000, 2_000, true);
        Reply witness = new Reply(N4, LATER, 1_500, 0, true);

        Verdict verdict =
                check("-").verdict(List.of(first, joined), members(OTHERS, null), serving);
        assertThat(verdict.state()).isEqualTo(State.CURRENT);
        assertThat(verdict.risk()).isEqualTo(Risk.NONE);

        assertThat(
                        check("-")
                                .verdict(
                                        List.of(first, joined, witness),
                                        members(OTHERS, null),
                                        serving)
                                .refusal())
                .isEqualTo(new Refusal.MissedPurge(CURRENT_AT, CURRENT_AT, 1_500, N4, false));
    }

    @ParameterizedTest
    @CsvSource({
        "-,                4,    0, 1000, UNKNOWN",
        "-,                4,    0,  999, NONE",
        "-,                3,    0, 1000, NONE",
        "accepted,         4, 1000,    0, ACCEPTED",
        "accepted,         4,  999,    0, NONE",
        "accepted refused, 3,    0,    0, ACCEPTED"
    })
    void guessOfAnOlderReleaseAndAnAcceptanceOnlyWarn(
            String flags, long checkpoint, long watermark, long guess, Risk expected) {
        Reply reply =
                new Reply(N2, new ProcessRun(7, checkpoint, 50, 500), watermark, guess, false);

        Verdict verdict =
                check(flags).verdict(List.of(reply), members(List.of(N2), null), AT_FIRST);

        assertThat(verdict.refusal()).isNull();
        assertThat(verdict.risk()).isEqualTo(expected);
    }

    @Test
    void historyOfAnOlderReleaseIsCurrentAsOfItsLastStartOrPurge() throws MalformedException {
        byte[] bytes = HISTORY.withPeerRun(N2, LATER).encode();
        Output purges = new Output();
        PurgeHistory.NONE.encode(purges);
        byte[] of080 = Arrays.copyOf(bytes, bytes.length - purges.size());
        RunHistory older = RunHistory.decode(Arrays.copyOf(of080, of080.length - Long.BYTES));

        assertThat(older.withEstimatedCurrentAt(0).currentAtMillis()).isEqualTo(501);
        assertThat(older.withEstimatedCurrentAt(800).currentAtMillis()).isEqualTo(800);
        assertThat(RunHistory.decode(of080).withEstimatedCurrentAt(2_000))
                .isEqualTo(RunHistory.decode(bytes));
    }
}
