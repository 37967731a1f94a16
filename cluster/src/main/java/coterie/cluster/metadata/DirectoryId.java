package coterie.cluster.metadata;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a data directory. A copy has the same id, and a restored backup a new one.
 *
 * @param value random
 * @param mayTakeOver false if a release before 0.7.0 has created the directory. The metadata may
 *     not know that it was replaced, so it can only be its member's first registered one
 */
public record DirectoryId(long value, boolean mayTakeOver) {
    public static final int ENCODED_BYTES = 1 + Long.BYTES;

    private static final int ABSENT = 0;
    private static final int FIRST_ONLY = 1;
    private static final int MAY_TAKE_OVER = 2;

    public void encode(Output out) {
        out.u8(mayTakeOver ? MAY_TAKE_OVER : FIRST_ONLY);
        out.u64(value);
    }

    /** Reads the last field of a message, which a node with an empty directory omits. */
    public static @Nullable DirectoryId decodeIfPresent(Input in) throws MalformedException {
        int kind = in.remaining() == 0 ? ABSENT : in.u8();
        return kind == ABSENT ? null : new DirectoryId(in.u64(), kind == MAY_TAKE_OVER);
    }
}
