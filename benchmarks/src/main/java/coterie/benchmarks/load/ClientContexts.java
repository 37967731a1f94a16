package coterie.benchmarks.load;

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
     * None yet.
     *
     * @param keys how many keys there are
     * @param maxPerClient how many a client holds at most that keeps them to itself
     */
    public ClientContexts(int keys, int maxPerClient) {
        this.byKey = new @Nullable String[keys];
        this.maxPerClient = maxPerClient;
    }

    /** For clients that keep theirs themselves, of keys that all hold a value. */
    static ClientContexts placeholder() {
        ClientContexts contexts = new ClientContexts(1, 1);
        contexts.isPreloaded = true;
        return contexts;
    }

    /** Those of the client of the given number. */
    ContextCache forClient(int client) {
        while (byClient.size() <= client) {
            byClient.add(new LruContextCache(maxPerClient, byKey));
        }
        return byClient.get(client);
    }

    /**
     * What all clients know together: of every key the context of its last answer, so that a write
     * covers all but what is in progress at the same time. May be used by several threads.
     */
    ContextCache shared() {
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

    /** A loading that leaves behind the contexts from which every client begins. */
    PreloadWorkload preloadWorkload(int valueBytes, boolean isBucketEmpty, IntUnaryOperator order) {
        isPreloaded = true;
        return PreloadWorkload.ofValues(byKey, valueBytes, isBucketEmpty, order);
    }

    /** Whether every key has been given a value. */
    boolean isPreloaded() {
        return isPreloaded;
    }
}
