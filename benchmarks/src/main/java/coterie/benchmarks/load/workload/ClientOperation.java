package coterie.benchmarks.load.workload;

import org.jspecify.annotations.Nullable;

/**
 * One read or write by a client.
 *
 * @param kind whether it reads or writes
 * @param key index of the key, from 0
 * @param context the causal context of a write; null for a read, and if the client has none for the
 *     key
 */
public record ClientOperation(Kind kind, int key, @Nullable String context) {

    /** The type of an operation. */
    public enum Kind {
        /** A GET. */
        READ,
        /** A PUT. */
        WRITE
    }

    public static ClientOperation read(int key) {
        return new ClientOperation(Kind.READ, key, null);
    }

    public static ClientOperation write(int key, @Nullable String context) {
        return new ClientOperation(Kind.WRITE, key, context);
    }
}
