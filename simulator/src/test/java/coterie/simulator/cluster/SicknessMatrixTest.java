package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the {@link SicknessMatrix} on three nodes, which are all replicas, and on eight. */
class SicknessMatrixTest {

    private static final int LONG_SEEDS = 20;
    private static final int PAIRS_PER_SEED = 3;

    private final List<String> misses = new ArrayList<>();

    private void run(long seed, int nodes, Sickness... sicknesses) {
        new SicknessMatrix(seed, nodes, List.of(sicknesses), PlantedFault.NONE)
                .run()
                .forEach(miss -> misses.add("seed " + seed + ", " + nodes + " nodes, " + miss));
    }

    private void runBothSizes(long seed, Sickness... sicknesses) {
        run(seed, 3, sicknesses);
        run(seed, 8, sicknesses);
    }

    private void runPairs(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        Sickness[] all = Sickness.values();
        for (int pair = 0; pair < PAIRS_PER_SEED; pair++) {
            runBothSizes(seed, all[random.nextInt(all.length)], all[random.nextInt(all.length)]);
        }
    }

    @AfterEach
    void assertNoMisses() {
        assertThat(misses).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"FULL", "CUT_OFF"})
    void theMostCommonFaultsFailOnlyRequestsWithoutAQuorum(Sickness sickness) {
        run(0, 3, sickness);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("ci")
    void oneSickNodeFailsOnlyRequestsWithoutAQuorum(Sickness sickness) {
        runBothSizes(1, sickness);
    }

    @Test
    @Tag("ci")
    void twoSickNodesFailOnlyRequestsWithoutAQuorum() {
        runPairs(1);
    }

    @Test
    @Tag("ci")
    void twoFullReplicasRejectPutsAndAcceptDeletes() {
        runBothSizes(1, Sickness.FULL, Sickness.FULL);
    }

    @Test
    @Tag("ci")
    void aReplicaThatRejectsWhatItHasAppliedIsDetected() {
        assertThat(
                        new SicknessMatrix(
                                        1,
                                        4,
                                        List.of(Sickness.SLOW),
                                        PlantedFault.COORDINATES_TWICE)
                                .run())
                .anyMatch(miss -> miss.contains("has two dots"))
                .anyMatch(miss -> miss.contains("is applied despite its response"));
        run(1, 4, Sickness.SLOW);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    @Tag("sick-nodes")
    void oneSickNodeFailsOnlyRequestsWithoutAQuorumForManySeeds(Sickness sickness) {
        Seeds.fromPropertyOrFirst(LONG_SEEDS).forEach(seed -> runBothSizes(seed, sickness));
    }

    @Test
    @Tag("long")
    @Tag("sick-nodes")
    void twoSickNodesFailOnlyRequestsWithoutAQuorumForManySeeds() {
        Seeds.fromPropertyOrFirst(LONG_SEEDS).forEach(this::runPairs);
    }
}
