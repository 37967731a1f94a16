package coterie.storage.core;

import coterie.ring.HashRange;
import coterie.ring.Key;
import coterie.storage.Scan;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.MalformedException;
import coterie.storage.codec.Output;
import coterie.storage.table.Table;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads a step through the records of a partition, or of a range of their hashes. */
final class PartitionScan {

    private final Tables tables;

    PartitionScan(Tables tables) {
        this.tables = tables;
    }

    /**
     * Reads a step through one of the snapshots.
     *
     * @param above what lies over the records of LMDB, taken before
     */
    Scan.Page read(Scan scan, ReadView snapshot, Above above) {
        Key after = scan.after();
        byte[] from =
                after == null
                        ? startOf(scan)
                        : Walk.behind(KeyCodec.recordKey(scan.partition(), after));
        long lastHash = scan.range() == null ? -1L : scan.range().last();
        List<Scan.Entry> entries = new ArrayList<>();
        long bytes = 0;
        try (ReadView view = snapshot.renew();
                Walk walk = new Walk(above, view, Table.RECORDS, partitionPrefix(scan), from)) {
            while (walk.next() && Long.compareUnsigned(hashIn(walk.key()), lastHash) <= 0) {
                if (entries.size() >= scan.maxRecords()
                        || (bytes >= scan.maxBytes() && !entries.isEmpty())) {
                    return new Scan.Page(entries, entries.getLast().key());
                }
                ByteBuffer value = walk.value();
                Scan.Entry entry = value == null ? null : entry(walk.key(), value, view);
                if (value != null && entry != null) {
                    entries.add(entry);
                    bytes += walk.key().length + value.remaining();
                }
            }
        }
        return new Scan.Page(entries, null);
    }

    private Scan.@Nullable Entry entry(byte[] recordKey, ByteBuffer value, ReadView view) {
        try {
            return new Scan.Entry(ReadView.keyOf(recordKey), view.decode(recordKey, value));
        } catch (MalformedException e) {
            tables.damaged().increment();
            return null;
        }
    }

    /** Of a key that is none, 0: {@link #entry} finds it out. */
    private static long hashIn(byte[] recordKey) {
        return recordKey.length < Short.BYTES + Long.BYTES
                ? 0
                : ByteBuffer.wrap(recordKey).getLong(Short.BYTES);
    }

    private static byte[] partitionPrefix(Scan scan) {
        Output out = new Output();
        out.u16(scan.partition().value());
        return out.toBytes();
    }

    private static byte[] startOf(Scan scan) {
        Output out = new Output();
        out.u16(scan.partition().value());
        HashRange range = scan.range();
        out.u64(range == null ? 0 : range.first());
        return out.toBytes();
    }
}
