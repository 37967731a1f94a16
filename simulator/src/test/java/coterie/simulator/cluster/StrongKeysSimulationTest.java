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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that strong keys stay linearizable, and transactions strictly serializable, under all
 * simulated failures.
 */
class StrongKeysSimulationTest {

    private static final Seeds SEEDS = new Seeds(1, 2);
    private static final Seeds CI_SEEDS = SEEDS.nextRangeEndingAt(32);
    private static final int LONG_SEEDS = 700;

    /** One in this many seeds changes the ring several times in a row. */
    private static final int RING_CHANGES_ONE_IN = 5;

    private static final int CHANGES = 3;

    private final Set<Event> observedEvents = EnumSet.noneOf(Event.class);
    private final Set<CoverageEvent> coverageEvents = EnumSet.noneOf(CoverageEvent.class);

    private void run(Seeds seeds) {
        List<String> violations = new ArrayList<>();
        long responses = 0;
        long losses = 0;
        long committed = 0;
        for (long seed : seeds) {
            List<StrongKeyWorkload> workloads = new ArrayList<>();
            Simulation.Result result = run(seed, workloads);
            observedEvents.addAll(result.eventCounts().keySet());
            coverageEvents.addAll(result.coverageEvents());
            StrongKeyWorkload workload = workloads.getFirst();
            for (String violation : workload.finish()) {
                violations.add("seed " + seed + ": " + violation);
            }
            responses += workload.responseCount();
            committed += workload.committedTransactionCount();
            losses += workload.hasAcceptedLoss() ? 1 : 0;
        }
        assertThat(violations).isEmpty();
        if (seeds.isStandard()) {
            assertThat(responses).isGreaterThan(50 * (seeds.count() - 1));
            assertThat(committed).isGreaterThan(5 * (seeds.count() - 1));
        }
        // A history is checked only up to an accepted loss, which about one run in ten needs.
        // The limit is an eighth plus three standard deviations, so that it suits any seeds.
        assertThat(losses)
                .as("runs in which a loss was accepted")
                .isLessThanOrEqualTo(
                        (long) (seeds.count() / 8.0 + Math.sqrt((double) seeds.count())));
    }

    private static Simulation.Result run(long seed, List<StrongKeyWorkload> workloads) {
        Scenario scenario =
                Scenario.withRingChanges(
                        seed, seed % RING_CHANGES_ONE_IN == 0 ? CHANGES : 0, PlantedFault.NONE);
        return Simulation.runUntilHealing(
                scenario,
                (_, _, _) -> {},
                script -> {
                    workloads.add(new StrongKeyWorkload(script.cluster()));
                    workloads.getLast().start();
                });
    }

    @Test
    void historiesAreLinearizable() {
        run(SEEDS);
    }

    @Test
    @Tag("ci")
    void historiesAreLinearizableAndEveryEventOccursForCiSeeds() {
        run(CI_SEEDS);

        assertThat(observedEvents).containsAll(CoverageTest.STRONG_KEY_EVENTS);
        assertThat(coverageEvents).contains(CoverageEvent.DISK_ROLLED_BACK);
    }

    @Test
    @Tag("long")
    @Tag("strong-keys")
    void historiesAreLinearizableForManySeeds() {
        run(Seeds.fromPropertyOrFirst(LONG_SEEDS));
    }

    @Test
    @Tag("ci")
    void sameSeedProducesSameTrace() {
        assertThat(run(15, new ArrayList<>()).traceHash())
                .isEqualTo(run(15, new ArrayList<>()).traceHash());
    }
}
