package coterie.replication;

import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.shard.ExpiryLoop;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.shard.TreeRebuilder;
import coterie.cluster.status.StrongStatus;
import coterie.replication.hint.HintDelivery;
import coterie.replication.purge.TombstoneCollector;
import coterie.replication.quorum.Coordinator;
import coterie.replication.quorum.RequestObserver;
import coterie.replication.repair.AcceptLoss;
import coterie.replication.repair.AntiEntropy;
import coterie.replication.repair.DroppedHintRepair;
import coterie.replication.repair.IsCopied;
import coterie.replication.repair.MissedChangeRepair;
import coterie.replication.repair.OrdinaryLag;
import coterie.replication.repair.RepairContext;
import coterie.replication.repair.RepairRequest;
import coterie.replication.repair.ReplicaCountRaiser;
import coterie.replication.repair.Scrub;
import coterie.replication.replica.CorruptRecords;
import coterie.replication.replica.PrunedContextEntries;
import coterie.replication.replica.Replica;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest;
import coterie.replication.transfer.Transfers;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.ShardMap;
import coterie.storage.scan.ShardTable;
import java.util.List;
import java.util.function.Function;

/**
 * The entry point of the Dynamo core. It creates the components that serve the ordinary keys of one
 * shard, and passes messages and events to them. Used only on the shard's mailbox.
 */
public final class OrdinaryShard {

    private final ShardContext context;
    private final List<PartitionId> partitions;
    private final int shardCount;
    private final StrongKeyDamage strongKeys;
    private final CorruptRecords corruptRecords;
    private final Replica replica;
    private final Coordinator coordinator;
    private final HintDelivery hintDelivery;
    private final AntiEntropy antiEntropy;
    private final OrdinaryLag lag;
    private final ReplicaCountRaiser replicaCountRaiser;
    private final MissedChangeRepair missedChangeRepair;
    private final TombstoneCollector tombstoneCollector;
    private final RepairResponder repairResponder;
    private final Scrub scrub;
    private final ExpiryLoop expiry;
    private final Transfers transfers;

    /**
     * @param shardCount the node's number of shards
     * @param observerFactory creates the observer of clients' requests, given the local replica
     */
    public OrdinaryShard(
            ShardContext context,
            List<PartitionId> partitions,
            int shardCount,
            Function<Replica, RequestObserver> observerFactory,
            StrongKeyDamage strongKeys) {
        this.strongKeys = strongKeys;
        this.context = context;
        this.partitions = partitions;
        this.shardCount = shardCount;
        context.engine().setRegionCount(context.rings().readRing().regions().size());
        DroppedHintRepair droppedHintRepair = new DroppedHintRepair(context);
        this.corruptRecords = new CorruptRecords(context, droppedHintRepair::onCorruptRecord);
        PrunedContextEntries prunedEntries = new PrunedContextEntries();
        this.replica = new Replica(context, corruptRecords, new ShardMap(shardCount));
        this.coordinator =
                new Coordinator(context, replica, prunedEntries, observerFactory.apply(replica));
        this.hintDelivery = new HintDelivery(context);

        RepairContext repair =
                new RepairContext(
                        context, corruptRecords, new TreeRebuilder(context, ShardTable.RECORDS));
        this.antiEntropy = new AntiEntropy(repair, droppedHintRepair, partitions);
        this.lag = new OrdinaryLag(context, antiEntropy);
        this.replicaCountRaiser = new ReplicaCountRaiser(repair, antiEntropy, partitions);
        this.missedChangeRepair = new MissedChangeRepair(context, antiEntropy, partitions);
        this.tombstoneCollector =
                new TombstoneCollector(context, antiEntropy, prunedEntries, partitions);
        this.repairResponder = new RepairResponder(repair, antiEntropy, tombstoneCollector);
        this.scrub =
                new Scrub(
                        context,
                        corruptRecords,
                        strongKeys::repairCorruptRegister,
                        strongKeys.lostRegisters());
        this.expiry = ExpiryLoop.forOrdinaryKeys(context);
        this.transfers = new Transfers(repair, partitions);
    }

    /** Starts the background tasks. */
    public void start() {
        hintDelivery.start();
        antiEntropy.start();
        lag.requireComparison();
        replicaCountRaiser.reconcile();
        missedChangeRepair.reconcile();
        tombstoneCollector.start();
        scrub.start();
        transfers.start();
        expiry.start();
    }

    /** Serves another node's request without checking its epoch. */
    public void serve(NodeId from, PeerRequest<?> request) {
        switch (request) {
            case ReplicaRead read -> replica.read(from, read);
            case WriteRequest<?> write -> serveWrite(from, write);
            case RepairRequest<?> repair -> repairResponder.serve(from, repair);
            case AcceptLoss accept -> acceptLoss(from, accept);
            case IsCopied query ->
                    context.reply(
                            from,
                            new IsCopied.Copied(
                                    query.id(),
                                    context.epoch(),
                                    shardCount,
                                    replicaCountRaiser.isCopied(query)));
            case PeerRequest.Probe probe ->
                    context.reply(from, new PeerReply.Ack(probe.id(), context.epoch()));
            default -> throw new IllegalStateException("no handler for " + request.getClass());
        }
    }

    private void serveWrite(NodeId from, WriteRequest<?> request) {
        switch (request) {
            case WriteRequest.Replicate replicate -> replica.storeReplicatedWrite(from, replicate);
            case WriteRequest.ReplicatePatch patch -> replica.storeReplicatedWrite(from, patch);
            case WriteRequest.ReplicateGroup group -> replica.storeReplicatedWrites(from, group);
            case WriteRequest.ReplicateDelta delta -> replica.storeReplicatedWrite(from, delta);
            case WriteRequest.DeliverHint hint -> {
                lag.onHintReceived(from, hint);
                replica.storeHandedOffRecord(from, hint);
            }
            case WriteRequest.ForwardWrite write -> coordinator.onForwardedWrite(from, write);
        }
    }

    private void acceptLoss(NodeId from, AcceptLoss request) {
        StrongStatus strong = strongKeys.status();
        PeerReply reply =
                new AcceptLoss.LossAccepted(
                        request.id(),
                        context.epoch(),
                        shardCount,
                        corruptRecords.losses().count() > 0,
                        strong.lostPartitions() > 0 || strongKeys.lostRegisters().count() > 0,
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

    /** Called once the context has a new epoch, and before {@link #onMetadataChanged}. */
    public void onRingChanged() {
        context.engine().setRegionCount(context.rings().readRing().regions().size());
        antiEntropy.onRingChanged();
        lag.requireComparison();
        tombstoneCollector.onRingChanged();
        transfers.onRingChanged();
        context.activeOperations().onRingChanged();
        hintDelivery.onRingChanged();
    }

    /** Called after every change of the context's metadata. */
    public void onMetadataChanged(ClusterMetadata before) {
        if (before.needsMigration()) {
            corruptRecords.searchForOldLostKeys(partitions);
        }
        context.trust().onMetadataChanged(before);
        replicaCountRaiser.reconcile();
        missedChangeRepair.reconcile();
    }

    public void onMemberReachable(NodeId member) {
        hintDelivery.onPeerReachable(member);
        antiEntropy.onPeerReachable();
        lag.onMemberReachable(member);
    }

    public ShardContext context() {
        return context;
    }

    public Coordinator coordinator() {
        return coordinator;
    }

    public Replica replica() {
        return replica;
    }

    public AntiEntropy antiEntropy() {
        return antiEntropy;
    }

    public OrdinaryLag lag() {
        return lag;
    }

    public ReplicaCountRaiser replicaCountRaiser() {
        return replicaCountRaiser;
    }

    public TombstoneCollector tombstoneCollector() {
        return tombstoneCollector;
    }

    public Scrub scrub() {
        return scrub;
    }

    public ExpiryLoop expiry() {
        return expiry;
    }

    public Transfers transfers() {
        return transfers;
    }
}
