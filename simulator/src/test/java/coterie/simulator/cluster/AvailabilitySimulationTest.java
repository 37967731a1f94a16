package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.shard.Event;
import coterie.replication.testkit.Seeds;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the {@link AvailabilityCheck} on clusters that have come through all faults and ring
 * changes.
 */
class AvailabilitySimulationTest {

    private static final Seeds CI_SEEDS = new Seeds(1, 4);
    private static final int LONG_SEEDS = 100;
    private static final long[] CLOCK_STEPS_MILLIS = {2_000, 8 * 3_600_000, -2_000, -8 * 3_600_000};

    private static void run(Seeds seeds) {
        List<String> failures = new ArrayList<>();
        Set<Event> seen = EnumSet.noneOf(Event.class);
        for (long seed : seeds) {
            List<SimulatedCluster> clusters = new ArrayList<>();
            List<StrongPlot> plots = new ArrayList<>();
            Simulation.run(
                    Scenario.ofChanges(seed, seed % 3 == 0 ? 2 : 0, PlantedFault.NONE),
                    (_, _, _) -> {},
                    script -> {
                        clusters.add(script.cluster());
                        plots.add(new StrongPlot(script.cluster()));
                        plots.getFirst().start();
                    });
            SimulatedCluster cluster = clusters.getFirst();
            assertThat(plots.getFirst().finish()).as("seed %d", seed).isEmpty();
            Map<Event, Integer> before = Map.copyOf(cluster.marks());

            new AvailabilityCheck(cluster, plots.getFirst().clients().keys())
                    .run(
                            CLOCK_STEPS_MILLIS[(int) (seed % CLOCK_STEPS_MILLIS.length)],
                            seed % 5 == 1)
                    .forEach(failure -> failures.add("seed " + seed + ", " + failure));

            cluster.marks()
                    .forEach((event, count) -> {
                        if (count > before.getOrDefault(event, 0)) {
                            seen.add(event);
                        }
                    });
        }
        assertThat(failures).isEmpty();
        assertThat(seen)
                .contains(
                        Event.TOMBSTONE_COLLECTED,
                        Event.STRONG_TOMBSTONE_COLLECTED,
                        Event.TOTALS_FOLDED,
                        Event.RECORD_EXPIRED,
                        Event.REGISTER_EXPIRED);
    }

    @Test
    @Tag("ci")
    void aSettledClusterServesEveryRequestAtTheFirstAttempt() {
        run(CI_SEEDS);
    }

    @Test
    @Tag("long")
    @Tag("strong-keys")
    void theSameHoldsForManySeeds() {
        run(Seeds.ofLongRun(LONG_SEEDS));
    }
}
