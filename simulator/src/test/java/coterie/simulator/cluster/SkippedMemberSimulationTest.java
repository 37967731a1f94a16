package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.Command;
import coterie.replication.testkit.Seeds;
import coterie.ring.Membership;
import coterie.ring.MissedChanges;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates random ring changes on clusters so large that some members store no moved key. Those
 * crash, and the changes continue without them, while clients use every N.
 */
class SkippedMemberSimulationTest {

    private static final int CHANGES = 3;

    @Test
    @Tag("ci")
    void changesWithoutSomeMembersViolateNoRule() {
        run(new Seeds(1, 3));
    }

    @Test
    @Tag("long")
    @Tag("ring-changes")
    void changesWithoutSomeMembersViolateNoRuleForManySeeds() {
        run(Seeds.fromPropertyOrFirst(40));
    }

    private static void run(Iterable<Long> seeds) {
        List<NodeId> skipped = new ArrayList<>();
        for (long seed : seeds) {
            SplittableRandom random = new SplittableRandom(seed);
            Scenario scenario =
                    Scenario.withRingChanges(seed, CHANGES, PlantedFault.NONE)
                            .withMembers(random.nextInt(8, 12))
                            .atLeast(ClusterVersion.V0_9);

            Simulation.Result result =
                    Simulation.run(
                            scenario,
                            (_, _, _) -> {},
                            script ->
                                    script.atEachEpoch(membership -> {
                                        skipped.addAll(membership.missedChanges().skipped());
                                        script.after(1, () -> onEpoch(script, random));
                                    }));

            assertThat(result.violations()).as("seed %d", seed).isEmpty();
            assertThat(result.membership().missedChanges())
                    .as("seed %d", seed)
                    .isEqualTo(MissedChanges.NONE);
        }
        assertThat(skipped).isNotEmpty();
    }

    private static void onEpoch(RingChangeScript script, SplittableRandom random) {
        ClusterMetadata metadata = script.cluster().metadataChecker().latestMetadata();
        Membership membership = metadata.membership();
        PendingRingChange change = membership.pendingChange();
        List<SimulatedProcess> serving = script.cluster().servingProcesses();
        if (change == null
                || change.step() != PendingRingChange.Step.BEGIN
                || membership.missedChanges().skipped().size() > 1
                || script.cluster().isHealing()
                || serving.isEmpty()) {
            return;
        }
        List<NodeId> optional = new ArrayList<>(membership.states().keySet());
        optional.removeAll(membership.membersNeededByChange(metadata.largestConfiguredN()));
        optional.removeAll(membership.missedChanges().skipped());
        if (optional.isEmpty()
                || (!membership.missedChanges().skipped().isEmpty() && random.nextBoolean())) {
            return;
        }
        Machine machine = script.cluster().machine(optional.get(random.nextInt(optional.size())));
        Machine entry =
                script.cluster().machine(serving.get(random.nextInt(serving.size())).self());
        int n = Math.min(script.cluster().minPartitionOwnerCount(), random.nextInt(4, 10));
        long downMillis = random.nextLong(2_000, 12_000);
        script.writeKeysToAllReplicas(entry, n);
        script.crashAndRestart(machine, random.nextLong(50), downMillis);
        script.propose(
                entry.id().value(),
                new Command.ContinueWithout(change.change(), Set.of(machine.id())));
        for (long millis = 100; millis < 3_000; millis *= 2) {
            script.after(downMillis + millis, () -> readFromItself(script, machine, n));
        }
        if (random.nextBoolean()) {
            script.crashAndRestart(machine, downMillis + random.nextLong(100, 2_000), 100);
        }
    }

    private static void readFromItself(RingChangeScript script, Machine machine, int n) {
        SimulatedProcess process = machine.process();
        if (process != null
                && script.cluster().servingProcesses().contains(process)
                && n <= script.cluster().minPartitionOwnerCount()) {
            script.readKeysFromOneReplica(machine, n);
        }
    }
}
