package coterie.cluster.gossip;

import coterie.cluster.environment.Event;
import coterie.cluster.message.Gossip;
import coterie.cluster.message.Rumour;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * The environment of a single gossiping node, whose peers the test simulates. It records sent
 * messages, events and listener notifications.
 */
final class GossipFixture implements GossipPort, GossipListener {

    static final long SECOND = 1_000_000_000L;
    static final NodeId SELF = new NodeId("n1");
    static final NodeId N2 = new NodeId("n2");
    static final NodeId N3 = new NodeId("n3");

    final List<Sent> sent = new ArrayList<>();
    final List<Event> events = new ArrayList<>();
    final List<String> notifications = new ArrayList<>();
    private final VirtualTime time = new VirtualTime();
    private final RandomGenerator random = new SplittableRandom(7);

    record Sent(NodeId to, Gossip message) {}

    /** Returns the node ids n1, n2 and so on. */
    static List<NodeId> nodes(int count) {
        List<NodeId> nodes = new ArrayList<>();
        for (int i = 1; i <= count; i++) {
            nodes.add(new NodeId("n" + i));
        }
        return nodes;
    }

    Gossiper gossiper(int memberCount) {
        return new Gossiper(
                SELF, nodes(memberCount), GossipSettings.withProbeInterval(SECOND), this, this);
    }

    LivenessTable livenessTable(int memberCount) {
        return new LivenessTable(
                SELF,
                nodes(memberCount),
                GossipSettings.withProbeInterval(SECOND),
                this,
                this,
                new LocalHealth(this, GossipSettings.MAX_HEALTH_SCORE));
    }

    static Rumour suspect(NodeId member, long incarnation, NodeId accuser) {
        return new Rumour(member, Rumour.State.SUSPECT, incarnation, accuser);
    }

    static Rumour dead(NodeId member, long incarnation, NodeId accuser) {
        return new Rumour(member, Rumour.State.DEAD, incarnation, accuser);
    }

    static Gossip.Ping ping(Rumour... rumours) {
        return new Gossip.Ping(0x700, Epoch.FIRST, List.of(rumours));
    }

    /**
     * The clock overflows after one second, which checks that the code uses only time differences.
     */
    void advanceTime(long nanos) {
        time.advanceNanos(nanos);
    }

    <T extends Gossip> T lastSent(Class<T> kind, NodeId to) {
        return sent.reversed().stream()
                .filter(entry -> entry.to().equals(to) && kind.isInstance(entry.message()))
                .map(entry -> kind.cast(entry.message()))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no " + kind + " to " + to + ": " + sent));
    }

    Gossip.Pong pongTo(Gossip.Ping ping, Rumour... rumours) {
        return new Gossip.Pong(ping.id(), Epoch.FIRST, 1_234, List.of(rumours));
    }

    @Override
    public long nanos() {
        return Long.MAX_VALUE - SECOND + time.nanos();
    }

    @Override
    public void schedule(long delayNanos, Runnable task) {
        time.schedule(delayNanos, task);
    }

    @Override
    public RandomGenerator random() {
        return random;
    }

    @Override
    public void send(NodeId to, Gossip message) {
        sent.add(new Sent(to, message));
    }

    @Override
    public Epoch epoch() {
        return Epoch.FIRST;
    }

    @Override
    public long oldestHintAgeMillis() {
        return Gossip.Pong.NO_HINT;
    }

    @Override
    public void recordEvent(Event event) {
        events.add(event);
    }

    @Override
    public void onReachabilityChanged(NodeId member, boolean reachable) {
        notifications.add(member + (reachable ? " back" : " lost"));
    }

    @Override
    public void onOldestHintReported(NodeId member, long pingSentAtNanos, long ageMillis) {
        notifications.add(
                member
                        + " hint "
                        + ageMillis
                        + " asked "
                        + (nanos() - pingSentAtNanos)
                        + " ns ago");
    }

    @Override
    public void onNewerEpoch(NodeId from, Epoch epoch) {
        notifications.add(from + " epoch " + epoch);
    }
}
