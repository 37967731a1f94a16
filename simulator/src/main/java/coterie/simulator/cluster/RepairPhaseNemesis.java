package coterie.simulator.cluster;

import java.util.SplittableRandom;

/**
 * Injects failures while the healed cluster converges: corrupt records and hints, and brief network
 * partitions. It stops after a fixed time.
 */
final class RepairPhaseNemesis {

    /** How long they go on. */
    static final long LASTING_NANOS = 12_000 * Scenario.MILLIS;

    private static final long LONGEST_PAUSE_NANOS = 2_000 * Scenario.MILLIS;
    private static final long LONGEST_CUT_NANOS = 3_000 * Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final CorruptionInjector damage;
    private final NetworkPartitions cuts;

    RepairPhaseNemesis(SimulatedCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
        this.damage = new CorruptionInjector(cluster, random.split());
        this.cuts = new NetworkPartitions(cluster, random.split());
    }

    void start() {
        strike(cluster.schedule().now() + LASTING_NANOS);
    }

    private void strike(long untilNanos) {
        if (cluster.schedule().now() >= untilNanos) {
            return;
        }
        if (random.nextBoolean()) {
            if (damage.strike()) {
                cluster.befell(CoverageEvent.RECORD_ROTTED_DURING_REPAIR);
            }
        } else {
            cuts.split();
            cluster.befell(CoverageEvent.CUT_DURING_REPAIR);
            cluster.schedule()
                    .after(
                            random.nextLong(LONGEST_CUT_NANOS),
                            "aftershock",
                            cluster.network()::mend);
        }
        cluster.schedule()
                .after(
                        random.nextLong(LONGEST_PAUSE_NANOS),
                        "aftershock",
                        () -> strike(untilNanos));
    }
}
