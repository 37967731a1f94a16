package coterie.simulator.cluster;

import coterie.replication.testkit.Network;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A simulated connection from one process to one peer. As in the real transport, it opens on the
 * first message, and reopens after a delay whenever it is lost.
 *
 * <p>It is bound to one process of the peer. Its messages never reach a restarted peer, and it
 * breaks when it encounters one. Unlike TCP, it may lose, duplicate and reorder messages, and nodes
 * must tolerate that.
 */
final class SimulatedLink {

    private static final long SHORTEST_RETRY_NANOS = 20 * Scenario.MILLIS;
    private static final long LONGEST_RETRY_NANOS = 1_000 * Scenario.MILLIS;
    private static final long CONNECT_TIMEOUT_NANOS = 1_000 * Scenario.MILLIS;

    private enum State {
        IDLE,
        CONNECTING,
        CONNECTED,
        WAITING
    }

    private final SimulatedCluster cluster;
    private final SimulatedProcess owner;
    private final NodeId peer;
    private final List<Packet> waiting = new ArrayList<>();
    private State state = State.IDLE;
    private @Nullable SimulatedProcess far;
    private boolean saidUnreachable;
    private long retryNanos = SHORTEST_RETRY_NANOS;

    SimulatedLink(SimulatedCluster cluster, SimulatedProcess owner, NodeId peer) {
        this.cluster = cluster;
        this.owner = owner;
        this.peer = peer;
    }

    void send(Packet packet) {
        switch (state) {
            case IDLE -> {
                waiting.add(packet);
                connect();
            }
            case CONNECTING -> waiting.add(packet);
            case CONNECTED -> transmit(packet);
            case WAITING -> lost(packet);
        }
    }

    private void connect() {
        state = State.CONNECTING;
        Network network = cluster.network();
        boolean cut = network.isCut(owner.self(), peer) || network.isCut(peer, owner.self());
        long delay = cut ? CONNECT_TIMEOUT_NANOS : 3 * network.delayNanos();
        later(
                delay,
                "connect",
                () -> {
                    SimulatedProcess there = cluster.machine(peer).process();
                    if (cut || there == null || !there.admits(owner.self())) {
                        boolean turnedAway = !cut && there != null && there.isFormer(owner.self());
                        lose();
                        if (turnedAway) {
                            owner.turnedAway(peer);
                        }
                    } else {
                        connected(there);
                    }
                });
    }

    private void connected(SimulatedProcess there) {
        state = State.CONNECTED;
        far = there;
        saidUnreachable = false;
        retryNanos = SHORTEST_RETRY_NANOS;
        owner.node().peerListener().connected(peer);
        there.hearsFrom(owner.self());
        List<Packet> packets = List.copyOf(waiting);
        waiting.clear();
        packets.forEach(this::transmit);
    }

    private void transmit(Packet packet) {
        Network network = cluster.network();
        boolean lost = network.drops() || network.isCut(owner.self(), peer);
        int copies = lost ? 0 : network.copies();
        if (lost) {
            lost(packet);
        }
        SimulatedProcess there = far;
        for (int copy = 0; copy < copies; copy++) {
            boolean again = copy > 0;
            cluster.schedule()
                    .after(
                            network.delayNanos(),
                            name(packet.name()),
                            () -> arrive(there, packet, again));
        }
        if (cluster.breaksConnection()) {
            later(network.delayNanos(), "break", this::lose);
        }
    }

    private void arrive(@Nullable SimulatedProcess there, Packet packet, boolean again) {
        if (there == null
                || !there.admits(owner.self())
                || cluster.network().isCut(owner.self(), peer)) {
            lost(packet);
            return;
        }
        if (there.isAlive()) {
            there.receive(owner.self(), packet, again);
        } else {
            lost(packet);
            resetBy(there);
        }
    }

    /** The process at the other end has died, and its machine says so, if it can be heard. */
    void resetBy(SimulatedProcess dead) {
        if (state == State.CONNECTED
                && far == dead
                && !cluster.network().isCut(peer, owner.self())) {
            later(
                    cluster.network().delayNanos(),
                    "reset",
                    () -> {
                        if (far == dead) {
                            lose();
                        }
                    });
        }
    }

    /** The peer has shown that it is there. */
    void signOfLife() {
        if (state == State.WAITING) {
            if (owner.admits(peer)) {
                connect();
            } else {
                state = State.IDLE;
            }
        }
    }

    /** The connection breaks. */
    void lose() {
        if (state == State.WAITING) {
            return;
        }
        state = State.WAITING;
        far = null;
        waiting.forEach(this::lost);
        waiting.clear();
        if (!saidUnreachable) {
            saidUnreachable = true;
            owner.node().peerListener().disconnected(peer);
        }
        retryNanos = Math.min(2 * retryNanos, LONGEST_RETRY_NANOS);
        later(retryNanos, "retry", this::signOfLife);
    }

    private void lost(Packet packet) {
        cluster.narrator().lost(owner.self(), peer, packet);
    }

    private void later(long delayNanos, String what, Runnable task) {
        cluster.schedule()
                .after(
                        delayNanos,
                        name(what),
                        () -> {
                            if (owner.isAlive()) {
                                task.run();
                            }
                        });
    }

    private String name(String what) {
        return owner.self() + ">" + peer + " " + what;
    }
}
