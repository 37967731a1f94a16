package coterie.features.scan;

import coterie.cluster.api.ListRequest;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.BucketProperties.Conflict;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.register.Ballot;
import coterie.cluster.shard.Claim;
import coterie.cluster.shard.ShardContext;
import coterie.features.scan.ListPartitions.Detail;
import coterie.features.scan.PartitionPage.Entry;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.scan.Listing;
import coterie.storage.scan.Page;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Serves one request for the ordinary keys of a bucket on a replica. */
public final class KeyListings {

    private final ShardContext shard;
    private final ListPartitions request;
    private final int shardCount;
    private final BucketProperties bucket;
    private final Quorum readQuorum;

    public KeyListings(ShardContext shard, ListPartitions request, int shardCount) {
        this.shard = shard;
        this.request = request;
        this.shardCount = shardCount;
        this.bucket = shard.rings().bucketProperties(request.bucket());
        this.readQuorum =
                QuorumSpec.ofListing(bucket, bucket.r(), bucket.kind())
                        .resolve(shard.placement().listSize(bucket.kind()));
    }

    /** Serves those of the partitions that this shard owns. */
    public void serve(Consumer<PeerReply> listener) {
        int limit = Math.clamp(request.limit(), 1, ListRequest.MAX_LIMIT + 1);
        long nowMillis = shard.expiryCutoffMillis();
        List<ListPartitions.Start> starts = request.servedBy(shardCount);
        List<Claim.Evidence> before = new ArrayList<>(starts.size());
        List<Listing> listings = new ArrayList<>(starts.size());
        for (ListPartitions.Start start : starts) {
            before.add(evidenceFor(start.partition()));
            if (!before.getLast().claim().mayBeLost()) {
                listings.add(
                        new Listing(
                                start.partition(),
                                request.bucket(),
                                request.prefix(),
                                start.after(),
                                limit,
                                bucket.conflict() == Conflict.LAST_WRITE_WINS,
                                nowMillis));
            }
        }
        if (request.detail() == Detail.KEYS) {
            shard.engine()
                    .scan(
                            new Listing.Merged.OfKeys(listings, limit),
                            result ->
                                    listener.accept(
                                            reply(
                                                    starts,
                                                    before,
                                                    result,
                                                    key -> new Entry(key, Ballot.NONE, true))));
        } else {
            shard.engine()
                    .scan(
                            new Listing.Merged.OfRecords(
                                    listings, limit, maxRecordBytes(starts.size())),
                            result -> listener.accept(reply(starts, before, result, Entry::of)));
        }
    }

    /** A frame has room for all siblings of one key, and so for as many bytes of records. */
    private long maxRecordBytes(int partitionCount) {
        int allPartitions =
                Key.isWithinOneCollection(request.bucket(), request.prefix())
                        ? 1
                        : shard.rings().readRing().partitioner().partitions();
        return request.detail() == Detail.DIGESTS
                ? 0
                : Math.min(
                        ListOperation.MAX_RECORD_BYTES * partitionCount / allPartitions,
                        shard.settings().siblingLimits().maxBytes());
    }

    private <E> PeerReply reply(
            List<ListPartitions.Start> starts,
            List<Claim.Evidence> before,
            Listing.Merged.@Nullable Pages<E> result,
            Function<E, Entry> toEntry) {
        if (result == null) {
            return shard.rejection(request, Reason.OVERLOADED);
        }
        List<PartitionPage> pages = new ArrayList<>(starts.size());
        Iterator<Page<E, byte[]>> scanned = result.pages().iterator();
        for (int i = 0; i < starts.size(); i++) {
            if (before.get(i).claim().mayBeLost()) {
                pages.add(PartitionPage.rejected(reasonFor(before.get(i))));
            } else {
                Page<E, byte[]> page = scanned.next();
                pages.add(
                        new PartitionPage(
                                page.entries().stream().map(toEntry).toList(),
                                page.resumeAfter(),
                                isVerified(starts.get(i).partition(), before.get(i)),
                                null));
            }
        }
        return new ListPartitions.Pages(
                request.id(), shard.epoch(), shardCount, result.hasReachedLimit(), pages);
    }

    private Claim.Evidence evidenceFor(PartitionId partition) {
        return shard.trust()
                .evidenceFor(partition, request.bucket(), readQuorum.n(), readQuorum.required());
    }

    /** A repair that ends during the scan may have added keys that the scan has missed. */
    private boolean isVerified(PartitionId partition, Claim.Evidence beforeScan) {
        return beforeScan.countsForStrictRead() && evidenceFor(partition).countsForStrictRead();
    }

    /** A page of a damaged or lost range could omit keys silently. */
    private static Reason reasonFor(Claim.Evidence evidence) {
        return evidence.claim() == Claim.LOST ? Reason.DATA_LOST : Reason.STORAGE_FAILED;
    }
}
