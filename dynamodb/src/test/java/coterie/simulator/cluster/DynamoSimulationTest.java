package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.testkit.Seeds;
import coterie.simulator.check.CoverageEvent;
import coterie.simulator.run.Simulation;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the DynamoDB API in the simulator, with ring changes, restored data directories and injected
 * failures.
 */
class DynamoSimulationTest {
    private static final Seeds CI_SEEDS = new Seeds(1, 4);
    private static final int LONG_SEEDS = 100;

    private static void run(Seeds seeds) {
        List<String> violations = new ArrayList<>();
        Map<String, Integer> successes = new TreeMap<>();
        Set<Event> observedEvents = EnumSet.noneOf(Event.class);
        Set<CoverageEvent> coverageEvents = EnumSet.noneOf(CoverageEvent.class);
        for (long seed : seeds) {
            List<DynamoWorkload> workloads = new ArrayList<>();
            Simulation.Result result =
                    Simulation.runUntilHealing(
                            ExpirySimulationTest.scenario(seed),
                            (_, _, _) -> {},
                            script -> {
                                workloads.add(new DynamoWorkload(script.cluster(), successes));
                                workloads.getFirst().start();
                                script.after(40_000, () -> {});
                            });
            workloads
                    .getFirst()
                    .finish()
                    .forEach(violation -> violations.add("seed " + seed + ": " + violation));
            observedEvents.addAll(result.eventCounts().keySet());
            coverageEvents.addAll(result.coverageEvents());
        }

        assertThat(violations).isEmpty();
        if (!seeds.isStandard()) {
            return;
        }
        assertThat(
                        Stream.of(
                                "PutItem",
                                "GetItem",
                                "by-g",
                                "by-h",
                                "TransactWriteItems",
                                "TransactGetItems",
                                "Scan"))
                .as("%s", successes)
                .allMatch(kind -> successes.get(kind) > seeds.count());
        assertThat(observedEvents).contains(Event.REPLICA_TRANSFER_COMPLETED);
        assertThat(coverageEvents).contains(CoverageEvent.DISK_ROLLED_BACK);
    }

    @Test
    @Tag("ci")
    void itemsAndIndexesAreLinearizableAndTransactionsAreAtomic() {
        run(CI_SEEDS);
    }

    @Test
    @Tag("long")
    @Tag("strong-keys")
    void linearizabilityAndAtomicityHoldForManySeeds() {
        run(Seeds.fromPropertyOrFirst(LONG_SEEDS));
    }
}
