package coterie.cluster.gossip;

import coterie.cluster.environment.Event;
import coterie.cluster.message.Gossip;
import coterie.cluster.message.Rumour;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.Collection;
import java.util.List;

/**
 * The SWIM failure detector, which works out with its peers which members are reachable.
 *
 * <p>It probes one member per interval, so its cost is independent of the cluster's size. Updates
 * are piggybacked on probes and their responses, and reach all members in a number of intervals
 * that is logarithmic in the cluster's size. It periodically reconciles its full state with one
 * peer, in case a rumour died out early.
 *
 * <p>It is a single-threaded state machine, driven by calls and timers.
 */
public final class Gossiper {

    /** Never equals a request id. */
    private static final long NO_PUSH_PULL = -1;

    private final GossipSettings settings;
    private final GossipPort port;
    private final GossipListener listener;
    private final LocalHealth health;
    private final LivenessTable livenessTable;
    private final Prober prober;
    private Epoch highestEpoch;
    private long pendingPushPullId = NO_PUSH_PULL;

    /**
     * @param members all members, with or without this node
     */
    public Gossiper(
            NodeId self,
            Collection<NodeId> members,
            GossipSettings settings,
            GossipPort port,
            GossipListener listener) {
        this.settings = settings;
        this.port = port;
        this.listener = listener;
        this.highestEpoch = port.epoch();
        this.health = new LocalHealth(port, settings.maxHealthScore());
        this.livenessTable = new LivenessTable(self, members, settings, port, listener, health);
        this.prober = new Prober(settings, port, livenessTable, health);
    }

    /** Starts probing at a random time within the first interval. */
    public void start() {
        prober.start();
        long pushPullIntervalNanos =
                GossipSettings.PUSH_PULL_INTERVALS * settings.probeIntervalNanos();
        port.schedule(
                port.random().nextLong(pushPullIntervalNanos),
                () -> startPushPull(pushPullIntervalNanos));
    }

    /**
     * Replaces the member list, which may include this node. Removed members are dropped without
     * notifying the listener. New members start as reachable, and join the probe order.
     */
    public void setMembers(Collection<NodeId> members) {
        livenessTable.setMembers(members);
        prober.onMembersChanged();
        if (port.epoch().compareTo(highestEpoch) > 0) {
            highestEpoch = port.epoch();
        }
    }

    /** Pings a member as soon as a connection to it is established. */
    public void onConnected(NodeId member) {
        prober.pingNow(member);
    }

    /**
     * Suspects a member whose connection broke, and marks it unreachable until it replies to a
     * ping.
     */
    public void onDisconnected(NodeId member) {
        MemberLiveness liveness = livenessTable.get(member);
        if (liveness != null) {
            livenessTable.onDisconnected(liveness);
        }
    }

    public void onMessage(NodeId from, Gossip message) {
        if (message.epoch().compareTo(highestEpoch) > 0) {
            highestEpoch = message.epoch();
            listener.onNewerEpoch(from, highestEpoch);
        }
        switch (message) {
            case Gossip.Ping ping -> {
                applyRumours(ping.rumours());
                replyToPing(from, ping);
                pingIfInDoubt(from);
            }
            case Gossip.PingRequest request -> {
                applyRumours(request.rumours());
                prober.relay(from, request);
            }
            case Gossip.PushPull push -> {
                applyRumours(push.states());
                replyToPushPull(from, push);
            }
            case Gossip.Pong pong -> {
                applyRumours(pong.rumours());
                Long pingSentAtNanos = prober.onPong(from, pong);
                if (pingSentAtNanos != null) {
                    listener.onOldestHintReported(from, pingSentAtNanos, pong.oldestHintMillis());
                }
            }
            case Gossip.PingResult relayed -> {
                applyRumours(relayed.rumours());
                prober.onRelayReply(from, relayed);
            }
            case Gossip.PushPullReply reply -> onPushPullReply(from, reply);
        }
    }

    /**
     * A member pings when its own connection comes up. Its earlier replies and refutations were
     * lost.
     */
    private void pingIfInDoubt(NodeId member) {
        MemberLiveness liveness = livenessTable.get(member);
        if (liveness != null && (liveness.isDisconnected() || isRefutable(liveness.rumour()))) {
            prober.pingNow(member);
        }
    }

    private static boolean isRefutable(Rumour rumour) {
        return rumour.state() != Rumour.State.ALIVE
                && rumour.incarnation() < Rumour.MAX_INCARNATION;
    }

    private void applyRumours(List<Rumour> rumours) {
        Rumour previousSelfRumour = livenessTable.selfRumour();
        rumours.forEach(livenessTable::apply);
        if (!livenessTable.selfRumour().equals(previousSelfRumour)) {
            prober.announceAlive();
        }
    }

    /** Includes a refutation if the ping reports this node as suspect or dead. */
    private void replyToPing(NodeId from, Gossip.Ping ping) {
        boolean mustRefute =
                ping.rumours().stream()
                        .anyMatch(rumour ->
                                rumour.member().equals(livenessTable.selfRumour().member())
                                        && rumour.state() != Rumour.State.ALIVE);
        List<Rumour> rumours =
                mustRefute
                        ? livenessTable.takeRumours(livenessTable.selfRumour())
                        : livenessTable.takeRumoursFor(from);
        port.send(
                from,
                new Gossip.Pong(ping.id(), port.epoch(), port.oldestHintAgeMillis(), rumours));
    }

    /** Sends the digest of this node's state to a random peer, and schedules the next push-pull. */
    private void startPushPull(long intervalNanos) {
        NodeId peer = prober.randomHealthyMember();
        if (peer != null) {
            pendingPushPullId = prober.nextId();
            sendPushPull(peer, pendingPushPullId, List.of());
        }
        port.schedule(intervalNanos, () -> startPushPull(intervalNanos));
    }

    private void sendPushPull(NodeId to, long id, List<Rumour> states) {
        port.send(to, new Gossip.PushPull(id, port.epoch(), livenessTable.digest(), states));
    }

    private void replyToPushPull(NodeId from, Gossip.PushPull push) {
        long digest = livenessTable.digest();
        List<Rumour> states =
                digest == push.digest() ? List.of() : livenessTable.nonInitialStates();
        port.send(from, new Gossip.PushPullReply(push.id(), port.epoch(), digest, states));
    }

    /**
     * Merges the peer's state. If the digests still differ, sends this node's full state, at most
     * once for each push-pull.
     */
    private void onPushPullReply(NodeId from, Gossip.PushPullReply reply) {
        if (!reply.states().isEmpty()) {
            port.recordEvent(Event.LIVENESS_TABLES_EXCHANGED);
        }
        applyRumours(reply.states());
        boolean isFirstReply = reply.id() == pendingPushPullId;
        pendingPushPullId = NO_PUSH_PULL;
        if (isFirstReply && reply.digest() != livenessTable.digest()) {
            sendPushPull(from, prober.nextId(), livenessTable.nonInitialStates());
        }
    }

    /** Returns the member's gossiped state. This node itself and unknown nodes are always alive. */
    public Rumour.State stateOf(NodeId member) {
        MemberLiveness liveness = livenessTable.get(member);
        return liveness == null ? Rumour.State.ALIVE : liveness.rumour().state();
    }

    /** Returns the member's latest known incarnation. */
    public long incarnationOf(NodeId member) {
        MemberLiveness liveness = livenessTable.get(member);
        return liveness == null
                ? livenessTable.selfRumour().incarnation()
                : liveness.rumour().incarnation();
    }

    /** Returns the {@link LocalHealth} score: the number of extra intervals between two probes. */
    public int healthScore() {
        return health.score();
    }

    /** Whether this node can reach the member, as far as it knows. */
    public boolean isReachable(NodeId member) {
        MemberLiveness liveness = livenessTable.get(member);
        return liveness == null || liveness.isReachable();
    }
}
