package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.shard.Event;
import coterie.replication.testkit.Seeds;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The change feed together with expiry, transactions, tombstone purging, ring changes, restored
 * directories and all failures.
 */
class FeedSimulationTest {
    private static void run(Seeds seeds) {
        List<String> violations = new ArrayList<>();
        Set<Event> seen = EnumSet.noneOf(Event.class);
        Set<CoverageEvent> mishaps = EnumSet.noneOf(CoverageEvent.class);
        long events = 0;
        for (long seed : seeds) {
            List<SimulatedCluster> clusters = new ArrayList<>();
            List<ExpiryPlot> expiry = new ArrayList<>();
            List<FeedPlot> feed = new ArrayList<>();
            Simulation.runUntilHealing(
                    ExpirySimulationTest.scenario(seed),
                    (_, _, _) -> {},
                    script -> {
                        clusters.add(script.cluster());
                        expiry.add(new ExpiryPlot(script.cluster()));
                        feed.add(new FeedPlot(script.cluster()));
                        expiry.getFirst().start();
                        feed.getFirst().start();
                        script.after(70_000, () -> {});
                    });
            expiry.getFirst().finish().forEach(one -> violations.add("seed " + seed + ": " + one));
            feed.getFirst().finish().forEach(one -> violations.add("seed " + seed + ": " + one));
            events += feed.getFirst().events();
            seen.addAll(clusters.getFirst().marks().keySet());
            mishaps.addAll(clusters.getFirst().mishaps());
        }
        assertThat(violations).isEmpty();
        assertThat(events).isGreaterThan(20 * seeds.count());
        assertThat(seen)
                .contains(
                        Event.RECORD_EXPIRED,
                        Event.REGISTER_EXPIRED,
                        Event.TRANSACTION_COMMITTED,
                        Event.TOMBSTONE_COLLECTED,
                        Event.STRONG_TOMBSTONE_COLLECTED,
                        Event.REPLICA_MADE);
        assertThat(mishaps).contains(CoverageEvent.DISK_PUT_BACK);
    }

    @Test
    @Tag("ci")
    void aCopyFromTheFeedEndsEqualToTheBucketAndNeverGoesBack() {
        run(new Seeds(1, 4));
    }

    @Test
    @Tag("long")
    @Tag("ring-changes")
    void theSameHoldsForManySeeds() {
        run(Seeds.ofLongRun(40));
    }
}
