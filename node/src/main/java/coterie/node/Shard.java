package coterie.node;

import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.message.TransferStatus;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.status.Lag;
import coterie.cluster.status.ReclaimKind;
import coterie.features.feed.FeedIndexer;
import coterie.features.feed.FeedPeerRequest;
import coterie.features.feed.FeedReplica;
import coterie.features.scan.KeyListings;
import coterie.features.scan.ListPartitions;
import coterie.features.scan.ListRegisters;
import coterie.features.scan.RangeReplica;
import coterie.features.scan.ReadRange;
import coterie.features.scan.ScanCoordinator;
import coterie.features.staleness.ReadCheckLog;
import coterie.features.staleness.ReadChecker;
import coterie.features.strong.StrongShard;
import coterie.features.strong.register.RegisterRequest;
import coterie.node.report.MemberReportService;
import coterie.node.report.ReportRequest;
import coterie.replication.EpochFilter;
import coterie.replication.OrdinaryShard;
import coterie.replication.quorum.Coordinator;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.memory.BatchingMailbox;
import java.util.List;
import java.util.function.Consumer;

/**
 * One shard of a node. It joins the Dynamo core and the features for the shard's partitions, and
 * passes each request to its protocol.
 *
 * <p>It runs only on its mailbox and shares no mutable state with other shards, so it needs no
 * locks.
 */
final class Shard {

    private final ShardDependencies dependencies;
    private final ShardContext context;
    private final BatchingMailbox<Runnable> keyRequests;
    private final ReadCheckLog readChecks;
    private final OrdinaryShard ordinaryShard;
    private final StrongShard strongShard;
    private final EpochFilter epochFilter;
    private final int shardCount;
    private final MemberReportService reporting;
    private final FeedReplica feeds;
    private final FeedIndexer indexer;

    /**
     * @param context the services that all of the shard's components share
     * @param partitions the partitions assigned to the shard
     * @param shardCount the node's number of shards
     */
    Shard(
            ShardDependencies dependencies,
            ShardContext context,
            List<PartitionId> partitions,
            int shardCount) {
        this.dependencies = dependencies;
        this.context = context;
        this.shardCount = shardCount;
        ReadCheckLog log = new ReadCheckLog(context.environment()::nanos);
        this.readChecks = log;
        this.strongShard = new StrongShard(context, partitions);
        this.ordinaryShard =
                new OrdinaryShard(
                        context,
                        partitions,
                        shardCount,
                        replica -> new ReadChecker(context, replica, log),
                        strongShard);
        Coordinator coordinator = ordinaryShard.coordinator();
        this.keyRequests =
                new BatchingMailbox<>(dependencies.mailbox()::post, coordinator::startTogether);
        this.epochFilter = new EpochFilter(context, coordinator, this::serve);
        this.reporting = new MemberReportService(context, dependencies.mailbox());
        this.feeds = new FeedReplica(context, strongShard, partitions, shardCount);
        this.indexer = new FeedIndexer(context);
    }

    /** Starts the shard's background tasks, or leaves that to the end of the migration. */
    void start() {
        if (!awaitsMigration()) {
            startTasks();
        }
    }

    /** See {@link Node#awaitsMigration}. */
    boolean awaitsMigration() {
        return context.rings().metadata().needsMigration();
    }

    private void startTasks() {
        context.pauses().start();
        strongShard.start();
        ordinaryShard.start();
        indexer.reconcile();
    }

    /**
     * Makes the shard's components and in-flight requests use this metadata from now on.
     *
     * @param metadata must not be older than the current metadata
     */
    void adopt(ClusterMetadata metadata) {
        if (metadata.needsMigration()) {
            return;
        }
        if (awaitsMigration()) {
            startTasks();
        }
        ClusterMetadata before = context.rings().metadata();
        if (!context.rings().adopt(metadata)) {
            strongShard.onMetadataChanged();
        } else {
            // Must run before anything can report that fetching is complete.
            strongShard.onRingChanged();
            ordinaryShard.onRingChanged();
            epochFilter.onRingChanged();
        }
        ordinaryShard.onMetadataChanged(before);
        readChecks.onMetadataChanged(before, metadata);
        indexer.reconcile();
    }

    /** Serves, delays or rejects another node's request, depending on its epoch. */
    void receive(NodeId from, PeerRequest<?> request) {
        epochFilter.admit(from, request);
    }

    /** Serves another node's request without checking its epoch. */
    void serve(NodeId from, PeerRequest<?> request) {
        switch (request) {
            case ListPartitions list when list.isStrong() ->
                    strongShard.serve(from, list, shardCount);
            case ListPartitions list ->
                    new KeyListings(context, list, shardCount)
                            .serve(reply -> context.reply(from, reply));
            case ListRegisters list -> strongShard.serve(from, list);
            case ReadRange range when range.fetch().isStrong() -> strongShard.serve(from, range);
            case ReadRange range -> new RangeReplica(context).serve(from, range);
            case ReportRequest report -> reporting.serve(from, report);
            case FeedPeerRequest<?> feed -> feeds.serve(from, feed);
            case RegisterRequest<?> register -> strongShard.serve(from, register);
            default -> ordinaryShard.serve(from, request);
        }
    }

    void onConnected(NodeId peer) {
        context.onConnected(peer);
        onMemberReachable(peer);
    }

    void onMemberReachable(NodeId member) {
        if (!awaitsMigration()) {
            ordinaryShard.onMemberReachable(member);
            strongShard.onMemberReachable(member);
        }
    }

    void reportLag(Consumer<Lag> lags) {
        ordinaryShard.lag().report(lags);
        strongShard.reportLag(lags);
    }

    void startRepairRound(int round) {
        if (!awaitsMigration()) {
            ordinaryShard.antiEntropy().startRound(round);
            strongShard.startRepairRound();
        }
    }

    /**
     * Starts a request for an ordinary key together with those that arrive beside it. Thread-safe.
     */
    void postKeyRequest(Runnable request) {
        keyRequests.post(request);
    }

    /** Runs the task on this shard's mailbox. */
    void post(Runnable task) {
        dependencies.mailbox().post(task);
    }

    ShardContext context() {
        return context;
    }

    ScanCoordinator scans() {
        return new ScanCoordinator(context, ordinaryShard.replica());
    }

    ReadCheckLog readChecks() {
        return readChecks;
    }

    OrdinaryShard ordinaryShard() {
        return ordinaryShard;
    }

    StrongShard strongShard() {
        return strongShard;
    }

    MemberReportService reporting() {
        return reporting;
    }

    long overdueMillis(ReclaimKind kind) {
        return switch (kind) {
            case TOMBSTONES -> ordinaryShard.tombstoneCollector().overdueMillis();
            case EXPIRY -> ordinaryShard.expiry().overdueMillis();
            case FOLDS -> ordinaryShard.tombstoneCollector().overdueFoldMillis();
            case STRONG_TOMBSTONES -> strongShard.overdueTombstoneMillis();
            case STRONG_EXPIRY -> strongShard.overdueExpiryMillis();
        };
    }

    long waitingStrongTombstones() {
        return strongShard.waitingTombstones();
    }

    /**
     * The progress in fetching and handing over partitions, including strong keys. Callable from
     * any thread.
     */
    TransferStatus transferStatus() {
        TransferStatus status = ordinaryShard.transfers().status();
        // Adds the partitions whose strong keys are not fetched yet.
        return status.plusFetches(strongShard.status().learningPartitions());
    }
}
