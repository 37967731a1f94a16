package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.testkit.Seeds;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.ring.PartitionId;
import coterie.simulator.consensus.LogProtocol;
import coterie.simulator.run.Simulation;
import coterie.storage.PendingRepairChange;
import coterie.storage.row.PendingRepair;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Simulates random ring changes under client load and all kinds of failures. */
class RingChangeSimulationTest {

    private static final Seeds SEEDS = new Seeds(1, 1);
    private static final Seeds CI_SEEDS = SEEDS.nextRangeEndingAt(4);
    private static final int CHANGES = 4;
    private static final int LONG_SEEDS = 200;
    private static final int MANY_CHANGES = 50;

    @Test
    void ringChangesViolateNoRule() {
        assertNoViolations(LogProtocol.PAXOS, SEEDS);
    }

    @Test
    @Tag("ci")
    void ringChangesViolateNoRuleAndAreDeterministicForCiSeeds() {
        run(CI_SEEDS);
    }

    private static void run(Seeds seeds) {
        for (long seed : seeds) {
            Scenario scenario = Scenario.withRingChanges(seed, CHANGES, PlantedFault.NONE);

            Simulation.Result result = Simulation.run(scenario);

            assertThat(result.violations()).as("seed %d", seed).isEmpty();
            if (seeds.isReplayed(seed)) {
                assertThat(Simulation.run(scenario).traceHash())
                        .as("seed %d", seed)
                        .isEqualTo(result.traceHash());
            }
            assertThat(result.membership().epoch().value()).isGreaterThan(CHANGES);
        }
    }

    @Test
    @Tag("long")
    @Tag("ring-changes")
    void ringChangesViolateNoRuleForManySeeds() {
        for (long seed : Seeds.fromPropertyOrFirst(LONG_SEEDS)) {
            Scenario scenario = Scenario.withRingChanges(seed, CHANGES, PlantedFault.NONE);

            assertThat(Simulation.run(scenario).violations()).as("seed %d", seed).isEmpty();
        }
    }

    /** A comparison that the standby was saving becomes durable only after the cancellation. */
    @Test
    void standbyKeepsNoComparisonsFromACancelledChange() {
        ScriptedCluster cluster =
                new ScriptedCluster(TestRings.ringOf(3, 4), ClusterVersion.LATEST, true);
        cluster.join("n4");
        cluster.start("n4");
        cluster.advanceMillis(10_000);
        cluster.cancelRingChange();
        cluster.advanceMillis(10_000);
        PendingRepair late =
                new PendingRepair(
                        PartitionId.of(0),
                        ScriptedCluster.id("n1"),
                        PendingRepair.Reason.POSSIBLE_DATA_LOSS);

        cluster.engine("n4")
                .updatePendingRepairs(new PendingRepairChange.MarkPending(late), () -> {});
        cluster.advanceMillis(60_000);

        assertThat(cluster.engine("n4").pendingRepairs()).isEmpty();
    }

    @Test
    @Tag("long")
    @Tag("ring-changes")
    void fiftyConsecutiveRingChangesViolateNoRule() {
        Scenario scenario = Scenario.withRingChanges(1, MANY_CHANGES, PlantedFault.NONE);

        assertThat(Simulation.run(scenario).violations()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"RAFT", "ZAB"})
    @Tag("ci")
    void ringChangesWithRaftOrZabViolateNoRule(LogProtocol log) {
        assertNoViolations(log, new Seeds(1, 2));
    }

    @ParameterizedTest
    @EnumSource(names = {"RAFT", "ZAB"})
    @Tag("long")
    @Tag("ring-changes")
    void ringChangesWithRaftOrZabViolateNoRuleForManySeeds(LogProtocol log) {
        assertNoViolations(log, Seeds.fromPropertyOrFirst(LONG_SEEDS));
    }

    private static void assertNoViolations(LogProtocol log, Seeds seeds) {
        for (long seed : seeds) {
            Simulation.Result result =
                    Simulation.run(Scenario.withRingChanges(seed, CHANGES, PlantedFault.NONE, log));

            assertThat(result.violations()).as("seed %d", seed).isEmpty();
            assertThat(seed > CI_SEEDS.last() || result.membership().epoch().value() > CHANGES)
                    .isTrue();
        }
    }
}
