package coterie.cluster.gossip;

import coterie.cluster.environment.Event;
import coterie.cluster.message.Rumour;
import coterie.cluster.message.Rumour.State;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * This node's view of the liveness of all members, including itself. Rumours update it in any
 * order. A suspect that does not refute the suspicion in time is declared dead.
 */
final class LivenessTable {

    private final NodeId self;
    private final GossipSettings settings;
    private final GossipPort port;
    private final GossipListener listener;
    private final LocalHealth health;
    private final RumourQueue queue;
    private final List<MemberLiveness> peers = new ArrayList<>();
    // Only for lookups, so its iteration order does not matter.
    private final Map<NodeId, MemberLiveness> peersById = new HashMap<>();
    private final NavigableSet<NodeId> deadMembers = new TreeSet<>();
    private Rumour selfRumour;

    LivenessTable(
            NodeId self,
            Collection<NodeId> members,
            GossipSettings settings,
            GossipPort port,
            GossipListener listener,
            LocalHealth health) {
        this.self = self;
        this.settings = settings;
        this.port = port;
        this.listener = listener;
        this.health = health;
        this.selfRumour = Rumour.alive(self, 0);
        this.queue = new RumourQueue(GossipSettings.transmitLimit(1));
        setMembers(members);
    }

    /**
     * Replaces the member list. Drops the state and queued rumours of removed members. New members
     * start as alive.
     */
    void setMembers(Collection<NodeId> members) {
        Set<NodeId> peerIds = new TreeSet<>(members);
        peerIds.remove(self);
        peers.removeIf(liveness -> {
            boolean isRemoved = !peerIds.contains(liveness.member());
            if (isRemoved) {
                remove(liveness);
            }
            return isRemoved;
        });
        for (NodeId member : peerIds) {
            if (!peersById.containsKey(member)) {
                MemberLiveness liveness = new MemberLiveness(member);
                peers.add(liveness);
                peersById.put(member, liveness);
            }
        }
        queue.setTransmitLimit(GossipSettings.transmitLimit(peers.size() + 1));
    }

    /** Also clears the member's suspicion, so that its pending timers do nothing. */
    private void remove(MemberLiveness liveness) {
        NodeId member = liveness.member();
        liveness.update(liveness.rumour(), null);
        peersById.remove(member);
        deadMembers.remove(member);
        queue.discard(member);
    }

    /** All members except this node. */
    List<MemberLiveness> peers() {
        return peers;
    }

    /** Returns null for an unknown node and for this node itself. */
    @Nullable MemberLiveness get(NodeId member) {
        return peersById.get(member);
    }

    /** Whether this exact entry is still in the table. */
    boolean contains(MemberLiveness liveness) {
        return peersById.get(liveness.member()) == liveness;
    }

    NavigableSet<NodeId> deadMembers() {
        return deadMembers;
    }

    /** The rumour that this node is alive, with its current incarnation. */
    Rumour selfRumour() {
        return selfRumour;
    }

    /** Applies a rumour, unless it is outdated or concerns an unknown node. */
    void apply(Rumour rumour) {
        if (rumour.member().equals(self)) {
            onRumourAboutSelf(rumour);
            return;
        }
        MemberLiveness liveness = peersById.get(rumour.member());
        if (liveness == null) {
            return;
        }
        if (rumour.isNewerThan(liveness.rumour())) {
            adoptRumour(liveness, rumour);
        } else if (rumour.state() == State.SUSPECT
                && liveness.rumour().state() == State.SUSPECT
                && rumour.incarnation() == liveness.rumour().incarnation()) {
            confirmSuspicion(liveness, rumour);
        }
    }

    /** Suspects a member that this node failed to reach. */
    void suspect(MemberLiveness liveness) {
        if (!liveness.isDead()) {
            Rumour current = liveness.rumour();
            apply(new Rumour(current.member(), State.SUSPECT, current.incarnation(), self));
        }
    }

    void onDisconnected(MemberLiveness liveness) {
        onLinkBroken(liveness);
        suspect(liveness);
    }

    /** Makes the member unreachable for this node alone, until it replies to a ping. */
    void onLinkBroken(MemberLiveness liveness) {
        boolean wasReachable = liveness.isReachable();
        liveness.onDisconnected(port.nanos());
        notifyIfReachabilityChanged(liveness, wasReachable);
    }

    void onPingReply(MemberLiveness liveness, long pingSentAtNanos) {
        boolean wasReachable = liveness.isReachable();
        liveness.onPingReply(pingSentAtNanos);
        notifyIfReachabilityChanged(liveness, wasReachable);
    }

    private void adoptRumour(MemberLiveness liveness, Rumour rumour) {
        boolean wasReachable = liveness.isReachable();
        boolean suspect = rumour.state() == State.SUSPECT;
        Suspicion suspicion =
                suspect
                        ? Suspicion.begin(
                                settings, peers.size() + 1, port.nanos(), rumour.reporter())
                        : null;
        liveness.update(rumour, suspicion);
        if (liveness.isDead()) {
            deadMembers.add(rumour.member());
        } else {
            deadMembers.remove(rumour.member());
        }
        queue.add(rumour);
        notifyIfReachabilityChanged(liveness, wasReachable);
        if (suspicion != null) {
            port.recordEvent(Event.MEMBER_SUSPECTED);
            scheduleTimeout(liveness, suspicion);
        }
    }

    private void confirmSuspicion(MemberLiveness liveness, Rumour rumour) {
        Suspicion suspicion = liveness.suspicion();
        if (suspicion != null && suspicion.confirm(rumour.reporter())) {
            port.recordEvent(Event.SUSPICION_CONFIRMED);
            // Other nodes count confirmations too, so each new one is gossiped.
            queue.add(rumour);
            scheduleTimeout(liveness, suspicion);
        }
    }

    /**
     * Declares the member dead at the suspicion's deadline. Each confirmation moves the deadline
     * earlier and adds a timer. A timer does nothing if the suspicion has already ended.
     */
    private void scheduleTimeout(MemberLiveness liveness, Suspicion suspicion) {
        port.schedule(
                Math.max(0, suspicion.deadlineNanos() - port.nanos()),
                () -> {
                    if (liveness.suspicion() == suspicion
                            && port.nanos() - suspicion.deadlineNanos() >= 0) {
                        Rumour suspectRumour = liveness.rumour();
                        adoptRumour(
                                liveness,
                                new Rumour(
                                        suspectRumour.member(),
                                        State.DEAD,
                                        suspectRumour.incarnation(),
                                        self));
                    }
                });
    }

    /**
     * Refutes a suspect or dead rumour with a higher incarnation, and treats it as a sign that this
     * node is slow. Also adopts a higher incarnation left by an earlier run of this node.
     */
    private void onRumourAboutSelf(Rumour rumour) {
        boolean mustRefute =
                rumour.state() != State.ALIVE && rumour.incarnation() >= selfRumour.incarnation();
        if (mustRefute && rumour.incarnation() < Rumour.MAX_INCARNATION) {
            selfRumour = Rumour.alive(self, rumour.incarnation() + 1);
            queue.add(selfRumour);
            port.recordEvent(Event.SUSPICION_REFUTED);
            health.degrade(1);
        } else if (rumour.incarnation() > selfRumour.incarnation()) {
            selfRumour = Rumour.alive(self, rumour.incarnation());
        }
    }

    private void notifyIfReachabilityChanged(MemberLiveness liveness, boolean wasReachable) {
        if (liveness.isReachable() != wasReachable) {
            listener.onReachabilityChanged(liveness.member(), !wasReachable);
        }
    }

    /**
     * Takes the rumours to piggyback on a message to the member. If the member is suspect or dead,
     * that rumour goes first so that the member can refute it (Lifeguard's buddy system).
     */
    List<Rumour> takeRumoursFor(NodeId member) {
        MemberLiveness liveness = peersById.get(member);
        return liveness == null || liveness.rumour().state() == State.ALIVE
                ? takeRumours(null)
                : takeRumours(liveness.rumour());
    }

    /**
     * Takes the rumours to piggyback on the next message, starting with the priority rumour if it
     * is not null.
     */
    List<Rumour> takeRumours(@Nullable Rumour priorityRumour) {
        RumourQueue.Batch batch = queue.take(priorityRumour, GossipSettings.MAX_RUMOUR_BYTES);
        if (batch.full()) {
            port.recordEvent(Event.RUMOURS_DEFERRED);
        }
        return batch.rumours();
    }

    /**
     * Returns the newest rumour about each member, except those in the initial state (alive at
     * incarnation 0).
     */
    List<Rumour> nonInitialStates() {
        List<Rumour> states = new ArrayList<>();
        if (differsFromInitialState(selfRumour)) {
            states.add(selfRumour);
        }
        for (MemberLiveness liveness : peers) {
            if (differsFromInitialState(liveness.rumour())) {
                states.add(liveness.rumour());
            }
        }
        return states;
    }

    /**
     * Returns a digest of {@link #nonInitialStates} that is independent of the rumours' order and
     * reporters.
     */
    long digest() {
        long digest = 0;
        if (differsFromInitialState(selfRumour)) {
            MemberLiveness selfLiveness = new MemberLiveness(self);
            selfLiveness.update(selfRumour, null);
            digest += selfLiveness.fingerprint();
        }
        for (MemberLiveness liveness : peers) {
            if (differsFromInitialState(liveness.rumour())) {
                digest += liveness.fingerprint();
            }
        }
        return digest;
    }

    private static boolean differsFromInitialState(Rumour rumour) {
        return rumour.state() != State.ALIVE || rumour.incarnation() > 0;
    }
}
