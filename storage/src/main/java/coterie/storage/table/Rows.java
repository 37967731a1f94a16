package coterie.storage.table;

import coterie.storage.binary.MalformedException;
import coterie.storage.scan.ShardTable;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A point-in-time view of table rows. Returned buffers are valid only until the next call. */
public interface Rows {

    /** The value of a key, or null if there is no such row. */
    @Nullable ByteBuffer get(ShardTable table, byte[] key);

    /** Visits the rows in key order, starting at {@code from}, until the visitor returns false. */
    void walk(ShardTable table, byte[] from, Visitor visitor);

    /**
     * Visits the rows whose keys begin with a prefix.
     *
     * @param after the exclusive start key, or null to visit all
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
        /** Returns whether to continue the scan. */
        boolean visit(ByteBuffer key, ByteBuffer value);
    }
}
