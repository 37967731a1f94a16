package coterie.benchmarks.load.workload;

import org.jspecify.annotations.Nullable;

/** The causal contexts that a client sends with its writes. */
public interface ContextCache {

    /** Returns the context of the key with this index, or null if none is known. */
    @Nullable String get(int key);

    /** Stores the context that a response returned for the key. */
    void put(int key, String context);
}
