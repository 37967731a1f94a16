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
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Expiry together with touches, transactions, tombstone purging, ring changes, restored directories
 * and all failures.
 */
class ExpirySimulationTest {
    private static final Seeds CI_SEEDS = new Seeds(1, 4);
    private static final int LONG_SEEDS = 60;

    /** Without the usual clients, whose tombstones would keep directories from being restored. */
    static Scenario scenario(long seed) {
        Scenario base = Scenario.withRingChanges(seed, seed % 2 == 0 ? 2 : 0, PlantedFault.NONE);
        return new Scenario(
                seed,
                base.ring(),
                base.shards(),
                base.keys(),
                0,
                0,
                base.thinkTimeNanos(),
                base.maxRequestsInFlight(),
                base.maxSiblings(),
                base.networkFaults(),
                base.nodeFailures(),
                base.latency(),
                base.repairConfig(),
                base.churn(),
                base.fault());
    }

    private static void run(Seeds seeds) {
        run(seeds, UnaryOperator.identity());
    }

    static void run(Seeds seeds, UnaryOperator<Scenario> variant) {
        List<String> violations = new ArrayList<>();
        Set<Event> observedEvents = EnumSet.noneOf(Event.class);
        Set<CoverageEvent> coverageEvents = EnumSet.noneOf(CoverageEvent.class);
        int checkCount = 0;
        int touchCount = 0;
        for (long seed : seeds) {
            List<ExpiryWorkload> workloads = new ArrayList<>();
            List<SimulatedCluster> clusters = new ArrayList<>();
            Simulation.runUntilHealing(
                    variant.apply(scenario(seed)),
                    (_, _, _) -> {},
                    script -> {
                        clusters.add(script.cluster());
                        workloads.add(new ExpiryWorkload(script.cluster()));
                        workloads.getFirst().start();
                        script.after(70_000, () -> {});
                    });
            workloads
                    .getFirst()
                    .finish()
                    .forEach(violation -> violations.add("seed " + seed + ": " + violation));
            checkCount += workloads.getFirst().checkCount();
            touchCount += workloads.getFirst().touchCount();
            observedEvents.addAll(clusters.getFirst().eventCounts().keySet());
            coverageEvents.addAll(clusters.getFirst().coverageEvents());
        }
        assertThat(violations).isEmpty();
        if (!seeds.isStandard()) {
            return;
        }
        assertThat((long) checkCount).isGreaterThan(50 * seeds.count());
        assertThat((long) touchCount).isGreaterThan(seeds.count());
        assertThat(EnumSet.complementOf(EnumSet.copyOf(observedEvents)))
                .as("events that never occurred")
                .doesNotContain(
                        Event.RECORD_EXPIRED,
                        Event.REGISTER_EXPIRED,
                        Event.TRANSACTION_COMMITTED,
                        Event.TOMBSTONE_PURGED,
                        Event.STRONG_TOMBSTONE_PURGED,
                        Event.REPLICA_TRANSFER_COMPLETED);
        assertThat(coverageEvents).contains(CoverageEvent.DISK_ROLLED_BACK);
    }

    @Test
    @Tag("ci")
    void valuesExpireOnTimeNeverReturnAndAreFreed() {
        run(CI_SEEDS);
    }

    @Test
    @Tag("long")
    @Tag("strong-keys")
    void valuesExpireCorrectlyForManySeeds() {
        run(Seeds.fromPropertyOrFirst(LONG_SEEDS));
    }
}
