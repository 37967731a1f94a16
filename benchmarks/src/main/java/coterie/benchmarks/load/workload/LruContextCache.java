package coterie.benchmarks.load.workload;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A bounded LRU cache of a client's latest causal context for each key. An evicted key falls back
 * to the context that the load phase returned.
 */
final class LruContextCache implements ContextCache {
    private static final float LOAD_FACTOR = 0.75f;

    private final @Nullable String[] preloaded;
    private final LinkedHashMap<Integer, String> cache;

    /**
     * @param capacity the maximum number of cached contexts, at least 1
     * @param preloaded the contexts from the load phase, by key index; the array is shared, not
     *     copied
     */
    LruContextCache(int capacity, @Nullable String[] preloaded) {
        this.preloaded = preloaded;
        this.cache =
                new LinkedHashMap<>(16, LOAD_FACTOR, true) {
                    private static final long serialVersionUID = 1L;

                    @Override
                    protected boolean removeEldestEntry(Map.Entry<Integer, String> eldest) {
                        return size() > capacity;
                    }
                };
    }

    @Override
    public @Nullable String get(int key) {
        String cached = cache.get(key);
        return cached != null ? cached : preloaded[key];
    }

    @Override
    public void put(int key, String context) {
        cache.put(key, context);
    }
}
