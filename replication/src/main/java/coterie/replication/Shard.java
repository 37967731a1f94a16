package coterie.replication;

import coterie.replication.feed.FeedIndexer;
import coterie.replication.feed.FeedReplica;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.quorum.Coordinator;
import coterie.replication.quorum.replica.Completeness;
import coterie.replication.quorum.replica.PrunedContextEntries;
import coterie.replication.quorum.replica.Replica;
import coterie.replication.repair.AntiEntropy;
import coterie.replication.repair.RepairContext;
import coterie.replication.repair.RepairResponder;
import coterie.replication.repair.Scrub;
import coterie.replication.repair.TombstoneCollector;
import coterie.replication.repair.TreeRebuild;
import coterie.replication.repair.hint.DroppedHintRepair;
import coterie.replication.repair.hint.HintDelivery;
import coterie.replication.repair.transfer.Transfers;
import coterie.replication.report.Reporting;
import coterie.replication.shard.Event;
import coterie.replication.shard.ExpiryLoop;
import coterie.replication.shard.ShardContext;
import coterie.replication.shard.ShardParts;
import coterie.replication.strong.StrongShard;
import coterie.replication.transport.message.FeedPeerRequest;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.PeerRequest.ReadRange;
import coterie.replication.transport.message.PeerRequest.ReportRequest;
import coterie.replication.transport.message.RegisterRequest;
import coterie.replication.transport.message.RepairRequest;
import coterie.replication.transport.message.TransferStatus;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import java.util.List;

/**
 * One shard of a node. It creates the roles that serve the shard's partitions, and dispatches each
 * message to its role.
 *
 * <p>It runs only on its mailbox and shares no mutable state with other shards, so it needs no
 * locks.
 */
public final class Shard {

    private final ShardParts parts;
    private final ShardContext context;
    private final Replica replica;
    private final Coordinator coordinator;
    private final StrongShard strong;
    private final EpochFilter fence;
    private final HintDelivery hintDelivery;
    private final AntiEntropy antiEntropy;
    private final TombstoneCollector tombstones;
    private final RepairResponder partner;
    private final Scrub scrub;
    private final ExpiryLoop expiry;
    private final Transfers transfers;
    private final Reporting reporting;
    private final FeedReplica feeds;
    private final FeedIndexer indexer;

    /**
     * @param context what all its roles may know
     * @param partitions those that the shard has
     * @param shards the number of shards of the node
     */
    Shard(ShardParts parts, ShardContext context, List<PartitionId> partitions, int shards) {
        this.parts = parts;
        this.context = context;
        DroppedHintRepair missedHints = new DroppedHintRepair(context);
        Completeness completeness = new Completeness(context, missedHints);
        PrunedContextEntries forgotten = new PrunedContextEntries();
        this.replica = new Replica(context, completeness);
        this.coordinator = new Coordinator(context, replica, forgotten);
        this.strong = new StrongShard(context, partitions);
        this.fence = new EpochFilter(context, coordinator, this::serve);
        this.hintDelivery = new HintDelivery(context);

        RepairContext repair = new RepairContext(context, completeness, new TreeRebuild(context));
        this.antiEntropy = new AntiEntropy(repair, missedHints, partitions);
        this.tombstones = new TombstoneCollector(context, antiEntropy, forgotten, partitions);
        this.partner = new RepairResponder(repair, antiEntropy, tombstones);
        this.scrub = new Scrub(context, completeness, partitions);
        this.expiry = ExpiryLoop.ofRecords(context);
        this.transfers = new Transfers(repair, partitions);
        this.reporting = new Reporting(context, parts.mailbox());
        this.feeds = new FeedReplica(context, completeness, strong, partitions, shards);
        this.indexer = new FeedIndexer(context);
    }

    /** Begins what it does of its own accord. */
    void start() {
        strong.start();
        hintDelivery.start();
        antiEntropy.start();
        tombstones.start();
        scrub.start();
        transfers.start();
        expiry.startIfSupported();
        indexer.reconcile();
    }

    /**
     * From now on this shard goes by this: its roles, and the requests that are in progress, too.
     *
     * @param next no older than what it went by
     */
    public void adopt(ClusterMetadata next) {
        if (!context.rings().adopt(next)) {
            strong.agreed();
        } else {
            strong.ringChanged(); // before others may say that all is fetched
            antiEntropy.ringChanged();
            tombstones.ringChanged();
            transfers.ringChanged();
            context.inProgress().ringChanged();
            fence.ringChanged();
            hintDelivery.ringChanged();
        }
        expiry.startIfSupported();
        indexer.reconcile();
    }

    /** Takes another node's request: serves it, now or later, or rejects it. */
    public void take(NodeId from, PeerRequest<?> request) {
        fence.admit(from, request);
    }

    /** Serves another node's request, by whatever ring it comes. */
    public void serve(NodeId from, PeerRequest<?> request) {
        switch (request) {
            case PeerRequest.Read read -> replica.read(from, read);
            case WriteRequest.Replicate replicate -> replica.replicate(from, replicate);
            case WriteRequest.ReplicateDelta delta -> replica.replicate(from, delta);
            case WriteRequest.Deliver deliver -> replica.deliver(from, deliver);
            case WriteRequest.ForwardWrite write -> coordinator.forwarded(from, write);
            case PeerRequest.ListKeys list -> replica.list(from, list);
            case ReadRange range when range.fetch().isStrong() -> strong.serve(from, range);
            case ReadRange range -> replica.range(from, range);
            case PeerRequest.Probe probe ->
                    context.reply(from, new PeerReply.Present(probe.id(), context.epoch()));
            case ReportRequest report -> reporting.serve(from, report);
            case FeedPeerRequest<?> feed -> feeds.serve(from, feed);
            case RegisterRequest<?> register -> strong.serve(from, register);
            case RepairRequest<?> repair -> partner.serve(from, repair);
        }
    }

    /** Takes the reply to a request of this shard. */
    public void take(NodeId from, PeerReply reply) {
        if (!context.calls().answered(from, reply)) {
            context.happened(Event.LATE_REPLY_IGNORED);
        }
    }

    void connected(NodeId peer) {
        context.connected(peer);
        back(peer);
    }

    /** The node can reach the member again. */
    void back(NodeId member) {
        hintDelivery.back(member);
        antiEntropy.back();
        strong.back();
    }

    /** A round of anti-entropy begins. */
    void startRound(int round) {
        antiEntropy.startRound(round);
        strong.startRound();
    }

    public void disconnected(NodeId peer) {
        context.disconnected(peer);
    }

    /** Runs the task in this shard. */
    void post(Runnable task) {
        parts.mailbox().post(task);
    }

    public ShardContext context() {
        return context;
    }

    public Coordinator coordinator() {
        return coordinator;
    }

    StrongShard strong() {
        return strong;
    }

    public AntiEntropy antiEntropy() {
        return antiEntropy;
    }

    public TombstoneCollector tombstones() {
        return tombstones;
    }

    Reporting reporting() {
        return reporting;
    }

    long overdueExpiryMillis() {
        return Math.max(expiry.overdueMillis(), strong.overdueExpiryMillis());
    }

    Scrub scrub() {
        return scrub;
    }

    /** How far it is with all that it has to fetch and to hand over; from any thread. */
    TransferStatus progress() {
        TransferStatus status = transfers.status();
        return status.plusFetches(strong.status().learningPartitions());
    }

    /** What this shard has to fetch and to hand over while the ring changes. */
    Transfers transfers() {
        return transfers;
    }
}
