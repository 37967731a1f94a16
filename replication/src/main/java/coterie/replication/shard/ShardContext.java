package coterie.replication.shard;

import coterie.replication.api.Failure;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.transport.message.PeerReply;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.StorageEngine;
import coterie.storage.version.Value;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * The services that all roles of a shard share: clock, network, storage, the active rings,
 * reachability and the background budget.
 *
 * <p>It depends on none of the roles. Used only on the shard's mailbox.
 */
public final class ShardContext {

    /** How often a cluster's first requests look whether the copies are agreed on. */
    private static final long PAUSE_NANOS = 10_000_000L;

    private static final long AMPLE_SHARD_BYTES = 128L << 20;
    private static final int MAX_SIZE_REDUCTION = 32;

    private final NodePort node;
    private final NodeSettings settings;
    private final ShardParts parts;
    private final Rings rings;
    private final ReplicaPlacement holders;
    private final Latencies latencies = new Latencies();
    private final PendingCalls calls;
    private final ActiveOperations inProgress = new ActiveOperations();
    private final RecordMemoryUsage heldRecords;
    private final PositionReports positions;
    private final RequestLimiter inFlight;
    private final WatchedClock clock;
    private final BackgroundBudget budget;
    private final Set<NodeId> disconnected = new TreeSet<>();

    /**
     * @param rings those that the shard's requests go by
     * @param budget the shard's own
     * @param number the shard's, which stands in the ids of its requests
     */
    public ShardContext(
            NodePort node,
            NodeSettings settings,
            ShardParts parts,
            Rings rings,
            BackgroundBudget budget,
            int number) {
        this.node = node;
        this.settings = settings;
        this.parts = parts;
        this.rings = rings;
        this.holders = new ReplicaPlacement(node.self(), rings);
        this.calls = new PendingCalls(parts.environment(), latencies, number);
        this.budget = budget;
        this.clock = new WatchedClock(parts.environment()::nanos, parts.environment()::wallMillis);
        this.heldRecords = node.heldRecords(number);
        this.positions = new PositionReports(node, parts);
        this.inFlight = new RequestLimiter(parts, settings, budget, heldRecords, positions);
    }

    public NodeId self() {
        return node.self();
    }

    public WatchedClock clock() {
        return clock;
    }

    public ClusterClock clusterClock() {
        return node.clock();
    }

    /**
     * The time by which reads hide expired values. Hiding destroys nothing, so the wall clock may
     * substitute for cluster time.
     */
    public long readMillis() {
        long millis = node.clock().millis();
        return millis == Value.NO_TIME ? environment().wallMillis() : millis;
    }

    /** How long a tombstone of the key must stay for its bucket's feed, or 0 without a feed. */
    public long feedRetentionMillis(Key key) {
        long millis = rings.bucket(key.bucket()).changesMillis();
        // Tombstones age by the wall clock, but cursors by cluster time.
        return millis == 0
                ? 0
                : millis
                        + settings.repair().tombstoneMinAgeMillis()
                        + node.clock().steppedAheadMillis();
    }

    public RecordMemoryUsage heldRecords() {
        return heldRecords;
    }

    public NodeSettings settings() {
        return settings;
    }

    public Environment environment() {
        return parts.environment();
    }

    public StorageEngine engine() {
        return parts.engine();
    }

    /** The rings that requests go by, and what else was agreed on with them. */
    public Rings rings() {
        return rings;
    }

    /** The number of these rings. */
    public Epoch epoch() {
        return rings.epoch();
    }

    /** Who holds copies, and who is to. */
    public ReplicaPlacement holders() {
        return holders;
    }

    /** The requests to other nodes that are not answered yet. */
    public PendingCalls calls() {
        return calls;
    }

    public Latencies latencies() {
        return latencies;
    }

    /** The operations that have not ended. */
    public ActiveOperations inProgress() {
        return inProgress;
    }

    /** The clients' requests that are not answered yet. */
    public RequestLimiter inFlight() {
        return inFlight;
    }

    public BackgroundBudget budget() {
        return budget;
    }

    public void happened(Event event) {
        parts.events().happened(event);
    }

    public void reply(NodeId to, PeerReply reply) {
        positions.beforeReplyTo(to);
        environment().send(to, reply);
    }

    /** A connection to the peer stands. */
    public void connected(NodeId peer) {
        disconnected.remove(peer);
    }

    /** The last connection to the peer is gone, and with it whatever it was asked. */
    public void disconnected(NodeId peer) {
        disconnected.add(peer);
        calls.lost(peer);
    }

    public boolean canSendTo(NodeId peer) {
        return !disconnected.contains(peer);
    }

    /** Whether the node is connected, and the failure detector considers it alive. */
    public boolean isReachable(NodeId other) {
        return canSendTo(other) && node.isReachable(other);
    }

    /** Whether the node is reachable and has responded recently. */
    public boolean isInReach(NodeId other) {
        return isReachable(other) && !latencies.isSilent(other, environment().nanos());
    }

    /** The nodes in the order in which a request asks them. */
    public List<NodeId> inOrderOfAsking(List<NodeId> nodes) {
        return latencies.inOrderOfAsking(nodes, self(), node::isReachable, environment().nanos());
    }

    /** Whether objects are kept for primaries that cannot be reached. */
    public boolean takesHints() {
        return settings.hints().enabled();
    }

    /** Whether this node may answer strict requests now. */
    public boolean mayServeStrict() {
        return node.mayServeStrict(environment().nanos());
    }

    /**
     * Lets a request begin once the copies of strong keys are agreed on. Before that a strong
     * request could take a minority for a majority, and a session could miss a change of n, which
     * is only remembered from then on.
     */
    public void awaitCopies(
            long timeoutNanos, Consumer<? super Failure> failed, LongConsumer withTimeLeft) {
        if (rings.agreed().strong().hasCopies()) {
            withTimeLeft.accept(timeoutNanos);
        } else if (timeoutNanos <= PAUSE_NANOS) {
            failed.accept(
                    new Failure.NotReady(
                            "strong keys and sessions are available once the voters agree that"
                                    + " every member supports them"));
        } else {
            long deadline = environment().nanos() + timeoutNanos;
            environment()
                    .after(
                            PAUSE_NANOS,
                            () ->
                                    awaitCopies(
                                            Math.max(1, deadline - environment().nanos()),
                                            failed,
                                            withTimeLeft));
        }
    }

    /** Whether the node knows by now if its directory was rolled back. */
    public boolean knowsItsAge() {
        return node.knowsItsAge();
    }

    /** See {@link NodePort#isVouchedFor}. */
    public boolean isVouchedFor() {
        return node.isVouchedFor();
    }

    /** Has all shards of this node know the age of its oldest hint. */
    public void tellOwnOldestHint() {
        node.tellOwnOldestHint();
    }

    /**
     * Has a transaction's step carried out by the shard of its key; the listener is called in this
     * one.
     */
    public void step(StrongRequest request, Consumer<StrongOutcome> listener) {
        node.step(request, outcome -> parts.mailbox().post(() -> listener.accept(outcome)));
    }

    /** Has the node look for the id of its disk again. */
    public void findDiskAgain() {
        node.findDiskAgain();
    }

    /** Has the node ask the member, which goes by a newer ring, for what is agreed on. */
    public void fetchRing(NodeId from) {
        node.fetchRing(from);
    }

    /**
     * Whether a node has rejected a request since it goes by a ring that is still to come here. The
     * ring is fetched then, and {@link Operation#ringChanged} follows.
     */
    public boolean isToCome(NodeId from, PeerReply.Refused rejected) {
        boolean isToCome =
                rejected.reason() == PeerReply.Reason.OTHER_EPOCH
                        && rejected.epoch().compareTo(epoch()) > 0;
        if (isToCome) {
            fetchRing(from);
        }
        return isToCome;
    }

    /**
     * The size of one of this shard's caches or tables. It is reduced where many shards share a
     * small heap.
     */
    public int scaledSize(int fullSize) {
        double share = (double) heldRecords.bytesPerShard() / AMPLE_SHARD_BYTES;
        return (int) (fullSize * Math.clamp(share, 1.0 / MAX_SIZE_REDUCTION, 1));
    }
}
