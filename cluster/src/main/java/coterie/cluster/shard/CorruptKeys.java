package coterie.cluster.shard;

import coterie.cluster.environment.Environment;
import coterie.cluster.status.Losses;
import coterie.ring.Key;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/**
 * Remembers the keys whose local rows are corrupt, and repeats their repair until they are whole.
 */
public final class CorruptKeys {

    /** The limit on remembered keys. The scrub's next pass finds any others again. */
    public static final int CAPACITY = 1_024;

    static final long RETRY_NANOS = 1_000_000_000L;

    private final Environment environment;
    private final BiConsumer<Key, Runnable> checkAndRepair;
    private final Set<Key> keys = new TreeSet<>();
    private volatile int count;
    private volatile List<String> names = List.of();
    private boolean isRetryScheduled;

    /**
     * @param checkAndRepair runs its second argument if the key is whole, and otherwise starts a
     *     repair
     */
    public CorruptKeys(Environment environment, BiConsumer<Key, Runnable> checkAndRepair) {
        this.environment = environment;
        this.checkAndRepair = checkAndRepair;
    }

    /** Returns false if there is no space for the key. */
    public boolean add(Key key) {
        if (keys.size() < CAPACITY) {
            keys.add(key);
            publish();
        }
        scheduleRetry();
        return keys.contains(key);
    }

    private void scheduleRetry() {
        if (!isRetryScheduled && !keys.isEmpty()) {
            isRetryScheduled = true;
            environment.schedule(
                    RETRY_NANOS,
                    () -> {
                        List.copyOf(keys)
                                .forEach(key -> checkAndRepair.accept(key, () -> remove(key)));
                        isRetryScheduled = false;
                        scheduleRetry();
                    });
        }
    }

    public void remove(Key key) {
        keys.remove(key);
        publish();
    }

    /** Thread-safe. */
    public int count() {
        return count;
    }

    /** The first keys. Thread-safe. */
    public List<String> names() {
        return names;
    }

    public boolean contains(Key key) {
        return keys.contains(key);
    }

    private void publish() {
        names = Losses.names(keys);
        count = keys.size();
    }
}
