package coterie.features.strong.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.Seeds;
import coterie.ring.golden.ExposingSeed;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that transactions are strictly serializable, and that breaking any rule of the protocol
 * causes a violation.
 */
class TransactionSimulationTest {

    private static final Seeds SEEDS = new Seeds(1, 40);
    private static final Seeds CI_SEEDS = SEEDS.nextRangeEndingAt(600);
    private static final int LONG_RUN_SEED_COUNT = 30_000;

    private static void assertStrictlySerializable(Seeds seeds) {
        long committed = 0;
        for (long seed : seeds) {
            TransactionSimulation simulation =
                    new TransactionSimulation(seed, TransactionFault.NONE);

            assertThat(simulation.run()).as("seed %d", seed).isEmpty();
            assertThat(simulation.isQuiescent())
                    .as("seed %d finishes all requests and cleanups", seed)
                    .isTrue();
            committed += simulation.history().committedCount();
        }
        if (seeds.isStandard()) {
            assertThat(committed).isGreaterThan(5 * seeds.count());
        }
    }

    @Test
    void historiesAreStrictlySerializable() {
        assertStrictlySerializable(SEEDS);
    }

    @Test
    @Tag("ci")
    void historiesAreStrictlySerializableForCiSeeds() {
        assertStrictlySerializable(CI_SEEDS);
    }

    @Test
    @Tag("long")
    @Tag("strong-keys")
    void historiesAreStrictlySerializableForManySeeds() {
        assertStrictlySerializable(Seeds.fromPropertyOrFirst(LONG_RUN_SEED_COUNT));
    }

    @ParameterizedTest
    @EnumSource(value = TransactionFault.class, mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void everyInjectedFaultIsDetected(TransactionFault fault) {
        ExposingSeed.find(
                "transaction." + fault,
                2_000,
                seed -> !new TransactionSimulation(seed, fault).run().isEmpty(),
                seed ->
                        assertThat(new TransactionSimulation(seed, TransactionFault.NONE).run())
                                .isEmpty());
    }
}
