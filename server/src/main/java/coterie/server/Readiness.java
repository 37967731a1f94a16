package coterie.server;

import coterie.http.edge.ReadinessGate;
import coterie.replication.Node;
import coterie.replication.api.Health;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.transport.PeerStatus;
import coterie.replication.transport.PeerTransport;
import coterie.replication.transport.RejectionReason;
import coterie.ring.NodeId;
import coterie.server.StartupProgress.ConnectionState;
import coterie.storage.version.Value;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a starting node may accept requests. It waits until every reachable member has
 * accepted the node's connection, the peers have confirmed that the node has all its earlier
 * writes, and the node can serve strict-quorum requests.
 *
 * <p>Each wait has a {@linkplain StartupProgress timeout}, so that an isolated node still serves
 * the requests that it can. However, a node never serves if it is rejected as a non-member or as
 * the second process of a member, or while an earlier refusal of its directory stands.
 */
final class Readiness {

    /**
     * How long peers may reject this node as a duplicate process before it gives up. Exceeds the
     * time they need to notice that the previous process's machine has failed.
     */
    static final Duration DUPLICATE_TIMEOUT = Duration.ofSeconds(15);

    private static final Logger LOG = LoggerFactory.getLogger(Readiness.class);
    private static final long POLL_MILLIS = 5;

    /** Members that are running have usually replied by then. */
    private static final Duration REFUSAL_LOG_DELAY = Duration.ofSeconds(5);

    private final Node node;
    private final PeerTransport transport;
    private final ReadinessGate gate;
    private final RemovalWatcher removalWatcher;
    private final boolean isBootstrapping;

    /**
     * @param isBootstrapping whether this start bootstraps a cluster
     */
    Readiness(
            Node node,
            PeerTransport transport,
            ReadinessGate gate,
            RemovalWatcher removalWatcher,
            boolean isBootstrapping) {
        this.node = node;
        this.transport = transport;
        this.gate = gate;
        this.removalWatcher = removalWatcher;
        this.isBootstrapping = isBootstrapping;
        gate.suspendWhile(() ->
                node.isStuckOnOldMetadata()
                        ? "the node's disk cannot store new cluster metadata; use another node"
                        : null);
    }

    /**
     * Waits until the node may accept requests, and opens the gate.
     *
     * @param runningMembers members that are known to be running
     * @return false if the node turned out not to be a member
     */
    boolean await(Set<NodeId> runningMembers, BooleanSupplier isRecovering)
            throws InterruptedException {
        long startedNanos = System.nanoTime();
        String loggedRefusal = null;
        while (!gate.isOpen() && !gate.isPermanentlyClosed()) {
            long waitedNanos = System.nanoTime() - startedNanos;
            List<PeerStatus> peers = transport.peers();
            PeerStatus rejectingPeer = findRejectingPeer(peers);
            String refusal = RefusedDirectory.reasonToWait(node);
            if (rejectingPeer != null) {
                gate.updateClosedReason("the node is starting: " + rejectingPeer.rejectionDetail());
                if (rejectingPeer.rejection() == RejectionReason.DUPLICATE_PROCESS
                        && waitedNanos >= DUPLICATE_TIMEOUT.toNanos()) {
                    removalWatcher.onDuplicateProcess(
                            rejectingPeer.id(), rejectingPeer.rejectionDetail());
                }
            } else if (refusal != null) {
                gate.updateClosedReason(refusal);
                if (waitedNanos >= REFUSAL_LOG_DELAY.toNanos() && !refusal.equals(loggedRefusal)) {
                    loggedRefusal = refusal;
                    LOG.warn(refusal);
                }
            } else if (isRecovering.getAsBoolean()) {
                gate.updateClosedReason("the node is starting, and is recovering a shard");
            } else if (waitedNanos >= progress(peers, runningMembers).timeout().toNanos()) {
                gate.open();
                break;
            }
            Thread.sleep(POLL_MILLIS);
        }
        return gate.isOpen();
    }

    /**
     * Returns a peer whose rejection blocks start-up, or null. A rejection that could be the peer's
     * own fault blocks it only if no other peer has admitted this node.
     */
    private @Nullable PeerStatus findRejectingPeer(List<PeerStatus> peers) {
        boolean isAdmitted = peers.stream().anyMatch(PeerStatus::connected);
        for (PeerStatus peer : peers) {
            boolean blocksStartup =
                    switch (peer.rejection()) {
                        case FORMER_MEMBER, REPLACED_DIRECTORY, DUPLICATE_PROCESS -> true;
                        case UNKNOWN_NODE, OTHER_INITIAL_MEMBERS, INCOMPATIBLE_VERSION ->
                                !isAdmitted;
                        // An established member starts alone if its peers'
                        // addresses now belong to unrelated nodes.
                        case OTHER_CLUSTER, UNTRUSTED -> !isAdmitted && isBootstrapping;
                        case null, default -> false;
                    };
            if (blocksStartup) {
                return peer;
            }
        }
        return null;
    }

    private StartupProgress progress(List<PeerStatus> peers, Set<NodeId> runningMembers) {
        long now = transport.shards().getFirst().environment().nanos();
        return new StartupProgress(
                peers.stream().map(peer -> connectionState(peer, runningMembers)).toList(),
                node.mayServeStrict(now),
                node.hasLease(now)
                        && node.healthOf(node.self()) != Health.STARTING
                        && areSupportedFeaturesEnabled()
                        && !removalWatcher.isRegistrationPending(),
                node.isVerified());
    }

    private static ConnectionState connectionState(PeerStatus peer, Set<NodeId> runningMembers) {
        if (peer.connected()) {
            return ConnectionState.CONNECTED;
        }
        if (runningMembers.contains(peer.id())) {
            return ConnectionState.EXPECTED;
        }
        return peer.connectionAttempted() ? ConnectionState.ABSENT : ConnectionState.UNTRIED;
    }

    /**
     * Whether every feature that all members support is enabled on this node. It does not wait for
     * an upgrade that cannot be finalized yet.
     */
    private boolean areSupportedFeaturesEnabled() {
        // Both conditions are checked, because the cluster time can arrive with a ring lease before
        // this node has learned of the upgrade.
        boolean isUpgradePending =
                Arrays.stream(ClusterVersion.values())
                        .anyMatch(version ->
                                !node.metadata().supports(version)
                                        && node.allSupport(version, List.of()));
        boolean isClusterTimePending =
                node.clusterMillis() == Value.NO_TIME
                        && node.metadata().supports(ClusterVersion.V0_3);
        return !isUpgradePending && !isClusterTimePending;
    }
}
