package coterie.server;

import coterie.http.edge.ReadinessGate;
import coterie.replication.Node;
import coterie.replication.vertx.PeerStatus;
import coterie.replication.vertx.PeerTransport;
import coterie.replication.vertx.RejectionReason;
import coterie.storage.version.Value;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a starting node may accept requests. It waits until every reachable member has
 * admitted the node, the node is verified to lack no earlier writes, and it can serve strict
 * requests.
 *
 * <p>Each wait has a timeout, because an isolated node serves what it can. However, a node never
 * serves if it is rejected as a non-member or as the second process of a member.
 */
final class Readiness {

    /** How long it waits for members that may yet be reached. */
    static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** How long it waits for a member whose address answered that nobody is there. */
    static final Duration ABSENT_TIMEOUT = Duration.ofSeconds(1);

    /** How long it waits for a lease on the ring where a majority of the members lets it in. */
    static final Duration LEASE_TIMEOUT = Duration.ofSeconds(15);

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
    private final long startedNanos = System.nanoTime();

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
     * @return whether it does; it does not where it turned out to be no member
     */
    boolean await() throws InterruptedException {
        while (!gate.isClosedForGood()) {
            List<PeerStatus> peers = transport.peers();
            PeerStatus rejects = rejecting(peers);
            if (rejects != null) {
                gate.stayClosed("the node is starting: " + rejects.rejectionDetail());
                if (rejects.rejection() == RejectionReason.RUNS_TWICE
                        && hasWaited(DUPLICATE_TIMEOUT)) {
                    farewells.runsTwice(rejects.id(), rejects.rejectionDetail());
                }
            } else if (canServe(peers)) {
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

    private boolean hasWaited(Duration timeout) {
        return System.nanoTime() - startedNanos >= timeout.toNanos();
    }

    private boolean canServe(List<PeerStatus> peers) {
        long connected = peers.stream().filter(PeerStatus::connected).count();
        boolean all = connected == peers.size();
        boolean known = peers.stream().allMatch(peer -> peer.connected() || peer.tried());
        boolean isMajority = 2 * (connected + 1) > peers.size() + 1;
        long now = transport.shards().getFirst().environment().nanos();
        // A fresh node knows that it has forgotten nothing once it has asked all others. It has no
        // lease before the cluster has begun to agree, which takes all founders, nor needs one.
        boolean isComplete = all && node.hasLease(now) && node.isVerified() && mayExpireValues();
        boolean lacksAbsentAlone =
                known && !all && node.mayServeStrict(now) && hasWaited(ABSENT_TIMEOUT);
        boolean waitsForLease = isMajority && !node.mayServeStrict(now);
        return isComplete || lacksAbsentAlone || hasWaited(waitsForLease ? LEASE_TIMEOUT : TIMEOUT);
    }

    /** True also while the upgrade cannot become final, because waiting would not help then. */
    private boolean mayExpireValues() {
        return node.clusterMillis() != Value.NO_TIME || !node.mayUseNewestFormat(List.of());
    }
}
