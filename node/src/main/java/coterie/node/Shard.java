package coterie.node;

import coterie.cluster.environment.Event;
import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.message.FeedPeerRequest;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.message.PeerRequest.ListPartitions;
import coterie.cluster.message.PeerRequest.ReadRange;
import coterie.cluster.message.PeerRequest.ReportRequest;
import coterie.cluster.message.RegisterRequest;
import coterie.cluster.message.RepairRequest;
import coterie.cluster.message.TransferStatus;
import coterie.cluster.message.WriteRequest;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.shard.ExpiryLoop;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.shard.TreeRebuilder;
import coterie.cluster.status.Lag;
import coterie.cluster.status.ReclaimKind;
import coterie.cluster.status.StrongStatus;
import coterie.features.feed.FeedIndexer;
import coterie.features.feed.FeedReplica;
import coterie.features.scan.KeyListings;
import coterie.features.scan.ScanCoordinator;
import coterie.features.staleness.ReadCheckLog;
import coterie.features.staleness.ReadChecker;
import coterie.features.strong.StrongShard;
import coterie.node.report.MemberReportService;
import coterie.replication.RepairResponder;
import coterie.replication.hint.DroppedHintRepair;
import coterie.replication.hint.HintDelivery;
import coterie.replication.purge.TombstoneCollector;
import coterie.replication.quorum.Coordinator;
import coterie.replication.repair.AntiEntropy;
import coterie.replication.repair.MissedChangeRepair;
import coterie.replication.repair.OrdinaryLag;
import coterie.replication.repair.RepairContext;
import coterie.replication.repair.ReplicaCountRaiser;
import coterie.replication.repair.Scrub;
import coterie.replication.replica.CorruptRecords;
import coterie.replication.replica.PrunedContextEntries;
import coterie.replication.replica.Replica;
import coterie.replication.transfer.Transfers;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.ShardMap;
import coterie.storage.memory.BatchingMailbox;
import coterie.storage.scan.ShardTable;
import java.util.List;
import java.util.function.Consumer;

/**
 * One shard of a node. It creates the components that serve the shard's partitions, and dispatches
 * each message to the right one.
 *
 * <p>It runs only on its mailbox and shares no mutable state with other shards, so it needs no
 * locks.
 */
public final class Shard {

    private final ShardDependencies dependencies;
    private final ShardContext context;
    private final Replica replica;
    private final ReadChecker readChecker;
    private final Coordinator coordinator;
    private final BatchingMailbox<Runnable> keyRequests;
    private final StrongShard strongShard;
    private final EpochFilter epochFilter;
    private final HintDelivery hintDelivery;
    private final AntiEntropy antiEntropy;
    private final OrdinaryLag ordinaryLag;
    private final ReplicaCountRaiser replicaCountRaiser;
    private final MissedChangeRepair missedChangeRepair;
    private final TombstoneCollector tombstoneCollector;
    private final RepairResponder repairResponder;
    private final Scrub scrub;
    private final CorruptRecords corruptRecords;
    private final List<PartitionId> partitions;
    private final int shardCount;
    private final ExpiryLoop expiry;
    private final Transfers transfers;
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
        dependencies.engine().setRegionCount(context.rings().readRing().regions().size());
        DroppedHintRepair droppedHintRepair = new DroppedHintRepair(context);
        this.partitions = partitions;
        this.shardCount = shardCount;
        this.corruptRecords = new CorruptRecords(context, droppedHintRepair);
        PrunedContextEntries prunedEntries = new PrunedContextEntries();
        this.replica = new Replica(context, corruptRecords, new ShardMap(shardCount));
        this.readChecker = new ReadChecker(context, replica);
        this.coordinator = new Coordinator(context, replica, prunedEntries, readChecker);
        this.keyRequests =
                new BatchingMailbox<>(dependencies.mailbox()::post, coordinator::startTogether);
        this.strongShard = new StrongShard(context, partitions);
        this.epochFilter = new EpochFilter(context, coordinator, this::serve);
        this.hintDelivery = new HintDelivery(context);

        RepairContext repair =
                new RepairContext(
                        context, corruptRecords, new TreeRebuilder(context, ShardTable.RECORDS));
        this.antiEntropy = new AntiEntropy(repair, droppedHintRepair, partitions);
        this.ordinaryLag = new OrdinaryLag(context, antiEntropy);
        this.replicaCountRaiser = new ReplicaCountRaiser(repair, antiEntropy, partitions);
        this.missedChangeRepair = new MissedChangeRepair(context, antiEntropy, partitions);
        this.tombstoneCollector =
                new TombstoneCollector(context, antiEntropy, prunedEntries, partitions);
        this.repairResponder = new RepairResponder(repair, antiEntropy, tombstoneCollector);
        this.scrub =
                new Scrub(
                        context,
                        corruptRecords,
                        strongShard::repairCorruptRegister,
                        strongShard.lostRegisters());
        this.expiry = ExpiryLoop.forOrdinaryKeys(context);
        this.transfers = new Transfers(repair, partitions);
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
        hintDelivery.start();
        antiEntropy.start();
        ordinaryLag.requireComparison();
        replicaCountRaiser.reconcile();
        missedChangeRepair.reconcile();
        tombstoneCollector.start();
        scrub.start();
        transfers.start();
        expiry.start();
        indexer.reconcile();
    }

    /**
     * Makes the shard's components and in-flight requests use this metadata from now on.
     *
     * @param metadata must not be older than the current metadata
     */
    public void adopt(ClusterMetadata metadata) {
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
            context.engine().setRegionCount(context.rings().readRing().regions().size());
            antiEntropy.onRingChanged();
            ordinaryLag.requireComparison();
            tombstoneCollector.onRingChanged();
            transfers.onRingChanged();
            context.activeOperations().onRingChanged();
            epochFilter.onRingChanged();
            hintDelivery.onRingChanged();
        }
        if (before.needsMigration()) {
            corruptRecords.searchForOldLostKeys(partitions);
        }
        context.trust().onMetadataChanged(before);
        readChecker.log().onMetadataChanged(before, metadata);
        replicaCountRaiser.reconcile();
        missedChangeRepair.reconcile();
        indexer.reconcile();
    }

    /** Serves, delays or rejects another node's request, depending on its epoch. */
    public void receive(NodeId from, PeerRequest<?> request) {
        epochFilter.admit(from, request);
    }

    /** Serves another node's request without checking its epoch. */
    public void serve(NodeId from, PeerRequest<?> request) {
        switch (request) {
            case PeerRequest.Read read -> replica.read(from, read);
            case WriteRequest.Replicate replicate -> replica.storeReplicatedWrite(from, replicate);
            case WriteRequest.ReplicatePatch patch -> replica.storeReplicatedWrite(from, patch);
            case WriteRequest.ReplicateGroup group -> replica.storeReplicatedWrites(from, group);
            case WriteRequest.ReplicateDelta delta -> replica.storeReplicatedWrite(from, delta);
            case WriteRequest.DeliverHint hintRequest -> {
                ordinaryLag.onHintReceived(from, hintRequest);
                replica.storeHandedOffRecord(from, hintRequest);
            }
            case WriteRequest.ForwardWrite write -> coordinator.onForwardedWrite(from, write);
            case ListPartitions list when list.isStrong() ->
                    strongShard.serve(from, list, shardCount);
            case ListPartitions list ->
                    new KeyListings(context, list, shardCount)
                            .serve(reply -> context.reply(from, reply));
            case ReadRange range when range.fetch().isStrong() -> strongShard.serve(from, range);
            case ReadRange range -> replica.serveRangeRead(from, range);
            case PeerRequest.Probe probe ->
                    context.reply(from, new PeerReply.Ack(probe.id(), context.epoch()));
            case PeerRequest.AcceptLoss accept -> acceptLoss(from, accept);
            case PeerRequest.IsCopied query ->
                    context.reply(
                            from,
                            new PeerReply.Copied(
                                    query.id(),
                                    context.epoch(),
                                    shardCount,
                                    replicaCountRaiser.isCopied(query)));
            case ReportRequest report -> reporting.serve(from, report);
            case FeedPeerRequest<?> feed -> feeds.serve(from, feed);
            case RegisterRequest<?> register -> strongShard.serve(from, register);
            case RepairRequest<?> repair -> repairResponder.serve(from, repair);
        }
    }

    private void acceptLoss(NodeId from, PeerRequest.AcceptLoss request) {
        StrongStatus strong = strongShard.status();
        PeerReply reply =
                new PeerReply.LossAccepted(
                        request.id(),
                        context.epoch(),
                        shardCount,
                        corruptRecords.losses().count() > 0,
                        strong.lostPartitions() > 0 || strongShard.lostRegisters().count() > 0,
                        strong.learningPartitions() > 0 || strong.unrepairedKeys() > 0);
        // A drop deletes the lost keys that it can list.
        if (request.bucket() == null) {
            corruptRecords.acceptLoss();
        }
        // A report of a lost range that is still in flight would undo the acceptance.
        context.reply(
                from,
                context.trust().hasUnreportedLoss()
                        ? new PeerReply.Refused(
                                request.id(), context.epoch(), PeerReply.Reason.DATA_LOST)
                        : reply);
    }

    /** Handles the reply to a request that this shard sent. */
    public void receive(NodeId from, PeerReply reply) {
        if (!context.pendingCalls().onReply(from, reply)) {
            context.recordEvent(Event.LATE_REPLY_IGNORED);
        }
    }

    void onConnected(NodeId peer) {
        context.onConnected(peer);
        onMemberReachable(peer);
    }

    void onMemberReachable(NodeId member) {
        if (awaitsMigration()) {
            return;
        }
        hintDelivery.onPeerReachable(member);
        antiEntropy.onPeerReachable();
        ordinaryLag.onMemberReachable(member);
        strongShard.onMemberReachable(member);
    }

    OrdinaryLag ordinaryLag() {
        return ordinaryLag;
    }

    void reportLag(Consumer<Lag> lags) {
        ordinaryLag.report(lags);

        strongShard.reportLag(lags);
    }

    void startRepairRound(int round) {
        if (!awaitsMigration()) {
            antiEntropy.startRound(round);
            strongShard.startRepairRound();
        }
    }

    public void onDisconnected(NodeId peer) {
        context.onDisconnected(peer);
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

    public ShardContext context() {
        return context;
    }

    ScanCoordinator scans() {
        return new ScanCoordinator(context, replica);
    }

    public Coordinator coordinator() {
        return coordinator;
    }

    ReadCheckLog readChecks() {
        return readChecker.log();
    }

    StrongShard strongShard() {
        return strongShard;
    }

    public AntiEntropy antiEntropy() {
        return antiEntropy;
    }

    public TombstoneCollector tombstoneCollector() {
        return tombstoneCollector;
    }

    ReplicaCountRaiser replicaCountRaiser() {
        return replicaCountRaiser;
    }

    MemberReportService reporting() {
        return reporting;
    }

    long overdueMillis(ReclaimKind kind) {
        return switch (kind) {
            case TOMBSTONES -> tombstoneCollector.overdueMillis();
            case EXPIRY -> expiry.overdueMillis();
            case FOLDS -> tombstoneCollector.overdueFoldMillis();
            case STRONG_TOMBSTONES -> strongShard.overdueTombstoneMillis();
            case STRONG_EXPIRY -> strongShard.overdueExpiryMillis();
        };
    }

    long waitingStrongTombstones() {
        return strongShard.waitingTombstones();
    }

    Scrub scrub() {
        return scrub;
    }

    /**
     * The progress in fetching and handing over partitions, including strong keys. Callable from
     * any thread.
     */
    TransferStatus transferStatus() {
        TransferStatus status = transfers.status();
        // Adds the partitions whose strong keys are not fetched yet.
        return status.plusFetches(strongShard.status().learningPartitions());
    }

    /** The component that fetches and hands over partitions during a ring change. */
    Transfers transfers() {
        return transfers;
    }
}
