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
 * Reads or assigns the id of the disk that stores this node's promises for strong keys. The id is
 * stored in every partition beside the promises, so that both are lost together. If some partitions
 * have lost it, the whole node gets a new id.
 *
 * <p>Runs on the first shard's mailbox.
 */
final class LocalDiskId {

    private final List<Shard> shards;
    private final Shard first;

    /** One runs at a time, or partitions could keep another id than the last one that was told. */
    private final Deque<Runnable> searches = new ArrayDeque<>();

    private @Nullable DiskRegistry registry;

    LocalDiskId(List<Shard> shards) {
        this.shards = shards;
        this.first = shards.getFirst();
    }

    /**
     * Looks for the id, and gives one to a disk that has none.
     *
     * @param registry hears of the id once it is durable, and of each that comes later
     */
    void find(DiskRegistry registry) {
        this.registry = registry;
        findAgain();
    }

    void findAgain() {
        search(false, () -> {});
    }

    /** See {@link DiskRegistry#wantStrongKeys}. */
    boolean wantStrongKeys() {
        return registry != null && registry.wantStrongKeys();
    }

    /**
     * What was promised since is not known, so the disk counts as another from now on.
     *
     * @param durable run once the disk knows that
     */
    void forget(Runnable durable) {
        if (registry == null) {
            durable.run();
        } else {
            search(true, durable);
        }
    }

    private void search(boolean isAnother, Runnable durable) {
        searches.add(() -> take(isAnother, durable));
        if (searches.size() == 1) {
            searches.getFirst().run();
        }
    }

    private void take(boolean isAnother, Runnable durable) {
        long drawn = first.context().environment().random().nextLong();
        Set<Long> found = new TreeSet<>();
        List<Shard> left = new ArrayList<>(shards);
        for (Shard shard : shards) {
            Consumer<Set<Long>> gather =
                    ids ->
                            first.post(() -> {
                                found.addAll(ids);
                                left.remove(shard);
                                if (left.isEmpty()) {
                                    taken(found, durable);
                                }
                            });
            shard.post(() -> shard.strong().takeDisk(drawn, isAnother, gather));
        }
    }

    private void taken(Set<Long> ids, Runnable durable) {
        if (ids.size() > 1) {
            take(true, durable);
            return;
        }
        searches.remove();
        if (searches.isEmpty()) {
            Objects.requireNonNull(registry).diskIs(ids.iterator().next());
        } else {
            searches.getFirst().run();
        }
        durable.run();
    }
}
