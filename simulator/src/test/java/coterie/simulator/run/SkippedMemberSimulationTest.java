package coterie.simulator.run;

import static coterie.cluster.bucket.ReplicaCount.Symbolic.ALL;
import static coterie.cluster.bucket.ReplicaCount.Symbolic.ONE;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.testkit.Seeds;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.MissedChanges;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.Replicas;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.simulator.cluster.Machine;
import coterie.simulator.cluster.PlantedFault;
import coterie.simulator.cluster.Scenario;
import coterie.simulator.cluster.SimulatedProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates random ring changes on clusters so large that some members store no moved key. Those
 * crash, and the changes continue without them, while clients use every N.
 */
class SkippedMemberSimulationTest {

    private static final int CHANGES = 3;
    private static final List<Integer> LARGE_N = List.of(4, 5, 6);
    private static final Member NEW_MEMBER = Member.of(new NodeId("m1"));
    private static final RingChange JOIN = new RingChange.Join(NEW_MEMBER);

    /** So many that the clients leave some alone. A write with N = 9 reaches nearly every node. */
    private static final int KEYS = 60;

    private static List<Key> keysWith(RingChangeScript script, int n) {
        List<Key> keys = script.cluster().scenario().keys();
        return IntStream.range(0, KEYS)
                .filter(i -> LARGE_N.get(i % LARGE_N.size()) == n)
                .mapToObj(keys::get)
                .toList();
    }

    @Test
    void joinEndsWithoutAMemberAndNoStrictReadMissesItsWrites() {
        Scenario scenario = Scenario.forScript(1, 0, 0, PlantedFault.NONE).withSize(9, 16);
        NodeId member = optionalMembers(scenario, JOIN).getLast();

        assertThat(endsWithoutLoneWriter(scenario, JOIN, member)).isTrue();
    }

    @Test
    @Tag("long")
    @Tag("ring-changes")
    void noStrictReadMissesTheWritesOfASkippedMemberForManySeeds() {
        Seeds seeds = Seeds.fromPropertyOrFirst(30);
        int ended = 0;
        for (long seed : seeds) {
            SplittableRandom random = new SplittableRandom(seed);
            Scenario scenario =
                    Scenario.forScript(seed, 0, 0, PlantedFault.NONE)
                            .withSize(random.nextInt(9, 12), 16);
            NodeId departing = scenario.nodes().get(random.nextInt(scenario.nodes().size()));
            RingChange change =
                    List.of(
                                    JOIN,
                                    new RingChange.Leave(departing, true),
                                    new RingChange.Replace(departing, NEW_MEMBER, false))
                            .get(random.nextInt(3));
            List<NodeId> optional = optionalMembers(scenario, change);
            if (!optional.isEmpty()) {
                NodeId member = optional.get(random.nextInt(optional.size()));
                ended += endsWithoutLoneWriter(scenario, change, member) ? 1 : 0;
            }
        }
        if (seeds.isStandard()) {
            assertThat(ended).isPositive();
        }
    }

    private static List<NodeId> optionalMembers(Scenario scenario, RingChange change) {
        Ring ring = scenario.ring();
        List<NodeId> optional = new ArrayList<>(scenario.nodes());
        optional.removeAll(
                MissedChanges.primariesOfMovedPartitions(ring, change.appliedTo(ring), 3));
        optional.removeAll(change.departingMembers());
        return optional;
    }

    /**
     * The member stores the only copy of each key whose position it loses or gains, and crashes.
     * Checks all rules, and returns whether the change moved such keys while the member was down.
     */
    private static boolean endsWithoutLoneWriter(
            Scenario scenario, RingChange change, NodeId member) {
        Ring before = scenario.ring();
        Ring after = change.appliedTo(before);
        List<Key> keys =
                scenario.keys().stream()
                        .filter(key -> position(before, key, member) < after.members().size())
                        .filter(key -> position(before, key, member) < Replicas.MAX_COUNT)
                        .filter(key ->
                                position(before, key, member) != position(after, key, member))
                        .toList();
        NodeId entry =
                scenario.nodes().stream()
                        .filter(node -> !node.equals(member))
                        .filter(node -> !change.departingMembers().contains(node))
                        .findFirst()
                        .orElseThrow();
        List<Membership> whileDown = new ArrayList<>();

        Simulation.Result result =
                Simulation.run(
                        scenario,
                        (_, _, _) -> {},
                        script -> {
                            Machine machine = script.cluster().machine(member);
                            script.after(5_000, () -> writeAlone(script, machine, keys, before));
                            script.crashAndRestart(machine, 5_200, 25_000);
                            script.after(6_000, () -> begin(script, change));
                            Command skip = new Command.ContinueWithout(change, Set.of(member));
                            script.after(12_000, () -> script.propose(entry.value(), skip));
                            script.after(25_000, () -> whileDown.add(script.membership()));
                            // While the member is down, and while it catches up.
                            for (long millis = 25_000; millis < 35_000; millis += 1_000) {
                                script.after(
                                        millis, () -> readAll(script, entry, keys, before, member));
                            }
                        });

        assertThat(result.violations()).as("seed %d", scenario.seed()).isEmpty();
        assertThat(result.membership().missedChanges())
                .as("seed %d", scenario.seed())
                .isEqualTo(MissedChanges.NONE);
        return !keys.isEmpty() && whileDown.getFirst().ring().hasSamePreferenceLists(after);
    }

    private static void begin(RingChangeScript script, RingChange change) {
        switch (change) {
            case RingChange.Leave leave -> script.leave(leave.subject().value());
            case RingChange.Replace _ -> {
                NodeId departing = change.departingMembers().getFirst();
                var _ = script.replace(departing.value(), NEW_MEMBER.id().value(), false);
            }
            default -> script.join(NEW_MEMBER.id().value());
        }
    }

    private static void readAll(
            RingChangeScript script, NodeId entry, List<Key> keys, Ring ring, NodeId writer) {
        for (Key key : keys) {
            int n = position(ring, key, writer) + 1;
            script.read(
                    script.cluster().machine(entry), List.of(key), RequestedQuorum.strict(n, ALL));
        }
    }

    private static int position(Ring ring, Key key, NodeId member) {
        return ring.replicas(ring.partitioner().of(key)).position(member);
    }

    private static void writeAlone(
            RingChangeScript script, Machine machine, List<Key> keys, Ring ring) {
        script.isolate(List.of(machine), 500);
        for (Key key : keys) {
            int n = position(ring, key, machine.id()) + 1;
            script.write(machine, List.of(key), RequestedQuorum.strict(n, ONE));
        }
    }

    @Test
    @Tag("ci")
    void changesWithoutSomeMembersViolateNoRule() {
        run(new Seeds(1, 2));
    }

    @Test
    @Tag("long")
    @Tag("ring-changes")
    void changesWithoutSomeMembersViolateNoRuleForManySeeds() {
        run(Seeds.fromPropertyOrFirst(40));
    }

    private static void run(Seeds seeds) {
        List<NodeId> skipped = new ArrayList<>();
        for (long seed : seeds) {
            SplittableRandom random = new SplittableRandom(seed);
            Scenario scenario =
                    Scenario.withRingChanges(seed, CHANGES, PlantedFault.NONE)
                            .withSize(random.nextInt(8, 12), KEYS);

            Simulation.Result result =
                    Simulation.run(
                            scenario,
                            (_, _, _) -> {},
                            script -> {
                                script.after(500, () -> writeWithLargeN(script));
                                script.atEachEpoch(membership -> {
                                    skipped.addAll(membership.missedChanges().skipped());
                                    script.after(1, () -> onEpoch(script, random));
                                });
                            });

            assertThat(result.violations()).as("seed %d", seed).isEmpty();
            assertThat(result.membership().missedChanges())
                    .as("seed %d", seed)
                    .isEqualTo(MissedChanges.NONE);
        }
        if (seeds.isStandard()) {
            assertThat(skipped).isNotEmpty();
        }
    }

    private static void writeWithLargeN(RingChangeScript script) {
        for (SimulatedProcess process :
                script.cluster().servingProcesses().stream().limit(1).toList()) {
            Machine entry = script.cluster().machine(process.self());
            LARGE_N.stream()
                    .filter(n -> n <= script.cluster().minPartitionOwnerCount())
                    .forEach(n ->
                            script.write(
                                    entry, keysWith(script, n), RequestedQuorum.strict(n, ALL)));
        }
    }

    private static void onEpoch(RingChangeScript script, SplittableRandom random) {
        ClusterMetadata metadata = script.cluster().metadataChecker().latestMetadata();
        Membership membership = metadata.membership();
        PendingRingChange change = membership.pendingChange();
        List<SimulatedProcess> serving = script.cluster().servingProcesses();
        if (script.cluster().isHealing() || serving.isEmpty()) {
            return;
        }
        if (change == null) {
            writeWithLargeN(script);
            return;
        }
        Set<NodeId> skipped = membership.missedChanges().skipped();
        List<NodeId> optional = new ArrayList<>(membership.states().keySet());
        optional.removeAll(membership.membersNeededByChange(metadata.largestConfiguredN()));
        optional.removeAll(skipped);
        int wanted = random.nextInt(1, 3);
        if (change.step() == PendingRingChange.Step.BEGIN
                && !optional.isEmpty()
                && skipped.size() < wanted) {
            NodeId member = optional.get(random.nextInt(optional.size()));
            crashAndReturn(script, script.cluster().machine(member), random);
            script.propose(
                    serving.get(random.nextInt(serving.size())).self().value(),
                    new Command.ContinueWithout(change.change(), Set.of(member)));
        }
    }

    /** The member reads from itself as soon as it can, and may crash again while it catches up. */
    private static void crashAndReturn(
            RingChangeScript script, Machine machine, SplittableRandom random) {
        long downMillis = random.nextLong(2_000, 20_000);
        script.crashAndRestart(machine, random.nextLong(50), downMillis);
        for (long millis = 100; millis < 4_000; millis *= 2) {
            script.after(downMillis + millis, () -> readWithLargeN(script, machine));
        }
        if (random.nextBoolean()) {
            script.crashAndRestart(machine, downMillis + random.nextLong(100, 2_000), 100);
        }
    }

    private static void readWithLargeN(RingChangeScript script, Machine machine) {
        if (script.cluster().servingProcesses().stream()
                .anyMatch(process -> process.self().equals(machine.id()))) {
            LARGE_N.stream()
                    .filter(n -> n <= script.cluster().minPartitionOwnerCount())
                    .forEach(n ->
                            script.read(
                                    machine, keysWith(script, n), RequestedQuorum.strict(n, ONE)));
        }
    }
}
