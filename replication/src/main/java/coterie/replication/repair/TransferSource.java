package coterie.replication.repair;

import coterie.cluster.environment.BackgroundBudget;
import coterie.cluster.message.PeerReply;
import coterie.cluster.shard.ReplicaPlacement;
import coterie.cluster.shard.ShardContext;
import coterie.replication.replica.CorruptRecords;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Replicas;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.Hint;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.Page;
import coterie.storage.scan.Scan;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.version.CausalContext;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serves a peer's partition transfer requests. It sends a partition's records to a new or empty
 * replica, and tells a node that hands over records which versions are missing here.
 */
public final class TransferSource {

    /** The maximum encoded size of one dot in a context. */
    private static final int MAX_DOT_BYTES = 32;

    /** The approximate budget cost of looking up one version. */
    private static final long LOOKUP_COST_BYTES = 128;

    private final ShardContext shard;
    private final CorruptRecords corruptRecords;

    public TransferSource(ShardContext shard, CorruptRecords corruptRecords) {
        this.shard = shard;
        this.corruptRecords = corruptRecords;
    }

    /**
     * Whether the peer may fetch these records. In a settled ring, both nodes must replicate them.
     * During a ring change, this node must be an old replica, and the request must match the peer's
     * position in the new ring.
     */
    public boolean canServe(NodeId from, RepairRequest.FetchRecords fetch) {
        ReplicaPlacement placement = shard.placement();
        if (!shard.rings().topology().isChanging()) {
            return placement
                    .sharedMinReplicaCounts(fetch.partition(), from)
                    .contains(fetch.minReplicaCount());
        }
        int position = placement.extraWriteReplicas(fetch.partition()).position(from);
        return placement.isBuildingNewReplicas()
                && placement.readReplicas(fetch.partition()).contains(shard.self())
                && position < Replicas.MAX_COUNT
                && fetch.minReplicaCount() == position + 1;
    }

    /** Serves a request that has passed {@link #canServe}. */
    public void serveFetch(NodeId from, RepairRequest.FetchRecords fetch) {
        if (fetch.after() == null) {
            scanIfWorthwhile(from, fetch, new ArrayList<>());
        } else {
            scan(from, fetch);
        }
    }

    private void scanIfWorthwhile(
            NodeId from, RepairRequest.FetchRecords fetch, List<TreeView> roots) {
        List<Integer> replicaCounts =
                List.of(1, fetch.minReplicaCount(), fetch.maxReplicaCount() + 1);
        if (roots.size() < replicaCounts.size()) {
            TreeQuery next = TreeQuery.root(fetch.partition(), replicaCounts.get(roots.size()));
            shard.engine()
                    .readTreeNode(
                            next,
                            root -> {
                                if (root == null || !root.trusted()) {
                                    scan(from, fetch);
                                } else {
                                    roots.add(root);
                                    scanIfWorthwhile(from, fetch, roots);
                                }
                            });
        } else if (isWorthAScan(roots.get(0), roots.get(1), roots.get(2))) {
            scan(from, fetch);
        } else {
            sendReply(from, fetch, List.of(), null, 0);
        }
    }

    /**
     * A scan reads the whole partition, which is wasteful if no records match, or if a few match
     * among others with a smaller N. The repair session that follows finds those few.
     *
     * @param all the tree of all records
     * @param atLeastMin the tree of the records whose N is at least the requested minimum
     * @param aboveMax the tree of the records whose N exceeds the requested maximum
     */
    private static boolean isWorthAScan(TreeView all, TreeView atLeastMin, TreeView aboveMax) {
        boolean hasNoMatches = atLeastMin.digest().equals(aboveMax.digest());
        boolean hasFewMatches = atLeastMin.children().stream().anyMatch(VersionDigest::isNone);
        boolean hasOtherRecords = !all.digest().equals(atLeastMin.digest());
        return !hasNoMatches && !(hasFewMatches && hasOtherRecords);
    }

    private void scan(NodeId from, RepairRequest.FetchRecords fetch) {
        int bytes =
                Math.clamp(
                        shard.budget()
                                .maxTransferPageBytes(shard.placement().isInOtherRegion(from)),
                        1,
                        RepairRequest.MAX_PAGE_BYTES);
        Scan scan = new Scan(fetch.partition(), fetch.after(), RepairRequest.MAX_RECORDS, bytes);
        shard.engine()
                .scan(
                        scan,
                        page -> {
                            if (page == null) {
                                PeerReply.Reason reason = PeerReply.Reason.OVERLOADED;
                                shard.reply(
                                        from,
                                        new PeerReply.Refused(fetch.id(), shard.epoch(), reason));
                            } else {
                                sendReply(from, fetch, page);
                            }
                        });
    }

    /**
     * Sends as many matching records of the page as fit in a reply. The first is sent whatever its
     * size.
     */
    private void sendReply(
            NodeId from, RepairRequest.FetchRecords fetch, Page<Scan.Entry, Key> page) {
        List<RepairReply.RecordCopy> records = new ArrayList<>(page.entries().size());
        long bytes = 0;
        Key last = fetch.after();
        for (Scan.Entry entry : page.entries()) {
            if (entry.lookup() instanceof RecordLookup.Found(StoredRecord record)
                    && record.replicaCount() >= fetch.minReplicaCount()
                    && record.replicaCount() <= fetch.maxReplicaCount()) {
                bytes += estimateBytes(entry.key(), record);
                if (bytes > RepairRequest.MAX_PAGE_BYTES && !records.isEmpty()) {
                    sendReply(from, fetch, records, last, BackgroundBudget.readCostBytes(page));
                    return;
                }
                records.add(new RepairReply.RecordCopy(entry.key(), record.toReplicated()));
            } else if (entry.lookup() instanceof RecordLookup.Corrupt) {
                corruptRecords.recoverRecord(entry.key());
            }
            last = entry.key();
        }
        sendReply(from, fetch, records, page.resumeAfter(), BackgroundBudget.readCostBytes(page));
    }

    private static long estimateBytes(Key key, StoredRecord record) {
        CausalContext context = record.siblings().context();
        return Hint.accountedBytes(key, record)
                + (long) MAX_DOT_BYTES * (context.vector().size() + context.singleDots().size());
    }

    private void sendReply(
            NodeId from,
            RepairRequest.FetchRecords fetch,
            List<RepairReply.RecordCopy> records,
            @Nullable Key resumeAfter,
            long costBytes) {
        sendThrottled(
                from,
                new RepairReply.Records(fetch.id(), shard.epoch(), records, resumeAfter),
                shard.budget().transferCostBytes(records.size(), costBytes));
    }

    private void sendThrottled(NodeId to, PeerReply reply, long costBytes) {
        long waitNanos = shard.budget().spendWithMaxWait(costBytes, PageFetch.TIMEOUT_NANOS / 2);
        if (waitNanos > 0) {
            shard.environment().schedule(waitNanos, () -> shard.reply(to, reply));
        } else {
            shard.reply(to, reply);
        }
    }

    /** Reports which of the exact versions are not durably stored here. */
    public void serveFindMissing(NodeId from, RepairRequest.FindMissing find) {
        List<ExpectedVersion> versions = find.versions();
        BitSet missing = new BitSet();
        int[] outstanding = {versions.size()};
        if (versions.isEmpty()) {
            sendReply(from, find, missing);
        }
        for (int i = 0; i < versions.size(); i++) {
            int index = i;
            ExpectedVersion version = versions.get(i);
            shard.engine()
                    .read(
                            version.key(),
                            lookup -> {
                                missing.set(index, !isStored(version, lookup));
                                if (--outstanding[0] == 0) {
                                    sendReply(from, find, missing);
                                }
                            });
        }
    }

    private static boolean isStored(ExpectedVersion version, RecordLookup lookup) {
        return lookup instanceof RecordLookup.Found(StoredRecord record)
                && ExpectedVersion.of(version.key(), record).equals(version);
    }

    private void sendReply(NodeId from, RepairRequest.FindMissing find, BitSet missing) {
        sendThrottled(
                from,
                new RepairReply.Missing(find.id(), shard.epoch(), missing),
                LOOKUP_COST_BYTES * find.versions().size());
    }
}
