package coterie.storage;

import java.util.function.Function;

/**
 * One bounded step towards a change index that has a row for each key of a bucket. From the first
 * step on, each change of a key moves its row to the end.
 *
 * @param feedId a new id starts again with the first key, and 0 removes the index instead
 * @param stampOfRegister called on the writer's thread
 */
public record ChangeIndexStep(
        String bucket, long feedId, Function<RegisterRow, Stamp> stampOfRegister) {
    public static final int MAX_ROWS = 256;
}
