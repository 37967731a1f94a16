package coterie.simulator.consensus;

import coterie.consensus.member.LogSettings;
import java.util.SplittableRandom;

/**
 * The parameters of one consensus run.
 *
 * @param seed the seed of all random choices
 * @param initialMembers the number of initial members
 * @param joiners the number of nodes that join later
 * @param lossRate the share of messages that are lost
 * @param maxDelayNanos the maximum message delay; messages can be reordered
 * @param syncNanos the maximum duration of a disk write
 * @param wipes how many disks are lost
 * @param failurePhaseNanos how long failures are injected
 * @param maxFailureIntervalNanos the maximum interval between two failures
 */
record ConsensusScenario(
        LogProtocol protocol,
        long seed,
        int initialMembers,
        int joiners,
        double lossRate,
        long maxDelayNanos,
        long syncNanos,
        int wipes,
        long failurePhaseNanos,
        long maxFailureIntervalNanos,
        ConsensusFault fault) {

    static final long MILLIS = 1_000_000;

    /** Shorter timeouts than in production, and a log that is truncated early. */
    static final LogSettings SETTINGS =
            new LogSettings(
                    150 * MILLIS,
                    300 * MILLIS,
                    900 * MILLIS,
                    100 * MILLIS,
                    1_000 * MILLIS,
                    4,
                    200,
                    20);

    static ConsensusScenario of(LogProtocol protocol, long seed, ConsensusFault fault) {
        SplittableRandom random = new SplittableRandom(seed);
        int[] sizes = {1, 3, 3, 3, 3, 5};
        return new ConsensusScenario(
                protocol,
                seed,
                sizes[random.nextInt(sizes.length)],
                random.nextInt(3),
                random.nextInt(3) == 0 ? 0 : random.nextDouble(0.2),
                (1 + random.nextInt(random.nextInt(3) == 0 ? 600 : 40)) * MILLIS,
                (1 + random.nextInt(30)) * MILLIS,
                random.nextInt(3),
                (2_000 + random.nextInt(6_000)) * MILLIS,
                (60 + random.nextInt(200)) * MILLIS,
                fault);
    }
}
