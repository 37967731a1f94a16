package coterie.replication.repair;

import coterie.replication.quorum.replica.Completeness;
import coterie.replication.shard.BackgroundBudget;
import coterie.replication.shard.ReplicaPlacement;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.ExpectedVersion;
import coterie.storage.Hint;
import coterie.storage.Page;
import coterie.storage.RecordLookup;
import coterie.storage.Scan;
import coterie.storage.StoredRecord;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.version.CausalContext;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serves a peer's partition transfer requests. It sends a partition's records to a new or empty
 * replica, and tells a node that hands over records which versions are missing here.
 */
final class TransferSource {

    /** What a dot of a context takes at the most, in bytes. */
    private static final int DOT_BYTES = 32;

    /** About what it costs to look for one version. */
    private static final long LOOK_BYTES = 128;

    private final ShardContext shard;
    private final Completeness completeness;

    TransferSource(ShardContext shard, Completeness completeness) {
        this.shard = shard;
        this.completeness = completeness;
    }

    /**
     * Whether the node may have the records. In a settled ring they are those that both hold. Else
     * this one is an old replica, and the other is to have just these when the change comes to its
     * end.
     */
    boolean serves(NodeId from, RepairRequest.FetchRecords fetch) {
        ReplicaPlacement holders = shard.holders();
        if (!shard.rings().topology().isChanging()) {
            return holders.commonCopies(fetch.partition(), from).contains(fetch.minCopies());
        }
        int place = holders.besides(fetch.partition()).indexOf(from);
        return holders.isBeginning()
                && holders.now(fetch.partition()).contains(shard.self())
                && place >= 0
                && fetch.minCopies() == place + 1;
    }

    /** Answers a request that it serves. */
    void fetched(NodeId from, RepairRequest.FetchRecords fetch) {
        if (fetch.after() == null) {
            lookAtRoots(from, fetch, new ArrayList<>());
        } else {
            scan(from, fetch);
        }
    }

    private void lookAtRoots(NodeId from, RepairRequest.FetchRecords fetch, List<TreeView> roots) {
        List<Integer> copies = List.of(1, fetch.minCopies(), fetch.maxCopies() + 1);
        if (roots.size() < copies.size()) {
            TreeQuery next = TreeQuery.root(fetch.partition(), copies.get(roots.size()));
            shard.engine()
                    .tree(
                            next,
                            root -> {
                                if (root == null || !root.trusted()) {
                                    scan(from, fetch);
                                } else {
                                    roots.add(root);
                                    lookAtRoots(from, fetch, roots);
                                }
                            });
        } else if (isWorthAScan(roots.get(0), roots.get(1), roots.get(2))) {
            scan(from, fetch);
        } else {
            answer(from, fetch, List.of(), null, 0);
        }
    }

    /**
     * A scan reads all records of the partition, so it does not pay for none, or for a few among
     * others of fewer copies. The comparison that follows finds those.
     *
     * @param all the tree of all records
     * @param least of those with the least number of copies that is asked for, or more
     * @param beyond of those with more than is asked for
     */
    private static boolean isWorthAScan(TreeView all, TreeView least, TreeView beyond) {
        boolean areNone = least.own().equals(beyond.own());
        boolean areFew = least.children().stream().anyMatch(VersionDigest::isNone);
        boolean areAmongOthers = !all.own().equals(least.own());
        return !areNone && !(areFew && areAmongOthers);
    }

    private void scan(NodeId from, RepairRequest.FetchRecords fetch) {
        int bytes = Math.clamp(shard.budget().transferPageBytes(), 1, RepairRequest.RECORDS_BYTES);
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
                                answer(from, fetch, page);
                            }
                        });
    }

    /** As much of the page as fits an answer, but one record at least. */
    private void answer(NodeId from, RepairRequest.FetchRecords fetch, Page<Scan.Entry, Key> page) {
        List<RepairReply.Copy> copies = new ArrayList<>(page.entries().size());
        long bytes = 0;
        Key last = fetch.after();
        for (Scan.Entry entry : page.entries()) {
            if (entry.held() instanceof RecordLookup.Found(StoredRecord record)
                    && record.copies() >= fetch.minCopies()
                    && record.copies() <= fetch.maxCopies()) {
                bytes += weightBytes(entry.key(), record);
                if (bytes > RepairRequest.RECORDS_BYTES && !copies.isEmpty()) {
                    answer(from, fetch, copies, last, BackgroundBudget.costBytes(page));
                    return;
                }
                copies.add(new RepairReply.Copy(entry.key(), record.shared()));
            } else if (entry.held() instanceof RecordLookup.Damaged) {
                completeness.verify(entry.key());
            }
            last = entry.key();
        }
        answer(from, fetch, copies, page.resumeAfter(), BackgroundBudget.costBytes(page));
    }

    private static long weightBytes(Key key, StoredRecord record) {
        CausalContext context = record.siblings().context();
        return Hint.weightBytes(key, record)
                + (long) DOT_BYTES * (context.vector().size() + context.singles().size());
    }

    private void answer(
            NodeId from,
            RepairRequest.FetchRecords fetch,
            List<RepairReply.Copy> copies,
            @Nullable Key resumeAfter,
            long costBytes) {
        later(
                from,
                new RepairReply.Records(fetch.id(), shard.epoch(), copies, resumeAfter),
                shard.budget().transferCostBytes(copies.size(), costBytes));
    }

    private void later(NodeId to, PeerReply reply, long costBytes) {
        long wait = shard.budget().spendWithin(costBytes, PageFetch.TIMEOUT_NANOS / 2);
        if (wait > 0) {
            shard.environment().after(wait, () -> shard.reply(to, reply));
        } else {
            shard.reply(to, reply);
        }
    }

    /** Says which of the versions are not held here, just so and durably. */
    void asked(NodeId from, RepairRequest.FindMissing find) {
        List<ExpectedVersion> versions = find.versions();
        BitSet missing = new BitSet();
        int[] outstanding = {versions.size()};
        if (versions.isEmpty()) {
            answer(from, find, missing);
        }
        for (int i = 0; i < versions.size(); i++) {
            int place = i;
            ExpectedVersion version = versions.get(i);
            shard.engine()
                    .read(
                            version.key(),
                            held -> {
                                missing.set(place, !isHeld(version, held));
                                if (--outstanding[0] == 0) {
                                    answer(from, find, missing);
                                }
                            });
        }
    }

    private static boolean isHeld(ExpectedVersion version, RecordLookup held) {
        return held instanceof RecordLookup.Found(StoredRecord record)
                && ExpectedVersion.of(version.key(), record).equals(version);
    }

    private void answer(NodeId from, RepairRequest.FindMissing find, BitSet missing) {
        later(
                from,
                new RepairReply.Missing(find.id(), shard.epoch(), missing),
                LOOK_BYTES * find.versions().size());
    }
}
