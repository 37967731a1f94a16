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

/**
 * Expiry together with transactions, tombstone purging, ring changes, restored directories and all
 * failures.
 */
class ExpirySimulationTest {
    private static final Seeds CI_SEEDS = new Seeds(1, 4);
    private static final int LONG_SEEDS = 60;

    /** Without the usual clients, whose tombstones would keep directories from being restored. */
    static Scenario scenario(long seed) {
        Scenario all = Scenario.ofChanges(seed, seed % 2 == 0 ? 2 : 0, PlantedFault.NONE);
        return new Scenario(
                seed,
                all.ring(),
                all.shards(),
                all.keys(),
                0,
                0,
                all.thinkNanos(),
                all.requestsInFlight(),
                all.siblings(),
                all.weather(),
                all.troubles(),
                all.pace(),
                all.upkeep(),
                all.turnover(),
                all.fault());
    }

    private static void run(Seeds seeds) {
        List<String> violations = new ArrayList<>();
        Set<Event> seen = EnumSet.noneOf(Event.class);
        Set<CoverageEvent> mishaps = EnumSet.noneOf(CoverageEvent.class);
        int checked = 0;
        for (long seed : seeds) {
            List<ExpiryPlot> plots = new ArrayList<>();
            List<SimulatedCluster> clusters = new ArrayList<>();
            Simulation.runUntilHealing(
                    scenario(seed),
                    (_, _, _) -> {},
                    script -> {
                        clusters.add(script.cluster());
                        plots.add(new ExpiryPlot(script.cluster()));
                        plots.getFirst().start();
                        script.after(70_000, () -> {});
                    });
            plots.getFirst().finish().forEach(one -> violations.add("seed " + seed + ": " + one));
            checked += plots.getFirst().checked();
            seen.addAll(clusters.getFirst().marks().keySet());
            mishaps.addAll(clusters.getFirst().mishaps());
        }
        assertThat(violations).isEmpty();
        assertThat((long) checked).isGreaterThan(50 * seeds.count());
        assertThat(EnumSet.complementOf(EnumSet.copyOf(seen)))
                .as("what never happened")
                .doesNotContain(
                        Event.RECORD_EXPIRED,
                        Event.REGISTER_EXPIRED,
                        Event.TRANSACTION_COMMITTED,
                        Event.TOMBSTONE_COLLECTED,
                        Event.STRONG_TOMBSTONE_COLLECTED,
                        Event.REPLICA_MADE);
        assertThat(mishaps).contains(CoverageEvent.DISK_PUT_BACK);
    }

    @Test
    @Tag("ci")
    void valuesExpireOnTimeNeverReturnAndAreFreed() {
        run(CI_SEEDS);
    }

    @Test
    @Tag("long")
    @Tag("strong-keys")
    void theSameHoldsForManySeeds() {
        run(Seeds.ofLongRun(LONG_SEEDS));
    }
}
