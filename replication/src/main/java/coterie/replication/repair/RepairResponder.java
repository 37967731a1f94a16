package coterie.replication.repair;

import coterie.replication.shard.Event;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.Reason;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.ring.HashRange;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.ExpectedVersion;
import coterie.storage.Purge;
import coterie.storage.RecordLookup;
import coterie.storage.Scan;
import coterie.storage.StoredRecord;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeShape;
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

    /** The most requests of other nodes to compute leaves again that are in progress. */
    static final int MAX_REHASHES = 4;

    private final RepairContext repair;
    private final ShardContext shard;
    private final TreeShape shape;
    private final AntiEntropy antiEntropy;
    private final TombstoneCollector tombstones;
    private final TransferSource source;
    private int rehashes;

    public RepairResponder(
            RepairContext repair, AntiEntropy antiEntropy, TombstoneCollector tombstones) {
        this.repair = repair;
        this.shard = repair.shard();
        this.shape = repair.treeShape();
        this.antiEntropy = antiEntropy;
        this.tombstones = tombstones;
        this.source = new TransferSource(shard, repair.completeness());
    }

    public void serve(NodeId from, RepairRequest<?> request) {
        Reason rejection = rejection(from, request);
        if (rejection != null) {
            reject(from, request, rejection);
            return;
        }
        switch (request) {
            case RepairRequest.TreeNode node -> view(from, node);
            case RepairRequest.LeafVersions leaves -> list(from, leaves);
            case RepairRequest.RehashLeaves leaves -> rehash(from, leaves);
            case RepairRequest.CollectTombstones collect ->
                    tombstones.asked(collect, reply -> shard.reply(from, reply));
            case RepairRequest.FoldTotals fold ->
                    tombstones.folder().asked(fold, reply -> shard.reply(from, reply));
            case RepairRequest.VerifiedWithAll asked -> {
                boolean withAll =
                        antiEntropy.isVerifiedWithAll(asked.partition(), asked.withinMillis());
                shard.reply(from, new RepairReply.Verified(asked.id(), shard.epoch(), withAll));
            }
            case RepairRequest.FetchRecords fetch -> source.fetched(from, fetch);
            case RepairRequest.FindMissing find -> source.asked(from, find);
        }
    }

    private void reject(NodeId from, RepairRequest<?> request, Reason reason) {
        shard.happened(Event.EXCHANGE_REFUSED);
        shard.reply(from, new PeerReply.Refused(request.id(), shard.epoch(), reason));
    }

    private @Nullable Reason rejection(NodeId from, RepairRequest<?> request) {
        if (!request.epoch().equals(shard.epoch())) {
            return Reason.OTHER_EPOCH;
        }
        if (request.partition().value() >= shape.partitioner().partitions()) {
            return Reason.MISDIRECTED;
        }
        return makesSense(from, request) ? null : Reason.MISDIRECTED;
    }

    private boolean makesSense(NodeId from, RepairRequest<?> request) {
        SortedSet<Integer> common = shard.holders().commonCopies(request.partition(), from);
        return switch (request) {
            case RepairRequest.TreeNode node ->
                    common.contains(node.minCopies()) && shape.admits(node.level(), node.index());
            case RepairRequest.LeafVersions leaves ->
                    common.contains(leaves.minCopies())
                            && shape.admits(leaves.leaves())
                            && isBelow(leaves, leaves.after());
            case RepairRequest.RehashLeaves leaves ->
                    !common.isEmpty() && shape.admits(leaves.leaves());
            case RepairRequest.CollectTombstones collect ->
                    !common.isEmpty()
                            && areIn(
                                    collect,
                                    collect.tombstones().stream().map(Purge::expected).toList());
            case RepairRequest.FoldTotals fold -> !common.isEmpty() && isIn(fold, fold.key());
            case RepairRequest.VerifiedWithAll _ ->
                    shard.holders().now(request.partition()).contains(shard.self())
                            && shard.rings().topology().hasMember(from);
            case RepairRequest.FetchRecords fetch ->
                    source.serves(from, fetch)
                            && (fetch.after() == null || isIn(fetch, fetch.after()));
            case RepairRequest.FindMissing find ->
                    shard.holders()
                                    .isToHold(
                                            request.partition(),
                                            shard.self(),
                                            StoredRecord.MAX_COPIES)
                            && shard.rings().topology().hasMember(from)
                            && areIn(find, find.versions());
        };
    }

    private boolean areIn(RepairRequest<?> request, List<ExpectedVersion> versions) {
        return versions.stream().map(ExpectedVersion::key).allMatch(key -> isIn(request, key));
    }

    private boolean isBelow(RepairRequest.LeafVersions leaves, @Nullable Key after) {
        return after == null || range(leaves).contains(after.hash());
    }

    private boolean isIn(RepairRequest<?> request, Key key) {
        return shape.partitioner().of(key).equals(request.partition());
    }

    private HashRange range(RepairRequest.LeafVersions leaves) {
        return shape.range(leaves.partition(), leaves.leaves());
    }

    private void view(NodeId from, RepairRequest.TreeNode node) {
        TreeQuery query =
                new TreeQuery(node.partition(), node.minCopies(), node.level(), node.index());
        shard.engine()
                .tree(
                        query,
                        view -> {
                            if (view == null) {
                                reject(from, node, Reason.OVERLOADED);
                                return;
                            }
                            if (!view.trusted()) {
                                repair.rebuild().whole(node.partition());
                            }
                            shard.reply(
                                    from,
                                    new RepairReply.TreeDigests(
                                            node.id(),
                                            shard.epoch(),
                                            view.trusted(),
                                            view.own(),
                                            view.children()));
                        });
    }

    private void list(NodeId from, RepairRequest.LeafVersions leaves) {
        Scan scan =
                new Scan(
                        leaves.partition(),
                        range(leaves),
                        leaves.after(),
                        leaves.max(),
                        shard.budget().pageBytes());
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
                                if (entry.held() instanceof RecordLookup.Found found
                                        && found.record().copies() >= leaves.minCopies()) {
                                    versions.add(ExpectedVersion.of(entry.key(), found.record()));
                                } else if (entry.held() instanceof RecordLookup.Damaged) {
                                    repair.completeness().verify(entry.key());
                                }
                            }
                            PeerReply reply =
                                    new RepairReply.Versions(
                                            leaves.id(),
                                            shard.epoch(),
                                            versions,
                                            page.resumeAfter());
                            long wait = LeafComparison.spend(shard.budget(), page);
                            if (wait > 0) {
                                shard.environment().after(wait, () -> shard.reply(from, reply));
                            } else {
                                shard.reply(from, reply);
                            }
                        });
    }

    private void rehash(NodeId from, RepairRequest.RehashLeaves leaves) {
        if (rehashes >= MAX_REHASHES) {
            reject(from, leaves, Reason.OVERLOADED);
            return;
        }
        rehashes++;
        repair.rebuild()
                .leaves(
                        leaves.partition(),
                        leaves.leaves(),
                        () -> {
                            rehashes--;
                            shard.reply(from, new RepairReply.Rehashed(leaves.id(), shard.epoch()));
                        });
    }
}
