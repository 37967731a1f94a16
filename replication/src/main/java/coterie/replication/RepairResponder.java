package coterie.replication;

import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.shard.ShardContext;
import coterie.replication.purge.TombstoneCollector;
import coterie.replication.repair.AntiEntropy;
import coterie.replication.repair.LeafComparison;
import coterie.replication.repair.RepairContext;
import coterie.replication.repair.RepairReply;
import coterie.replication.repair.RepairRequest;
import coterie.replication.repair.TransferSource;
import coterie.ring.HashRange;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.Scan;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.Purge;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * Serves a peer's anti-entropy requests. It rejects and counts invalid ones: those from another
 * epoch, for a partition of which either node is not a replica in any active ring, for a tree that
 * the two do not share, or for tree nodes and leaves that do not exist in this cluster.
 */
public final class RepairResponder {

    /** The maximum number of concurrent peer requests to recompute leaves. */
    public static final int MAX_CONCURRENT_REHASHES = 4;

    private final RepairContext repairContext;
    private final ShardContext shard;
    private final TreeShape shape;
    private final AntiEntropy antiEntropy;
    private final TombstoneCollector tombstoneCollector;
    private final TransferSource transferSource;
    private int activeRehashes;

    public RepairResponder(
            RepairContext repairContext,
            AntiEntropy antiEntropy,
            TombstoneCollector tombstoneCollector) {
        this.repairContext = repairContext;
        this.shard = repairContext.shard();
        this.shape = repairContext.treeShape();
        this.antiEntropy = antiEntropy;
        this.tombstoneCollector = tombstoneCollector;
        this.transferSource = new TransferSource(shard, repairContext.corruptRecords());
    }

    public void serve(NodeId from, RepairRequest<?> request) {
        Reason rejection = rejectionReason(from, request);
        if (rejection != null) {
            reject(from, request, rejection);
            return;
        }
        switch (request) {
            case RepairRequest.TreeNode node -> serveTreeNode(from, node);
            case RepairRequest.Segments segments -> serveSegments(from, segments);
            case RepairRequest.LeafVersions leaves -> serveLeafVersions(from, leaves);
            case RepairRequest.RehashLeaves leaves -> serveRehash(from, leaves);
            case RepairRequest.CollectTombstones collect ->
                    tombstoneCollector.serve(collect, reply -> shard.reply(from, reply));
            case RepairRequest.FoldTotals fold ->
                    tombstoneCollector
                            .counterCompactor()
                            .serve(fold, reply -> shard.reply(from, reply));

            case RepairRequest.VerifiedWithAll query -> {
                boolean allVerified =
                        antiEntropy.isVerifiedWithAll(query.partition(), query.withinMillis());
                shard.reply(from, new RepairReply.Verified(query.id(), shard.epoch(), allVerified));
            }
            case RepairRequest.FetchRecords fetch -> transferSource.serveFetch(from, fetch);
            case RepairRequest.FindMissing find -> transferSource.serveFindMissing(from, find);
        }
    }

    private void reject(NodeId from, RepairRequest<?> request, Reason reason) {
        shard.recordEvent(Event.REPAIR_REQUEST_REJECTED);
        shard.reply(from, new PeerReply.Refused(request.id(), shard.epoch(), reason));
    }

    private @Nullable Reason rejectionReason(NodeId from, RepairRequest<?> request) {
        if (!request.epoch().equals(shard.epoch())) {
            return Reason.OTHER_EPOCH;
        }
        if (request.partition().value() >= shape.partitioner().partitions()) {
            return Reason.MISDIRECTED;
        }
        if (!shard.trust().mayBeCompared(request.partition())) {
            return Reason.NOT_READY;
        }
        if (request instanceof RepairRequest.TreeNode
                && repairContext.corruptRecords().mayHideLostKeys(request.partition())) {
            return Reason.DATA_LOST;
        }
        return isValid(from, request) ? null : Reason.MISDIRECTED;
    }

    private boolean isValid(NodeId from, RepairRequest<?> request) {
        SortedSet<Integer> sharedReplicaCounts =
                shard.placement().sharedMinReplicaCounts(request.partition(), from);
        return switch (request) {
            case RepairRequest.TreeNode node ->
                    sharedReplicaCounts.contains(node.minReplicaCount())
                            && shape.isValidAtSomeDepth(node.level(), node.index());
            case RepairRequest.Segments segments ->
                    sharedReplicaCounts.contains(segments.query().minReplicaCount())
                            && segments.query().boundaries().stream()
                                    .allMatch(key -> isInPartition(segments, key));
            case RepairRequest.LeafVersions leaves ->
                    sharedReplicaCounts.contains(leaves.minReplicaCount())
                            && shape.isValidAtSomeDepth(leaves.leaves())
                            && isInLeafRange(leaves, leaves.after());
            case RepairRequest.RehashLeaves leaves ->
                    !sharedReplicaCounts.isEmpty() && shape.isValidAtSomeDepth(leaves.leaves());
            case RepairRequest.CollectTombstones collect ->
                    !sharedReplicaCounts.isEmpty()
                            && areInPartition(
                                    collect,
                                    collect.tombstones().stream().map(Purge::expected).toList());
            case RepairRequest.FoldTotals fold ->
                    !sharedReplicaCounts.isEmpty() && isInPartition(fold, fold.key());
            case RepairRequest.VerifiedWithAll _ ->
                    shard.placement().readReplicas(request.partition()).contains(shard.self())
                            && shard.rings().topology().hasMember(from);
            case RepairRequest.FetchRecords fetch ->
                    transferSource.canServe(from, fetch)
                            && (fetch.after() == null || isInPartition(fetch, fetch.after()));
            case RepairRequest.FindMissing find ->
                    shard.placement()
                                    .shouldReceive(
                                            request.partition(),
                                            shard.self(),
                                            StoredRecord.MAX_REPLICA_COUNT)
                            && shard.rings().topology().hasMember(from)
                            && areInPartition(find, find.versions());
        };
    }

    private boolean areInPartition(RepairRequest<?> request, List<ExpectedVersion> versions) {
        return versions.stream()
                .map(ExpectedVersion::key)
                .allMatch(key -> isInPartition(request, key));
    }

    private boolean isInLeafRange(RepairRequest.LeafVersions leaves, @Nullable Key after) {
        return after == null || range(leaves).contains(after.hash());
    }

    private boolean isInPartition(RepairRequest<?> request, Key key) {
        return shape.partitioner().of(key).equals(request.partition());
    }

    private HashRange range(RepairRequest.LeafVersions leaves) {
        return shape.range(leaves.partition(), leaves.leaves());
    }

    private void serveTreeNode(NodeId from, RepairRequest.TreeNode node) {
        TreeQuery query =
                new TreeQuery(node.partition(), node.minReplicaCount(), node.level(), node.index());
        shard.engine()
                .readTreeNode(
                        query,
                        view -> {
                            if (view == null) {
                                reject(from, node, Reason.OVERLOADED);
                                return;
                            }
                            if (!view.trusted()) {
                                repairContext.treeRebuilder().rebuildPartition(node.partition());
                            }
                            shard.reply(
                                    from,
                                    new RepairReply.TreeDigests(
                                            node.id(),
                                            shard.epoch(),
                                            view.trusted(),
                                            view.digest(),
                                            view.children()));
                        });
    }

    private void serveSegments(NodeId from, RepairRequest.Segments request) {
        shard.engine()
                .readSegments(
                        request.query(),
                        result -> {
                            if (result == null) {
                                reject(from, request, Reason.OVERLOADED);
                            } else {
                                shard.reply(
                                        from,
                                        new RepairReply.SegmentDigests(
                                                request.id(), shard.epoch(), result.digests()));
                            }
                        });
    }

    private void serveLeafVersions(NodeId from, RepairRequest.LeafVersions leaves) {
        Scan scan =
                new Scan(
                        leaves.partition(),
                        range(leaves),
                        leaves.after(),
                        leaves.pageSize(),
                        shard.budget().maxScanPageBytes());
        shard.engine()
                .scan(
                        scan,
                        page -> {
                            if (page == null) {
                                reject(from, leaves, Reason.OVERLOADED);
                                return;
                            }
                            List<ExpectedVersion> versions = new ArrayList<>(page.entries().size());
                            for (Scan.Entry entry : page.entries()) {
                                if (entry.lookup() instanceof RecordLookup.Found found
                                        && found.record().replicaCount()
                                                >= leaves.minReplicaCount()) {
                                    versions.add(ExpectedVersion.of(entry.key(), found.record()));
                                } else if (entry.lookup() instanceof RecordLookup.Corrupt) {
                                    repairContext.corruptRecords().recoverRecord(entry.key());
                                    // List the corrupt key with a digest that no record has, so
                                    // that the peer sees a difference and repairs the key.
                                    versions.add(
                                            new ExpectedVersion(entry.key(), VersionDigest.NONE));
                                }
                            }
                            PeerReply reply =
                                    new RepairReply.Versions(
                                            leaves.id(),
                                            shard.epoch(),
                                            versions,
                                            page.resumeAfter());
                            long waitNanos = LeafComparison.chargeForPage(shard.budget(), page);
                            if (waitNanos > 0) {
                                shard.environment()
                                        .schedule(waitNanos, () -> shard.reply(from, reply));
                            } else {
                                shard.reply(from, reply);
                            }
                        });
    }

    private void serveRehash(NodeId from, RepairRequest.RehashLeaves leaves) {
        if (activeRehashes >= MAX_CONCURRENT_REHASHES) {
            reject(from, leaves, Reason.OVERLOADED);
            return;
        }
        activeRehashes++;
        repairContext
                .treeRebuilder()
                .rehashLeaves(
                        leaves.partition(),
                        leaves.leaves(),
                        () -> {
                            activeRehashes--;
                            shard.reply(from, new RepairReply.Rehashed(leaves.id(), shard.epoch()));
                        });
    }
}
