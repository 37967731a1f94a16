package coterie.server;

import coterie.http.edge.ReadinessGate;
import coterie.replication.Node;
import coterie.replication.membership.MetadataLog;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.shard.PeerListener;
import coterie.replication.transport.PeerStatus;
import coterie.replication.transport.PeerTransport;
import coterie.replication.transport.ShardLoop;
import coterie.replication.transport.message.Message;
import coterie.ring.Epoch;
import coterie.ring.MemberState;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Detects that this node is no longer a member, and notifies a listener once. It learns of the
 * removal from the metadata log or, if the node was offline at the time, from peers that reject its
 * connections.
 *
 * <p>Runs on the first event loop.
 */
final class RemovalWatcher implements PeerListener {

    /** How long a removed node keeps running, to tell clients why it rejects their requests. */
    static final Duration SHUTDOWN_DELAY = Duration.ofSeconds(2);

    private static final Duration RECHECK_INTERVAL = Duration.ofSeconds(1);

    /**
     * How long to wait for the initial members to admit a node that lost its data and bootstrapped
     * again.
     */
    private static final Duration INITIAL_MEMBERS_TIMEOUT = Duration.ofSeconds(3);

    private final Node node;
    private final PeerTransport transport;
    private final ReadinessGate gate;
    private final Consumer<RemovalNotice> listener;
    private final boolean isBootstrapping;
    private final ShardLoop loop;
    private ClusterMetadata metadata;
    private boolean isRejected;
    private boolean isReported;

    /**
     * @param metadataLog must not have started yet
     * @param isBootstrapping whether this start bootstraps a cluster
     * @param gate closed when a removal is detected
     * @param listener notified of the removal, on the first event loop
     */
    RemovalWatcher(
            Node node,
            PeerTransport transport,
            MetadataLog metadataLog,
            boolean isBootstrapping,
            ReadinessGate gate,
            Consumer<RemovalNotice> listener) {
        this.node = node;
        this.transport = transport;
        this.isBootstrapping = isBootstrapping;
        this.gate = gate;
        this.listener = listener;
        this.loop = transport.shards().getFirst();
        this.metadata = node.metadata();
        metadataLog.addMetadataListener(this::onMetadata);
    }

    /** Checks the stored metadata, which may already record the removal. */
    void start() {
        loop.mailbox().post(() -> onMetadata(metadata));
    }

    private void onMetadata(ClusterMetadata state) {
        NodeId self = node.self();
        if (state.membership().formerMembers().contains(self)) {
            boolean isGraceful = isLeaving(metadata.membership()) || isServingStandby();
            reportRemoval(
                    isGraceful ? RemovalNotice.Kind.LEFT_GRACEFULLY : RemovalNotice.Kind.REMOVED,
                    isGraceful
                            ? self + " has left the cluster and handed over its data"
                            : self
                                    + " is no longer a member of the cluster: it has left or was"
                                    + " removed, and its id cannot be reused");
        }
        metadata = state;
    }

    /** A standby has nothing to hand over, so it leaves in a single step. */
    private boolean isServingStandby() {
        return gate.isOpen()
                && metadata.membership().states().get(node.self()) == MemberState.STANDBY;
    }

    /** Whether this node is handing over its data and leaves with the next epoch. */
    private boolean isLeaving(Membership membership) {
        PendingRingChange change = membership.pendingChange();
        return change != null
                && change.step() == PendingRingChange.Step.SWITCH
                && !change.isCancelled()
                && change.change().departingMembers().contains(node.self())
                && !change.change().treatsDepartingAsDead();
    }

    @Override
    public void onRejectedAsFormerMember(NodeId peer, String detail) {
        node.peerListener().onRejectedAsFormerMember(peer, detail);
        loop.mailbox()
                .post(() -> {
                    if (!isRejected) {
                        isRejected = true;
                        reportOnceDisconnected(peer + " says: " + detail);
                    }
                });
    }

    /**
     * Waits while any peer is connected, because the rejecting peer may be wrong or ahead of the
     * others.
     */
    private void reportOnceDisconnected(String message) {
        if (transport.peers().stream().anyMatch(PeerStatus::connected)) {
            loop.environment()
                    .schedule(RECHECK_INTERVAL.toNanos(), () -> reportOnceDisconnected(message));
        } else {
            boolean isGraceful = isLeaving(metadata.membership()) && hasHandedOver();
            reportRemoval(
                    isGraceful ? RemovalNotice.Kind.LEFT_GRACEFULLY : RemovalNotice.Kind.REMOVED,
                    message);
        }
    }

    /**
     * Called when peers are connected to another process with this node's id. This process is the
     * one to stop, since it has never served requests.
     */
    void onDuplicateProcess(NodeId peer, String detail) {
        loop.mailbox()
                .post(() ->
                        reportRemoval(
                                RemovalNotice.Kind.DUPLICATE_PROCESS, peer + " says: " + detail));
    }

    private boolean hasHandedOver() {
        return node.transfers().stream()
                .allMatch(shard ->
                        shard.epoch().equals(metadata.membership().epoch())
                                && shard.handoversLeft() == 0);
    }

    /**
     * Called when an unknown node reports a later epoch of this cluster. If no other initial member
     * exists any more, this is the only way for a bootstrapping node to learn that the cluster
     * already exists.
     */
    @Override
    public void onUnknownNodeWithNewerEpoch(NodeId unknownNode, Epoch epoch) {
        node.peerListener().onUnknownNodeWithNewerEpoch(unknownNode, epoch);
        if (isBootstrapping) {
            long delayNanos = transport.peers().isEmpty() ? 0 : INITIAL_MEMBERS_TIMEOUT.toNanos();
            loop.mailbox()
                    .post(() ->
                            loop.environment()
                                    .schedule(
                                            delayNanos,
                                            () -> checkRepeatedBootstrap(unknownNode, epoch)));
        }
    }

    private void checkRepeatedBootstrap(NodeId unknownNode, Epoch epoch) {
        boolean isAdmitted = transport.peers().stream().anyMatch(PeerStatus::connected);
        if (!isAdmitted && metadata.membership().epoch().equals(Epoch.FIRST)) {
            reportRemoval(
                    RemovalNotice.Kind.BOOTSTRAPPED_AGAIN,
                    "the data directory of %1$s was empty, but its cluster is not new: %2$s"
                                    .formatted(node.self(), unknownNode)
                            + " is at epoch "
                            + epoch
                            + ". Start with an empty data directory, and --join with the peer"
                            + " address of "
                            + unknownNode);
        }
    }

    private void reportRemoval(RemovalNotice.Kind kind, String message) {
        if (!isReported) {
            isReported = true;
            gate.close(message);
            RemovalNotice notice = new RemovalNotice(kind, message);
            long delayNanos =
                    kind == RemovalNotice.Kind.LEFT_GRACEFULLY ? 0 : SHUTDOWN_DELAY.toNanos();
            loop.environment().schedule(delayNanos, () -> listener.accept(notice));
        }
    }

    @Override
    public void onMessage(NodeId from, Message message) {
        node.peerListener().onMessage(from, message);
    }

    @Override
    public void onConnected(NodeId peer) {
        node.peerListener().onConnected(peer);
    }

    @Override
    public void onDisconnected(NodeId peer) {
        node.peerListener().onDisconnected(peer);
    }
}
