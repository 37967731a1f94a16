package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.Seeds;
import coterie.simulator.run.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the other simulations with two and three regions, a round trip of 80 ms apart. */
class RegionSimulationTest {

    private static Scenario withRegions(Scenario scenario) {
        return scenario.withRegions(scenario.seed() % 3 == 2 ? 3 : 2);
    }

    private static void runFixedRing(Seeds seeds) {
        run(seeds, seed -> Scenario.of(seed, 0, 0, PlantedFault.NONE));
    }

    private static void runRingChanges(Seeds seeds) {
        run(seeds, seed -> Scenario.withRingChanges(seed, 4, PlantedFault.NONE));
    }

    private static void run(Seeds seeds, LongFunction<Scenario> scenarios) {
        for (long seed : seeds) {
            assertThat(Simulation.run(withRegions(scenarios.apply(seed))).violations())
                    .as("seed %d", seed)
                    .isEmpty();
        }
    }

    @Test
    @Tag("ci")
    void regionsViolateNoRule() {
        runFixedRing(new Seeds(1, 2));
        runRingChanges(new Seeds(1, 1));
    }

    @Test
    @Tag("long")
    @Tag("regions")
    void regionsViolateNoRuleForManySeeds() {
        runFixedRing(Seeds.fromPropertyOrFirst(200));
    }

    @Test
    @Tag("long")
    @Tag("regions")
    void addingAndRemovingRegionsViolatesNoRule() {
        runRingChanges(Seeds.fromPropertyOrFirst(100));
    }

    @Test
    @Tag("long")
    @Tag("regions")
    void strongKeysStayLinearizable() {
        for (long seed : Seeds.fromPropertyOrFirst(40)) {
            List<StrongKeyWorkload> workloads = new ArrayList<>();
            Simulation.runUntilHealing(
                    withRegions(
                            Scenario.withRingChanges(seed, (int) (seed % 3), PlantedFault.NONE)),
                    (_, _, _) -> {},
                    script -> {
                        workloads.add(new StrongKeyWorkload(script.cluster()));
                        workloads.getFirst().start();
                    });
            assertThat(workloads.getFirst().finish()).as("seed %d", seed).isEmpty();
        }
    }

    @Test
    @Tag("long")
    @Tag("regions")
    void mapsConverge() {
        MapSimulationTest.run(Seeds.fromPropertyOrFirst(12), RegionSimulationTest::withRegions);
    }

    @Test
    @Tag("long")
    @Tag("regions")
    void valuesExpire() {
        ExpirySimulationTest.run(Seeds.fromPropertyOrFirst(12), RegionSimulationTest::withRegions);
    }

    @Test
    @Tag("long")
    @Tag("regions")
    void feedsMissNothing() {
        FeedSimulationTest.run(Seeds.fromPropertyOrFirst(12), RegionSimulationTest::withRegions);
    }

    @Test
    @Tag("long")
    @Tag("regions")
    void healedClusterServesEveryRequest() {
        AvailabilitySimulationTest.run(
                Seeds.fromPropertyOrFirst(12), RegionSimulationTest::withRegions);
    }
}
