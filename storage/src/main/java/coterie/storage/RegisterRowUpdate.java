package coterie.storage;

import java.util.function.Function;

/**
 * A read-modify-write operation on the register rows (the stored state of strong keys) of one
 * partition. It must be a pure function of their contents, because the engine may apply it again.
 *
 * @param <A> the result type
 */
public interface RegisterRowUpdate<A> {

    /** Reads and modifies the rows, and returns the result for the listener. */
    A apply(RegisterRows rows);

    /** Returns the size of the values that this update writes. */
    long sizeBytes();

    /**
     * Whether this update may use the disk space reserved for deletes when the disk is nearly full.
     */
    boolean canUseReservedSpace();

    /** Wraps a function that writes no new value, and may therefore use the reserved space. */
    static <A> RegisterRowUpdate<A> of(Function<RegisterRows, A> function) {
        return of(0, true, function);
    }

    static <A> RegisterRowUpdate<A> of(
            long sizeBytes, boolean canUseReservedSpace, Function<RegisterRows, A> function) {
        return new RegisterRowUpdate<>() {
            @Override
            public A apply(RegisterRows rows) {
                return function.apply(rows);
            }

            @Override
            public long sizeBytes() {
                return sizeBytes;
            }

            @Override
            public boolean canUseReservedSpace() {
                return canUseReservedSpace;
            }
        };
    }
}
