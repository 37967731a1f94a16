package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.testkit.Seeds;
import coterie.ring.golden.ExposingSeed;
import coterie.simulator.cluster.PlainWorkload.Fault;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Requests without a context or a quorum, while one node at a time restarts. */
class PlainSimulationTest {
    /** Each combination of cluster size, conflict resolution and repair settings. */
    private static final Seeds CI_SEEDS = new Seeds(1, 6);

    private static void run(Seeds seeds) {
        List<String> violations = new ArrayList<>();
        long checkCount = 0;
        for (long seed : seeds) {
            PlainWorkload workload = new PlainWorkload(seed, Fault.NONE);
            violations.addAll(workload.run());
            checkCount += workload.checkCount();
        }
        assertThat(violations).isEmpty();
        if (seeds.isStandard()) {
            // Half of the steps check a response, unless their request fails or is partial.
            assertThat(checkCount).isGreaterThan(seeds.count() * PlainWorkload.STEPS * 45 / 100);
        }
    }

    @Test
    @Tag("ci")
    void plainRequestsActOnOneMap() {
        run(CI_SEEDS);
    }

    @Test
    @Tag("long")
    @Tag("ordinary-seeds")
    void plainRequestsActOnOneMapForManySeeds() {
        run(Seeds.fromPropertyOrFirst(300));
    }

    @Tag("ci")
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void plantedFaultIsDetected(Fault fault) {
        ExposingSeed.find(
                "plain." + fault,
                12,
                seed -> !new PlainWorkload(seed, fault).run().isEmpty(),
                seed -> assertThat(new PlainWorkload(seed, Fault.NONE).run()).isEmpty());
    }
}
