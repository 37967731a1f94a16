package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.testkit.Seeds;
import coterie.simulator.run.Simulation;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the {@link AvailabilityCheck} on clusters that have recovered from random faults and ring
 * changes.
 */
class AvailabilitySimulationTest {

    private static final Seeds CI_SEEDS = new Seeds(1, 4);
    private static final int LONG_SEEDS = 100;
    private static final long[] CLOCK_STEPS_MILLIS = {2_000, 8 * 3_600_000, -2_000, -8 * 3_600_000};

    private static void run(Seeds seeds) {
        run(seeds, UnaryOperator.identity());
    }

    static void run(Seeds seeds, UnaryOperator<Scenario> variant) {
        List<String> failures = new ArrayList<>();
        Set<Event> observedEvents = EnumSet.noneOf(Event.class);
        for (long seed : seeds) {
            List<SimulatedCluster> clusters = new ArrayList<>();
            List<StrongKeyWorkload> workloads = new ArrayList<>();
            Simulation.run(
                    variant.apply(
                            Scenario.withRingChanges(
                                    seed, seed % 3 == 0 ? 2 : 0, PlantedFault.NONE)),
                    (_, _, _) -> {},
                    script -> {
                        clusters.add(script.cluster());
                        workloads.add(new StrongKeyWorkload(script.cluster()));
                        workloads.getFirst().start();
                    });
            SimulatedCluster cluster = clusters.getFirst();
            assertThat(workloads.getFirst().finish()).as("seed %d", seed).isEmpty();
            Map<Event, Integer> countsBefore = Map.copyOf(cluster.eventCounts());

            new AvailabilityCheck(cluster, workloads.getFirst().clients().keys())
                    .run(
                            CLOCK_STEPS_MILLIS[(int) (seed % CLOCK_STEPS_MILLIS.length)],
                            seed % 5 == 1)
                    .forEach(failure -> failures.add("seed " + seed + ", " + failure));

            cluster.eventCounts()
                    .forEach((event, count) -> {
                        if (count > countsBefore.getOrDefault(event, 0)) {
                            observedEvents.add(event);
                        }
                    });
        }
        assertThat(failures).isEmpty();
        if (!seeds.isStandard()) {
            return;
        }
        assertThat(observedEvents)
                .contains(
                        Event.TOMBSTONE_PURGED,
                        Event.STRONG_TOMBSTONE_PURGED,
                        Event.COUNTER_TOTALS_FOLDED,
                        Event.RECORD_EXPIRED,
                        Event.REGISTER_EXPIRED);
    }

    @Test
    @Tag("ci")
    void healedClusterServesEveryRequestAtFirstAttempt() {
        run(CI_SEEDS);
    }

    @Test
    @Tag("long")
    @Tag("strong-keys")
    void healedClusterServesEveryRequestForManySeeds() {
        run(Seeds.fromPropertyOrFirst(LONG_SEEDS));
    }
}
