package coterie.server;

import coterie.http.edge.ReadinessGate;
import coterie.replication.Node;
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
import org.jspecify.annotations.Nullable;

/**
 * Decides when a starting node may accept requests. It waits until every reachable member has
 * admitted the node, the node is verified to lack no earlier writes, and it can serve strict
 * requests.
 *
 * <p>Each wait has a {@linkplain StartupProgress timeout}, because an isolated node serves what it
 * can. However, a node never serves if it is rejected as a non-member or as the second process of a
 * member.
 */
final class Readiness {

    /**
     * How long others may take it for a second process of its name: longer than they take to notice
     * that the machine of the first one is gone.
     */
    static final Duration DUPLICATE_TIMEOUT = Duration.ofSeconds(15);

    private static final long POLL_MILLIS = 5;

    private final Node node;
    private final PeerTransport transport;
    private final ReadinessGate gate;
    private final RemovalWatcher removalWatcher;
    private final boolean isBootstrapping;

    /**
     * @param isBootstrapping whether the node founds a cluster with this start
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
    }

    /**
     * Waits until the node may take requests, and lets them in.
     *
     * @param runningMembers members that are known to be running
     * @return whether it does; it does not where it turned out to be no member
     */
    boolean await(Set<NodeId> runningMembers) throws InterruptedException {
        long startedNanos = System.nanoTime();
        while (!gate.isOpen() && !gate.isPermanentlyClosed()) {
            long waitedNanos = System.nanoTime() - startedNanos;
            List<PeerStatus> peers = transport.peers();
            PeerStatus rejectingPeer = findRejectingPeer(peers);
            if (rejectingPeer != null) {
                gate.updateClosedReason("the node is starting: " + rejectingPeer.rejectionDetail());
                if (rejectingPeer.rejection() == RejectionReason.DUPLICATE_PROCESS
                        && waitedNanos >= DUPLICATE_TIMEOUT.toNanos()) {
                    removalWatcher.onDuplicateProcess(
                            rejectingPeer.id(), rejectingPeer.rejectionDetail());
                }
            } else if (waitedNanos >= progress(peers, runningMembers).timeout().toNanos()) {
                gate.open();
                break;
            }
            Thread.sleep(POLL_MILLIS);
        }
        return gate.isOpen();
    }

    /**
     * A peer whose rejection counts for all, or null. What other reasons say may be true of the
     * peer as well as of this node, so they count only where nobody lets this node in.
     */
    private @Nullable PeerStatus findRejectingPeer(List<PeerStatus> peers) {
        boolean isAdmitted = peers.stream().anyMatch(PeerStatus::connected);
        for (PeerStatus peer : peers) {
            boolean blocksStartup =
                    switch (peer.rejection()) {
                        case FORMER_MEMBER, DUPLICATE_PROCESS -> true;
                        case UNKNOWN_NODE, OTHER_INITIAL_MEMBERS, INCOMPATIBLE_VERSION ->
                                !isAdmitted;
                        // A member goes on alone where its peers' addresses were given to others.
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
                node.hasLease(now) && areSupportedFeaturesEnabled(),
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

    /** True also while the upgrade cannot become final, because waiting would not help then. */
    private boolean areSupportedFeaturesEnabled() {
        // A lease can bring the cluster time before this node has learned of the upgrade.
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
