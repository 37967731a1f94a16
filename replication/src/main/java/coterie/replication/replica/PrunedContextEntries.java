package coterie.replication.replica;

import coterie.ring.Key;
import coterie.storage.version.CausalContext;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The context entries that this shard has recently pruned, by key. Clients still send older
 * contexts, whose writes would otherwise restore those entries.
 *
 * <p>It is kept only in memory, for the last {@value #MAX_KEYS} keys. Losing it only makes a
 * context longer for a while.
 */
public final class PrunedContextEntries {

    static final int MAX_KEYS = 1_024;

    /**
     * When a key has more entries than this, its earlier ones are dropped. Each resend of a write
     * adds an entry, so they could otherwise grow without limit.
     */
    static final int MAX_ENTRIES_PER_KEY = 256;

    private final Map<Key, CausalContext> entries =
            new LinkedHashMap<>() {
                @Override
                protected boolean removeEldestEntry(Map.Entry<Key, CausalContext> eldest) {
                    return size() > MAX_KEYS;
                }
            };

    public void add(Key key, CausalContext pruned) {
        CausalContext previous = entries.remove(key);
        entries.put(
                key,
                previous == null || previous.size() > MAX_ENTRIES_PER_KEY
                        ? pruned
                        : previous.join(pruned));
    }

    /** Returns the entries recently pruned from the key's context. */
    public CausalContext forKey(Key key) {
        return entries.isEmpty()
                ? CausalContext.EMPTY
                : entries.getOrDefault(key, CausalContext.EMPTY);
    }
}
