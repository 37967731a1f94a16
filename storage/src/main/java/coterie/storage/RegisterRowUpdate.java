package coterie.storage;

import coterie.ring.Key;
import coterie.storage.row.RegisterRows;
import java.util.List;
import java.util.function.Function;

/**
 * A read-modify-write operation on the register rows (the stored state of strong keys) of one
 * partition.
 *
 * @param function reads and modifies the rows, and returns the result for the listener. It must be
 *     a pure function of their contents, because the engine may apply it again
 * @param sizeBytes the size of the values that it writes
 * @param canUseReservedSpace whether it may use the disk space that is reserved for deletes
 * @param keys the keys that it reads. They only let the engine load their pages together
 * @param mayRemove whether it may remove those keys, which needs further pages
 * @param <A> the result type
 */
public record RegisterRowUpdate<A>(
        Function<RegisterRows, A> function,
        long sizeBytes,
        boolean canUseReservedSpace,
        List<Key> keys,
        boolean mayRemove) {

    /** Wraps a function that writes no new value, and may therefore use the reserved space. */
    public static <A> RegisterRowUpdate<A> of(Function<RegisterRows, A> function) {
        return of(0, true, function);
    }

    public static <A> RegisterRowUpdate<A> of(
            long sizeBytes, boolean canUseReservedSpace, Function<RegisterRows, A> function) {
        return new RegisterRowUpdate<>(function, sizeBytes, canUseReservedSpace, List.of(), false);
    }

    public RegisterRowUpdate<A> reading(List<Key> readKeys) {
        return new RegisterRowUpdate<>(function, sizeBytes, canUseReservedSpace, readKeys, false);
    }

    public RegisterRowUpdate<A> removing(List<Key> removedKeys) {
        return new RegisterRowUpdate<>(function, sizeBytes, canUseReservedSpace, removedKeys, true);
    }

    public A apply(RegisterRows rows) {
        return function.apply(rows);
    }
}
