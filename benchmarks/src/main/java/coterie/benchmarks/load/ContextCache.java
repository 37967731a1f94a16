package coterie.benchmarks.load;

import org.jspecify.annotations.Nullable;

/** The causal contexts that a client sends with its writes. */
interface ContextCache {

    /** The one of the key of the given index; null if none is known. */
    @Nullable String get(int key);

    /** Takes the context of an answer about the key. */
    void put(int key, String context);
}
