package coterie.benchmarks.load.workload;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/** The causal contexts of all clients. They outlive a run, because the values in the cluster do. */
public final class ClientContexts {
    private final int maxPerClient;
    private final @Nullable String[] byKey;
    private final List<LruContextCache> byClient = new ArrayList<>();
    private boolean isPreloaded;

    /**
     * Creates an empty set of contexts.
     *
     * @param keys the number of keys
     * @param maxPerClient the capacity of each client's private cache
     */
    public ClientContexts(int keys, int maxPerClient) {
        this.byKey = new @Nullable String[keys];
        this.maxPerClient = maxPerClient;
    }

    /** Returns the private cache of the client with this index. */
    public ContextCache forClient(int client) {
        while (byClient.size() <= client) {
            byClient.add(new LruContextCache(maxPerClient, byKey));
        }
        return byClient.get(client);
    }

    /**
     * Returns a cache that all clients share. It holds the context of each key's latest response,
     * so a write supersedes all but concurrent writes. Several threads may use it.
     */
    public ContextCache shared() {
        return new ContextCache() {
            @Override
            public @Nullable String get(int key) {
                return byKey[key];
            }

            @Override
            public void put(int key, String context) {
                byKey[key] = context;
            }
        };
    }

    /**
     * Returns a workload that preloads the keys, and stores the contexts that every client starts
     * with.
     */
    public PreloadWorkload preloadWorkload(
            int valueBytes, boolean isBucketEmpty, IntUnaryOperator order) {
        isPreloaded = true;
        return new PreloadWorkload(byKey, valueBytes, isBucketEmpty, order);
    }

    public boolean isPreloaded() {
        return isPreloaded;
    }
}
