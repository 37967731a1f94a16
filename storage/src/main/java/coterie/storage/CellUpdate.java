package coterie.storage;

import java.util.function.Function;

/**
 * A read-modify-write operation on the cells of one partition. It must be a pure function of their
 * contents, because it may be applied again.
 *
 * @param <A> the result type
 */
public interface CellUpdate<A> {

    /** Changes the cells, and says what it found. */
    A apply(Cells cells);

    /** The bytes that it brings. */
    long sizeBytes();

    /** Whether it may draw on the space that is reserved for deletes when the disk is full. */
    boolean mayUseReserve();

    /** The update that a function makes which brings no value, and so may use the reserve. */
    static <A> CellUpdate<A> of(Function<Cells, A> change) {
        return of(0, true, change);
    }

    /** The update that a function makes. */
    static <A> CellUpdate<A> of(long sizeBytes, boolean mayUseReserve, Function<Cells, A> change) {
        return new CellUpdate<>() {
            @Override
            public A apply(Cells cells) {
                return change.apply(cells);
            }

            @Override
            public long sizeBytes() {
                return sizeBytes;
            }

            @Override
            public boolean mayUseReserve() {
                return mayUseReserve;
            }
        };
    }
}
