package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Range reads of ordinary and strong keys under all faults and ring changes. */
class RangeSimulationTest {

    /** Bucket properties stay fixed, because a range read cannot choose its N. */
    private static Scenario scenario(long seed) {
        Scenario base = Scenario.ofChanges(seed, seed % 2 == 0 ? 2 : 0, PlantedFault.NONE);
        MembershipChurn churn = base.turnover();
        return new Scenario(
                seed,
                base.ring(),
                base.shards(),
                IntStream.range(0, 10).mapToObj(RangeClient::key).toList(),
                base.clients(),
                base.requests(),
                base.thinkNanos(),
                base.requestsInFlight(),
                base.siblings(),
                base.weather(),
                base.troubles(),
                base.pace(),
                base.upkeep(),
                new MembershipChurn(
                        true,
                        churn.changes(),
                        churn.maxMembers(),
                        churn.pauseNanos(),
                        churn.voters(),
                        churn.leaseNanos(),
                        churn.driftMillionths(),
                        false,
                        churn.log()),
                base.fault());
    }

    private static void run(Seeds seeds) {
        List<String> violations = new ArrayList<>();
        List<RangeClient> clients = new ArrayList<>();
        long entries = 0;
        for (long seed : seeds) {
            List<StrongPlot> plots = new ArrayList<>();
            Simulation.runUntilHealing(
                    scenario(seed),
                    (_, _, _) -> {},
                    script -> {
                        plots.add(new StrongPlot(script.cluster(), RangeClient::key));
                        plots.getFirst().start();
                        clients.add(new RangeClient(script.cluster(), plots.getFirst().clients()));
                        clients.getFirst().act();
                    });
            plots.getFirst().finish().forEach(one -> violations.add("seed " + seed + ": " + one));
            entries += clients.removeFirst().entries();
        }
        assertThat(violations).isEmpty();
        assertThat(entries).isGreaterThan(20 * seeds.count());
    }

    @Test
    @Tag("ci")
    void everyPageShowsWhatSingleReadsCouldHaveReturned() {
        run(new Seeds(1, 8));
    }

    @Test
    @Tag("long")
    @Tag("collections")
    void theSameHoldsForManySeeds() {
        run(Seeds.ofLongRun(300));
    }
}
