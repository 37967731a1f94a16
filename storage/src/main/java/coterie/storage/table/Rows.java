package coterie.storage.table;

import coterie.storage.binary.MalformedException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A point-in-time view of table rows. Returned buffers are valid only until the next call. */
public interface Rows {

    /** The value under a key, or null. */
    @Nullable ByteBuffer get(ShardTable table, byte[] key);

    /** Shows the rows from a key on, in the order of their keys, until the visitor has enough. */
    void walk(ShardTable table, byte[] from, Visitor visitor);

    /**
     * Shows the rows whose keys begin with a prefix.
     *
     * @param after only those behind this key, or null for all
     */
    default void walk(ShardTable table, byte[] prefix, byte @Nullable [] after, Visitor visitor) {
        boolean resumes = after != null && Arrays.compareUnsigned(after, prefix) >= 0;
        byte[] from = resumes && after != null ? after : prefix;
        walk(
                table,
                from,
                (key, value) -> {
                    if (resumes && key.equals(ByteBuffer.wrap(from))) {
                        return true;
                    }
                    return startsWith(key, prefix) && visitor.visit(key, value);
                });
    }

    private static boolean startsWith(ByteBuffer key, byte[] prefix) {
        return key.remaining() >= prefix.length
                && key.slice(key.position(), prefix.length).equals(ByteBuffer.wrap(prefix));
    }

    /** Counts and reports a row that cannot be read. */
    void reportCorruption(ShardTable table, MalformedException cause);

    /** Receives the rows of a scan. */
    @FunctionalInterface
    interface Visitor {
        /** Looks at one row, and says whether to go on. */
        boolean visit(ByteBuffer key, ByteBuffer value);
    }
}
