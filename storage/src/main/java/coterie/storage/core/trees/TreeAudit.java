package coterie.storage.core.trees;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.binary.MalformedException;
import coterie.storage.core.memtable.MergingCursor;
import coterie.storage.core.memtable.OverlayStack;
import coterie.storage.core.memtable.WriteBatch;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.core.tables.ReadView;
import coterie.storage.core.tables.Tables;
import coterie.storage.core.tables.TreeUpdater;
import coterie.storage.merkle.TreeContribution;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ScrubScan;
import coterie.storage.scan.ShardTable;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sums the digests of a partition's records in steps, and compares the sum with its Merkle trees. A
 * change of a record that the audit has passed adjusts the sum. Only the writer uses it.
 */
final class TreeAudit {

    private final Tables tables;
    private final Partitioner partitioner;
    private final TreeUpdater trees;

    /** The sum covers the records of the current partition below this key. Null between audits. */
    private byte @Nullable [] position;

    private int partition;
    private VersionDigest sum = VersionDigest.NONE;

    /**
     * The shard's count of corrupt reads when the sum began. A record that turns out to be corrupt
     * has no digest to subtract, so the sum is compared only if the count is unchanged.
     */
    private long corruptionCountAtStart;

    TreeAudit(Tables tables, Partitioner partitioner, TreeUpdater trees) {
        this.tables = tables;
        this.partitioner = partitioner;
        this.trees = trees;
    }

    void onRecordChanged(WriteBatch.Entry entry) {
        if (position != null
                && partitioner.of(entry.key()).value() == partition
                && Arrays.compareUnsigned(entry.recordKey(), position) < 0) {
            TreeContribution before = entry.before().contribution();
            sum = before == null ? sum : sum.minus(before.digest());
            add(entry.key(), entry.record());
        }
    }

    private void add(Key key, @Nullable StoredRecord record) {
        sum =
                sum.plus(
                        record == null
                                ? TreeContribution.ofCorrupt(key).digest()
                                : VersionDigest.of(key, record.siblings(), record.replicaCount()));
    }

    /**
     * Reads a bounded number of records from one key up to another, which is null for the table's
     * end.
     */
    ScrubScan.Result step(byte[] from, byte @Nullable [] end, OverlayStack overlays) {
        if (!Arrays.equals(from, position)) {
            partition = partitionOf(from);
            sum = VersionDigest.NONE;
            corruptionCountAtStart =
                    from.length <= Short.BYTES ? tables.corruptionCount().get() : -1;
        }
        List<Key> unverified = new ArrayList<>();
        int rows = 0;
        long bytes = 0;
        position = end;
        try (ReadView view = tables.writerView().open();
                MergingCursor cursor =
                        new MergingCursor(
                                overlays,
                                view,
                                ShardTable.RECORDS,
                                MergingCursor.ANY_PREFIX,
                                from)) {
            while (cursor.next()
                    && (end == null || Arrays.compareUnsigned(cursor.key(), end) < 0)) {
                if (rows == ScrubScan.STEP_ROWS || bytes >= ScrubScan.STEP_BYTES) {
                    position = cursor.key();
                    break;
                }
                ByteBuffer value = cursor.value();
                if (value != null) {
                    finishPartitionsBelow(partitionOf(cursor.key()));
                    rows++;
                    bytes += cursor.key().length + value.remaining();
                    Key key = ReadView.keyOf(cursor.key());
                    RecordLookup lookup = view.decode(cursor.key(), value);
                    add(key, lookup instanceof RecordLookup.Found found ? found.record() : null);
                    if (lookup.needsRecovery()) {
                        unverified.add(key);
                    }
                }
            }
        } catch (MalformedException e) {
            throw new CorruptShardException("a record has an invalid key", e);
        }
        finishPartitionsBelow(position == null ? partitioner.partitions() : partitionOf(position));
        return new ScrubScan.Result(rows, bytes, unverified, position);
    }

    private int partitionOf(byte[] key) {
        return key.length < Short.BYTES
                ? 0
                : Math.min(partitioner.partitions(), ByteBuffer.wrap(key).getChar());
    }

    private void finishPartitionsBelow(int end) {
        for (; partition < end; partition++) {
            VersionDigest expected = trees.rootDigest(PartitionId.of(partition), 1);
            if (expected != null
                    && !expected.equals(sum)
                    && corruptionCountAtStart == tables.corruptionCount().get()) {
                onMismatch();
            }
            sum = VersionDigest.NONE;
            corruptionCountAtStart = tables.corruptionCount().get();
        }
    }

    /**
     * Handles records whose sum differs from their Merkle trees. If all rows have checksums, the
     * records are verified, so the trees are wrong and are rebuilt. Otherwise records may be lost
     * or stale, and the shard stops.
     */
    private void onMismatch() {
        String problem = "the records of partition " + partition + " differ from its Merkle trees";
        if (!tables.checksums().isComplete()) {
            throw new CorruptShardException(problem);
        }
        tables.reportCorruption(ShardTable.TREES, new MalformedException(problem));
        trees.markAllUntrusted();
    }
}
