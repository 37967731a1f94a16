package coterie.simulator.run;

import coterie.simulator.check.CoverageEvent;
import coterie.simulator.cluster.Scenario;
import coterie.simulator.cluster.SimulatedCluster;
import java.util.SplittableRandom;

/**
 * Injects failures while the healed cluster converges: corrupt records and hints, and brief network
 * partitions. It stops after a fixed time.
 */
final class RepairPhaseNemesis {

    static final long DURATION_NANOS = 12_000 * Scenario.MILLIS;

    private static final long LONGEST_PAUSE_NANOS = 2_000 * Scenario.MILLIS;
    private static final long LONGEST_PARTITION_NANOS = 3_000 * Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final CorruptionInjector corruption;
    private final NetworkPartitions partitions;

    RepairPhaseNemesis(SimulatedCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
        this.corruption = new CorruptionInjector(cluster, random.split());
        this.partitions = new NetworkPartitions(cluster, random.split());
    }

    void start() {
        injectFailuresUntil(cluster.scheduler().now() + DURATION_NANOS);
    }

    private void injectFailuresUntil(long endNanos) {
        if (cluster.scheduler().now() >= endNanos) {
            return;
        }
        if (random.nextBoolean()) {
            if (corruption.corruptOne()) {
                cluster.recordCoverage(CoverageEvent.RECORD_CORRUPTED_DURING_REPAIR);
            }
        } else {
            partitions.split();
            cluster.recordCoverage(CoverageEvent.PARTITION_DURING_REPAIR);
            cluster.scheduler()
                    .after(
                            random.nextLong(LONGEST_PARTITION_NANOS),
                            "repair phase nemesis",
                            cluster.network()::heal);
        }
        cluster.scheduler()
                .after(
                        random.nextLong(LONGEST_PAUSE_NANOS),
                        "repair phase nemesis",
                        () -> injectFailuresUntil(endNanos));
    }
}
