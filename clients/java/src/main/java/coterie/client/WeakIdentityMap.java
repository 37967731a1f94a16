package coterie.client;

import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Attaches values to objects for as long as the application holds those. Thread-safe. */
final class WeakIdentityMap<V> {

    private final Map<Identity, V> values = new ConcurrentHashMap<>();
    private final ReferenceQueue<Object> collected = new ReferenceQueue<>();

    void put(Object key, V value) {
        for (Object gone = collected.poll(); gone != null; gone = collected.poll()) {
            values.remove(gone);
        }
        values.put(new Identity(key, collected), value);
    }

    @Nullable V get(Object key) {
        return values.get(new Identity(key, null));
    }

    /** A WeakHashMap would lose a key that the application modifies. */
    private static final class Identity extends WeakReference<Object> {
        private final int hash;

        Identity(Object key, @Nullable ReferenceQueue<Object> queue) {
            super(key, queue);
            hash = System.identityHashCode(key);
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
