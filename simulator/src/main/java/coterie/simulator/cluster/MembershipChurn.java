package coterie.simulator.cluster;

import coterie.cluster.settings.RingSettings;
import coterie.cluster.testkit.VersionPlan;
import coterie.simulator.consensus.LogProtocol;
import java.util.SplittableRandom;

/**
 * The parameters of the membership changes in a run.
 *
 * @param hasConsensus whether the nodes store and replicate the metadata log; if not, they share an
 *     {@code InstantLog}
 * @param isRingFixed whether neither the operator nor a test changes the ring
 * @param ringChangeCount the number of ring changes, requested one after another
 * @param maxMembers the maximum number of members at one time
 * @param pauseNanos the operator's mean pause between changes
 * @param maxVoters the maximum number of voters
 * @param leaseNanos how long a lease lasts
 * @param maxDriftPpm the maximum clock drift, in parts per million
 * @param changesBucketProperties whether bucket properties change during the run, in which case
 *     clients do not rely on them
 * @param logProtocol the consensus protocol
 * @param versions the cluster version, and whether it changes
 */
public record MembershipChurn(
        boolean hasConsensus,
        boolean isRingFixed,
        int ringChangeCount,
        int maxMembers,
        long pauseNanos,
        int maxVoters,
        long leaseNanos,
        int maxDriftPpm,
        boolean changesBucketProperties,
        LogProtocol logProtocol,
        VersionPlan versions) {

    /** The clock drift that the cluster is designed to tolerate: 1%. */
    public static final int MAX_DRIFT_PPM = 10_000;

    /** Short leases, so that a script need not wait long for one to expire. */
    static final RingSettings SHORT_LEASES = new RingSettings(2_000 * Scenario.MILLIS, 3);

    /** A fixed ring, without consensus. */
    public static final MembershipChurn NONE =
            new MembershipChurn(
                    false,
                    true,
                    0,
                    0,
                    1,
                    1,
                    SHORT_LEASES.leaseNanos(),
                    0,
                    false,
                    LogProtocol.PAXOS,
                    VersionPlan.LATEST);

    /** The nodes run consensus, but the ring changes only when a test requests it. */
    static MembershipChurn onDemand(RingSettings settings, int maxDriftPpm) {
        return withoutRandomChanges(false, settings, maxDriftPpm, VersionPlan.LATEST);
    }

    /** A fixed ring, with consensus and the default leases. */
    static MembershipChurn fixedRing(VersionPlan versions) {
        return withoutRandomChanges(true, RingSettings.DEFAULT, MAX_DRIFT_PPM, versions);
    }

    private static MembershipChurn withoutRandomChanges(
            boolean isRingFixed, RingSettings settings, int maxDriftPpm, VersionPlan versions) {
        return new MembershipChurn(
                true,
                isRingFixed,
                0,
                0,
                1,
                settings.voters(),
                settings.leaseNanos(),
                maxDriftPpm,
                false,
                LogProtocol.PAXOS,
                versions);
    }

    /** Draws random parameters for the given number of ring changes. */
    static MembershipChurn draw(
            SplittableRandom random,
            int ringChangeCount,
            LogProtocol logProtocol,
            VersionPlan versions) {
        return new MembershipChurn(
                true,
                false,
                ringChangeCount,
                random.nextInt(5, 8),
                random.nextLong(10, 1_500) * Scenario.MILLIS,
                random.nextBoolean() ? 3 : 5,
                random.nextLong(600, 3_000) * Scenario.MILLIS,
                random.nextInt(3) == 0 ? 0 : MAX_DRIFT_PPM,
                random.nextBoolean(),
                logProtocol,
                versions);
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
