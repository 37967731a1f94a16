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
 * The change feed together with expiry, transactions, tombstone purging, ring changes, restored
 * directories and all failures.
 */
class FeedSimulationTest {
    private static void run(Seeds seeds) {
        run(seeds, UnaryOperator.identity());
    }

    static void run(Seeds seeds, UnaryOperator<Scenario> variant) {
        List<String> violations = new ArrayList<>();
        Set<Event> observedEvents = EnumSet.noneOf(Event.class);
        Set<CoverageEvent> coverageEvents = EnumSet.noneOf(CoverageEvent.class);
        long feedEventCount = 0;
        for (long seed : seeds) {
            List<SimulatedCluster> clusters = new ArrayList<>();
            List<ExpiryWorkload> expiryWorkloads = new ArrayList<>();
            List<FeedWorkload> feedWorkloads = new ArrayList<>();
            Simulation.runUntilHealing(
                    variant.apply(ExpirySimulationTest.scenario(seed)),
                    (_, _, _) -> {},
                    script -> {
                        clusters.add(script.cluster());
                        expiryWorkloads.add(new ExpiryWorkload(script.cluster()));
                        feedWorkloads.add(new FeedWorkload(script.cluster()));
                        expiryWorkloads.getFirst().start();
                        feedWorkloads.getFirst().start();
                        script.after(70_000, () -> {});
                    });
            expiryWorkloads
                    .getFirst()
                    .finish()
                    .forEach(violation -> violations.add("seed " + seed + ": " + violation));
            feedWorkloads
                    .getFirst()
                    .finish()
                    .forEach(violation -> violations.add("seed " + seed + ": " + violation));
            feedEventCount += feedWorkloads.getFirst().eventCount();
            observedEvents.addAll(clusters.getFirst().eventCounts().keySet());
            coverageEvents.addAll(clusters.getFirst().coverageEvents());
        }
        assertThat(violations).isEmpty();
        if (!seeds.isStandard()) {
            return;
        }
        assertThat(feedEventCount).isGreaterThan(20 * seeds.count());
        assertThat(observedEvents)
                .contains(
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
    void copyBuiltFromFeedMatchesBucketAndNeverRegresses() {
        run(new Seeds(1, 4));
    }

    @Test
    @Tag("long")
    @Tag("ring-changes")
    void copyBuiltFromFeedMatchesBucketForManySeeds() {
        run(Seeds.fromPropertyOrFirst(40));
    }
}
