package coterie.console;

import coterie.cluster.membership.ClockStatus;
import coterie.cluster.status.Health;
import coterie.cluster.status.LagReport;
import coterie.cluster.status.StrongStatus;
import coterie.document.CorruptionDocument;
import coterie.document.HintsDocument;
import coterie.node.safety.MemberSafety;
import coterie.replication.repair.AntiEntropyStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * One node's report on the safety of its data.
 *
 * @param comparedAtMillis for each partition, the time up to which anti-entropy repair has verified
 *     it against all other replicas
 * @param bucketsShortOfIdSpace the buckets with a map whose space for request ids is nearly full.
 *     Only the log names the keys, because a reader of this report may have no right to see them
 */
public record SafetyReport(
        boolean ready,
        boolean full,
        Set<Integer> stoppedPartitions,
        long divergedUpdates,
        List<HintsDocument.Target> hints,
        Map<String, Set<Integer>> unverified,
        Map<Integer, Long> comparedAtMillis,
        AntiEntropyStatus antiEntropy,
        StrongStatus strong,
        List<String> awaitedMembers,
        ClockStatus clock,
        List<RegionStatus> regions,
        CorruptionDocument corruption,
        long unrepairedRows,
        long losses,
        List<String> bucketsShortOfIdSpace,
        Health health,
        LagReport lag,
        Map<String, Set<Integer>> uncopied,
        List<String> advice,
        boolean certificateExpired)
        implements MemberSafety {

    @Override
    public boolean hasCorruptShard() {
        return !corruption.shards().isEmpty();
    }

    @Override
    public boolean hasHints() {
        return !hints.isEmpty();
    }

    /** The report needs no disk, and {@code status} must not wait long for a frozen member. */
    private static final Duration TIMEOUT = Duration.ofMillis(1_250);

    public static final MemberReports.Topic<SafetyReport> TOPIC =
            new MemberReports.Topic<>("safety", SafetyReport.class, TIMEOUT);
}
