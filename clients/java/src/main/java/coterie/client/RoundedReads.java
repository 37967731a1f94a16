package coterie.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Remembers what a read has lost in decoding, such as the digits of a number or a field, for as
 * long as the application holds it, so that it is not written back. Another component in {@link
 * Versioned} would break callers.
 */
final class RoundedReads {

    private static final WeakIdentityMap<Supplier<Optional<String>>> LOSSES =
            new WeakIdentityMap<>();

    private RoundedReads() {}

    static void add(Versioned<?> read, String loss) {
        defer(read, () -> Optional.of(loss));
    }

    /** The search runs only if the read is written back, and must not refer to the read. */
    static void defer(Versioned<?> read, Supplier<Optional<String>> search) {
        LOSSES.put(read, search);
    }

    static void requireExact(Versioned<?> read) {
        String loss = Optional.ofNullable(LOSSES.get(read)).flatMap(Supplier::get).orElse(null);
        if (loss != null) {
            throw new UncheckedIOException(
                    "cannot write back the value of '" + read.key() + "': " + loss,
                    new IOException(loss));
        }
    }
}
