package coterie.replication;

import coterie.replication.membership.DiskRegistry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads or assigns the id of the disk that stores this node's Paxos promises for strong keys. The
 * id is stored in every partition beside the promises, so that both are lost together. If some
 * partitions have lost it, the whole node gets a new id.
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

    private @Nullable DiskRegistry registry;

    LocalDiskId(List<Shard> shards) {
        this.shards = shards;
        this.firstShard = shards.getFirst();
    }

    /**
     * Reads the disk's id, and assigns one if it has none.
     *
     * @param registry is notified of the id once it is durable, and of every later id
     */
    void load(DiskRegistry registry) {
        this.registry = registry;
        reload();
    }

    void reload() {
        enqueueLookup(false, () -> {});
    }

    /** See {@link DiskRegistry#requestStrongKeys}. */
    boolean requestStrongKeys() {
        return registry != null && registry.requestStrongKeys();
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
            enqueueLookup(true, onDurable);
        }
    }

    private void enqueueLookup(boolean forceNewId, Runnable onDurable) {
        pendingLookups.add(() -> collectIds(forceNewId, onDurable));
        if (pendingLookups.size() == 1) {
            pendingLookups.getFirst().run();
        }
    }

    private void collectIds(boolean forceNewId, Runnable onDurable) {
        long candidateId = firstShard.context().environment().random().nextLong();
        Set<Long> foundIds = new TreeSet<>();
        List<Shard> pendingShards = new ArrayList<>(shards);
        for (Shard shard : shards) {
            Consumer<Set<Long>> onShardIds =
                    ids ->
                            firstShard.post(() -> {
                                foundIds.addAll(ids);
                                pendingShards.remove(shard);
                                if (pendingShards.isEmpty()) {
                                    onIdsCollected(foundIds, onDurable);
                                }
                            });
            shard.post(() -> shard.strongShard().assignDiskId(candidateId, forceNewId, onShardIds));
        }
    }

    private void onIdsCollected(Set<Long> ids, Runnable onDurable) {
        if (ids.size() > 1) {
            collectIds(true, onDurable);
            return;
        }
        pendingLookups.remove();
        if (pendingLookups.isEmpty()) {
            Objects.requireNonNull(registry).onDiskId(ids.iterator().next());
        } else {
            pendingLookups.getFirst().run();
        }
        onDurable.run();
    }
}
