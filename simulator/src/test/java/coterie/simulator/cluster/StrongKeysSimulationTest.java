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
 * Strong keys stay linearizable, and their transactions strictly serializable, while everything
 * befalls the cluster that befalls ordinary ones.
 */
class StrongKeysSimulationTest {

    private static final Seeds SEEDS = new Seeds(1, 8);
    private static final Seeds CI_SEEDS = SEEDS.followingUpTo(40);
    private static final int LONG_SEEDS = 700;

    /** One seed in so many changes the ring several times in a row. */
    private static final int SHARE_OF_CHANGES = 5;

    private static final int CHANGES = 3;

    private final Set<Event> seen = EnumSet.noneOf(Event.class);
    private final Set<CoverageEvent> mishaps = EnumSet.noneOf(CoverageEvent.class);

    private void run(Seeds seeds) {
        List<String> wrong = new ArrayList<>();
        long answered = 0;
        long losses = 0;
        long committed = 0;
        for (long seed : seeds) {
            List<StrongPlot> plots = new ArrayList<>();
            Simulation.Result result = run(seed, plots);
            seen.addAll(result.marks().keySet());
            mishaps.addAll(result.mishaps());
            StrongPlot plot = plots.getFirst();
            for (String one : plot.finish()) {
                wrong.add("seed " + seed + ": " + one);
            }
            answered += plot.answered();
            committed += plot.committed();
            losses += plot.hasAcceptedLoss() ? 1 : 0;
        }
        assertThat(wrong).isEmpty();
        assertThat(answered).isGreaterThan(50 * (seeds.count() - 1));
        assertThat(committed).isGreaterThan(5 * (seeds.count() - 1));
        assertThat(losses)
                .as("runs in which a loss was accepted")
                .isLessThanOrEqualTo(1 + (seeds.count() - 1) / 8);
    }

    private static Simulation.Result run(long seed, List<StrongPlot> plots) {
        Scenario scenario =
                Scenario.ofChanges(
                        seed, seed % SHARE_OF_CHANGES == 0 ? CHANGES : 0, PlantedFault.NONE);
        return Simulation.runUntilHealing(
                scenario,
                (_, _, _) -> {},
                director -> {
                    plots.add(new StrongPlot(director.cluster()));
                    plots.getLast().start();
                });
    }

    @Test
    void everyHistoryIsExplainedByAnOrder() {
        run(SEEDS);
    }

    @Test
    @Tag("ci")
    void everyHistoryOfTheRemainingSeedsIsExplainedAndEveryEventOccurs() {
        run(CI_SEEDS);

        assertThat(seen).containsAll(CoverageTest.OF_STRONG_KEYS);
        assertThat(mishaps).contains(CoverageEvent.DISK_PUT_BACK);
    }

    @Test
    @Tag("long")
    @Tag("strong-keys")
    void everyHistoryOfManySeedsIsExplainedByAnOrder() {
        run(Seeds.ofLongRun(LONG_SEEDS));
    }

    @Test
    void theSameSeedMakesTheSameRun() {
        assertThat(run(15, new ArrayList<>()).traceHash())
                .isEqualTo(run(15, new ArrayList<>()).traceHash());
    }
}
