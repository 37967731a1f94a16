package coterie.benchmarks.load;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/** The causal contexts of all clients. They outlive a run, because the values in the cluster do. */
public final class Contexts {
    private final int perClient;
    private final @Nullable String[] byKey;
    private final List<LruContextCache> byClient = new ArrayList<>();
    private boolean loaded;

    /**
     * None yet.
     *
     * @param keys how many keys there are
     * @param perClient how many a client holds at most that keeps them to itself
     */
    public Contexts(int keys, int perClient) {
        this.byKey = new @Nullable String[keys];
        this.perClient = perClient;
    }

    /** For clients that keep theirs themselves, of keys that all hold a value. */
    static Contexts keptElsewhere() {
        Contexts none = new Contexts(1, 1);
        none.loaded = true;
        return none;
    }

    /** Those of the client of the given number. */
    ContextCache of(int client) {
        while (byClient.size() <= client) {
            byClient.add(new LruContextCache(perClient, byKey));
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
            public @Nullable String of(int key) {
                return byKey[key];
            }

            @Override
            public void remember(int key, String context) {
                byKey[key] = context;
            }
        };
    }

    /** A loading that leaves behind the contexts from which every client begins. */
    PreloadWorkload loading(int valueBytes, boolean fresh, IntUnaryOperator order) {
        loaded = true;
        return PreloadWorkload.ofValues(byKey, valueBytes, fresh, order);
    }

    /** Whether every key has been given a value. */
    boolean loaded() {
        return loaded;
    }
}
