package coterie.features.feed;

import coterie.cluster.environment.JobQueue;
import coterie.cluster.metadata.BucketTable;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.replica.RegisterRowDecoder;
import coterie.storage.ChangeIndexStep;
import coterie.storage.RegisterUpdateListener;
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
    private static final long STEP_BYTES = 64L * ChangeIndexStep.MAX_ROWS;

    private final ShardContext shard;
    private final JobQueue<String, Long> jobs;

    /** For each bucket, the feed id for which its index is known to be complete. */
    private final Map<String, Long> finishedFeedIds = new TreeMap<>();

    private final Set<String> bucketsInProgress = new TreeSet<>();
    private BucketTable reconciled = BucketTable.of(Map.of());

    public FeedIndexer(ShardContext shard) {
        this.shard = shard;
        this.jobs = new JobQueue<>(shard.environment(), 1, this::step, this::onStepCompleted);
    }

    /** Starts building or removing every index that does not match the shard's metadata. */
    public void reconcile() {
        BucketTable buckets = shard.rings().metadata().buckets();
        String changed = buckets.onlyChangeSince(reconciled);
        reconciled = buckets;
        if (changed == null) {
            shard.engine().indexedBuckets().forEach(this::reconcile);
            buckets.forEach((bucket, properties) -> {
                if (properties.feedId() != 0) {
                    reconcile(bucket);
                }
            });
        } else if (shard.rings().bucketProperties(changed).feedId() != 0
                || shard.engine().indexedBuckets().contains(changed)) {
            reconcile(changed);
        }
    }

    private void reconcile(String bucket) {
        if (!isFinished(bucket) && bucketsInProgress.add(bucket)) {
            jobs.add(bucket);
        }
    }

    private boolean isFinished(String bucket) {
        return Objects.equals(
                finishedFeedIds.get(bucket), shard.rings().bucketProperties(bucket).feedId());
    }

    private void step(String bucket, Consumer<Long> onStepDone) {
        long feedId = shard.rings().bucketProperties(bucket).feedId();
        finishedFeedIds.remove(bucket);
        Consumer<Boolean> onDurable =
                isLastStep -> {
                    if (isLastStep) {
                        finishedFeedIds.put(bucket, feedId);
                    }
                    onStepDone.accept(shard.budget().spendOnWrite(STEP_BYTES));
                };
        shard.engine()
                .buildChangeIndex(
                        new ChangeIndexStep(bucket, feedId, RegisterRowDecoder::stamp),
                        RegisterUpdateListener.of(onDurable, () -> onStepDone.accept(RETRY_NANOS)));
    }

    private void onStepCompleted(String bucket, long pauseNanos) {
        if (isFinished(bucket)) {
            bucketsInProgress.remove(bucket);
        } else {
            jobs.addAfter(pauseNanos, bucket);
        }
    }
}
