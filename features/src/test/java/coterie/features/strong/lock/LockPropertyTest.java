package coterie.features.strong.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import coterie.ring.golden.ExposingSeed;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests clients that contend for one lock, under random clock drift, message delay and message
 * loss.
 */
class LockPropertyTest {

    @Test
    void lockIsMutuallyExclusiveAndFencingTokensOnlyIncrease() {
        int[] acquisitions = {0};
        int[] takeovers = {0};
        int[] removals = {0};
        Property.forAll(
                400,
                Gen.longs(),
                seed -> {
                    LockContentionSimulation simulation = new LockContentionSimulation(seed, null);
                    simulation.run();
                    acquisitions[0] += simulation.acquisitions();
                    takeovers[0] += simulation.takeovers();
                    removals[0] += simulation.removals();
                });
        assertThat(acquisitions[0]).isGreaterThan(Property.share(4_000));
        assertThat(takeovers[0]).isGreaterThan(Property.share(1_000));
        assertThat(removals[0]).isGreaterThan(Property.share(1_000));
    }

    @ParameterizedTest
    @EnumSource(LockFault.class)
    void everyInjectedFaultIsDetected(LockFault fault) {
        ExposingSeed.find(
                "lock." + fault,
                5_000,
                seed ->
                        catchThrowable(new LockContentionSimulation(seed, fault)::run)
                                instanceof AssertionError,
                seed -> new LockContentionSimulation(seed, null).run());
    }
}
