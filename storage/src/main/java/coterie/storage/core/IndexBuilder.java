package coterie.storage.core;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.HintCodec;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.RecordCodec;
import coterie.storage.codec.RegisterRowCodec;
import coterie.storage.core.tables.RowRules;
import coterie.storage.map.CounterFolding;
import coterie.storage.row.Hint;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.ExpiryRows;
import coterie.storage.table.RowKeys;
import coterie.storage.table.SideTableTransaction;
import coterie.storage.update.Purge;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.nio.ByteBuffer;
import java.util.List;

/** Derives a salvaged shard's indexes from its records, registers and hints. */
final class IndexBuilder {

    /**
     * The tables that a salvage clears, because they are derived from the others. This class
     * rebuilds all but the change index and the Merkle trees, which the running shard rebuilds.
     */
    static final List<ShardTable> DERIVED =
            List.of(
                    ShardTable.LISTING,
                    ShardTable.REGISTER_LISTING,
                    ShardTable.HINT_ORDER,
                    ShardTable.TOMBSTONES,
                    ShardTable.EXPIRIES,
                    ShardTable.FOLDS,
                    ShardTable.CHANGES,
                    ShardTable.TREES);

    private static final byte[] EMPTY = {};

    private final BatchedTables tables;
    private final Salvage.Shard shard;
    private final long commit;
    private long sequence;
    private long rows;
    private long corruptRows;

    private interface Indexer {
        /** Throws if the row is corrupt. */
        void index(byte[] key, ByteBuffer value) throws MalformedException;
    }

    IndexBuilder(BatchedTables tables, Salvage.Shard shard, long commit, long sequence) {
        this.tables = tables;
        this.shard = shard;
        this.commit = commit;
        this.sequence = sequence;
    }

    void run() {
        index(ShardTable.RECORDS, this::indexRecord);
        index(ShardTable.REGISTERS, this::indexRegister);
        index(ShardTable.HINTS, this::indexHint);
        tables.forEachRow(ShardTable.HINTS, this::queueIfCorrupt);
    }

    private void index(ShardTable table, Indexer indexer) {
        tables.forEachRow(
                table,
                (key, value) -> {
                    try {
                        ShardTable listing = RowRules.listingOf(table, key);
                        if (listing != null) {
                            tables.put(listing, KeyCodec.listingKeyOf(key), EMPTY);
                        }
                        indexer.index(key, ByteBuffer.wrap(value));
                        rows++;
                    } catch (MalformedException _) {
                        corruptRows++;
                    }
                });
    }

    /**
     * Adds a record to the expiry, purge and fold indexes. A tombstone is indexed as if it had just
     * been written, because its original commit is lost, so a purge must prove again that it is
     * safe.
     */
    private void indexRecord(byte[] key, ByteBuffer value) throws MalformedException {
        StoredRecord record = RecordCodec.decode(value);
        indexExpiry(false, record.siblings().nextExpiryMillis(), key);
        if (Purge.isCandidate(record, shard.settings().maxPrunableEntries())) {
            tables.put(
                    ShardTable.TOMBSTONES,
                    key,
                    SideTableTransaction.purgeRow(record, commit, shard.wallMillis()));
        }
        if (CounterFolding.isDue(record.siblings(), record.replicaCount())) {
            tables.put(
                    ShardTable.FOLDS,
                    key,
                    SideTableTransaction.foldRow(0, CausalContext.EMPTY, List.of()));
        }
    }

    private void indexRegister(byte[] key, ByteBuffer value) throws MalformedException {
        byte[] content = RegisterRowCodec.decode(value);
        if (key.length > Short.BYTES) {
            indexExpiry(true, shard.registerExpiry().applyAsLong(content), key);
        }
    }

    private void indexExpiry(boolean isStrong, long millis, byte[] key) {
        if (millis != Value.NEVER) {
            tables.put(ShardTable.EXPIRIES, ExpiryRows.key(isStrong, millis, key), EMPTY);
        }
    }

    private void indexHint(byte[] key, ByteBuffer value) throws MalformedException {
        queue(key, HintCodec.decode(value));
    }

    /**
     * Gives a corrupt hint a row in the order index. Hinted handoff then reaches the hint, and
     * replaces it with a pending repair. Without that row, its target would never be repaired.
     */
    private void queueIfCorrupt(byte[] key, byte[] value) {
        if (RowRules.failsOwnChecksum(ShardTable.HINTS, ByteBuffer.wrap(value))) {
            StoredRecord unknown = new StoredRecord(Siblings.NONE, 1, null, false);
            try {
                queue(key, new Hint(unknown, false, shard.wallMillis(), sequence + 1));
            } catch (MalformedException e) {
                throw new IllegalStateException("a salvaged hint has an invalid key", e);
            }
        }
    }

    private void queue(byte[] hintKey, Hint hint) throws MalformedException {
        NodeId target = KeyCodec.decodeTarget(new Input(hintKey));
        Key key = KeyCodec.decodeHintKey(ByteBuffer.wrap(hintKey));
        tables.put(
                ShardTable.HINT_ORDER,
                RowKeys.hintOrder(target, hint.order()),
                SideTableTransaction.hintOrderRow(key, hint));
        sequence = Math.max(sequence, hint.order());
    }

    /**
     * The highest number of the shard's sequence that any row uses. The salvaged shard continues
     * from it, so that it reuses no number.
     */
    long sequence() {
        return sequence;
    }

    long rows() {
        return rows;
    }

    long corruptRows() {
        return corruptRows;
    }
}
