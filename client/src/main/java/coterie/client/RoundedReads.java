package coterie.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the reads in which a number was rounded, for as long as the application holds them, so
 * that they are not written back. Another component in {@link Versioned} would break callers.
 */
final class RoundedReads {

    private static final Map<Identity, String> ROUNDINGS = new ConcurrentHashMap<>();
    private static final ReferenceQueue<Object> COLLECTED = new ReferenceQueue<>();

    private RoundedReads() {}

    /** Runs a decoder that reports its roundings to the given listener. */
    static <T> Versioned<T> track(Function<Consumer<String>, Versioned<T>> decode) {
        List<String> roundings = new ArrayList<>();
        Versioned<T> read = decode.apply(roundings::add);
        roundings.forEach(rounding -> add(read, rounding));
        return read;
    }

    static void add(Versioned<?> read, String rounding) {
        for (Object gone = COLLECTED.poll(); gone != null; gone = COLLECTED.poll()) {
            ROUNDINGS.remove(gone);
        }
        ROUNDINGS.put(new Identity(read, COLLECTED), rounding);
    }

    static void requireExact(Versioned<?> read) {
        String rounding = ROUNDINGS.get(new Identity(read, null));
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

    /** A WeakHashMap would lose a read whose value the application modifies. */
    private static final class Identity extends WeakReference<Object> {
        private final int hash;

        Identity(Object read, @Nullable ReferenceQueue<Object> queue) {
            super(read, queue);
            hash = System.identityHashCode(read);
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Identity that && hash == that.hash && refersTo(that.get());
        }

        @Override
        public int hashCode() {
            return hash;
        }
    }
}
