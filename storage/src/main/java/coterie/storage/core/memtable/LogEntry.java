package coterie.storage.core.memtable;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.RecordCodec;
import coterie.storage.codec.VersionCodec;
import coterie.storage.core.tables.ShardState;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.version.MapPatch;
import coterie.storage.version.Siblings;
import coterie.storage.version.SiblingsDelta;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the payload of a commit log entry. It contains the rows that a group of
 * updates produced, each under its LMDB key, and the resulting shard state.
 *
 * <pre>
 * u8   format, 1
 * u16  length of the state, followed by the state
 * for each row, until the end of the entry:
 *   u8   {@link ShardTable} number, 128 for a delta (a record without its earlier values),
 *        or 129 for a {@link RecordPatch}
 *   u16  length of the key, followed by the key
 *   u32  length of the value, followed by the value; all bits set if the row is removed
 * </pre>
 */
public final class LogEntry {

    private static final int FORMAT = 1;
    private static final int REMOVED = -1;
    private static final int RECORD_DELTA = 128;
    private static final int RECORD_PATCH = 129;

    /** The estimated encoded size of a sibling, excluding its value. */
    private static final int SIBLING_BYTES = 96;

    private LogEntry() {}

    /** Receives the decoded rows. */
    @FunctionalInterface
    public interface Visitor {
        /**
         * Receives one row of the entry.
         *
         * @param value a slice of the entry, or null if the row is removed
         */
        void visitRow(ShardTable table, byte[] key, @Nullable ByteBuffer value)
                throws MalformedException;
    }

    /** Receives the encoded deltas or patches of records. */
    @FunctionalInterface
    public interface DeltaVisitor {
        void visitDelta(byte[] recordKey, ByteBuffer delta) throws MalformedException;
    }

    /** Supplies the values that a record's delta omits. */
    @FunctionalInterface
    public interface DeltaExpander {

        /** Returns the complete siblings, or null to skip the row. */
        @Nullable Siblings expand(byte[] recordKey, SiblingsDelta delta);
    }

    /**
     * Encodes an entry. The returned buffer shares the output's array.
     *
     * <p>Listing rows come first, so that any key that a point read finds also appears in listings.
     *
     * @param isPreviousRecordLogged whether every replay of this entry also replays the key's
     *     previous record, which allows a delta
     */
    public static ByteBuffer encode(
            Output out,
            WriteBatch group,
            ShardState state,
            Predicate<byte[]> isPreviousRecordLogged) {
        int start = out.size();
        out.u8(FORMAT);
        byte[] stateBytes = state.encode();
        out.u16(stateBytes.length);
        out.bytes(stateBytes);
        encodeRows(out, group, ShardTable.LISTING);
        for (WriteBatch.Entry entry : group.entries()) {
            StoredRecord record = entry.record();
            if (record == null) {
                encodeRow(out, ShardTable.RECORDS, entry.recordKey(), null);
            } else if (record.siblings().isLargeMap()) {
                encodeLargeMap(
                        out,
                        entry.recordKey(),
                        record,
                        isPreviousRecordLogged.test(entry.recordKey())
                                ? MapPatch.between(entry.previous(), record.siblings())
                                : null);
            } else {
                SiblingsDelta delta = entry.delta();
                encodeRecord(
                        out,
                        entry.recordKey(),
                        record,
                        delta != null && isPreviousRecordLogged.test(entry.recordKey())
                                ? delta
                                : null);
            }
        }
        ShardTable.SIDE_TABLES.forEach(table -> encodeRows(out, group, table));
        return ByteBuffer.wrap(out.array(), start, out.size() - start);
    }

    private static void encodeRecord(
            Output out, byte[] key, StoredRecord record, @Nullable SiblingsDelta delta) {
        encodeKey(out, delta == null ? ShardTable.RECORDS.number() : RECORD_DELTA, key);
        int lengthOffset = out.size();
        out.u32(0);
        if (delta == null) {
            RecordCodec.encode(out, record);
        } else {
            VersionCodec.encodeOmitted(out, delta);
            RecordCodec.encode(out, record.withSiblings(delta.partialSiblings()));
        }
        out.setU32(lengthOffset, out.size() - lengthOffset - Integer.BYTES);
    }

    private static void encodeLargeMap(
            Output out, byte[] key, StoredRecord record, @Nullable MapPatch patch) {
        if (patch == null) {
            encodeRecord(out, key, record, null);
        } else {
            Output row = new Output();
            RecordPatch.encode(row, record, patch);
            encodeKey(out, RECORD_PATCH, key);
            out.u32(row.size());
            out.bytes(row.toBytes());
        }
    }

    private static void encodeRows(Output out, WriteBatch group, ShardTable table) {
        if (!group.rows(table).isEmpty()) {
            group.rows(table).forEach((key, row) -> encodeRow(out, table, key, row.value()));
        }
    }

    private static void encodeKey(Output out, int table, byte[] key) {
        out.u8(table);
        out.u16(key.length);
        out.bytes(key);
    }

    private static void encodeRow(
            Output out, ShardTable table, byte[] key, byte @Nullable [] value) {
        encodeKey(out, table.number(), key);
        out.u32(value == null ? REMOVED : value.length);
        if (value != null) {
            out.bytes(value);
        }
    }

    /**
     * Decodes an entry, and passes its rows to the visitor.
     *
     * @return the shard's state after the entry
     * @throws MalformedException if the entry is invalid; the visitor may already have received
     *     some rows
     */
    public static ShardState decode(
            ByteBuffer entry, DeltaExpander expander, DeltaVisitor patches, Visitor visitor)
            throws MalformedException {
        return decodeWithRawDeltas(
                entry,
                (key, delta) -> decodeDelta(key, new Input(delta), expander, visitor),
                patches,
                visitor);
    }

    /**
     * Like {@link #decode}, for a caller that already has the complete records and need not decode
     * deltas.
     */
    static ShardState decodeWithRawDeltas(
            ByteBuffer entry, DeltaVisitor deltas, DeltaVisitor patches, Visitor visitor)
            throws MalformedException {
        Input in = new Input(entry);
        int format = in.u8();
        if (format != FORMAT) {
            throw new MalformedException("log entry has unknown format " + format);
        }
        ShardState state = ShardState.decode(ByteBuffer.wrap(in.bytes(in.u16())));
        while (in.remaining() > 0) {
            int table = in.u8();
            byte[] key = in.bytes(in.u16());
            int length = in.u32();
            if (table == RECORD_DELTA) {
                deltas.visitDelta(key, in.slice(length));
            } else if (table == RECORD_PATCH) {
                patches.visitDelta(key, in.slice(length));
            } else {
                visitor.visitRow(
                        ShardTable.fromLogNumber(table),
                        key,
                        length == REMOVED ? null : in.slice(length));
            }
        }
        return state;
    }

    private static void decodeDelta(byte[] key, Input in, DeltaExpander expander, Visitor visitor)
            throws MalformedException {
        BitSet omitted = VersionCodec.decodeOmitted(in);
        StoredRecord partialRecord = RecordCodec.decode(in.slice(in.remaining()));
        if (omitted.length() > partialRecord.siblings().values().size()) {
            throw new MalformedException("a delta omits a sibling that it does not have");
        }
        Siblings fullSiblings =
                expander.expand(key, new SiblingsDelta(partialRecord.siblings(), omitted));
        if (fullSiblings != null) {
            visitor.visitRow(
                    ShardTable.RECORDS, key, toRow(partialRecord.withSiblings(fullSiblings)));
        }
    }

    /** Encodes a complete record as the tables store it. */
    public static ByteBuffer toRow(StoredRecord record) {
        Siblings siblings = record.siblings();
        Output row =
                new Output(
                        (int) siblings.sizeBytes()
                                + SIBLING_BYTES * (1 + siblings.values().size()));
        RecordCodec.encode(row, record);
        return ByteBuffer.wrap(row.array(), 0, row.size());
    }
}
