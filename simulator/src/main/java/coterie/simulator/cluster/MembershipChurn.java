package coterie.simulator.cluster;

import coterie.simulator.consensus.LogProtocol;
import java.util.SplittableRandom;

/**
 * The parameters of the membership changes in a run.
 *
 * @param hasMetadataLog whether the nodes run a metadata log; if not, the ring never changes
 * @param ringChangeCount the number of ring changes, requested one after another
 * @param maxMembers the maximum number of members at one time
 * @param pauseNanos the operator's mean pause between changes
 * @param maxVoters the maximum number of voters
 * @param leaseNanos how long a lease lasts
 * @param maxDriftPpm the maximum clock drift, in parts per million
 * @param changesBucketProperties whether bucket properties change during the run, in which case
 *     clients do not rely on them
 * @param logProtocol the consensus protocol
 */
public record MembershipChurn(
        boolean hasMetadataLog,
        int ringChangeCount,
        int maxMembers,
        long pauseNanos,
        int maxVoters,
        long leaseNanos,
        int maxDriftPpm,
        boolean changesBucketProperties,
        LogProtocol logProtocol) {

    /** The clock drift that the cluster is designed to tolerate: 1%. */
    static final int MAX_DRIFT_PPM = 10_000;

    private static final long LEASE_NANOS = 2_000 * Scenario.MILLIS;

    /** A fixed ring, without a metadata log. */
    public static final MembershipChurn NONE =
            new MembershipChurn(false, 0, 0, 1, 1, LEASE_NANOS, 0, false, LogProtocol.PAXOS);

    /** The nodes run a metadata log, but the ring changes only when a test requests it. */
    static final MembershipChurn ON_DEMAND =
            new MembershipChurn(true, 0, 0, 1, 3, LEASE_NANOS, 0, false, LogProtocol.PAXOS);

    /** Draws random parameters for the given number of ring changes. */
    static MembershipChurn draw(
            SplittableRandom random, int ringChangeCount, LogProtocol logProtocol) {
        return new MembershipChurn(
                true,
                ringChangeCount,
                random.nextInt(5, 8),
                random.nextLong(10, 1_500) * Scenario.MILLIS,
                random.nextBoolean() ? 3 : 5,
                random.nextLong(600, 3_000) * Scenario.MILLIS,
                random.nextInt(3) == 0 ? 0 : MAX_DRIFT_PPM,
                random.nextBoolean(),
                logProtocol);
    }

    /** Draws a machine's clock drift, with a bias towards zero and the two extremes. */
    int drawDriftPpm(SplittableRandom random) {
        int maxPpm = maxDriftPpm;
        return switch (maxPpm == 0 ? 0 : random.nextInt(4)) {
            case 0 -> 0;
            case 1 -> maxPpm;
            case 2 -> -maxPpm;
            default -> random.nextInt(-maxPpm, maxPpm + 1);
        };
    }
}
