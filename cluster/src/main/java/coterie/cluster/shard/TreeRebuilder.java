package coterie.cluster.shard;

import coterie.cluster.environment.Event;
import coterie.ring.PartitionId;
import coterie.storage.merkle.LeafSpan;
import coterie.storage.merkle.Rehash;
import coterie.storage.merkle.TreeShape;
import coterie.storage.scan.ShardTable;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Recomputes leaves of one table's Merkle trees from the stored rows: whole partitions after a
 * start without a checkpoint or to split their leaves, and single leaves that do not match their
 * records.
 *
 * <p>It rebuilds one partition at a time, in steps of at most {@value Rehash#MAX_RECORDS} records
 * and within the background budget. The store stays available, but the partition's trees are
 * untrusted until they are rebuilt.
 */
public final class TreeRebuilder {

    /** The delay before a step is retried if the storage engine was overloaded. */
    public static final long RETRY_NANOS = 1_000_000_000L;

    private final ShardContext shard;
    private final ShardTable table;
    private final TreeShape shape;
    private final Map<PartitionId, List<Runnable>> callbacksByQueuedPartition =
            new LinkedHashMap<>();
    private boolean running;

    public TreeRebuilder(ShardContext shard, ShardTable table) {
        this.table = table;
        this.shard = shard;
        this.shape = new TreeShape(shard.rings().readRing().partitioner());
    }

    /** The base shape of all trees of the cluster. */
    public TreeShape shape() {
        return shape;
    }

    /** Queues a rebuild of the partition's untrusted leaves. */
    public void rebuildPartition(PartitionId partition, Runnable onDone) {
        callbacksByQueuedPartition.computeIfAbsent(partition, _ -> new ArrayList<>()).add(onDone);
        startIfIdle();
    }

    /** Queues a rebuild without a callback. Repeated calls queue the partition only once. */
    public void rebuildPartition(PartitionId partition) {
        callbacksByQueuedPartition.computeIfAbsent(partition, _ -> new ArrayList<>());
        startIfIdle();
    }

    private void startIfIdle() {
        if (!running) {
            running = true;
            rebuildNext();
        }
    }

    private void rebuildNext() {
        var first = callbacksByQueuedPartition.entrySet().stream().findFirst();
        if (first.isEmpty()) {
            running = false;
            return;
        }
        PartitionId partition = first.get().getKey();
        startPass(
                partition,
                shape.allLeaves(),
                false,
                () -> {
                    shard.recordEvent(Event.TREE_REBUILT);
                    List<Runnable> tasks = callbacksByQueuedPartition.remove(partition);
                    rebuildNext();
                    if (tasks != null) {
                        tasks.forEach(Runnable::run);
                    }
                });
    }

    /**
     * Recomputes the leaves, trusted or not, without waiting in the queue.
     *
     * @throws IllegalArgumentException if the leaves do not exist
     */
    public void rehashLeaves(PartitionId partition, LeafSpan leaves, Runnable onDone) {
        shard.recordEvent(Event.LEAVES_REHASHED);
        startPass(partition, leaves, true, onDone);
    }

    private void startPass(
            PartitionId partition, LeafSpan leaves, boolean fromScratch, Runnable onDone) {
        new Pass(partition, leaves, onDone).step(fromScratch);
    }

    /** One incremental pass over a range of leaves. */
    private final class Pass {
        private final PartitionId partition;
        private final LeafSpan leaves;
        private final Runnable onDone;

        Pass(PartitionId partition, LeafSpan leaves, Runnable onDone) {
            this.partition = partition;
            this.leaves = leaves;
            this.onDone = onDone;
        }

        void step(boolean fromScratch) {
            shard.engine()
                    .rehash(
                            table,
                            new Rehash(
                                    partition,
                                    leaves,
                                    fromScratch,
                                    Rehash.MAX_RECORDS,
                                    Rehash.MAX_BYTES),
                            result -> {
                                if (result == null) {
                                    shard.environment()
                                            .schedule(RETRY_NANOS, () -> step(fromScratch));
                                } else {
                                    onStepCompleted(result);
                                }
                            });
        }

        private void onStepCompleted(Rehash.StepResult result) {
            long waitNanos = shard.budget().spend(result.bytes());
            if (result.untrustedLeafCount() == 0) {
                onDone.run();
            } else {
                shard.environment().schedule(waitNanos, () -> step(false));
            }
        }
    }
}
