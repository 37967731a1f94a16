package coterie.storage;

import java.util.function.Function;

/**
 * A read-modify-write operation on the cells of one partition. It must be a pure function of their
 * contents, because it may be applied again.
 *
 * @param <A> the result type
 */
public interface RegisterRowUpdate<A> {

    /** Changes the cells, and says what it found. */
    A apply(RegisterRows rows);

    /** The bytes that it brings. */
    long sizeBytes();

    /** Whether it may draw on the space that is reserved for deletes when the disk is full. */
    boolean canUseReservedSpace();

    /** The update that a function makes which brings no value, and so may use the reserve. */
    static <A> RegisterRowUpdate<A> of(Function<RegisterRows, A> function) {
        return of(0, true, function);
    }

    /** The update that a function makes. */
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
