package coterie.storage;

import coterie.storage.row.RegisterRow;
import coterie.storage.row.Stamp;
import java.util.function.Function;

/**
 * One bounded step of building a bucket's change index, which has a row for each key. From the
 * first step on, each write moves its key's row to the end of the index.
 *
 * @param feedId the change feed's id; a new id restarts the build, and 0 deletes the index
 * @param stampOfRegister computes a strong key's version stamp; called on the writer thread
 */
public record ChangeIndexStep(
        String bucket, long feedId, Function<RegisterRow, Stamp> stampOfRegister) {
    public static final int MAX_ROWS = 256;
}
