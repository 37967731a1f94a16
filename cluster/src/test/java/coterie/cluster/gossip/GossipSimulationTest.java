package coterie.cluster.gossip;

import static coterie.cluster.gossip.GossipSimulation.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.gossip.GossipSimulation.GossipNode;
import coterie.cluster.message.Gossip;
import coterie.cluster.message.Rumour;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A thousand nodes gossip within bounds on traffic, detection time and false positives. */
class GossipSimulationTest {

    private static final GossipSettings LIFEGUARD = GossipSettings.withProbeInterval(SECOND);
    private static final GossipSettings WITHOUT_LOCAL_HEALTH =
            new GossipSettings(SECOND, 0, GossipSettings.SUSPICION_CONFIRMATIONS);
    private static final int LARGE_CLUSTER_SIZE = 1_000;
    private static final double TOLERANCE_FACTOR = 1.05;

    private static void print(String format, Object... values) {
        System.out.printf(Locale.ROOT, "gossip: " + format + "%n", values);
    }

    private static GossipSimulation startSimulation(
            int size, double lossRate, GossipSettings settings) {
        GossipSimulation simulation = new GossipSimulation(size, lossRate, settings, 1);
        simulation.start();
        return simulation;
    }

    private static double seconds(long nanos) {
        return (double) nanos / SECOND;
    }

    @Test
    @Tag("long")
    @Tag("consensus")
    void thousandNodesDetectAFailureAtTenPercentLoss() {
        thousandNodesDetectAFailureInTimeWithoutFalsePositives(0.1, 5, 5_000);
    }

    @ParameterizedTest(name = "{0} of the messages lost")
    @CsvSource({"0, 2.5, 80", "0.01, 3, 100"})
    @Tag("ci")
    void thousandNodesDetectAFailureInTimeWithoutFalsePositives(
            double lossRate, double maxMessagesPerSecond, double maxBytesPerSecond) {
        GossipSimulation simulation = startSimulation(LARGE_CLUSTER_SIZE, lossRate, LIFEGUARD);
        simulation.advanceTime(10 * SECOND);
        Traffic traffic = Traffic.measure(simulation, 10);
        GossipNode isolated = simulation.nodes.get(500);
        isolated.isolated = true;
        long failedAtNanos = simulation.now();
        simulation.advanceTime(18 * SECOND);

        long[] detectionNanos =
                simulation.nodes.stream()
                        .filter(node -> node.unreachableSince.containsKey(isolated.name))
                        .mapToLong(node -> node.unreachableSince.get(isolated.name) - failedAtNanos)
                        .sorted()
                        .toArray();
        print(
                "%d nodes, %.0f %% loss: failure detected by the first after %.1f s, by half"
                        + " after %.1f s, by all after %.1f s; %d live nodes counted as dead; %s",
                LARGE_CLUSTER_SIZE,
                100 * lossRate,
                seconds(detectionNanos[0]),
                seconds(detectionNanos[detectionNanos.length / 2]),
                seconds(detectionNanos[detectionNanos.length - 1]),
                simulation.falsePositives(),
                traffic);
        assertThat(detectionNanos).hasSize(LARGE_CLUSTER_SIZE - 1);
        assertThat(detectionNanos[0]).isLessThan(13 * SECOND);
        assertThat(detectionNanos[detectionNanos.length / 2]).isLessThan(15 * SECOND);
        assertThat(simulation.falsePositives()).isZero();
        assertThat(traffic.messages()).isLessThan(maxMessagesPerSecond);
        assertThat(traffic.bytes()).isLessThan(maxBytesPerSecond);
    }

    /**
     * A surviving minority takes longer, because the failed probes degrade its local health. In
     * production, the transport's heartbeats detect the failures sooner.
     */
    @ParameterizedTest(name = "{0} nodes")
    @ValueSource(ints = {2, 3, 4, 5, 7})
    void smallClustersDetectAnyNumberOfFailuresAndRecoveries(int size) {
        for (int alive = 1; alive < size; alive++) {
            GossipSimulation simulation = startSimulation(size, 0, LIFEGUARD);
            simulation.advanceTime(10 * SECOND);
            List<GossipNode> live = simulation.nodes.subList(0, alive);
            List<GossipNode> isolated = simulation.nodes.subList(alive, size);
            isolated.forEach(node -> node.isolated = true);
            int maxSeconds = 2 * alive > size ? 15 : 90;
            int detectionSeconds = 0;
            while (!live.stream()
                    .allMatch(node -> node.unreachableSince.size() == isolated.size())) {
                assertThat(++detectionSeconds)
                        .as("%d of %d alive", alive, size)
                        .isLessThanOrEqualTo(maxSeconds);
                simulation.advanceTime(SECOND);
            }
            isolated.forEach(node -> node.isolated = false);
            int recoverySeconds = 0;
            while (!simulation.nodes.stream().allMatch(node -> node.unreachableSince.isEmpty())) {
                assertThat(++recoverySeconds)
                        .as("%d of %d back", size - alive, size)
                        .isLessThan(30);
                simulation.advanceTime(SECOND);
            }
            print(
                    "%d of %d isolated: detected in %d s, recovered in %d s",
                    size - alive, size, detectionSeconds, recoverySeconds);
        }
    }

    /** The traffic that one node sends per second. */
    private record Traffic(double messages, double bytes) {
        static Traffic measure(GossipSimulation simulation, int seconds) {
            long messages = simulation.messages;
            long bytes = simulation.bytes;
            simulation.advanceTime(seconds * SECOND);
            double nodeSeconds = (double) simulation.nodes.size() * seconds;
            return new Traffic(
                    (simulation.messages - messages) / nodeSeconds,
                    (simulation.bytes - bytes) / nodeSeconds);
        }

        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT, "%.2f messages and %.0f bytes/s per node", messages, bytes);
        }
    }

    @Test
    @Tag("ci")
    void trafficPerNodeIsIndependentOfClusterSize() {
        GossipSimulation hundred = startSimulation(100, 0, LIFEGUARD);
        GossipSimulation thousand = startSimulation(LARGE_CLUSTER_SIZE, 0, LIFEGUARD);

        Traffic trafficWith100Nodes = Traffic.measure(hundred, 20);
        Traffic trafficWith1000Nodes = Traffic.measure(thousand, 20);

        print(
                "100 nodes: %s; %d nodes: %s",
                trafficWith100Nodes, LARGE_CLUSTER_SIZE, trafficWith1000Nodes);
        assertThat(trafficWith1000Nodes.messages())
                .isLessThan(trafficWith100Nodes.messages() * TOLERANCE_FACTOR);
        assertThat(trafficWith1000Nodes.bytes())
                .isLessThan(trafficWith100Nodes.bytes() * TOLERANCE_FACTOR);
    }

    @ParameterizedTest(name = "{0} nodes")
    @CsvSource({"10, 4", "100, 5", "1000, 8"})
    @Tag("ci")
    void rumourReachesAllNodesInLogarithmicTime(int size, int maxIntervals) {
        GossipSimulation simulation = startSimulation(size, 0, LIFEGUARD);
        simulation.advanceTime(5 * SECOND);
        GossipNode accused = simulation.nodes.getFirst();
        GossipNode accuser = simulation.nodes.get(1);
        Rumour suspicion = new Rumour(accused.name, Rumour.State.SUSPECT, 0, accuser.name);
        accused.gossiper()
                .onMessage(accuser.name, new Gossip.Ping(0, Epoch.FIRST, List.of(suspicion)));

        int intervals = 0;
        while (!simulation.nodes.stream()
                .allMatch(node -> node.gossiper().incarnationOf(accused.name) == 1)) {
            assertThat(++intervals).isLessThanOrEqualTo(maxIntervals);
            simulation.advanceTime(SECOND);
        }
        print("%d nodes: a rumour has reached all after %d intervals", size, intervals);
    }

    /**
     * One node processes messages up to 4 s late, so all peers look slow to it. Without local
     * health, it suspects many more of them.
     */
    @Test
    @Tag("ci")
    void cpuStarvedNodeSuspectsFewPeersAndDeclaresNoneDead() {
        int withLocalHealth = countFalseSuspicions(LIFEGUARD);
        int withoutLocalHealth = countFalseSuspicions(WITHOUT_LOCAL_HEALTH);

        assertThat(withLocalHealth).isLessThan(10);
        assertThat(withoutLocalHealth).isGreaterThan(4 * withLocalHealth);
    }

    private static int countFalseSuspicions(GossipSettings settings) {
        GossipSimulation simulation = startSimulation(LARGE_CLUSTER_SIZE / 2, 0, settings);
        GossipNode starved = simulation.nodes.getFirst();
        starved.maxReceiveDelayNanos = 4 * SECOND;
        simulation.advanceTime(60 * SECOND);

        int falseSuspicions =
                simulation.nodes.stream()
                        .filter(node -> node != starved)
                        .mapToInt(node -> node.refutations)
                        .sum();
        long declaredDead =
                simulation.nodes.stream()
                        .filter(node -> node != starved)
                        .filter(node -> simulation.wasFalselyDeclaredDead(node))
                        .count();
        print(
                "%d nodes, one CPU-starved, %s local health: %d suspected, %d declared dead",
                simulation.nodes.size(),
                settings.maxHealthScore() > 0 ? "with" : "without",
                falseSuspicions,
                declaredDead);
        assertThat(declaredDead).isZero();
        return falseSuspicions;
    }

    /** Compares plain SWIM with Lifeguard when one node processes messages up to 8 s late. */
    @Test
    @Tag("ci")
    void cpuStarvedNodeDeclaresLivePeersDeadWithoutLifeguard() {
        GossipSimulation swim = startSimulation(300, 0, new GossipSettings(SECOND, 0, 0));
        GossipSimulation lifeguard = startSimulation(300, 0, LIFEGUARD);
        for (GossipSimulation simulation : Arrays.asList(swim, lifeguard)) {
            simulation.nodes.getFirst().maxReceiveDelayNanos = 8 * SECOND;
            simulation.advanceTime(90 * SECOND);
        }

        int swimFalsePositives = swim.nodes.getFirst().falsePositives;
        int lifeguardFalsePositives = lifeguard.nodes.getFirst().falsePositives;
        print(
                "300 nodes, one CPU-starved: %d false positives with plain SWIM, %d with"
                        + " Lifeguard",
                swimFalsePositives, lifeguardFalsePositives);
        assertThat(lifeguardFalsePositives).isZero();
        assertThat(swimFalsePositives).isPositive();
    }

    @Test
    void nodesProbeAddedMembersAndDropRemovedOnesAfterStaggeredUpdates() {
        GossipSimulation simulation = startSimulation(30, 0.05, LIFEGUARD);
        GossipNode removed = simulation.nodes.getFirst();
        removed.isolated = true;
        simulation.advanceTime(30 * SECOND);
        List<GossipNode> remaining = List.copyOf(simulation.nodes.subList(1, 30));
        assertThat(remaining).allMatch(node -> node.unreachableSince.containsKey(removed.name));
        List<NodeId> members = new ArrayList<>(remaining.stream().map(node -> node.name).toList());
        NodeId addedId = new NodeId("node-0001");
        members.add(addedId);
        GossipNode added = simulation.add(addedId, members, LIFEGUARD);
        added.gossiper().start();
        removed.isolated = false; // the node reconnects while it is being removed
        for (GossipNode node : remaining) {
            node.gossiper().setMembers(members);
            simulation.advanceTime(SECOND / 5);
        }
        remaining.forEach(node -> node.sentCounts.clear());
        simulation.advanceTime(2 * 30 * SECOND);

        assertThat(remaining).allMatch(node -> node.sentCounts.containsKey(addedId));
        assertThat(remaining).allMatch(node -> node.gossiper().isReachable(addedId));
        // The removed node's pings still get replies, so stop it before checking that nothing is
        // sent to it.
        removed.up = false;
        remaining.forEach(node -> node.sentCounts.clear());
        simulation.advanceTime(60 * SECOND);
        assertThat(remaining).noneMatch(node -> node.sentCounts.containsKey(removed.name));
        assertThat(remaining)
                .allMatch(node -> node.gossiper().stateOf(removed.name) == Rumour.State.ALIVE);
        added.isolated = true;
        simulation.advanceTime(30 * SECOND);
        assertThat(remaining).allMatch(node -> node.unreachableSince.containsKey(addedId));
        assertThat(remaining).allMatch(node -> node.gossiper().isReachable(removed.name));
    }

    @Test
    void simulationIsDeterministic() {
        GossipSimulation firstRun = startSimulation(50, 0.2, LIFEGUARD);
        GossipSimulation secondRun = startSimulation(50, 0.2, LIFEGUARD);
        firstRun.advanceTime(30 * SECOND);
        secondRun.advanceTime(30 * SECOND);

        assertThat(secondRun.bytes).isEqualTo(firstRun.bytes);
        assertThat(secondRun.eventCounts)
                .isEqualTo(firstRun.eventCounts)
                .containsKey(Event.SUSPICION_CONFIRMED);
    }

    @Test
    @Tag("long")
    @Tag("consensus")
    void noLiveMemberIsDeclaredDeadInTenMinutesAtTenPercentLoss() {
        GossipSimulation simulation = startSimulation(LARGE_CLUSTER_SIZE, 0.1, LIFEGUARD);
        Traffic traffic = Traffic.measure(simulation, 600);

        print(
                "%d nodes, 10 %% loss, 600 s: %d live nodes declared dead; %s",
                LARGE_CLUSTER_SIZE, simulation.falsePositives(), traffic);
        assertThat(simulation.falsePositives()).isZero();
    }
}
