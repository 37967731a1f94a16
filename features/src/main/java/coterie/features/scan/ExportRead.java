package coterie.features.scan;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.environment.Environment;
import coterie.cluster.shard.ShardContext;
import coterie.ring.NodeId;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads one key for an export. A write with a lower N or W than the bucket's may be on one primary
 * only, so it asks for all that respond, and for one fewer after each failure.
 */
public final class ExportRead {

    private final KeyValueStore store;
    private final GetRequest request;
    private final Environment environment;
    private final Consumer<ReadOutcome> listener;
    private final long deadline;
    private final int overlap;
    private final int minR;
    private final int firstR;

    public ExportRead(
            KeyValueStore store,
            ShardContext shard,
            GetRequest request,
            Consumer<ReadOutcome> listener) {
        this.store = store;
        this.request = request;
        this.environment = shard.environment();
        this.listener = listener;
        this.deadline = environment.nanos() + request.timeoutNanos();
        BucketProperties bucket = shard.rings().bucketProperties(request.key().bucket());
        List<NodeId> primaries =
                shard.placement()
                        .readList(
                                shard.rings().partitionOf(request.key()),
                                Objects.requireNonNullElse(request.n(), bucket.n()),
                                Objects.requireNonNullElse(request.kind(), bucket.kind()))
                        .primaries();
        int n = primaries.size();
        this.overlap = bucket.w().overlap(n);
        this.minR = request.r() == null ? overlap : request.r().cappedAt(n).resolve(n);
        int responsive = (int) primaries.stream().filter(shard::isResponsive).count();
        this.firstR = Math.max(responsive, Math.max(minR, overlap));
    }

    public void start() {
        read(firstR, null);
    }

    /**
     * @param lastShortfall why the read with the next higher R has failed
     */
    private void read(int r, Failure.@Nullable QuorumNotMet lastShortfall) {
        // A silent replica must leave time for a read without it.
        long nanos = Math.max(1, (deadline - environment.nanos()) / (r > minR ? 2 : 1));
        store.get(
                new GetRequest(
                                request.key(),
                                null,
                                request.n(),
                                new ReplicaCount.Exactly(r),
                                request.kind(),
                                nanos)
                        .overlapping(),
                outcome -> {
                    Failure.QuorumNotMet shortfall =
                            switch (outcome) {
                                case ReadOutcome.Read read -> read.shortfall();
                                case Failure.QuorumNotMet notMet when !notMet.hasLostData() ->
                                        notMet;
                                case Failure _ -> null;
                            };
                    if (shortfall != null && r > minR) {
                        read(r - 1, shortfall);
                    } else if (outcome instanceof ReadOutcome.Read read && r < overlap) {
                        listener.accept(read.withShortfall(Objects.requireNonNull(lastShortfall)));
                    } else {
                        listener.accept(outcome);
                    }
                });
    }
}
