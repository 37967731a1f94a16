package coterie.replication.scan;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.BucketProperties.Conflict;
import coterie.replication.api.ListRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumSpec;
import coterie.replication.shard.Claim;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.PartitionPage;
import coterie.replication.transport.message.PeerReply.Reason;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.PeerRequest.ListPartitions;
import coterie.ring.PartitionId;
import coterie.storage.Listing;
import coterie.storage.Page;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Serves one request for the ordinary keys of a bucket on a replica. */
public final class KeyListings {

    private final ShardContext shard;
    private final String bucket;
    private final byte[] prefix;
    private final int limit;
    private final boolean lastWriteWins;
    private final long nowMillis;
    private final Quorum readQuorum;

    private KeyListings(ShardContext shard, String bucket, byte[] prefix, int limit) {
        BucketProperties properties = shard.rings().bucketProperties(bucket);
        this.shard = shard;
        this.bucket = bucket;
        this.prefix = prefix;
        this.limit = Math.clamp(limit, 1, ListRequest.MAX_LIMIT + 1);
        this.lastWriteWins = properties.conflict() == Conflict.LAST_WRITE_WINS;
        this.nowMillis = shard.expiryCutoffMillis();
        this.readQuorum =
                QuorumSpec.ofListing(properties, properties.r(), properties.kind())
                        .resolve(shard.placement().listSize(properties.kind()));
    }

    /** Serves one partition. */
    public static void serve(
            ShardContext shard, PeerRequest.ListKeys request, Consumer<PeerReply> listener) {
        KeyListings keys =
                new KeyListings(shard, request.bucket(), request.prefix(), request.limit());
        Claim.Evidence before = keys.evidenceFor(request.partition());
        if (before.claim().mayBeLost()) {
            listener.accept(rejection(shard, request, reasonFor(before)));
            return;
        }
        shard.engine()
                .scan(
                        keys.listing(request.partition(), request.after()),
                        page ->
                                listener.accept(
                                        page == null
                                                ? rejection(shard, request, Reason.OVERLOADED)
                                                : new PeerReply.Keys(
                                                        request.id(),
                                                        shard.epoch(),
                                                        page.entries(),
                                                        page.resumeAfter(),
                                                        keys.isVerified(
                                                                request.partition(), before))));
    }

    /** Serves those of the partitions that this shard owns. */
    public static void serve(
            ShardContext shard,
            ListPartitions request,
            int shardCount,
            Consumer<PeerReply> listener) {
        KeyListings keys =
                new KeyListings(shard, request.bucket(), request.prefix(), request.limit());
        List<ListPartitions.Start> starts = request.servedBy(shardCount);
        List<Claim.Evidence> before = new ArrayList<>(starts.size());
        List<Listing> listings = new ArrayList<>(starts.size());
        for (ListPartitions.Start start : starts) {
            before.add(keys.evidenceFor(start.partition()));
            if (!before.getLast().claim().mayBeLost()) {
                listings.add(keys.listing(start.partition(), start.after()));
            }
        }
        shard.engine()
                .scan(
                        new Listing.Merged.OfKeys(listings, keys.limit),
                        result ->
                                listener.accept(
                                        result == null
                                                ? rejection(shard, request, Reason.OVERLOADED)
                                                : new ListPartitions.Pages(
                                                        request.id(),
                                                        shard.epoch(),
                                                        shardCount,
                                                        result.hasReachedLimit(),
                                                        keys.pagesOf(starts, before, result))));
    }

    private List<PartitionPage> pagesOf(
            List<ListPartitions.Start> starts,
            List<Claim.Evidence> before,
            Listing.Merged.Pages<byte[]> result) {
        List<PartitionPage> pages = new ArrayList<>(starts.size());
        Iterator<Page<byte[], byte[]>> scanned = result.pages().iterator();
        for (int i = 0; i < starts.size(); i++) {
            if (before.get(i).claim().mayBeLost()) {
                pages.add(PartitionPage.rejected(reasonFor(before.get(i))));
            } else {
                Page<byte[], byte[]> page = scanned.next();
                pages.add(
                        PartitionPage.ofOrdinaryKeys(
                                page.entries(),
                                page.resumeAfter(),
                                isVerified(starts.get(i).partition(), before.get(i))));
            }
        }
        return pages;
    }

    private Listing listing(PartitionId partition, byte @Nullable [] after) {
        return new Listing(partition, bucket, prefix, after, limit, lastWriteWins, nowMillis);
    }

    private Claim.Evidence evidenceFor(PartitionId partition) {
        return shard.trust().evidenceFor(partition, bucket, readQuorum.n(), readQuorum.required());
    }

    /** A repair that ends during the scan may have added keys that the scan has missed. */
    private boolean isVerified(PartitionId partition, Claim.Evidence beforeScan) {
        return beforeScan.countsForStrictRead() && evidenceFor(partition).countsForStrictRead();
    }

    /** A page of a damaged or lost range could omit keys silently. */
    private static Reason reasonFor(Claim.Evidence evidence) {
        return evidence.claim() == Claim.LOST ? Reason.DATA_LOST : Reason.STORAGE_FAILED;
    }

    private static PeerReply rejection(ShardContext shard, PeerRequest<?> request, Reason reason) {
        return new PeerReply.Refused(request.id(), shard.epoch(), reason);
    }
}
