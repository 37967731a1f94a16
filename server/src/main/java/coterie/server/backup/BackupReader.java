package coterie.server.backup;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.register.RegisterState;
import coterie.dynamodb.store.Catalog;
import coterie.dynamodb.store.StoredItem;
import coterie.dynamodb.table.StorageKeys;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.Item;
import coterie.features.strong.transaction.TransactionRecordDecoder;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.server.backup.BackupQuorums.Choice;
import coterie.server.backup.BackupRows.RowCopy;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.HintCodec;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.PendingRepairCodec;
import coterie.storage.codec.RecordCodec;
import coterie.storage.core.tables.ShardState;
import coterie.storage.lmdb.NativeCode;
import coterie.storage.row.LossMarker;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.version.Content;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.LongConsumer;

/**
 * Reads the keys in the backups of a cluster, as the restored cluster would return them after
 * repair. It makes two passes, and its memory does not grow with the number of keys or hints.
 */
public final class BackupReader implements AutoCloseable {

    private final List<BackupFile> backups;
    private final ClusterMetadata metadata;

    /** Values that had expired by then are left out. This machine's clock may be wrong. */
    private final long clusterMillis;

    private final HintRuns hints;
    private final BackupCoverage coverage;
    private final BackupQuorums quorums;
    private final BackupTransactions transactions;
    private final Map<String, Table> tablesByBucket = new HashMap<>();
    private final SortedSet<Integer> lostRanges = new TreeSet<>();

    /** Receives each key that has a value once, in no particular order. */
    public interface Visitor {
        void onOrdinaryKey(Key key, Siblings siblings) throws IOException;

        void onStrongKey(Key key, String version, Content content) throws IOException;

        /** Called before the key is visited. */
        void onDefect(String key, BackupDefect defect);
    }

    /** Also receives the items of DynamoDB tables, and their defects. */
    public interface ItemVisitor extends Visitor {
        void onItem(Table table, Item item) throws IOException;
    }

    private BackupReader(List<BackupFile> backups, Path work) throws IOException {
        this.backups = backups;
        this.metadata = Restore.newestBackup(backups).metadata();
        this.clusterMillis =
                backups.stream()
                        .mapToLong(backup -> backup.manifest().clusterMillis())
                        .filter(millis -> millis != 0)
                        .min()
                        .orElse(Value.NO_TIME);
        this.hints = new HintRuns(work, metadata.membership().ring().partitioner());
        this.coverage = new BackupCoverage(metadata, membersWithoutBackup());
        this.quorums = new BackupQuorums(metadata, backups);
        this.transactions = new BackupTransactions(quorums);
    }

    /** The number of bytes that {@link #open} and {@link #read} each report as their progress. */
    public static long sizeBytes(List<BackupFile> backups) throws IOException {
        long bytes = 0;
        for (BackupFile backup : backups) {
            bytes += BackupRows.sizeBytes(backup);
        }
        return bytes;
    }

    /**
     * Makes the first pass. Fails unless all backups are complete and come from the same cluster
     * and ring.
     *
     * @param work an existing directory with room for the hints
     */
    public static BackupReader open(List<BackupFile> backups, Path work, LongConsumer progress)
            throws IOException {
        BackupReader reader = new BackupReader(backups, work);
        NativeCode.loadZstd(work);
        try {
            reader.scan(progress);
            return reader;
        } catch (IOException | RuntimeException e) {
            reader.close();
            // A corrupt file can cause any failure before its checksum is reached.
            for (BackupFile backup : backups) {
                backup.check();
            }
            throw e;
        }
    }

    /** Collects what other keys depend on: hints, partition states, transactions and tables. */
    private void scan(LongConsumer progress) throws IOException {
        List<Choice> descriptions = new ArrayList<>();
        try (BackupRows rows =
                new BackupRows(
                        EnumSet.of(
                                ShardTable.SHARD,
                                ShardTable.HINTS,
                                ShardTable.PENDING_REPAIRS,
                                ShardTable.REGISTERS))) {
            for (BackupFile backup : backups) {
                rows.add(backup, progress);
            }
            for (List<RowCopy> copies = rows.next(); !copies.isEmpty(); copies = rows.next()) {
                if (copies.getFirst().cursor().table() == ShardTable.HINTS) {
                    hints.add(copies);
                } else if (copies.getFirst().cursor().table() == ShardTable.PENDING_REPAIRS) {
                    addPendingRepair(copies);
                } else if (copies.getFirst().cursor().table() == ShardTable.SHARD) {
                    addShardStates(copies);
                } else if (isPartitionRow(copies)) {
                    quorums.addPartition(copies);
                } else {
                    Key key = KeyCodec.decodeRecordKey(copies.getFirst().key());
                    if (TransactionRecordDecoder.isRecord(key)) {
                        transactions.addRecord(key, quorums.choose(key, copies));
                    } else if (key.bucket().equals(Catalog.BUCKET)) {
                        descriptions.add(quorums.choose(key, copies));
                    }
                }
            }
        } catch (MalformedException e) {
            throw corruptKeyError(e);
        }
        for (Choice description : descriptions) {
            RegisterState state = transactions.resolve(description).state();
            Content content = state == null ? null : state.content();
            Table table = content == null ? null : Table.decode(content.bytes());
            if (table != null && !table.isDeleting()) {
                tablesByBucket.put(StorageKeys.bucket(table.id()), table.asOf(clusterMillis));
            }
        }
    }

    private void addShardStates(List<RowCopy> copies) throws IOException, MalformedException {
        for (RowCopy copy : copies) {
            if (ShardState.decode(copy.readValue()).mayHaveLostData()) {
                coverage.addUnrecordedLoss(new NodeId(copy.node()));
            }
        }
    }

    private void addPendingRepair(List<RowCopy> copies) throws MalformedException {
        PendingRepair row = PendingRepairCodec.decode(copies.getFirst().key());
        copies.forEach(copy -> coverage.addPendingRepair(new NodeId(copy.node()), row));
        if (LossMarker.lostN(row) > 0) {
            lostRanges.add(row.partition().value());
        }
    }

    /** The partitions that have lost ordinary keys to corruption, whose names are unknown. */
    public List<String> lostRanges() {
        SortedSet<Integer> partitions = new TreeSet<>(lostRanges);
        metadata.losses()
                .lost()
                .forEach(range ->
                        range.partitions().forEach(partition -> partitions.add(partition.value())));
        return partitions.stream().map(String::valueOf).toList();
    }

    private static boolean isPartitionRow(List<RowCopy> copies) {
        return copies.getFirst().cursor().key().length == Short.BYTES;
    }

    private static IOException corruptKeyError(MalformedException e) {
        return new IOException("a backup contains a corrupt key: " + e.getMessage(), e);
    }

    /** The newest cluster metadata in the backups. */
    public ClusterMetadata metadata() {
        return metadata;
    }

    /** The DynamoDB tables in the order of their names, except those that are being deleted. */
    public List<Table> tables() {
        return tablesByBucket.values().stream().sorted(Comparator.comparing(Table::name)).toList();
    }

    /** The members that hold partitions and have no backup. */
    public SortedSet<NodeId> membersWithoutBackup() {
        return BackupCoverage.membersWithoutBackup(metadata, backups);
    }

    /** Describes each bucket, or class of buckets, that may lack acknowledged ordinary writes. */
    public List<String> incompleteBuckets() {
        return coverage.incompleteBuckets();
    }

    /**
     * The partitions whose strong keys may be missing or outdated, because too few replicas are
     * usable. Each is given as its number, a colon and the reason.
     */
    public List<String> unconfirmedPartitions() {
        return quorums.unconfirmedPartitions();
    }

    /** Makes the second pass. Call it at most once. */
    public void read(Visitor visitor, LongConsumer progress) throws IOException {
        try (BackupRows rows =
                new BackupRows(EnumSet.of(ShardTable.RECORDS, ShardTable.REGISTERS))) {
            for (BackupFile backup : backups) {
                rows.add(backup, progress);
            }
            hints.mergeInto(rows);
            for (List<RowCopy> copies = rows.next(); !copies.isEmpty(); copies = rows.next()) {
                if (copies.getFirst().cursor().table() == ShardTable.RECORDS) {
                    readRecord(KeyCodec.decodeRecordKey(copies.getFirst().key()), copies, visitor);
                } else if (!isPartitionRow(copies)) {
                    readRegister(
                            KeyCodec.decodeRecordKey(copies.getFirst().key()), copies, visitor);
                }
            }
        } catch (MalformedException e) {
            throw corruptKeyError(e);
        }
    }

    private void readRecord(Key key, List<RowCopy> copies, Visitor visitor) throws IOException {
        Siblings merged = null;
        boolean hasCorruptCopy = false;
        for (RowCopy copy : copies) {
            try {
                StoredRecord next =
                        copy.isHint()
                                ? HintCodec.decode(copy.readValue()).record()
                                : RecordCodec.decode(copy.readValue());
                if (new RecordLookup.Found(next).isLost()) {
                    hasCorruptCopy = true;
                } else {
                    merged = merged == null ? next.siblings() : merged.merge(next.siblings());
                }
            } catch (MalformedException | DivergedException _) {
                hasCorruptCopy = true;
            }
        }
        if (hasCorruptCopy) {
            visitor.onDefect(
                    key.toString(),
                    merged == null ? BackupDefect.NO_INTACT_COPY : BackupDefect.CORRUPT_COPY);
        }
        boolean lastWriteWins =
                metadata.bucket(key.bucket()).conflict()
                        == BucketProperties.Conflict.LAST_WRITE_WINS;
        Siblings visible = merged == null ? null : merged.visibleAt(clusterMillis, lastWriteWins);
        if (visible != null && !visible.isAbsent()) {
            visitor.onOrdinaryKey(key, visible);
        }
    }

    /** Skips locks, receipts, index entries and the items of former tables, with their defects. */
    private void readRegister(Key key, List<RowCopy> copies, Visitor visitor) throws IOException {
        Table table = visitor instanceof ItemVisitor ? tablesByBucket.get(key.bucket()) : null;
        boolean isInternal = Key.isInternalBucket(key.bucket());
        if (isInternal && table == null && !key.bucket().equals(Catalog.BUCKET)) {
            return;
        }
        Choice choice = transactions.resolve(quorums.choose(key, copies));
        BackupDefect defect = choice.defect();
        if (defect != null) {
            visitor.onDefect(
                    table == null ? key.toString() : key + " (an item of " + table.name() + ")",
                    defect);
        }
        RegisterState state = choice.state();
        Content content = state == null ? null : state.content();
        if (state == null || content == null || content.isExpiredAt(clusterMillis)) {
            return;
        }
        if (table != null && visitor instanceof ItemVisitor items) {
            if (!StoredItem.hasExpired(table, content)) {
                items.onItem(table, StoredItem.attributesOf(content));
            }
        } else if (!isInternal) {
            visitor.onStrongKey(key, String.valueOf(state.version()), content);
        }
    }

    /** Deletes the temporary files. */
    @Override
    public void close() throws IOException {
        hints.close();
    }
}
