package coterie.features.scan;

import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.shard.Claim;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.Stamp;
import coterie.storage.scan.Page;
import coterie.storage.scan.RangeEntry;
import coterie.storage.version.Siblings;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Serves the pages of a range of ordinary keys on a replica. */
public record RangeReplica(ShardContext shard) {

    /** Serves one page of a range read. */
    public void serve(NodeId from, ReadRange request) {
        Claim claim = evidenceFor(request.fetch()).claim();
        if (claim.mayBeLost()) {
            Reason reason = claim == Claim.LOST ? Reason.DATA_LOST : Reason.STORAGE_FAILED;
            shard.reply(from, shard.rejection(request, reason));
            return;
        }
        shard.budget().recordPeerRequest();
        // Checks before and after the scan, because a repair may finish or a ring change may drop
        // data in between.
        boolean wasVerifiedBeforeScan = evidenceFor(request.fetch()).countsForStrictRead();
        Epoch epoch = shard.epoch();
        Consumer<@Nullable Page<RangeEntry<RecordLookup>, Key>> respond =
                page -> {
                    if (page == null || !epoch.equals(shard.epoch())) {
                        Reason reason = page == null ? Reason.OVERLOADED : Reason.OTHER_EPOCH;
                        shard.reply(
                                from, new PeerReply.Refused(request.id(), shard.epoch(), reason));
                    } else {
                        shard.reply(
                                from,
                                rangeReply(
                                        request,
                                        page,
                                        wasVerifiedBeforeScan
                                                && evidenceFor(request.fetch())
                                                        .countsForStrictRead()));
                    }
                };
        shard.engine().scan(request.fetch().recordScan(), respond);
    }

    private Claim.Evidence evidenceFor(RangeFetch fetch) {
        return shard.trust()
                .evidenceFor(fetch.keys().partition(), fetch.keys().bucket(), fetch.n(), fetch.r());
    }

    private PeerReply rangeReply(
            ReadRange request, Page<RangeEntry<RecordLookup>, Key> page, boolean countsForQuorum) {
        boolean withValues = request.fetch().withValues();
        List<RangeRow> rows =
                page.entries().stream()
                        .map(entry ->
                                RangeRow.of(entry, (key, record) -> toRow(key, record, withValues)))
                        .toList();
        return new RangePage(
                request.id(), shard.epoch(), rows, page.resumeAfter() != null, countsForQuorum);
    }

    private static RangeRow toRow(Key key, RecordLookup record, boolean withValues) {
        if (record.needsRecovery()) {
            return RangeRow.requiringSingleKeyRead(key);
        }
        Siblings siblings = record.siblings();
        // This digest covers the values, because compacting a map's counters changes the map
        // without a new dot.
        VersionDigest digest = new ReplicatedRecord(siblings, 1).digest(key);
        return new RangeRow(
                key.bytes(),
                new Stamp(digest.high(), digest.low(), 0),
                withValues ? siblings : null,
                null);
    }
}
