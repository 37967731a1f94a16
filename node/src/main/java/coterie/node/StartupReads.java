package coterie.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.environment.Backoff;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether a starting node can serve default requests, by reading one absent key of every
 * partition with the default settings. It repeats the reads that have failed until the check
 * passes. Runs on the first shard's mailbox.
 *
 * <p>In a large cluster, two dead members stop a few partitions on every node. No other node would
 * serve those any better, so the check passes without them, unless they are half of all partitions.
 */
public final class StartupReads {
    private static final String BUCKET = "coterie-readiness";
    private static final int MAX_CONCURRENT_READS = 16;
    private static final long TIMEOUT_NANOS = 1_000_000_000L;
    private static final Backoff BACKOFF = new Backoff(10_000_000L, 500_000_000L);

    private final Shard firstShard;
    private final ShardContext shard;
    private final KeyValueStore store;
    private final Deque<Key> unread = new ArrayDeque<>();
    private final List<Key> failed = new ArrayList<>();
    private final SortedSet<NodeId> awaited = new TreeSet<>();
    private int readsInFlight;
    private int failedRounds;
    private boolean areDeadMembersToBlame;
    private volatile @Nullable String obstacle = "the node is checking that it can serve reads";

    StartupReads(Shard firstShard, KeyValueStore store) {
        this.firstShard = firstShard;
        this.shard = firstShard.context();
        this.store = store;
    }

    /** Callable from any thread. */
    public void start() {
        firstShard.post(() -> {
            Partitioner partitioner = shard.rings().readRing().partitioner();
            Map<PartitionId, Key> keys = new TreeMap<>();
            for (int i = 0; keys.size() < partitioner.partitions(); i++) {
                Key key = Key.of(BUCKET, Integer.toString(i).getBytes(UTF_8));
                keys.putIfAbsent(partitioner.of(key), key);
            }
            unread.addAll(keys.values());
            beginRound();
        });
    }

    /** Why the check has not passed yet, or null. Callable from any thread. */
    public @Nullable String obstacle() {
        return obstacle;
    }

    private void beginRound() {
        // Without a lease every read would fail, and count in the metrics.
        if (!shard.mayServeStrict() || firstShard.awaitsMigration()) {
            shard.environment().schedule(BACKOFF.maxDelayNanos(1), this::beginRound);
            return;
        }
        unread.addAll(failed);
        failed.clear();
        awaited.clear();
        areDeadMembersToBlame = true;
        readMore();
    }

    private void readMore() {
        while (readsInFlight < MAX_CONCURRENT_READS && !unread.isEmpty()) {
            Key key = unread.remove();
            readsInFlight++;
            // Read checks skip overlapping reads, so these do not show up as a bucket's traffic.
            store.get(
                    new GetRequest(key, null, null, null, null, TIMEOUT_NANOS).overlapping(),
                    outcome -> firstShard.post(() -> onRead(key, outcome)));
        }
        if (readsInFlight == 0) {
            endRound();
        }
    }

    /** Lost data is an answer too, and the operator needs a ready node to deal with it. */
    private void onRead(Key key, ReadOutcome outcome) {
        readsInFlight--;
        if (outcome instanceof Failure.QuorumNotMet failure && !failure.mayHaveLostData()) {
            failed.add(key);
            failure.replicas().stream()
                    .filter(report ->
                            report.state() != ReplicaState.OK
                                    && report.state() != ReplicaState.PENDING)
                    .forEach(report -> awaited.add(report.replica().node()));
            areDeadMembersToBlame &=
                    failure.replicas().stream()
                            .anyMatch(report -> report.state() == ReplicaState.UNREACHABLE);
        } else if (outcome instanceof Failure && !(outcome instanceof Failure.QuorumNotMet)) {
            failed.add(key);
            areDeadMembersToBlame = false;
        }
        readMore();
    }

    private void endRound() {
        int partitions = shard.rings().readRing().partitioner().partitions();
        if (areDeadMembersToBlame && 2 * failed.size() < partitions) {
            obstacle = null;
            return;
        }
        obstacle =
                "reads of %s of %s partitions fail%s"
                        .formatted(
                                failed.size(),
                                partitions,
                                awaited.isEmpty()
                                        ? ""
                                        : ", because "
                                                + awaited
                                                + " are unreachable or awaiting repair");
        shard.environment().schedule(BACKOFF.maxDelayNanos(failedRounds++), this::beginRound);
    }
}
