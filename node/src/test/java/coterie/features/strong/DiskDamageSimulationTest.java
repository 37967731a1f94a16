package coterie.features.strong;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import coterie.cluster.testkit.Seeds;
import coterie.ring.golden.ExposingSeed;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class DiskDamageSimulationTest {

    private static void run(Seeds seeds, DiskDamageSimulation.Fault fault) {
        for (long seed : seeds) {
            assertThatCode(() -> new DiskDamageSimulation(seed, fault).run())
                    .as("seed %d", seed)
                    .doesNotThrowAnyException();
        }
    }

    @Test
    void damagedDiskMisleadsNoClientOrReplica() {
        run(new Seeds(1, 4), DiskDamageSimulation.Fault.NONE);
    }

    @Test
    @Tag("ci")
    void damagedDiskMisleadsNoClientOrReplicaForCiSeeds() {
        run(new Seeds(5, 20), DiskDamageSimulation.Fault.NONE);
    }

    @Test
    @Tag("long")
    @Tag("disk-damage")
    void damagedDiskMisleadsNoClientOrReplicaInManyRuns() {
        run(Seeds.fromPropertyOrFirst(2_000), DiskDamageSimulation.Fault.NONE);
    }

    private static void runClusters(Seeds seeds, ClusterDamageSimulation.Fault fault) {
        for (long seed : seeds) {
            assertThatCode(() -> new ClusterDamageSimulation(seed, fault).run())
                    .as("seed %d", seed)
                    .doesNotThrowAnyException();
        }
    }

    @Test
    @Tag("ci")
    void damagedClusterKeepsWhatCanBeVerified() {
        runClusters(new Seeds(1, 6), ClusterDamageSimulation.Fault.NONE);
    }

    @Test
    @Tag("long")
    @Tag("disk-damage")
    void damagedClusterKeepsWhatCanBeVerifiedInManyRuns() {
        runClusters(Seeds.fromPropertyOrFirst(200), ClusterDamageSimulation.Fault.NONE);
    }

    @ParameterizedTest
    @CsvSource({
        "SALVAGE_REVIVES_PURGED_VALUE, [wrong record purged",
        "SALVAGE_KEEPS_OUTDATED_VOTE, [wrong register"
    })
    @Tag("ci")
    void plantedSalvageFaultIsFound(ClusterDamageSimulation.Fault fault, String finding) {
        long exposing =
                ExposingSeed.find(
                        "disk." + fault,
                        300,
                        seed ->
                                catchThrowable(() -> runClusters(new Seeds(seed, seed), fault))
                                        != null,
                        seed ->
                                runClusters(
                                        new Seeds(seed, seed), ClusterDamageSimulation.Fault.NONE));

        assertThatThrownBy(() -> runClusters(new Seeds(exposing, exposing), fault))
                .hasMessageContaining(finding);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("ci")
    void plantedFaultIsFound(DiskDamageSimulation.Fault fault) {
        long exposing =
                ExposingSeed.find(
                        "disk." + fault,
                        300,
                        seed -> catchThrowable(() -> run(new Seeds(seed, seed), fault)) != null,
                        seed -> run(new Seeds(seed, seed), DiskDamageSimulation.Fault.NONE));

        assertThatThrownBy(() -> run(new Seeds(exposing, exposing), fault))
                .hasMessageContaining("[wrong ");
    }
}
