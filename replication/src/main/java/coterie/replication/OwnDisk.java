package coterie.replication;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds out on which disk this node keeps what it promises about strong keys. The disk's id stands
 * with them, in every partition, so that it is lost where they are; and where some have lost it,
 * the whole node gets another.
 *
 * <p>On the first shard's mailbox.
 */
final class OwnDisk {

    private final List<Shard> shards;
    private final Shard first;
    private @Nullable LongConsumer listener;

    OwnDisk(List<Shard> shards) {
        this.shards = shards;
        this.first = shards.getFirst();
    }

    /**
     * Looks for the id, and gives one to a disk that has none.
     *
     * @param listener hears of the id once it is durable, and of each that comes later
     */
    void find(LongConsumer listener) {
        this.listener = listener;
        take(false, () -> {});
    }

    /**
     * What was promised since is not known, so the disk counts as another from now on.
     *
     * @param durable run once the disk knows that
     */
    void forget(Runnable durable) {
        if (listener == null) {
            durable.run();
        } else {
            take(true, durable);
        }
    }

    private void take(boolean isAnother, Runnable durable) {
        long drawn = first.context().environment().random().nextLong();
        Set<Long> found = new TreeSet<>();
        List<Shard> left = new ArrayList<>(shards);
        for (Shard shard : shards) {
            shard.post(() ->
                    shard.strongPartitions()
                            .takeDisk(
                                    drawn,
                                    isAnother,
                                    ids ->
                                            first.post(() -> {
                                                found.addAll(ids);
                                                left.remove(shard);
                                                if (left.isEmpty()) {
                                                    taken(found, durable);
                                                }
                                            })));
        }
    }

    private void taken(Set<Long> ids, Runnable durable) {
        LongConsumer told = listener;
        if (ids.size() > 1) {
            take(true, durable);
        } else if (told != null) {
            told.accept(ids.iterator().next());
            durable.run();
        }
    }
}
