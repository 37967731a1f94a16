package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.Seeds;
import coterie.ring.golden.ExposingSeed;
import coterie.simulator.cluster.ResendWorkload.Fault;
import coterie.simulator.run.Simulation;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A resend of a value, a delete, a touch or a map's update is invisible, under all failures. */
class ResendSimulationTest {

    private static final Seeds FIRST_SEEDS = new Seeds(1, 2);

    private static ResendWorkload run(long seed, Fault fault) {
        List<ResendWorkload> workloads = new ArrayList<>();
        Simulation.runUntilHealing(
                ExpirySimulationTest.scenario(seed),
                (_, _, _) -> {},
                script -> {
                    workloads.add(new ResendWorkload(script.cluster(), fault));
                    workloads.getFirst().start();
                    script.after(30_000, () -> {});
                });
        return workloads.getFirst();
    }

    private static void run(Seeds seeds) {
        List<String> violations = new ArrayList<>();
        long overlaps = 0;
        for (long seed : seeds) {
            ResendWorkload workload = run(seed, Fault.NONE);
            workload.finish()
                    .forEach(violation -> violations.add("seed " + seed + ": " + violation));
            overlaps += workload.overlaps();
        }
        assertThat(violations).isEmpty();
        if (seeds.isStandard()) {
            assertThat(overlaps).isGreaterThan(20 * seeds.count());
        }
    }

    @Test
    void eachCallTakesEffectOnce() {
        run(FIRST_SEEDS);
    }

    @Test
    @Tag("ci")
    void eachCallTakesEffectOnceForMoreSeeds() {
        run(FIRST_SEEDS.nextRangeEndingAt(8));
    }

    @Test
    @Tag("long")
    @Tag("ordinary-seeds")
    void eachCallTakesEffectOnceForManySeeds() {
        run(Seeds.fromPropertyOrFirst(200));
    }

    @Tag("ci")
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void plantedFaultIsDetected(Fault fault) {
        ExposingSeed.find(
                "resend." + fault,
                200,
                seed -> !run(seed, fault).finish().isEmpty(),
                seed -> assertThat(run(seed, Fault.NONE).finish()).isEmpty());
    }
}
