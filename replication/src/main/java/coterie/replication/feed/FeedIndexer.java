package coterie.replication.feed;

import coterie.replication.shard.JobQueue;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.StoredCells;
import coterie.storage.CellListener;
import coterie.storage.IndexStep;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Builds and removes a shard's change indexes as the metadata demands, within the background
 * budget.
 */
public final class FeedIndexer {
    private static final long RETRY_NANOS = 1_000_000_000L;
    private static final long STEP_BYTES = 64L * IndexStep.MAX_ROWS;

    private final ShardContext shard;
    private final JobQueue<String, Long> jobs;

    /** The feed id that each bucket's index is known to be finished for. */
    private final Map<String, Long> finished = new TreeMap<>();

    private final Set<String> inProgress = new TreeSet<>();

    public FeedIndexer(ShardContext shard) {
        this.shard = shard;
        this.jobs = new JobQueue<>(shard.environment(), 1, this::step, this::stepped);
    }

    /** Compares the indexes with the shard's metadata. */
    public void reconcile() {
        shard.engine().indexedBuckets().forEach(this::reconcile);
        shard.rings()
                .agreed()
                .buckets()
                .forEach((bucket, properties) -> {
                    if (properties.feedId() != 0) {
                        reconcile(bucket);
                    }
                });
    }

    private void reconcile(String bucket) {
        if (!isFinished(bucket) && inProgress.add(bucket)) {
            jobs.add(bucket);
        }
    }

    private boolean isFinished(String bucket) {
        return Objects.equals(finished.get(bucket), shard.rings().bucket(bucket).feedId());
    }

    private void step(String bucket, Consumer<Long> pause) {
        long feedId = shard.rings().bucket(bucket).feedId();
        finished.remove(bucket);
        Consumer<Boolean> durable =
                isLast -> {
                    if (isLast) {
                        finished.put(bucket, feedId);
                    }
                    pause.accept(shard.budget().spendOnWrite(STEP_BYTES));
                };
        shard.engine()
                .index(
                        new IndexStep(bucket, feedId, StoredCells::stamp),
                        CellListener.of(durable, () -> pause.accept(RETRY_NANOS)));
    }

    private void stepped(String bucket, long pauseNanos) {
        if (isFinished(bucket)) {
            inProgress.remove(bucket);
        } else {
            jobs.addAfter(pauseNanos, bucket);
        }
    }
}
