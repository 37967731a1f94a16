package coterie.node.safety;

import coterie.cluster.status.Health;

/**
 * A problem that a member reports about itself. Causes come before their consequences. The names
 * are kinds of reasons in the API.
 */
public enum MemberFault {
    CORRUPT_SHARD,
    LOST_DATA,
    CORRUPT_ROWS,
    STOPPED_SHARD,
    SICK_DISK,
    EXPIRED_CERTIFICATE,
    NOT_READY,
    UNCONFIRMED_DIRECTORY,
    DIVERGED_UPDATES,
    FULL_DISK,
    HINTS,
    LOST_STRONG_KEYS,
    FETCHING_STRONG_KEYS,
    UNREPAIRED_STRONG_KEYS,
    NO_CLUSTER_TIME,
    CLOCK_STEP,
    CLOCK_OFFSET;

    Verdict verdict() {
        return this == LOST_STRONG_KEYS || this == LOST_DATA ? Verdict.AT_RISK : Verdict.DEGRADED;
    }

    boolean isIn(MemberSafety report) {
        return switch (this) {
            case CORRUPT_SHARD -> report.hasCorruptShard();
            case LOST_DATA -> report.losses() > 0;
            case CORRUPT_ROWS -> report.unrepairedRows() > report.losses();
            case STOPPED_SHARD ->
                    !report.stoppedPartitions().isEmpty() && !CORRUPT_SHARD.isIn(report);
            case SICK_DISK -> report.health().isDiskFault() && !STOPPED_SHARD.isIn(report);
            case EXPIRED_CERTIFICATE -> report.certificateExpired();
            case NOT_READY -> !report.ready() || report.health() == Health.STOPPING;
            case UNCONFIRMED_DIRECTORY -> !report.awaitedMembers().isEmpty();
            case DIVERGED_UPDATES -> report.divergedUpdates() > 0;
            case FULL_DISK -> report.full();
            case HINTS -> report.hasHints();
            case LOST_STRONG_KEYS -> report.strong().lostPartitions() > 0;
            case FETCHING_STRONG_KEYS ->
                    report.strong().learningPartitions() > 0 && !LOST_STRONG_KEYS.isIn(report);
            case UNREPAIRED_STRONG_KEYS -> report.strong().unrepairedKeys() > 0;
            case NO_CLUSTER_TIME -> report.clock().missing() || report.clock().stale();
            case CLOCK_STEP -> report.clock().stepSeconds() != 0;
            case CLOCK_OFFSET -> report.clock().offsetSeconds() != 0;
        };
    }
}
