package coterie.storage.core.tables;

import coterie.storage.binary.MalformedException;
import coterie.storage.codec.RecordCodec;
import coterie.storage.memory.HeapCost;
import coterie.storage.memory.Quota;
import coterie.storage.row.StoredRecord;
import coterie.storage.version.Dot;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The decoded records of a shard's recently read maps. Thread-safe.
 *
 * <p>It replaces only the decoding of a row, and never the search for it or its verification. An
 * entry is used only if the row has the very bytes from which it was decoded. No change of a row
 * therefore has to invalidate it, and a corrupt row fails as it would without the cache.
 */
public final class DecodedMapCache {

    /** A smaller row is not cached, because decoding it takes only about a microsecond. */
    static final int MIN_ROW_BYTES = 1 << 10;

    /** Covers the objects of an entry, and the record's context. */
    private static final long ENTRY_OVERHEAD_BYTES = 1 << 10;

    private record Entry(ByteBuffer row, StoredRecord record, long heapBytes) {}

    private final ReentrantLock lock = new ReentrantLock();

    /** The least recently read comes first. */
    private final SequencedMap<ByteBuffer, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);

    private Quota quota = new Quota("no bytes", 0);

    /** Empties the cache, which is then kept within this quota. */
    public void setQuota(Quota newQuota) {
        lock.lock();
        try {
            while (!entries.isEmpty()) {
                release(entries.pollFirstEntry().getValue());
            }
            quota = newQuota;
        } finally {
            lock.unlock();
        }
    }

    public StoredRecord decodeForRead(byte[] recordKey, ByteBuffer row) throws MalformedException {
        if (row.remaining() < MIN_ROW_BYTES) {
            return RecordCodec.decode(row);
        }
        Entry cached = get(recordKey);
        if (cached != null && cached.row().equals(row)) {
            return cached.record();
        }
        StoredRecord record = RecordCodec.decode(row);
        if (record.siblings().hasMapEntries()) {
            put(recordKey, row, record);
        }
        return record;
    }

    /**
     * Decodes a record that the writer is about to update. It also removes the key's entry, which
     * would only occupy the quota once the row has changed.
     *
     * @param isReplaced see {@link RecordCodec#decode(ByteBuffer, Predicate)}
     */
    public StoredRecord decodeForUpdate(byte[] recordKey, ByteBuffer row, Predicate<Dot> isReplaced)
            throws MalformedException {
        Entry cached = row.remaining() < MIN_ROW_BYTES ? null : remove(recordKey);
        return cached != null && cached.row().equals(row)
                ? cached.record()
                : RecordCodec.decode(row, isReplaced);
    }

    private @Nullable Entry get(byte[] recordKey) {
        lock.lock();
        try {
            return entries.get(ByteBuffer.wrap(recordKey));
        } finally {
            lock.unlock();
        }
    }

    private @Nullable Entry remove(byte[] recordKey) {
        lock.lock();
        try {
            Entry removed = entries.remove(ByteBuffer.wrap(recordKey));
            release(removed);
            return removed;
        } finally {
            lock.unlock();
        }
    }

    private void put(byte[] recordKey, ByteBuffer row, StoredRecord record) {
        long heapBytes =
                ENTRY_OVERHEAD_BYTES
                        + recordKey.length
                        + HeapCost.ofArray(row.remaining())
                        + record.siblings().heapBytes();
        lock.lock();
        try {
            release(entries.remove(ByteBuffer.wrap(recordKey)));
            if (heapBytes > quota.limit()) {
                return;
            }
            while (quota.used() + heapBytes > quota.limit()) {
                release(Objects.requireNonNull(entries.pollFirstEntry()).getValue());
            }
            quota.forceAcquire(heapBytes);
            ByteBuffer copy = ByteBuffer.allocate(row.remaining()).put(row.duplicate()).flip();
            entries.put(ByteBuffer.wrap(recordKey), new Entry(copy, record, heapBytes));
        } finally {
            lock.unlock();
        }
    }

    private void release(@Nullable Entry entry) {
        if (entry != null) {
            quota.release(entry.heapBytes());
        }
    }
}
