package coterie.server;

import coterie.http.edge.ReadinessGate;
import coterie.replication.Node;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.transport.PeerStatus;
import coterie.replication.transport.PeerTransport;
import coterie.replication.transport.RejectionReason;
import coterie.ring.NodeId;
import coterie.server.StartupProgress.Contact;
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

    private static final long PAUSE_MILLIS = 5;

    private final Node node;
    private final PeerTransport transport;
    private final ReadinessGate gate;
    private final RemovalWatcher farewells;
    private final boolean bootstraps;

    /**
     * @param bootstraps whether the node founds a cluster with this start
     */
    Readiness(
            Node node,
            PeerTransport transport,
            ReadinessGate gate,
            RemovalWatcher farewells,
            boolean bootstraps) {
        this.node = node;
        this.transport = transport;
        this.gate = gate;
        this.farewells = farewells;
        this.bootstraps = bootstraps;
    }

    /**
     * Waits until the node may take requests, and lets them in.
     *
     * @param running members that are known to be running
     * @return whether it does; it does not where it turned out to be no member
     */
    boolean await(Set<NodeId> running) throws InterruptedException {
        long startedNanos = System.nanoTime();
        while (!gate.isOpen() && !gate.isClosedForGood()) {
            long waitedNanos = System.nanoTime() - startedNanos;
            List<PeerStatus> peers = transport.peers();
            PeerStatus rejects = rejecting(peers);
            if (rejects != null) {
                gate.stayClosed("the node is starting: " + rejects.rejectionDetail());
                if (rejects.rejection() == RejectionReason.RUNS_TWICE
                        && waitedNanos >= DUPLICATE_TIMEOUT.toNanos()) {
                    farewells.runsTwice(rejects.id(), rejects.rejectionDetail());
                }
            } else if (waitedNanos >= progress(peers, running).timeout().toNanos()) {
                gate.open();
                break;
            }
            Thread.sleep(PAUSE_MILLIS);
        }
        return gate.isOpen();
    }

    /**
     * A peer whose rejection counts for all, or null. What other reasons say may be true of the
     * peer as well as of this node, so they count only where nobody lets this node in.
     */
    private @Nullable PeerStatus rejecting(List<PeerStatus> peers) {
        boolean isLetIn = peers.stream().anyMatch(PeerStatus::connected);
        for (PeerStatus peer : peers) {
            boolean counts =
                    switch (peer.rejection()) {
                        case FORMER_MEMBER, RUNS_TWICE -> true;
                        case UNKNOWN_NODE, OTHER_FOUNDERS, INCOMPATIBLE_VERSION -> !isLetIn;
                        // A member goes on alone where its peers' addresses were given to others.
                        case OTHER_CLUSTER, UNTRUSTED -> !isLetIn && bootstraps;
                        case null, default -> false;
                    };
            if (counts) {
                return peer;
            }
        }
        return null;
    }

    private StartupProgress progress(List<PeerStatus> peers, Set<NodeId> running) {
        long now = transport.shards().getFirst().environment().nanos();
        return new StartupProgress(
                peers.stream().map(peer -> contact(peer, running)).toList(),
                node.mayServeStrict(now),
                node.hasLease(now) && hasAllFeatures(),
                node.isVerified());
    }

    private static Contact contact(PeerStatus peer, Set<NodeId> running) {
        if (peer.connected()) {
            return Contact.CONNECTED;
        }
        if (running.contains(peer.id())) {
            return Contact.EXPECTED;
        }
        return peer.tried() ? Contact.ABSENT : Contact.UNTRIED;
    }

    /** True also while the upgrade cannot become final, because waiting would not help then. */
    private boolean hasAllFeatures() {
        // A lease can bring the cluster time before this node has learned of the upgrade.
        boolean awaitsUpgrade =
                Arrays.stream(ClusterVersion.values())
                        .anyMatch(version ->
                                !node.agreed().supports(version)
                                        && node.allSupport(version, List.of()));
        boolean awaitsTime =
                node.clusterMillis() == Value.NO_TIME
                        && node.agreed().supports(ClusterVersion.V0_3);
        return !awaitsUpgrade && !awaitsTime;
    }
}
