package coterie.simulator.cluster;

import coterie.cluster.testkit.Network;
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
public final class SimulatedLink {

    private static final long SHORTEST_RETRY_NANOS = 20 * Scenario.MILLIS;
    private static final long LONGEST_RETRY_NANOS = 1_000 * Scenario.MILLIS;
    private static final long CONNECT_TIMEOUT_NANOS = 1_000 * Scenario.MILLIS;
    private static final long HEARTBEAT_TIMEOUT_NANOS = 5_000 * Scenario.MILLIS;

    private enum State {
        IDLE,
        CONNECTING,
        CONNECTED,
        WAITING
    }

    private final SimulatedCluster cluster;
    private final SimulatedProcess owner;
    private final NodeId peer;
    private final List<Packet> queuedPackets = new ArrayList<>();
    private State state = State.IDLE;
    private @Nullable SimulatedProcess connectedProcess;
    private boolean reportedDisconnect;
    private long retryNanos = SHORTEST_RETRY_NANOS;

    SimulatedLink(SimulatedCluster cluster, SimulatedProcess owner, NodeId peer) {
        this.cluster = cluster;
        this.owner = owner;
        this.peer = peer;
    }

    void send(Packet packet) {
        switch (state) {
            case IDLE -> {
                queuedPackets.add(packet);
                connect();
            }
            case CONNECTING -> queuedPackets.add(packet);
            case CONNECTED -> transmit(packet);
            case WAITING -> reportLost(packet);
        }
    }

    private void connect() {
        state = State.CONNECTING;
        Network network = cluster.network();
        boolean isPartitioned = !network.canConnect(owner.self(), peer);
        long delay =
                isPartitioned
                        ? CONNECT_TIMEOUT_NANOS
                        : Math.min(
                                CONNECT_TIMEOUT_NANOS,
                                3
                                        * (network.nextDelayNanos()
                                                + cluster.distanceNanos(owner.self(), peer)));
        schedule(
                delay,
                "connect",
                () -> {
                    SimulatedProcess peerProcess = cluster.machine(peer).listeningProcess();
                    if (isPartitioned
                            || peerProcess == null
                            || !peerProcess.acceptsPeer(owner.self())) {
                        boolean rejectedAsFormerMember =
                                !isPartitioned
                                        && peerProcess != null
                                        && peerProcess.isFormerMember(owner.self());
                        disconnect();
                        if (rejectedAsFormerMember) {
                            owner.onRejectedAsFormerMember(peer);
                        }
                    } else if (hasReplacedEnd(peerProcess)) {
                        disconnect();
                        if (peerProcess.knowsAsReplaced(owner)) {
                            owner.onRejectedAsReplaced(peer);
                        }
                    } else {
                        onConnected(peerProcess);
                    }
                });
    }

    private boolean hasReplacedEnd(SimulatedProcess peerProcess) {
        return peerProcess.knowsAsReplaced(owner) || owner.knowsAsReplaced(peerProcess);
    }

    private void onConnected(SimulatedProcess peerProcess) {
        state = State.CONNECTED;
        connectedProcess = peerProcess;
        reportedDisconnect = false;
        retryNanos = SHORTEST_RETRY_NANOS;
        owner.node().peerListener().onConnected(peer);
        peerProcess.onPeerConnected(owner.self());
        List<Packet> packets = List.copyOf(queuedPackets);
        queuedPackets.clear();
        packets.forEach(this::transmit);
    }

    private void transmit(Packet packet) {
        Network network = cluster.network();
        boolean isLost = network.shouldDropNext() || network.isBlocked(owner.self(), peer);
        int copies = isLost ? 0 : network.nextDeliveryCount();
        if (isLost) {
            reportLost(packet);
        }
        SimulatedProcess peerProcess = connectedProcess;
        for (int copy = 0; copy < copies; copy++) {
            boolean isDuplicate = copy > 0;
            cluster.scheduler()
                    .after(
                            network.nextDelayNanos() + cluster.distanceNanos(owner.self(), peer),
                            taskName(packet.name()),
                            () -> deliver(peerProcess, packet, isDuplicate));
        }
        if (cluster.shouldBreakConnection()) {
            schedule(network.nextDelayNanos(), "break", this::disconnect);
        }
    }

    private void deliver(
            @Nullable SimulatedProcess peerProcess, Packet packet, boolean isDuplicate) {
        if (peerProcess == null
                || !peerProcess.acceptsPeer(owner.self())
                || cluster.network().isBlocked(owner.self(), peer)) {
            reportLost(packet);
            return;
        }
        if (peerProcess.isAlive() && hasReplacedEnd(peerProcess)) {
            reportLost(packet);
            if (owner.isAlive() && connectedProcess == peerProcess) {
                disconnect();
            }
        } else if (peerProcess.isAlive()) {
            peerProcess.receive(owner.self(), packet, isDuplicate);
        } else {
            reportLost(packet);
            onPeerDeath(peerProcess);
        }
    }

    /**
     * The peer's machine resets the connection of its dead process, unless a network partition
     * blocks the reset.
     */
    void onPeerDeath(SimulatedProcess deadProcess) {
        if (state == State.CONNECTED
                && connectedProcess == deadProcess
                && !cluster.network().isBlocked(peer, owner.self())) {
            schedule(
                    cluster.network().nextDelayNanos(),
                    "reset",
                    () -> {
                        if (connectedProcess == deadProcess) {
                            disconnect();
                        }
                    });
        }
    }

    /** Breaks the connection if it is still blocked when its heartbeats time out. */
    public void onBlocked() {
        schedule(
                HEARTBEAT_TIMEOUT_NANOS,
                "heartbeat timeout",
                () -> {
                    if (state == State.CONNECTED
                            && !cluster.network().canConnect(owner.self(), peer)) {
                        disconnect();
                    }
                });
    }

    /** Called when the retry delay ends, or when the peer has connected to this process. */
    void reconnectIfWaiting() {
        if (state == State.WAITING) {
            if (owner.acceptsPeer(peer)) {
                connect();
            } else {
                state = State.IDLE;
            }
        }
    }

    /** Breaks the connection, drops the queued packets, and schedules a retry. */
    void disconnect() {
        if (state == State.WAITING) {
            return;
        }
        state = State.WAITING;
        connectedProcess = null;
        queuedPackets.forEach(this::reportLost);
        queuedPackets.clear();
        if (!reportedDisconnect) {
            reportedDisconnect = true;
            owner.node().peerListener().onDisconnected(peer);
        }
        retryNanos = Math.min(2 * retryNanos, LONGEST_RETRY_NANOS);
        schedule(retryNanos, "retry", this::reconnectIfWaiting);
    }

    private void reportLost(Packet packet) {
        cluster.observer().onLost(owner.self(), peer, packet);
    }

    private void schedule(long delayNanos, String action, Runnable task) {
        cluster.scheduler()
                .after(
                        delayNanos,
                        taskName(action),
                        () -> {
                            if (owner.isAlive()) {
                                task.run();
                            }
                        });
    }

    private String taskName(String action) {
        return owner.self() + ">" + peer + " " + action;
    }
}
