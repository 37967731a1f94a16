package coterie.storage.table;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Rows in memory by their keys. One thread adds and replaces them, any may read, and none is ever
 * removed.
 *
 * <p>Point reads go by hash: each request makes several, and the way down a skip list of ten
 * thousand keys is a dozen cache misses. The order is for walks, which are rare, so a new key is
 * put in order only when one begins.
 */
public final class RowMap<V> {

    private final Map<Hashed, Place<V>> byHash;
    private final NavigableMap<byte[], Place<V>> inOrder;
    private volatile @Nullable Place<V> first;
    private @Nullable Place<V> last;
    private volatile @Nullable Place<V> lastInOrder;

    /** Makes the maps; ones that bear readers, where others than the writer look at the rows. */
    public interface Maps {
        <K, V> Map<K, V> hashed();

        <K, V> NavigableMap<K, V> sorted(Comparator<K> order);
    }

    public RowMap(Maps maps) {
        this.byHash = maps.hashed();
        this.inOrder = maps.<byte[], Place<V>>sorted(Arrays::compareUnsigned);
    }

    /** Where a key's newest row is. */
    public static final class Place<V> {
        private final byte[] key;

        /** The key's first bytes, by which a sort mostly decides without a further cache miss. */
        private final long start;

        private volatile V row;

        /** The place that was added after this one. */
        private volatile @Nullable Place<V> next;

        /** One that is in no map yet. */
        public Place(byte[] key, V row) {
            this.key = key;
            this.row = row;
            long bytes = 0;
            for (int i = 0; i < Long.BYTES; i++) {
                bytes = bytes << Byte.SIZE | (i < key.length ? Byte.toUnsignedLong(key[i]) : 0);
            }
            this.start = bytes;
        }

        public byte[] key() {
            return key;
        }

        public V row() {
            return row;
        }

        /** By the writer alone. */
        public void replace(V other) {
            row = other;
        }

        private int compareTo(Place<V> other) {
            return start != other.start
                    ? Long.compareUnsigned(start, other.start)
                    : Arrays.compareUnsigned(key, other.key);
        }
    }

    /** A key that is compared by its bytes; by their order, too, where many hash alike. */
    private static final class Hashed implements Comparable<Hashed> {
        private final byte[] bytes;
        private final int hash;

        Hashed(byte[] bytes) {
            this.bytes = bytes;
            this.hash = Arrays.hashCode(bytes);
        }

        @Override
        public int hashCode() {
            return hash;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Hashed hashed && Arrays.equals(bytes, hashed.bytes);
        }

        @Override
        public int compareTo(Hashed other) {
            return Arrays.compareUnsigned(bytes, other.bytes);
        }
    }

    /** The key's place, or null where it has none. */
    public @Nullable Place<V> place(byte[] key) {
        return first == null ? null : byHash.get(new Hashed(key));
    }

    /** The key's row, or null where it has none. */
    public @Nullable V get(byte[] key) {
        Place<V> place = place(key);
        return place == null ? null : place.row;
    }

    /** Takes a new place for a key that has none. */
    public void add(Place<V> added) {
        // A later walk shows whatever a point read finds, so the hash comes last.
        if (last == null) {
            first = added;
        } else {
            last.next = added;
        }
        last = added;
        byHash.put(new Hashed(added.key), added);
    }

    /** All places by key. Several threads may put the same ones in order, which does no harm. */
    public NavigableMap<byte[], Place<V>> inOrder() {
        Place<V> known = lastInOrder;
        for (Place<V> at = known == null ? first : known.next; at != null; at = at.next) {
            inOrder.putIfAbsent(at.key, at);
            lastInOrder = at;
        }
        return inOrder;
    }

    /** Shows all places, in the order in which their keys came. */
    public void forEach(Consumer<Place<V>> consumer) {
        for (Place<V> at = first; at != null; at = at.next) {
            consumer.accept(at);
        }
    }

    /** All rows, in the order in which their keys came. */
    public List<V> rows() {
        List<V> all = new ArrayList<>(size());
        forEach(place -> all.add(place.row));
        return all;
    }

    /** All places by key, for who needs that once: a sort costs less than the skip list. */
    public List<Place<V>> sorted() {
        List<Place<V>> all = new ArrayList<>(size());
        forEach(all::add);
        all.sort(Place::compareTo);
        return all;
    }

    public int size() {
        return byHash.size();
    }

    public boolean isEmpty() {
        return first == null;
    }
}
