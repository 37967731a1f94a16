package coterie.http.keys.body;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import coterie.ring.Key;
import coterie.storage.memory.Quota;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The {@linkplain MapDocument#clientView client's view} of each recently read map. Thread-safe.
 *
 * <p>It replaces only the rendering. A read still asks its replicas, merges their replies and hides
 * what has expired. A view is used only if the result has the digest for which it was rendered, so
 * no write, expiry or change of a bucket has to invalidate it.
 */
public final class RenderedMapCache {

    /** A smaller map, of about ten entries, is rendered as quickly as it is cached. */
    static final long MIN_HEAP_BYTES = 1_500;

    /** Covers the objects of an entry, and the view's context. */
    private static final int ENTRY_OVERHEAD_BYTES = 1 << 10;

    private record Entry(VersionDigest digest, Siblings view, int heapBytes) {}

    private final Quota quota;
    private final Cache<Key, Entry> entries;

    /** Creates a cache that stays within the quota. */
    public RenderedMapCache(Quota quota) {
        this.quota = quota;
        this.entries =
                Caffeine.newBuilder()
                        .maximumWeight(quota.limit())
                        .<Key, Entry>weigher((_, entry) -> entry.heapBytes())
                        .<Key, Entry>removalListener((_, entry, _) ->
                                quota.release(Objects.requireNonNull(entry).heapBytes()))
                        .executor(Runnable::run)
                        .build();
    }

    /** Returns the view of these siblings, or null if it would have to be rendered. */
    public @Nullable Siblings find(Key key, Siblings stored) {
        Entry entry = isWorthCaching(stored) ? entries.getIfPresent(key) : null;
        return entry != null && entry.digest().equals(digestOf(key, stored)) ? entry.view() : null;
    }

    /** Returns the view of these siblings. Concurrent readers of a changed map render it once. */
    public Siblings clientView(Key key, Siblings stored) {
        Siblings cached = find(key, stored);
        if (cached != null) {
            return cached;
        }
        // The digest does not cover the expiry of a plain value beside the map.
        if (!isWorthCaching(stored)
                || stored.values().stream().anyMatch(RenderedMapCache::isPlainValue)) {
            return MapDocument.clientView(stored);
        }
        VersionDigest digest = digestOf(key, stored);
        return entries.asMap()
                .compute(
                        key,
                        (_, entry) ->
                                entry != null && entry.digest().equals(digest)
                                        ? entry
                                        : render(key, stored, digest))
                .view();
    }

    private Entry render(Key key, Siblings stored, VersionDigest digest) {
        Siblings view = MapDocument.clientView(stored);
        int heapBytes =
                Math.toIntExact(ENTRY_OVERHEAD_BYTES + key.bytes().length + view.heapBytes());
        quota.forceAcquire(heapBytes);
        return new Entry(digest, view, heapBytes);
    }

    private static boolean isPlainValue(Sibling sibling) {
        return !sibling.isTombstone()
                && !sibling.value().isMapEntry()
                && !sibling.value().outlivesMap();
    }

    private static boolean isWorthCaching(Siblings stored) {
        return stored.hasMapEntries() && stored.heapBytes() >= MIN_HEAP_BYTES;
    }

    /** The replica count does not matter to a client. */
    private static VersionDigest digestOf(Key key, Siblings stored) {
        return new ReplicatedRecord(stored, 1).digest(key);
    }
}
