package coterie.replication.purge;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.repair.RepairSession;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PurgeProofTest {

    private static final long GRACE_NANOS = 70;

    /** Starts near overflow, which a monotonic clock is allowed to do. */
    private static final long START_NANOS = Long.MAX_VALUE - 200;

    private final PurgeProof proof = new PurgeProof(GRACE_NANOS);

    private static RepairSession.Result verifiedSession(long commit, long atNanos) {
        return new RepairSession.Result(
                RepairSession.Outcome.VERIFIED, commit, START_NANOS + atNanos, 0, 0);
    }

    private void advanceProof(
            long atNanos,
            @Nullable Long oldestHintOffsetNanos,
            RepairSession.@Nullable Result... sessions) {
        Long oldestHintCreatedNanos =
                oldestHintOffsetNanos == null ? null : (Long) (START_NANOS + oldestHintOffsetNanos);
        proof.advance(START_NANOS + atNanos, Arrays.asList(sessions), oldestHintCreatedNanos);
    }

    @Test
    void coversTheLowestVerifiedCommitAfterOldHintsAreGoneAndGraceHasPassed() {
        advanceProof(100, 99L, verifiedSession(7, 10), verifiedSession(9, 20));
        assertThat(proof.covers(7)).isFalse();

        advanceProof(170, 160L, verifiedSession(7, 10), verifiedSession(9, 20));
        assertThat(proof.covers(7)).isFalse();
        advanceProof(171, 161L, verifiedSession(7, 10), verifiedSession(9, 20));

        assertThat(proof.covers(7)).isTrue();
        assertThat(proof.covers(8)).isFalse();
    }

    @Test
    void coversNothingWhileOneReplicaIsNotVerified() {
        for (long now = 0; now < 1_000; now += 10) {
            advanceProof(now, now, verifiedSession(7, 0), null);
        }

        assertThat(proof.covers(1)).isFalse();
    }

    @Test
    void coversNothingUntilEveryMemberHasReportedItsHints() {
        for (long now = 0; now < 1_000; now += 10) {
            advanceProof(now, null, verifiedSession(7, 0));
        }

        assertThat(proof.covers(1)).isFalse();
    }

    @Test
    void coversNothingWhileAHintFromWithinTheGracePeriodMayExist() {
        for (long now = 0; now < 1_000; now += 10) {
            advanceProof(now, GRACE_NANOS, verifiedSession(7, 0));
        }

        assertThat(proof.covers(1)).isFalse();
    }

    @Test
    void provenCommitStaysCoveredDuringTheNextProof() {
        advanceProof(100, 100L, verifiedSession(7, 0));
        advanceProof(200, 200L, verifiedSession(7, 0));
        advanceProof(210, 210L, verifiedSession(20, 205));

        assertThat(proof.covers(7)).isTrue();
        assertThat(proof.covers(8)).isFalse();

        advanceProof(300, 300L, verifiedSession(20, 205));
        advanceProof(400, 400L, verifiedSession(20, 205));
        assertThat(proof.covers(20)).isTrue();
    }

    @Test
    void aNodeWithoutOtherReplicasStillWaitsForHintsAndGrace() {
        advanceProof(0, 0L);
        assertThat(proof.covers(1)).isFalse();
        advanceProof(80, 80L);
        advanceProof(160, 160L);

        assertThat(proof.covers(1)).isTrue();
        assertThat(List.of(proof.covers(Long.MAX_VALUE))).containsExactly(true);
    }
}
