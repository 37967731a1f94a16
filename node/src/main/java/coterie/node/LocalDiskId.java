package coterie.node;

import coterie.cluster.membership.DiskRegistry;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.features.strong.replica.DiskIdAssignment;
import coterie.ring.Epoch;
import coterie.storage.StorageEngine;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads or assigns the id of the disk that stores this node's Paxos promises for strong keys. The
 * id is stored in every partition beside the promises, so that both are lost together. If some
 * partitions have lost it, only they start again, in a new epoch. If the others cannot be trusted
 * either, the whole node gets a new id.
 *
 * <p>Runs on the first shard's mailbox.
 */
final class LocalDiskId {

    private final List<Shard> shards;
    private final Shard firstShard;

    /**
     * Lookups run one at a time. Otherwise partitions could store a different id from the one last
     * reported to the registry.
     */
    private final Deque<Runnable> pendingLookups = new ArrayDeque<>();

    private final boolean isPositionKnown;
    private @Nullable DiskRegistry registry;
    private long lookupCount;

    LocalDiskId(List<Shard> shards) {
        this.shards = shards;
        this.firstShard = shards.getFirst();
        List<StorageEngine> damaged =
                shards.stream()
                        .map(shard -> shard.context().engine())
                        .filter(StorageEngine::mayHaveLostData)
                        // A stand-in for a stopped shard is empty, but knows its position.
                        .filter(engine ->
                                !engine.isStopped() || engine.recoveredCommitNumber() == 0)
                        .toList();
        this.isPositionKnown =
                damaged.isEmpty()
                        || (canKeepId()
                                && damaged.size() < shards.size()
                                && damaged.stream()
                                        .allMatch(engine -> engine.recoveredCommitNumber() > 0));
    }

    /**
     * Whether the rollback check can use the shards' commit numbers at start-up. Without them, a
     * shard that has lost data could hide a rollback of the others, so they lose their votes too.
     */
    boolean isPositionKnown() {
        return isPositionKnown;
    }

    /**
     * Whether the metadata has registered a disk for this node. Otherwise the node has never voted,
     * so it can take a new id without losing any votes.
     */
    private boolean canKeepId() {
        ClusterMetadata metadata = firstShard.context().rings().metadata();
        return metadata.strong().disks().containsKey(firstShard.context().self());
    }

    /**
     * Reads the disk's id, and assigns one if it has none.
     *
     * @param registry is notified of the id once it is durable, and of every later id
     */
    void load(DiskRegistry registry) {
        this.registry = registry;
        lookUp(isPositionKnown && canKeepId());
    }

    void reload() {
        lookUp(canKeepId());
    }

    private void lookUp(boolean keepsId) {
        enqueueLookup(keepsId ? DiskIdAssignment.NONE : DiskIdAssignment.WHERE_MISSING, () -> {});
    }

    /** See {@link DiskRegistry#requestStrongKeys}. */
    void requestStrongKeys() {
        if (registry != null) {
            registry.requestStrongKeys();
        }
    }

    /**
     * Assigns a new id, because the disk may have lost promises.
     *
     * @param onDurable runs once the new id is durable
     */
    void renew(Runnable onDurable) {
        if (registry == null) {
            onDurable.run();
        } else {
            enqueueLookup(DiskIdAssignment.ALL, onDurable);
        }
    }

    private void enqueueLookup(DiskIdAssignment assignment, Runnable onDurable) {
        pendingLookups.add(() -> collectIds(assignment, onDurable));
        if (pendingLookups.size() == 1) {
            pendingLookups.getFirst().run();
        }
    }

    private void collectIds(DiskIdAssignment assignment, Runnable onDurable) {
        lookupCount++;
        long candidateId = firstShard.context().environment().random().nextLong();
        List<Optional<Long>> foundIds = new ArrayList<>();
        List<Shard> pendingShards = new ArrayList<>(shards);
        for (Shard shard : shards) {
            Consumer<List<Optional<Long>>> onShardIds =
                    ids ->
                            firstShard.post(() -> {
                                foundIds.addAll(ids);
                                pendingShards.remove(shard);
                                if (pendingShards.isEmpty()) {
                                    onIdsCollected(foundIds, onDurable);
                                }
                            });
            shard.post(() -> shard.strongShard().assignDiskId(candidateId, assignment, onShardIds));
        }
    }

    private void onIdsCollected(List<Optional<Long>> foundIds, Runnable onDurable) {
        List<Long> ids = foundIds.stream().flatMap(Optional::stream).distinct().toList();
        if (ids.size() != 1) {
            collectIds(DiskIdAssignment.ALL, onDurable);
            return;
        }
        pendingLookups.remove();
        if (pendingLookups.isEmpty()) {
            Objects.requireNonNull(registry).onDiskId(ids.getFirst());
            if (foundIds.contains(Optional.<Long>empty())) {
                replaceLostRows(ids.getFirst());
            }
        } else {
            pendingLookups.getFirst().run();
        }
        onDurable.run();
    }

    /** Nothing is stored before the epoch has begun, so a restart finds the same rows missing. */
    private void replaceLostRows(long id) {
        long lookup = lookupCount;
        Consumer<Epoch> onBegun =
                epoch -> {
                    if (lookup == lookupCount) {
                        for (Shard shard : shards) {
                            shard.post(() -> shard.strongShard().replaceLostRows(id, epoch));
                        }
                    }
                };
        Objects.requireNonNull(registry).beginEpoch(onBegun);
    }
}
