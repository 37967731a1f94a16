package coterie.server;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.migration.StoredMetadata;
import coterie.cluster.status.Health;
import coterie.cluster.transport.PeerTransport;
import coterie.cluster.transport.status.PeerStatus;
import coterie.cluster.transport.status.RejectionReason;
import coterie.http.edge.ReadinessGate;
import coterie.node.Node;
import coterie.node.StartupReads;
import coterie.ring.NodeId;
import coterie.server.StartupProgress.ConnectionState;
import coterie.server.directory.RefusedDirectory;
import coterie.storage.version.Value;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a starting node may accept requests, and whether it is <em>ready</em>.
 *
 * <p>Before it accepts requests, the node waits until every reachable member has accepted its
 * connection, the peers have confirmed that it has all its earlier writes, and it is ready. Each
 * wait has a {@linkplain StartupProgress timeout}, so that an isolated node still serves the
 * requests that it can. However, a node never serves if it is rejected as a non-member or as the
 * second process of a member, or while an earlier refusal of its directory stands.
 *
 * <p>It is ready while it can serve requests with the default settings.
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

    private static final Duration LOG_INTERVAL = Duration.ofSeconds(5);

    private final Node node;
    private final PeerTransport transport;
    private final ReadinessGate gate;
    private final RemovalWatcher removalWatcher;
    private final boolean isBootstrapping;
    private final boolean isNew;
    private final StartupReads reads;
    private final AtomicBoolean hasStartedReads = new AtomicBoolean();

    Readiness(
            Node node,
            PeerTransport transport,
            ReadinessGate gate,
            RemovalWatcher removalWatcher,
            Bootstrap bootstrap) {
        this.node = node;
        this.transport = transport;
        this.gate = gate;
        this.removalWatcher = removalWatcher;
        this.isBootstrapping = bootstrap.isBootstrapping();
        this.isNew = bootstrap.isNew();
        this.reads = node.newStartupReads();
        gate.suspendWhile(this::reasonToReject);
        gate.restrictWhile(this::describeHintDrain);
        gate.reportNotReadyWhile(this::obstacle);
    }

    private @Nullable String reasonToReject() {
        if (node.isStuckOnOldMetadata()) {
            return "the node's disk cannot store new cluster metadata; use another node";
        }
        if (isForming()) {
            return describeForming();
        }
        return node.awaitsMigration() ? describeMigration() : null;
    }

    private String describeMigration() {
        for (PeerStatus peer : transport.peers()) {
            if (peer.rejection() == RejectionReason.INCOMPATIBLE_VERSION) {
                return peer.rejectionDetail();
            }
        }
        List<NodeId> witnesses = node.membersAwaitedForRollbackCheck();
        if (!witnesses.isEmpty()) {
            return ("the cluster cannot migrate, because this data directory is a copy,"
                            + " which does not vote until %s have confirmed it. Start them, or run"
                            + " 'coterie trust %s' if the copy is current")
                    .formatted(witnesses, node.self());
        }
        List<NodeId> absent = absentMembers();
        String cause =
                "the cluster's version is %s, and this release serves only from %s on. "
                        .formatted(
                                node.metadata().version().label(), ClusterVersion.PREVIOUS.label());
        // Members of the previous release still serve, and would stop if they were upgraded now.
        if (absent.isEmpty()
                && transport.peers().stream().anyMatch(peer -> !peer.runsLatestVersion())) {
            return cause
                    + "Before you upgrade another member, run 'coterie upgrade --finalize'"
                    + " against this node, and then continue the rolling upgrade";
        }
        return cause
                + ("Start all members with this release%s. With upgrade.hold or several regions,"
                                + " then run 'coterie upgrade --finalize'. Until then, the old"
                                + " release can still use the data directories")
                        .formatted(absent.isEmpty() ? "" : " (it cannot reach " + absent + ")");
    }

    /**
     * A new cluster takes no requests until it has the latest version, whose default quorum is
     * strict. For that it needs all its initial members once.
     */
    private boolean isForming() {
        return isNew && node.awaitsMigration() && StoredMetadata.mayBeForming(node.metadata());
    }

    private String describeForming() {
        List<NodeId> absent = absentMembers();
        return "the cluster has not formed yet"
                + (absent.isEmpty()
                        ? ""
                        : ": start its initial members " + absent + ", or make them reachable");
    }

    private List<NodeId> absentMembers() {
        return transport.peers().stream()
                .filter(peer -> !peer.connected() || !node.isReachable(peer.id()))
                .map(PeerStatus::id)
                .toList();
    }

    /** A strict read could miss a write that is still only in hints. */
    private @Nullable String describeHintDrain() {
        ClusterMetadata metadata = node.metadata();
        if (!metadata.isDrainingHints()) {
            return null;
        }
        List<NodeId> absent = absentMembers();
        boolean isRingChanging = metadata.membership().pendingChange() != null;
        if (isNew && absent.isEmpty() && !isRingChanging) {
            return describeForming();
        }
        String cause =
                "the cluster is migrating to strict quorums, and serves once its hints and repairs"
                        + " are done. ";
        if (isRingChanging) {
            return cause + "It first needs its ring change to end; see 'coterie status'";
        }
        return cause
                + (absent.isEmpty()
                        ? "See 'coterie status'"
                        : "It needs " + absent + ": start them, or run 'coterie remove'");
    }

    /** Why default requests would fail, or null. */
    private @Nullable String obstacle() {
        String obstacle =
                node.mayServeStrict(nanos()) && node.healthOf(node.self()) != Health.CUT_OFF
                        ? reads.obstacle()
                        : describeCutOff();
        return obstacle == null || hasBucketThatNeedsNoMajority() ? null : obstacle;
    }

    private String describeCutOff() {
        List<NodeId> absent = absentMembers();
        return absent.isEmpty()
                ? "the node has no ring lease; see 'coterie status'"
                : "the node is cut off from a majority; it cannot reach " + absent;
    }

    /**
     * Such a bucket is meant to work on every side of a network partition, so load balancers must
     * keep the node.
     */
    private boolean hasBucketThatNeedsNoMajority() {
        ClusterMetadata metadata = node.metadata();
        boolean hasRegions = metadata.membership().ring().hasSeveralRegions();
        return metadata.buckets().values().stream()
                .map(BucketProperties::kind)
                .anyMatch(kind ->
                        kind == Quorum.Kind.SLOPPY || (hasRegions && kind == Quorum.Kind.LOCAL));
    }

    private long nanos() {
        return transport.shards().getFirst().environment().nanos();
    }

    /**
     * Waits until a node that accepts requests is ready, and logs what it waits for.
     *
     * @return false if the node has stopped accepting requests
     */
    boolean awaitServing() throws InterruptedException {
        String logged = null;
        long loggedNanos = System.nanoTime() - LOG_INTERVAL.toNanos();
        while (!gate.isPermanentlyClosed()) {
            String reason = gate.notReadyReason();
            if (reason == null) {
                return true;
            }
            if (!reason.equals(logged)
                    && System.nanoTime() - loggedNanos >= LOG_INTERVAL.toNanos()) {
                LOG.warn("Not ready: {}", reason);
                logged = reason;
                loggedNanos = System.nanoTime();
            }
            Thread.sleep(10 * POLL_MILLIS);
        }
        return false;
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
            } else {
                gate.updateClosedReason(
                        Objects.requireNonNullElse(reasonToReject(), "the node is starting"));
                StartupProgress progress = progress(peers, runningMembers);
                boolean isDue = waitedNanos >= progress.timeout().toNanos();
                if ((isDue || (progress.hasLeaseAndFeatures() && node.isVerified()))
                        && !hasStartedReads.getAndSet(true)) {
                    reads.start();
                }
                if (isDue) {
                    gate.open();
                    break;
                }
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
        long now = nanos();
        return new StartupProgress(
                peers.stream().map(peer -> connectionState(peer, runningMembers)).toList(),
                node.mayServeStrict(now),
                node.hasLease(now)
                        && node.healthOf(node.self()) != Health.STARTING
                        && areSupportedFeaturesEnabled()
                        && !removalWatcher.isRegistrationPending(),
                node.isVerified() && reads.obstacle() == null);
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
        ClusterMetadata metadata = node.metadata();
        boolean isUpgradePending =
                !metadata.supports(ClusterVersion.LATEST)
                        && node.mayUpgrade()
                        && !metadata.needsOperatorToUpgrade();
        return !isUpgradePending
                && !metadata.isDrainingHints()
                && node.clusterMillis() != Value.NO_TIME;
    }
}
