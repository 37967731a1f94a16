package coterie.storage.core;

import coterie.ring.Key;
import coterie.storage.Held;
import coterie.storage.StoredRecord;
import coterie.storage.codec.MalformedException;
import coterie.storage.codec.Output;
import coterie.storage.codec.RecordCodec;
import coterie.storage.merkle.Counted;
import coterie.storage.table.Changes;
import coterie.storage.table.RowMap;
import coterie.storage.table.RowMap.Place;
import coterie.storage.table.Table;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Records that are applied and that LMDB does not hold yet, in the order of the record keys, and
 * changes of the side tables. They lie over what LMDB holds, or over another overlay ({@link
 * Layers}).
 *
 * <p>Entries are added and replaced by the writer alone, whoever reads meanwhile, and never
 * removed: once they are committed, a new overlay takes this one's place, so that a reader which
 * took this one and then a snapshot of LMDB misses nothing, whichever commit comes between.
 */
final class Overlay {

    /** What an entry weighs besides its values. */
    private static final long OVERHEAD_BYTES = 512;

    /**
     * What lies beneath under a record's key, as far as the trees want to know.
     *
     * @param counted what it counts for, or null if there is none or it cannot be read
     * @param damaged whether there is one that cannot be read
     */
    record Before(@Nullable Counted counted, boolean damaged) {

        private static final Before MISSING = new Before(null, false);
        private static final Before DAMAGED = new Before(null, true);

        static Before of(Key key, Held held) {
            return switch (held) {
                case Held.Missing _ -> MISSING;
                case Held.Damaged _ -> DAMAGED;
                case Held.Found _ -> new Before(TreeUpkeep.counted(key, held), false);
            };
        }

        boolean isThere() {
            return counted != null || damaged;
        }

        /** All that is left to know once the trees have counted it. */
        Before known() {
            return isThere() ? DAMAGED : MISSING;
        }
    }

    /**
     * One record.
     *
     * @param knownKey null once it is packed: a key is four more objects for the collector to visit
     * @param recordKey its key in the order of records
     * @param listingKey its key in the listing index, or null if it stands there already and stays
     * @param image null where it is removed
     * @param before what lies beneath in its place
     */
    @SuppressWarnings("ArrayRecordComponent") // compared by nobody
    record Entry(
            @Nullable Key knownKey,
            byte[] recordKey,
            byte @Nullable [] listingKey,
            @Nullable Image image,
            Before before) {

        Key key() {
            try {
                return knownKey != null ? knownKey : ReadView.keyOf(recordKey);
            } catch (MalformedException impossible) {
                throw new IllegalStateException(impossible);
            }
        }

        /** About what the record takes on disk. */
        long sizeBytes() {
            return image == null ? 0 : image.sizeBytes();
        }

        private int surplus() {
            return (image == null ? 0 : 1) - (before.isThere() ? 1 : 0);
        }

        /** The record, or null where it is removed. */
        @Nullable StoredRecord record() {
            return image == null ? null : image.record();
        }

        /** What is held in its place. */
        Held held() {
            return image == null ? Held.Missing.MISSING : new Held.Found(image.record());
        }
    }

    private static final RowMap.Maps CONCURRENT =
            new RowMap.Maps() {
                @Override
                public <K, V> Map<K, V> hashed() {
                    return new ConcurrentHashMap<>();
                }

                @Override
                public <K, V> NavigableMap<K, V> sorted(Comparator<K> order) {
                    return new ConcurrentSkipListMap<>(order);
                }
            };

    private final RowMap<Entry> records = new RowMap<>(CONCURRENT);
    private final NavigableMap<byte[], Place<Entry>> appeared =
            new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    private volatile @Nullable Changes changes;
    private final Pack pack = new Pack();
    private volatile int surplus;
    private long bytes;

    /** The record under a key, or null if LMDB has the last word. */
    @Nullable Held get(byte[] recordKey) {
        Entry entry = records.get(recordKey);
        return entry == null ? null : entry.held();
    }

    /**
     * Adds a record, or replaces it; a key that is not yet listed stays to be listed, and what was
     * before it stays what LMDB holds.
     */
    void put(Entry entry) {
        put(entry, records.place(entry.recordKey()));
    }

    private void put(Entry entry, @Nullable Place<Entry> place) {
        if (place == null) {
            // A listing shows whatever a point read has found, so the point read comes last.
            Place<Entry> added = new Place<>(entry.recordKey(), entry);
            list(entry, added);
            records.add(added);
            surplus(entry.surplus());
            bytes += entry.sizeBytes() + OVERHEAD_BYTES;
        } else {
            Entry before = place.row();
            byte[] listingKey = entry.listingKey();
            Entry after =
                    new Entry(
                            entry.knownKey(),
                            before.recordKey(),
                            listingKey == null ? before.listingKey() : listingKey,
                            entry.image(),
                            before.before());
            list(entry, place);
            place.replace(after);
            surplus(after.surplus() - before.surplus());
            boolean packed = before.image() instanceof Packed;
            bytes += entry.sizeBytes() - (packed ? 0 : before.sizeBytes());
        }
    }

    private void list(Entry entry, Place<Entry> place) {
        byte[] listingKey = entry.listingKey();
        if (listingKey != null && entry.image() != null) {
            appeared.put(listingKey, place);
        } else if (listingKey != null) {
            appeared.remove(listingKey);
        }
    }

    @SuppressWarnings(
            "NonAtomicVolatileUpdate") // by the writer, and once it is frozen by the drain
    void surplus(int more) {
        surplus += more;
    }

    /** By how many records there are more than without it. */
    int surplus() {
        return surplus;
    }

    /**
     * Lays all of a later overlay over what is in this one, its records and rows packed.
     *
     * @param images the records' bytes, in the order of {@link #entries}
     */
    void cover(Overlay later, LogEntry.Images images) {
        int i = 0;
        for (Entry entry : later.entries()) {
            int length = images.lengths()[i];
            int start = images.starts()[i++];
            Place<Entry> place = records.place(entry.recordKey());
            Image before = place == null ? null : place.row().image();
            Image image =
                    entry.image() == null ? null : pack.keep(before, images.bytes(), start, length);
            if (image == null || !image.equals(before)) {
                Before known = entry.before().known();
                put(new Entry(null, entry.recordKey(), entry.listingKey(), image, known), place);
            }
        }
        Changes rows = later.changes();
        if (rows != null) {
            changing().cover(rows, pack);
        }
    }

    /** The changes of the side tables, to be added to. */
    Changes changing() {
        Changes present = changes;
        if (present == null) {
            present = new Changes(CONCURRENT);
            changes = present;
        }
        return present;
    }

    /** The changes of the side tables, or null if there are none. */
    @Nullable Changes changes() {
        return changes;
    }

    /** All records, by record key. */
    NavigableMap<byte[], Place<Entry>> records() {
        return records.inOrder();
    }

    /** The records whose keys are not in LMDB's listing index, by listing key. */
    NavigableMap<byte[], Place<Entry>> appeared() {
        return appeared;
    }

    /** All entries, in the order in which their keys came. */
    List<Entry> entries() {
        return records.rows();
    }

    /**
     * One change of the tables.
     *
     * @param surplus by how many records they have more after it
     */
    record Row(Consumer<SortedTables.Transaction> store, int surplus) {}

    /** All that is to be brought to the tables, sorted, so that neighbours share pages. */
    List<Row> rows() {
        List<Row> rows = new ArrayList<>(size());
        for (Place<Entry> place : records.sorted()) {
            Entry entry = place.row();
            rows.add(new Row(transaction -> store(transaction, entry), entry.surplus()));
        }
        Changes side = changes;
        if (side != null) {
            // A damaged log must not leave a hint without its place in the order, or take one away
            // without the note that a comparison is owed for it.
            addRows(rows, side, Table.CELLS, _ -> true);
            addRows(rows, side, Table.CELL_LISTING, _ -> true);
            addRows(rows, side, Table.OWED, _ -> true);
            addRows(rows, side, Table.HINT_ORDER, row -> !row.isRemoved());
            addRows(rows, side, Table.HINTS, _ -> true);
            addRows(rows, side, Table.HINT_ORDER, Changes.Row::isRemoved);
        }
        return rows;
    }

    private static void addRows(
            List<Row> rows, Changes side, Table table, Predicate<Changes.Row> chosen) {
        for (Place<Changes.Row> place : side.rows(table).sorted()) {
            if (chosen.test(place.row())) {
                rows.add(new Row(into -> store(into, table, place.key(), place.row()), 0));
            }
        }
    }

    private static void store(
            SortedTables.Transaction transaction, Table table, byte[] key, Changes.Row row) {
        if (row instanceof Packed packed) {
            packed.store(transaction, table, key);
        } else {
            Tables.put(transaction, table, key, row.value());
        }
    }

    private void store(SortedTables.Transaction transaction, Entry entry) {
        // A damaged log must not leave a tombstone without the row by which it is collected.
        Changes.Row listed =
                changes == null ? null : changes.get(Table.TOMBSTONES, entry.recordKey());
        if (listed != null) {
            store(transaction, Table.TOMBSTONES, entry.recordKey(), listed);
        }
        byte[] listingKey = entry.listingKey();
        Image image = entry.image();
        if (listingKey != null) {
            Tables.put(transaction, Table.LISTING, listingKey, image == null ? null : new byte[0]);
        }
        switch (image) {
            case null -> transaction.remove(Table.RECORDS, entry.recordKey());
            case Packed packed -> packed.store(transaction, Table.RECORDS, entry.recordKey());
            case Image.Fresh(StoredRecord record) -> {
                Output encoded = new Output();
                RecordCodec.encode(encoded, record);
                Tables.put(transaction, Table.RECORDS, entry.recordKey(), encoded.toBytes());
            }
        }
    }

    /** How many records there are. */
    int size() {
        return records.size();
    }

    boolean isEmpty() {
        return records.isEmpty() && changes == null;
    }

    /** About what it takes in memory and will take on disk. Asked by the writer only. */
    long bytes() {
        Changes side = changes;
        return bytes + (side == null ? 0 : side.bytes());
    }

    /** The same with all that was written over, which the log still holds. */
    long writtenBytes() {
        return bytes() + pack.overwrittenBytes();
    }
}
