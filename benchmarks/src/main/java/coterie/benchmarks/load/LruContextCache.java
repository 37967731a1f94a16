package coterie.benchmarks.load;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A bounded LRU cache of a client's latest causal context for each key. An evicted key falls back
 * to the context that the load phase returned.
 */
final class LruContextCache implements ContextCache {
    private static final float LOAD_FACTOR = 0.75f;

    private final @Nullable String[] loaded;
    private final LinkedHashMap<Integer, String> held;

    /**
     * @param limit contexts held at most, at least 1
     * @param loaded contexts by key index, from loading the keys; shared, not copied
     */
    LruContextCache(int limit, @Nullable String[] loaded) {
        this.loaded = loaded;
        this.held =
                new LinkedHashMap<>(16, LOAD_FACTOR, true) {
                    private static final long serialVersionUID = 1L;

                    @Override
                    protected boolean removeEldestEntry(Map.Entry<Integer, String> eldest) {
                        return size() > limit;
                    }
                };
    }

    @Override
    public @Nullable String of(int key) {
        String last = held.get(key);
        return last != null ? last : loaded[key];
    }

    @Override
    public void remember(int key, String context) {
        held.put(key, context);
    }
}
