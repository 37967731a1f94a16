package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.Seeds;
import coterie.ring.golden.ExposingSeed;
import coterie.simulator.run.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Range reads of ordinary and strong keys under all faults and ring changes. */
class RangeSimulationTest {

    /** Bucket properties stay fixed, because a range read counts its R among the bucket's n. */
    private static Scenario scenario(long seed) {
        Scenario base = Scenario.withRingChanges(seed, seed % 2 == 0 ? 2 : 0, PlantedFault.NONE);
        MembershipChurn churn = base.churn();
        return new Scenario(
                seed,
                base.ring(),
                base.shards(),
                IntStream.range(0, 10).mapToObj(RangeClient::key).toList(),
                base.clients(),
                base.requests(),
                base.thinkTimeNanos(),
                base.maxRequestsInFlight(),
                base.maxSiblings(),
                base.networkFaults(),
                base.nodeFailures(),
                base.latency(),
                base.repairConfig(),
                new MembershipChurn(
                        true,
                        false,
                        churn.ringChangeCount(),
                        churn.maxMembers(),
                        churn.pauseNanos(),
                        churn.maxVoters(),
                        churn.leaseNanos(),
                        churn.maxDriftPpm(),
                        false,
                        churn.logProtocol(),
                        churn.versions()),
                base.fault());
    }

    private static void run(Seeds seeds) {
        List<String> violations = new ArrayList<>();
        List<RangeClient> clients = new ArrayList<>();
        long entries = 0;
        for (long seed : seeds) {
            List<StrongKeyWorkload> workloads = new ArrayList<>();
            Simulation.runUntilHealing(
                    scenario(seed),
                    (_, _, _) -> {},
                    script -> {
                        workloads.add(new StrongKeyWorkload(script.cluster(), RangeClient::key));
                        workloads.getFirst().start();
                        clients.add(
                                new RangeClient(script.cluster(), workloads.getFirst().clients()));
                        clients.getFirst().readRepeatedly();
                    });
            workloads
                    .getFirst()
                    .finish()
                    .forEach(violation -> violations.add("seed " + seed + ": " + violation));
            entries += clients.removeFirst().entryCount();
        }
        assertThat(violations).isEmpty();
        if (seeds.isStandard()) {
            assertThat(entries).isGreaterThan(20 * seeds.count());
        }
    }

    private static QueueWorkload runQueue(long seed, boolean ignoresIntents) {
        List<QueueWorkload> workloads = new ArrayList<>();
        Simulation.runUntilHealing(
                ExpirySimulationTest.scenario(seed),
                (_, _, _) -> {},
                script -> {
                    workloads.add(new QueueWorkload(script.cluster(), ignoresIntents));
                    workloads.getFirst().start();
                    script.after(25_000, () -> {});
                });
        return workloads.getFirst();
    }

    private static void runQueues(Seeds seeds) {
        int longestRun = 0;
        for (long seed : seeds) {
            QueueWorkload workload = runQueue(seed, false);
            assertThat(workload.violations()).as("seed %d", seed).isEmpty();
            longestRun = Math.max(longestRun, workload.longestRun());
        }
        if (seeds.isStandard()) {
            assertThat(longestRun).isGreaterThan(4);
        }
    }

    @Test
    @Tag("ci")
    void skippingDeletedKeysHidesNoKeyAndRevivesNone() {
        runQueues(new Seeds(1, 2));
    }

    @Test
    @Tag("ci")
    void skippingAKeyWithAnIntentIsDetected() {
        ExposingSeed.find(
                "range.SKIPS_INTENT",
                20,
                seed -> !runQueue(seed, true).violations().isEmpty(),
                seed -> assertThat(runQueue(seed, false).violations()).isEmpty());
    }

    @Test
    @Tag("ci")
    void rangeReadsAreConsistentWithSingleKeyReads() {
        run(new Seeds(1, 8));
    }

    @Test
    @Tag("long")
    @Tag("collections")
    void rangeReadsAreConsistentForManySeeds() {
        run(Seeds.fromPropertyOrFirst(300));
        runQueues(Seeds.fromPropertyOrFirst(100));
    }
}
