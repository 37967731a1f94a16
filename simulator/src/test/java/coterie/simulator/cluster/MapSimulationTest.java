package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.shard.Event;
import coterie.replication.testkit.Seeds;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Maps with ring changes, restored directories and all failures. */
class MapSimulationTest {

    private static final Seeds CI_SEEDS = new Seeds(1, 4);
    private static final int LONG_SEEDS = 40;

    private static void run(Seeds seeds) {
        List<String> violations = new ArrayList<>();
        Set<Event> seen = EnumSet.noneOf(Event.class);
        Set<CoverageEvent> mishaps = EnumSet.noneOf(CoverageEvent.class);
        long acknowledged = 0;
        for (long seed : seeds) {
            List<MapPlot> plots = new ArrayList<>();
            List<SimulatedCluster> clusters = new ArrayList<>();
            Simulation.runUntilHealing(
                    ExpirySimulationTest.scenario(seed),
                    (_, _, _) -> {},
                    script -> {
                        clusters.add(script.cluster());
                        plots.add(new MapPlot(script.cluster()));
                        plots.getFirst().start();
                        script.after(70_000, () -> {});
                    });
            plots.getFirst().finish().forEach(one -> violations.add("seed " + seed + ": " + one));
            acknowledged += plots.getFirst().acknowledged();
            seen.addAll(clusters.getFirst().marks().keySet());
            mishaps.addAll(clusters.getFirst().mishaps());
        }
        assertThat(violations).isEmpty();
        assertThat(acknowledged).isGreaterThan(100 * seeds.count());
        assertThat(seen).contains(Event.TOTALS_FOLDED, Event.REPLICA_MADE);
        assertThat(mishaps).contains(CoverageEvent.DISK_PUT_BACK);
    }

    @Test
    @Tag("ci")
    void incrementsCountOnceAddsWinAndRemovalsStay() {
        run(CI_SEEDS);
    }

    @Test
    @Tag("long")
    @Tag("ring-changes")
    void theSameHoldsForManySeeds() {
        run(Seeds.ofLongRun(LONG_SEEDS));
    }
}
