package coterie.features.staleness;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.shard.ShardContext;
import coterie.replication.quorum.RequestObserver;
import coterie.replication.replica.Replica;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Starts a {@link ReadCheck} for a sample of one shard's reads. */
public final class ReadChecker implements RequestObserver {

    private final ShardContext shard;
    private final Replica replica;
    private final ReadCheckLog log;

    public ReadChecker(ShardContext shard, Replica replica, ReadCheckLog log) {
        this.shard = shard;
        this.replica = replica;
        this.log = log;
    }

    @Override
    public @Nullable Consumer<ReadOutcome> onRead(
            GetRequest request, QuorumSpec quorum, BucketProperties bucket) {
        int percent = checkPercent(request, bucket);
        if (percent <= 0 || shard.environment().random().nextInt(100) >= percent) {
            return null;
        }
        ReadCheck check = new ReadCheck(shard, request, quorum, bucket, log, percent);
        check.start(replica);
        return check::onResponse;
    }

    /**
     * A check judges a read by its bucket's n and w, so reads with other settings are left out. So
     * are the reads of sessions and feeds, whose callers cannot choose a lower R.
     */
    private int checkPercent(GetRequest request, BucketProperties bucket) {
        int percent = shard.settings().readCheckPercent();
        return percent > 0
                        && request.n() == null
                        && !request.overlapsWrites()
                        && request.kind() != Quorum.Kind.SESSION
                        && !bucket.quorumChange().isInProgress()
                ? log.nextPercent(request.key().bucket(), percent)
                : 0;
    }

    @Override
    public void onWrite(
            PutRequest request, QuorumSpec quorum, BucketProperties bucket, int memberCount) {
        WriteOptions options = request.options();
        if ((options.n() != null || options.w() != null || options.kind() != null)
                && isWeakened(quorum, bucket, memberCount)) {
            log.onWeakenedWrite(request.key().bucket());
        }
    }

    /**
     * Whether fewer of the bucket's primaries may acknowledge the write than read checks assume.
     */
    private static boolean isWeakened(QuorumSpec write, BucketProperties bucket, int memberCount) {
        Quorum own = write.resolve(memberCount);
        int n = Math.min(bucket.n(), memberCount);
        return own.required() - Math.max(0, own.n() - n) < bucket.w().cappedAt(n).resolve(n)
                || (own.kind() != bucket.kind()
                        && own.kind().usesLocalList()
                        && bucket.kind() != Quorum.Kind.SLOPPY);
    }
}
