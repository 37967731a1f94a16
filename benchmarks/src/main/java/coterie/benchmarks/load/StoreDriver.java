package coterie.benchmarks.load;

import java.util.concurrent.CompletionStage;

/**
 * Reads and writes the keys of a store through its own Java driver. Thread-safe. No method waits
 * for the store, and a failed request completes exceptionally.
 */
public interface StoreDriver extends AutoCloseable {
    /** The length that a read returns for a key without a value. */
    int ABSENT = -1;

    /**
     * Returns the length of the key's value, or {@link #ABSENT}.
     *
     * @param node the index of the client's node; a driver that chooses nodes itself ignores it
     */
    CompletionStage<Integer> read(int node, byte[] key);

    /** Replaces the key's value. */
    CompletionStage<?> write(int node, byte[] key, byte[] value);

    @Override
    void close();
}
