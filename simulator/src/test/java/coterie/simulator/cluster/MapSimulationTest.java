package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.testkit.Seeds;
import coterie.simulator.check.CoverageEvent;
import coterie.simulator.run.Simulation;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Maps with ring changes, restored directories and all failures. */
class MapSimulationTest {

    private static final Seeds CI_SEEDS = new Seeds(1, 4);
    private static final int LONG_SEEDS = 40;

    private static void run(Seeds seeds) {
        run(seeds, UnaryOperator.identity());
    }

    static void run(Seeds seeds, UnaryOperator<Scenario> variant) {
        List<String> violations = new ArrayList<>();
        Set<Event> observedEvents = EnumSet.noneOf(Event.class);
        Set<CoverageEvent> coverageEvents = EnumSet.noneOf(CoverageEvent.class);
        long acknowledged = 0;
        for (long seed : seeds) {
            List<MapWorkload> workloads = new ArrayList<>();
            List<SimulatedCluster> clusters = new ArrayList<>();
            Simulation.runUntilHealing(
                    variant.apply(ExpirySimulationTest.scenario(seed)),
                    (_, _, _) -> {},
                    script -> {
                        clusters.add(script.cluster());
                        workloads.add(new MapWorkload(script.cluster()));
                        workloads.getFirst().start();
                        script.after(70_000, () -> {});
                    });
            workloads
                    .getFirst()
                    .finish()
                    .forEach(violation -> violations.add("seed " + seed + ": " + violation));
            acknowledged += workloads.getFirst().acknowledgedCount();
            observedEvents.addAll(clusters.getFirst().eventCounts().keySet());
            coverageEvents.addAll(clusters.getFirst().coverageEvents());
        }
        assertThat(violations).isEmpty();
        if (!seeds.isStandard()) {
            return;
        }
        assertThat(acknowledged).isGreaterThan(100 * seeds.count());
        assertThat(observedEvents)
                .contains(Event.COUNTER_TOTALS_FOLDED, Event.REPLICA_TRANSFER_COMPLETED);
        assertThat(coverageEvents).contains(CoverageEvent.DISK_ROLLED_BACK);
    }

    @Test
    @Tag("ci")
    void incrementsApplyOnceConcurrentAddsWinAndRemovalsPersist() {
        run(CI_SEEDS);
    }

    @Test
    @Tag("long")
    @Tag("ring-changes")
    void mapsConvergeCorrectlyForManySeeds() {
        run(Seeds.fromPropertyOrFirst(LONG_SEEDS));
    }
}
