package coterie.replication;

import coterie.replication.membership.MetadataLog;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.repair.ReplicaCountRaiser.Raise;
import coterie.replication.shard.ShardContext;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Has the shards check the buckets with a raised n once more, after every member has completed the
 * writes that used an earlier n. Replicas cannot tell those from writes that ask for a lower N.
 * Runs on the first shard's mailbox.
 */
final class RaisedBuckets {

    private static final long RETRY_NANOS = 3_000_000_000L;

    private final Shards shards;
    private final ShardContext shard;
    private final @Nullable MetadataLog log;
    private Map<String, Raise> drained = new TreeMap<>();
    private boolean isDraining;

    RaisedBuckets(Shards shards, @Nullable MetadataLog log) {
        this.shards = shards;
        this.shard = shards.first().context();
        this.log = log;
    }

    void onMetadataChanged() {
        ClusterMetadata metadata = shard.rings().metadata();
        Map<String, Raise> raises = Raise.allIn(metadata);
        drained.entrySet().retainAll(raises.entrySet());
        if (log == null || !metadata.supports(ClusterVersion.V0_5)) {
            drained = raises;
        } else if (!isDraining && !drained.equals(raises)) {
            isDraining = true;
            BucketChange.checkDrained(
                    shard, log, RETRY_NANOS, isDrained -> onChecked(raises, isDrained));
        }
    }

    private void onChecked(Map<String, Raise> raises, boolean isDrained) {
        if (isDrained) {
            drained = raises;
            shards.postToAll(each -> each.replicaCountRaiser().checkAll());
        }
        shard.environment()
                .schedule(
                        isDrained ? 0 : RETRY_NANOS,
                        () -> {
                            isDraining = false;
                            onMetadataChanged();
                        });
    }

    /** The listener is called on a shard's mailbox. */
    void report(Consumer<Map<String, Set<Integer>>> listener) {
        Map<String, Set<Integer>> uncopied = new TreeMap<>();
        Raise.allIn(shard.rings().metadata()).keySet().stream()
                .filter(bucket -> !drained.containsKey(bucket))
                .forEach(bucket -> uncopied.put(bucket, new TreeSet<>()));
        shards.visitInTurn(
                each -> each.replicaCountRaiser().reportTo(uncopied),
                () -> listener.accept(uncopied));
    }
}
