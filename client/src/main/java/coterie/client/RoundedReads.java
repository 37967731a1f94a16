package coterie.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Remembers the reads in which a number was rounded, for as long as the application holds them, so
 * that they are not written back. Another component in {@link Versioned} would break callers.
 */
final class RoundedReads {

    private static final WeakIdentityMap<String> ROUNDINGS = new WeakIdentityMap<>();

    private RoundedReads() {}

    /** Runs a decoder that reports its roundings to the given listener. */
    static <T> Versioned<T> track(Function<Consumer<String>, Versioned<T>> decode) {
        List<String> roundings = new ArrayList<>();
        Versioned<T> read = decode.apply(roundings::add);
        roundings.forEach(rounding -> add(read, rounding));
        return read;
    }

    static void add(Versioned<?> read, String rounding) {
        ROUNDINGS.put(read, rounding);
    }

    static void requireExact(Versioned<?> read) {
        String rounding = ROUNDINGS.get(read);
        if (rounding != null) {
            String message =
                    "cannot write back the value of '"
                            + read.key()
                            + "': "
                            + rounding
                            + "; read the number as a BigDecimal, or the value as a JsonNode";
            throw new UncheckedIOException(message, new IOException(rounding));
        }
    }
}
