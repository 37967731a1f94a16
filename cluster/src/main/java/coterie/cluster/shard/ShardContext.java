package coterie.cluster.shard;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.environment.BackgroundBudget;
import coterie.cluster.environment.ClusterClock;
import coterie.cluster.environment.Environment;
import coterie.cluster.environment.Event;
import coterie.cluster.environment.NodePort;
import coterie.cluster.environment.PauseDetector;
import coterie.cluster.environment.RetentionClock;
import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.settings.NodeSettings;
import coterie.cluster.status.Freshness;
import coterie.cluster.status.Health;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.Mailbox;
import coterie.storage.StorageEngine;
import coterie.storage.memory.Quota;
import coterie.storage.version.Value;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The services that all components of a shard share: clock, network, storage, the active rings,
 * reachability and the background budget.
 *
 * <p>It depends on none of those components. Used only on the shard's mailbox.
 */
public final class ShardContext {

    /** The polling interval of {@link #awaitStrongReplicaCount} and {@link #awaitLease}. */
    private static final long METADATA_POLL_NANOS = 10_000_000L;

    private static final long SHARD_MEMORY_FOR_FULL_CACHES_BYTES = 85L << 20;
    private static final int MAX_CACHE_SIZE_DIVISOR = 32;

    private final NodePort node;
    private final NodeSettings settings;
    private final ShardDependencies dependencies;
    private final Rings rings;
    private final ReplicaPlacement placement;
    private final ReplicaTrust trust;
    private final PeerMonitor peers;
    private final PauseDetector pauses;
    private final Quarantine quarantine;
    private final PendingCalls pendingCalls;
    private final ActiveOperations activeOperations = new ActiveOperations();
    private final RecordMemoryUsage recordMemory;
    private final StoragePositionReporter positionReporter;
    private final RequestLimiter requestLimiter;
    private final RetentionClock clock;
    private final BackgroundBudget budget;

    /**
     * @param shardIndex is embedded in the ids of the shard's requests
     */
    public ShardContext(
            NodePort node,
            NodeSettings settings,
            ShardDependencies dependencies,
            Rings rings,
            BackgroundBudget budget,
            List<PartitionId> partitions,
            int shardIndex) {
        this.node = node;
        this.settings = settings;
        this.dependencies = dependencies;
        this.rings = rings;
        this.placement = new ReplicaPlacement(node.self(), rings);
        this.trust = new ReplicaTrust(node, dependencies, rings, partitions);
        this.peers = new PeerMonitor(node, this);
        this.pauses = new PauseDetector(dependencies.environment(), dependencies.events());
        this.quarantine = new Quarantine(node, dependencies.environment());
        this.pendingCalls =
                new PendingCalls(dependencies.environment(), quarantine, peers, shardIndex);
        this.budget = budget;
        this.clock =
                new RetentionClock(
                        dependencies.environment()::nanos, dependencies.environment()::wallMillis);
        this.recordMemory = new RecordMemoryUsage(node.memory().records(), node.shardCount());
        this.positionReporter = new StoragePositionReporter(node, dependencies, placement);
        this.requestLimiter =
                new RequestLimiter(dependencies, settings, budget, recordMemory, positionReporter);
    }

    public NodeId self() {
        return node.self();
    }

    public RetentionClock clock() {
        return clock;
    }

    public ClusterClock clusterClock() {
        return node.clock();
    }

    /**
     * The time by which reads hide expired values. Hiding destroys nothing, so the wall clock may
     * substitute for cluster time.
     */
    public long expiryCutoffMillis() {
        long millis = node.clock().millis();
        return millis == Value.NO_TIME ? environment().wallMillis() : millis;
    }

    /** How long a tombstone of the key must stay for its bucket's feed, or 0 without a feed. */
    public long feedRetentionMillis(Key key) {
        long millis = rings.bucketProperties(key.bucket()).changesMillis();
        // Tombstones age by the wall clock, but feed cursors by cluster time. If the wall clock has
        // jumped ahead, keep tombstones that much longer, or a valid cursor could miss a delete.
        return millis == 0
                ? 0
                : millis
                        + settings.repair().tombstoneMinAgeMillis()
                        + node.clock().steppedAheadMillis();
    }

    /**
     * The quota for results that are still being collected. It is separate from the quota for
     * records, so that a growing result cannot keep its own reads from getting memory.
     */
    public Quota responseMemory() {
        return node.memory().responses();
    }

    public Quota waiterMemory() {
        return node.memory().waiters();
    }

    Quota bodyMemory() {
        return node.memory().bodies();
    }

    public RecordMemoryUsage recordMemory() {
        return recordMemory;
    }

    public NodeSettings settings() {
        return settings;
    }

    public Environment environment() {
        return dependencies.environment();
    }

    public StorageEngine engine() {
        return dependencies.engine();
    }

    /** The active rings and the rest of the cluster metadata. */
    public Rings rings() {
        return rings;
    }

    public Epoch epoch() {
        return rings.epoch();
    }

    public ReplicaPlacement placement() {
        return placement;
    }

    /** The requests to other nodes that await a reply. */
    public PendingCalls pendingCalls() {
        return pendingCalls;
    }

    /** See {@link NodePort#commit}. */
    public void commit(
            Command command, long timeoutNanos, Consumer<@Nullable ClusterMetadata> listener) {
        node.commit(command, timeoutNanos, listener);
    }

    public ReplicaTrust trust() {
        return trust;
    }

    public PeerMonitor peers() {
        return peers;
    }

    public PauseDetector pauses() {
        return pauses;
    }

    public ActiveOperations activeOperations() {
        return activeOperations;
    }

    public RequestLimiter requestLimiter() {
        return requestLimiter;
    }

    public BackgroundBudget budget() {
        return budget;
    }

    public void recordEvent(Event event) {
        dependencies.events().recordEvent(event);
    }

    public void recordReadCheck(GetRequest read, Freshness freshness) {
        dependencies.events().recordReadCheck(read, freshness);
    }

    public void reply(NodeId to, PeerReply reply) {
        quarantine.send(to, positionReporter.beforeReplyTo(to, reply));
    }

    /** The reply that rejects a request, with this shard's epoch. */
    public PeerReply rejection(PeerRequest<?> request, PeerReply.Reason reason) {
        return new PeerReply.Refused(request.id(), epoch(), reason);
    }

    /** Handles the reply to a request that this shard sent. */
    public void onReply(NodeId from, PeerReply reply) {
        if (!pendingCalls.onReply(from, reply)) {
            recordEvent(Event.LATE_REPLY_IGNORED);
        }
    }

    /** See {@link Quarantine#release}. */
    public void releaseHeldMessages() {
        quarantine.release();
    }

    public void onConnected(NodeId peer) {
        peers.onConnected(peer);
    }

    /** Fails all pending requests to the peer, after its last connection has closed. */
    public void onDisconnected(NodeId peer) {
        peers.onDisconnected(peer);
        quarantine.onDisconnected(peer);
        pendingCalls.onDisconnected(peer);
    }

    public boolean canSendTo(NodeId peer) {
        return peers.isConnected(peer);
    }

    /** Whether the node is connected, and the failure detector considers it alive. */
    public boolean isReachable(NodeId peer) {
        return canSendTo(peer) && node.isReachable(peer);
    }

    public boolean isResponsive(NodeId peer) {
        return peers.availabilityOf(peer).isBetterThan(Availability.UNRESPONSIVE);
    }

    /** See {@link NodePort#routingHealthOf}. */
    public Health healthOf(NodeId member) {
        return node.routingHealthOf(member);
    }

    public boolean areHintsEnabled() {
        return settings.hints().enabled();
    }

    /**
     * Whether writes that the peer may lack without a hint are tracked and repaired at once. Only
     * within a region does that stop when anti-entropy repair is turned off.
     */
    public boolean tracksLagOf(NodeId peer) {
        return settings.repair().enabled() || placement().isInOtherRegion(peer);
    }

    /** Whether the ring lease allows this node to serve strict requests now. */
    public boolean mayServeStrict() {
        return node.mayServeStrict(environment().nanos());
    }

    /** Whether a request of this kind needs no ring lease, or this node has one. */
    public boolean mayServe(Quorum.Kind kind) {
        return !placement.needsLease(kind) || mayServeStrict();
    }

    /** The failure of a request that needs the ring lease that this node lacks. */
    public Failure.NoLease noLease() {
        return new Failure.NoLease(
                self(), node.voters().stream().filter(voter -> !node.isReachable(voter)).toList());
    }

    /**
     * Whether the request should wait for a ring lease. A node that was paused has lost its lease,
     * but gets a new one within a round trip if it reaches a majority of the voters.
     */
    public boolean shouldAwaitLease(Quorum.Kind kind) {
        return !mayServe(kind) && 2 * noLease().unreachableVoters().size() < node.voters().size();
    }

    /**
     * Delays a request for as long as it {@linkplain #shouldAwaitLease should}, but for at most
     * half of its timeout. It counts as in flight meanwhile.
     *
     * @param retry receives the remaining timeout in nanoseconds, once the node has a lease
     */
    public void awaitLease(
            Quorum.Kind kind,
            long timeoutNanos,
            Consumer<? super Failure> onFailure,
            LongConsumer retry) {
        if (requestLimiter.admitOrReject(onFailure)) {
            long deadline = environment().nanos() + timeoutNanos;
            pollLease(
                    kind,
                    deadline - timeoutNanos / 2,
                    requestLimiter.releaseOnCompletion(hasLease -> {
                        if (hasLease) {
                            retry.accept(Math.max(1, deadline - environment().nanos()));
                        } else {
                            recordEvent(Event.LEASE_MISSING);
                            onFailure.accept(noLease());
                        }
                    }));
        }
    }

    private void pollLease(Quorum.Kind kind, long deadline, Consumer<Boolean> listener) {
        long remainingNanos = deadline - environment().nanos();
        if (shouldAwaitLease(kind) && remainingNanos > 0) {
            environment()
                    .schedule(
                            Math.min(METADATA_POLL_NANOS, remainingNanos),
                            () -> pollLease(kind, deadline, listener));
        } else {
            listener.accept(mayServe(kind));
        }
    }

    /**
     * Delays a request until the metadata sets the replica count of strong keys. Before that, a
     * strong request could mistake a minority for a majority.
     *
     * @param onReady receives the remaining timeout in nanoseconds
     */
    public void awaitStrongReplicaCount(
            long timeoutNanos, Consumer<? super Failure> onFailure, LongConsumer onReady) {
        if (rings.metadata().strong().hasReplicaCount()) {
            onReady.accept(timeoutNanos);
        } else if (timeoutNanos <= METADATA_POLL_NANOS) {
            onFailure.accept(
                    new Failure.NotReady(
                            "strong keys are available once the voters have agreed on their replica count"));
        } else {
            long deadline = environment().nanos() + timeoutNanos;
            environment()
                    .schedule(
                            METADATA_POLL_NANOS,
                            () ->
                                    awaitStrongReplicaCount(
                                            Math.max(1, deadline - environment().nanos()),
                                            onFailure,
                                            onReady));
        }
    }

    /** See {@link NodePort#isRollbackCheckDone}. */
    public boolean isRollbackCheckDone() {
        return node.isRollbackCheckDone();
    }

    /** See {@link NodePort#isRollbackCheckConfirmed}. */
    public boolean isRollbackCheckConfirmed() {
        return node.isRollbackCheckConfirmed();
    }

    /** See {@link NodePort#publishOldestHintAge}. */
    public void publishOldestHintAge() {
        node.publishOldestHintAge();
    }

    /** See {@link NodePort#toPurgeTime}. */
    public long toPurgeTime(long wallMillis) {
        return node.toPurgeTime(wallMillis);
    }

    /** See {@link NodePort#recordPurge}. */
    public void recordPurge(long storedAtMillis) {
        node.recordPurge(storedAtMillis);
    }

    public Mailbox mailbox() {
        return dependencies.mailbox();
    }

    /** See {@link NodePort#executeTransactionStep}. The listener is called on another shard. */
    public void executeTransactionStep(StrongRequest request, Consumer<StrongOutcome> listener) {
        node.executeTransactionStep(request, listener);
    }

    /** See {@link NodePort#reloadDiskId}. */
    public void reloadDiskId() {
        node.reloadDiskId();
    }

    /** Fetches the cluster metadata from a member that has a newer ring. */
    public void fetchRing(NodeId from) {
        node.fetchRing(from);
    }

    /**
     * If the peer rejected a request because it has a newer ring, starts fetching that ring and
     * returns true. {@link Operation#onRingChanged} is called when the ring arrives.
     */
    public boolean fetchRingIfNewer(NodeId from, PeerReply.Refused rejection) {
        boolean peerHasNewerRing =
                rejection.reason() == PeerReply.Reason.OTHER_EPOCH
                        && rejection.epoch().compareTo(epoch()) > 0;
        if (peerHasNewerRing) {
            fetchRing(from);
        }
        return peerHasNewerRing;
    }

    /**
     * The size of one of this shard's caches or tables. It is reduced where many shards share a
     * small heap.
     */
    public int scaleToShardMemory(int fullSize) {
        double fraction =
                (double) recordMemory.maxBytesPerShard() / SHARD_MEMORY_FOR_FULL_CACHES_BYTES;
        return (int) (fullSize * Math.clamp(fraction, 1.0 / MAX_CACHE_SIZE_DIVISOR, 1));
    }

    /** Whether every member understands receipts, finished writes and observations. */
    public boolean storesReceipts() {
        return rings().metadata().supports(ClusterVersion.V0_11);
    }
}
