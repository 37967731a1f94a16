package coterie.cluster.gossip;

import coterie.cluster.environment.Event;
import coterie.cluster.message.Gossip;
import coterie.cluster.message.Message;
import coterie.ring.NodeId;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Probes one member per interval (SWIM, §3.1 and §4.2). It pings the member directly, and through
 * other members (relays) if half the interval passes without a reply. It suspects the member if the
 * whole interval passes. An unhealthy node lengthens these timeouts (Lifeguard, §4.1).
 *
 * <p>A relay that cannot reach the member sends a negative acknowledgement. No reply from a relay
 * therefore suggests a fault in this node's own connectivity.
 */
final class Prober {

    /**
     * How long a ping stays pending, in base intervals: the length of a probe at the worst health
     * score.
     */
    private static final int PING_EXPIRY_INTERVALS = 1 + GossipSettings.MAX_HEALTH_SCORE;

    /** When a relay sends its negative acknowledgement, in tenths of the direct probe timeout. */
    private static final int NACK_DELAY_TENTHS = 8;

    private final GossipSettings settings;
    private final GossipPort port;
    private final LivenessTable livenessTable;
    private final LocalHealth health;
    private final ProbeOrder order;
    private final PendingPings pings;

    /** The number of unanswered pings to each member that only a relay has reached. */
    private final Map<NodeId, Integer> unansweredPings = new TreeMap<>();

    private @Nullable Probe currentProbe;
    private long sequence;

    private static final class Probe {
        private final MemberLiveness target;
        private final long id;
        private final Set<NodeId> pendingRelays = new TreeSet<>();
        private boolean hasRelays;
        private boolean acknowledged;

        Probe(MemberLiveness target, long id) {
            this.target = target;
            this.id = id;
        }
    }

    Prober(
            GossipSettings settings,
            GossipPort port,
            LivenessTable livenessTable,
            LocalHealth health) {
        this.settings = settings;
        this.port = port;
        this.livenessTable = livenessTable;
        this.health = health;
        this.order = new ProbeOrder(livenessTable.peers(), port.random());
        this.pings = new PendingPings(PING_EXPIRY_INTERVALS * settings.probeIntervalNanos());
        // A random start keeps the ids distinct from those used before a restart.
        this.sequence = port.random().nextLong() >>> (Message.SHARD_BITS + 2);
    }

    /** Updates the probe order, and abandons the current probe if its target was removed. */
    void onMembersChanged() {
        order.setMembers(livenessTable.peers());
        if (currentProbe != null && !livenessTable.contains(currentProbe.target)) {
            currentProbe = null;
        }
    }

    /** Announces this node, and starts periodic probing. */
    void start() {
        announceAlive();
        port.schedule(port.random().nextLong(settings.probeIntervalNanos()), this::probeNextMember);
    }

    private void probeNextMember() {
        finishProbe();
        checkSilentLinks();
        long intervalNanos = health.scaleInterval(settings.probeIntervalNanos());
        MemberLiveness target = order.next();
        if (target != null) {
            Probe probe = new Probe(target, ping(target, null));
            currentProbe = probe;
            port.schedule(
                    intervalNanos / GossipSettings.DIRECT_PROBE_TIMEOUT_DIVISOR,
                    () -> probeIndirectly(probe));
        }
        pingRandomDeadMember();
        port.schedule(intervalNanos, this::probeNextMember);
    }

    /** Ends the current probe, and suspects its target if it has not replied. */
    private void finishProbe() {
        Probe probe = currentProbe;
        currentProbe = null;
        if (probe != null && !probe.acknowledged) {
            // Without relays, the failure counts against this node's health, unless a broken
            // connection explains it.
            boolean failedWithoutRelays = !probe.hasRelays && !probe.target.isDisconnected();
            health.degrade(failedWithoutRelays ? 1 : probe.pendingRelays.size());
            livenessTable.suspect(probe.target);
        }
    }

    /**
     * A member that cannot connect to this node is alive and accepts connections, but its replies
     * never arrive. It is pinged in each interval, until it replies or the first ping has expired.
     */
    private void checkSilentLinks() {
        for (NodeId member : List.copyOf(unansweredPings.keySet())) {
            MemberLiveness liveness = livenessTable.get(member);
            if (liveness == null || !liveness.isReachable()) {
                unansweredPings.remove(member);
            } else if (unansweredPings.merge(member, 1, Integer::sum) > PING_EXPIRY_INTERVALS) {
                livenessTable.onLinkBroken(liveness);
            } else {
                ping(liveness, null);
            }
        }
    }

    private void probeIndirectly(Probe probe) {
        if (probe.acknowledged || probe != currentProbe) {
            return;
        }
        List<MemberLiveness> relays =
                order.randomHealthyMembers(GossipSettings.INDIRECT_PROBE_RELAYS, probe.target);
        for (MemberLiveness relay : relays) {
            NodeId relayId = relay.member();
            probe.hasRelays = true;
            probe.pendingRelays.add(relayId);
            port.send(
                    relayId,
                    new Gossip.PingRequest(
                            probe.id,
                            port.epoch(),
                            probe.target.member(),
                            livenessTable.takeRumoursFor(relayId)));
        }
    }

    /**
     * The probe order skips dead members, so they need a separate ping to detect their recovery.
     */
    private void pingRandomDeadMember() {
        NavigableSet<NodeId> dead = livenessTable.deadMembers();
        if (!dead.isEmpty()) {
            int skip = port.random().nextInt(dead.size());
            NodeId chosen = dead.stream().skip(skip).findFirst().orElseThrow();
            pingNow(chosen);
        }
    }

    /** Pings a member regardless of the probe order. */
    void pingNow(NodeId member) {
        MemberLiveness liveness = livenessTable.get(member);
        if (liveness != null) {
            ping(liveness, null);
        }
    }

    /** Returns null if no other member is healthy. */
    @Nullable NodeId randomHealthyMember() {
        List<MemberLiveness> candidates = order.randomHealthyMembers(1, null);
        return candidates.isEmpty() ? null : candidates.getFirst().member();
    }

    /**
     * Pings a few members immediately. A slow node probes rarely, but its refutation must spread
     * before the suspicion times out.
     */
    void announceAlive() {
        order.randomHealthyMembers(GossipSettings.ANNOUNCE_FANOUT, null)
                .forEach(peer -> ping(peer, null));
    }

    private long ping(MemberLiveness target, PendingPings.@Nullable RelayRequest relayRequest) {
        long id = nextId();
        if (pings.hasCapacity(port.nanos())) {
            pings.add(id, new PendingPings.SentPing(target, port.nanos(), relayRequest));
        }
        NodeId member = target.member();
        port.send(member, new Gossip.Ping(id, port.epoch(), livenessTable.takeRumoursFor(member)));
        return id;
    }

    /**
     * Returns a new request id. Its shard bits are zero, which routes the reply to the first shard.
     */
    long nextId() {
        return sequence++ << Message.SHARD_BITS;
    }

    /**
     * Handles the reply to a ping. Returns when the ping was sent, or null if it is not pending or
     * its target was removed.
     */
    @Nullable Long onPong(NodeId from, Gossip.Pong pong) {
        PendingPings.SentPing ping = pings.remove(from, pong.id());
        if (ping == null) {
            return null;
        }
        if (!livenessTable.contains(ping.target())) {
            return null;
        }
        unansweredPings.remove(from);
        livenessTable.onPingReply(ping.target(), ping.sentAtNanos());
        PendingPings.RelayRequest relayRequest = ping.relayRequest();
        if (relayRequest != null) {
            sendRelayResult(relayRequest, true);
        }
        acknowledgeProbe(pong.id());
        return ping.sentAtNanos();
    }

    private boolean acknowledgeProbe(long id) {
        Probe probe = currentProbe;
        if (probe == null || probe.id != id || probe.acknowledged) {
            return false;
        }
        probe.acknowledged = true;
        health.improve();
        return true;
    }

    /** Pings a member on behalf of a node whose direct probe timed out. */
    void relay(NodeId requester, Gossip.PingRequest request) {
        MemberLiveness target = livenessTable.get(request.target());
        if (target == null || !pings.hasCapacity(port.nanos())) {
            port.recordEvent(Event.RELAY_REFUSED);
            return;
        }
        port.recordEvent(Event.PROBE_RELAYED);
        PendingPings.RelayRequest relayRequest =
                new PendingPings.RelayRequest(requester, request.id());
        long id = ping(target, relayRequest);
        long directTimeoutNanos =
                settings.probeIntervalNanos() / GossipSettings.DIRECT_PROBE_TIMEOUT_DIVISOR;
        port.schedule(
                directTimeoutNanos * NACK_DELAY_TENTHS / 10,
                () -> {
                    if (pings.contains(id)) {
                        sendRelayResult(relayRequest, false);
                    }
                });
    }

    private void sendRelayResult(PendingPings.RelayRequest relayRequest, boolean reached) {
        NodeId requester = relayRequest.requester();
        port.send(
                requester,
                new Gossip.PingResult(
                        relayRequest.id(),
                        port.epoch(),
                        reached,
                        livenessTable.takeRumoursFor(requester)));
    }

    void onRelayReply(NodeId from, Gossip.PingResult reply) {
        Probe probe = currentProbe;
        if (probe != null && probe.id == reply.id()) {
            probe.pendingRelays.remove(from);
            if (reply.reached() && acknowledgeProbe(reply.id())) {
                port.recordEvent(Event.INDIRECT_PROBE_SUCCEEDED);
                unansweredPings.putIfAbsent(probe.target.member(), 1);
            }
        }
    }
}
