package coterie.server;

import coterie.cluster.environment.PeerListener;
import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.message.Message;
import coterie.cluster.transport.PeerTransport;
import coterie.cluster.transport.ShardLoop;
import coterie.cluster.transport.status.PeerStatus;
import coterie.http.edge.ReadinessGate;
import coterie.node.Node;
import coterie.node.RemovalGuard;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.server.directory.FileStateStore;
import coterie.server.directory.RefusedDirectory;
import coterie.storage.lmdb.file.DurableFile;
import java.nio.file.Files;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Closes the gate and notifies a listener, once, if this process must not act as a member. {@link
 * RemovalGuard} decides that for a former member. This class adds a duplicate process and a
 * repeated bootstrap.
 *
 * <p>Runs on the first event loop.
 */
final class RemovalWatcher implements PeerListener, RemovalGuard.Host {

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
    private final DurableFile removalFile;
    private final FileStateStore removalStore;
    private final RemovalGuard guard;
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
            ShardDependencies firstShard,
            Storage storage,
            boolean isBootstrapping,
            ReadinessGate gate,
            Consumer<RemovalNotice> listener) {
        this.node = node;
        this.transport = transport;
        this.isBootstrapping = isBootstrapping;
        this.gate = gate;
        this.listener = listener;
        this.loop = transport.shards().getFirst();
        this.removalFile = storage.removalFile();
        this.removalStore =
                new FileStateStore(
                        removalFile, "the record of this node's removal", loop.mailbox());
        this.guard =
                new RemovalGuard(
                        node,
                        storage.directoryId(),
                        metadataLog,
                        firstShard,
                        this,
                        RemovalGuard.EXIT_DELAY_NANOS);
    }

    void start() {
        guard.start();
    }

    boolean isRegistrationPending() {
        return guard.isRegistrationPending();
    }

    void abandon() {
        removalStore.abandon();
    }

    @Override
    public boolean isServing() {
        return gate.isOpen();
    }

    @Override
    public void stopServing(String reason) {
        gate.close(reason);
    }

    @Override
    public void storeRemoval() {
        removalStore.save(new byte[0], () -> {});
    }

    @Override
    public void storeReplacement() {
        disconnect();
        removalStore.save(RefusedDirectory.replacedMarker(), () -> {});
    }

    @Override
    public void onMissedPurge() {
        disconnect();
    }

    /** A peer that does not know the reason would still accept this node's hints. */
    private void disconnect() {
        var _ = transport.close();
    }

    @Override
    public boolean isRemovalStored() {
        return Files.exists(removalFile.path());
    }

    @Override
    public void exit(boolean isGraceful, String reason) {
        report(
                isGraceful ? RemovalNotice.Kind.LEFT_GRACEFULLY : RemovalNotice.Kind.REMOVED,
                reason);
    }

    @Override
    public void onRejectedAsFormerMember(NodeId peer, String detail) {
        guard.onRejectedAsFormerMember(peer, detail);
    }

    @Override
    public void onRejectedAsReplaced(NodeId peer) {
        guard.onRejectedAsReplaced(peer);
    }

    /**
     * Called when peers are connected to another process with this node's id. This process is the
     * one to stop, since it has never served requests.
     */
    void onDuplicateProcess(NodeId peer, String detail) {
        loop.mailbox()
                .post(() -> stop(RemovalNotice.Kind.DUPLICATE_PROCESS, peer + " says: " + detail));
    }

    /**
     * Called when an unknown node reports a later epoch of this cluster. If no other initial member
     * exists any more, this is the only way for a bootstrapping node to learn that the cluster
     * already exists.
     */
    @Override
    public void onUnknownNodeWithNewerEpoch(NodeId unknownNode, Epoch epoch) {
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
        if (!isAdmitted && node.metadata().membership().epoch().equals(Epoch.FIRST)) {
            stop(
                    RemovalNotice.Kind.BOOTSTRAPPED_AGAIN,
                    "the data directory of %1$s was empty, but its cluster is not new: %2$s"
                                    .formatted(node.self(), unknownNode)
                            + " is at epoch "
                            + epoch
                            + ". Check that its disk is mounted. Only if the disk is lost, start with an"
                            + " empty data directory, and --join with the peer address of "
                            + unknownNode);
        }
    }

    private void stop(RemovalNotice.Kind kind, String message) {
        gate.close(message);
        loop.environment().schedule(RemovalGuard.EXIT_DELAY_NANOS, () -> report(kind, message));
    }

    private void report(RemovalNotice.Kind kind, String message) {
        if (!isReported) {
            isReported = true;
            listener.accept(new RemovalNotice(kind, message));
        }
    }

    @Override
    public void onMessage(NodeId from, Message message) {
        guard.onMessage(from, message);
    }

    @Override
    public void onConnected(NodeId peer) {
        guard.onConnected(peer);
    }

    @Override
    public void onDisconnected(NodeId peer) {
        guard.onDisconnected(peer);
    }
}
