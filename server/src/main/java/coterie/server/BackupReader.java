package coterie.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.dynamodb.store.Catalog;
import coterie.replication.api.BucketProperties;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.strong.StoredCells;
import coterie.replication.strong.register.Intent;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.register.Register;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.strong.register.Version;
import coterie.replication.strong.transaction.StoredDecisions;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.server.BackupRows.Copy;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.CellCodec;
import coterie.storage.codec.HintCodec;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.RecordCodec;
import coterie.storage.table.ShardTable;
import coterie.storage.version.Content;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Siblings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads the keys in the backups of a cluster, as the restored cluster would return them after
 * repair. Only hints and the outcomes of unfinished transactions are kept in memory.
 */
public final class BackupReader {

    private final List<BackupFile> backups;
    private final ClusterMetadata agreed;

    /** Values that have expired when the export starts are left out. */
    private final long nowMillis = System.currentTimeMillis();

    private final Map<Key, Siblings> hints = new HashMap<>();
    private final Set<Version> committed = new HashSet<>();

    /** By node, the state of the partition whose cells are being read, under its row key. */
    private final Map<String, OwnRow> partitions = new HashMap<>();

    private record OwnRow(short partition, @Nullable PartitionState state) {}

    /** Receives each key that has a value once, in no particular order. */
    public interface Visitor {
        void ordinary(Key key, Siblings siblings) throws IOException;

        void strong(Key key, String version, Content content) throws IOException;

        /** Names a DynamoDB table, whose items are not visited. */
        default void table(String name) {}

        /**
         * A copy of the key cannot be used.
         *
         * @param isLost whether there is no other copy
         */
        void corrupt(Key key, boolean isLost) throws IOException;
    }

    /** Fails unless the backups are complete, and of one cluster and ring. */
    public BackupReader(List<BackupFile> backups) throws IOException {
        this.backups = backups;
        this.agreed = Restore.newest(backups).agreed();
        for (BackupFile backup : backups) {
            backup.check();
        }
    }

    /** The newest cluster metadata in the backups. */
    public ClusterMetadata agreed() {
        return agreed;
    }

    /** The members that hold partitions and have no backup. */
    public SortedSet<NodeId> missing() {
        SortedSet<NodeId> missing =
                agreed.membership().ring().members().stream()
                        .filter(Member::claims)
                        .map(Member::id)
                        .collect(Collectors.toCollection(TreeSet::new));
        backups.forEach(backup -> missing.remove(new NodeId(backup.manifest().node())));
        return missing;
    }

    /** How many partitions are in no backup, for keys with so many replicas. */
    public long missingPartitions(int replicas) {
        Ring ring = agreed.membership().ring();
        Set<NodeId> missing = missing();
        int n = Math.min(replicas, ring.claimingMembers());
        return ring.partitioner().all().stream()
                .filter(one -> missing.containsAll(ring.preferenceList(one, n).primaries()))
                .count();
    }

    public void read(Visitor visitor) throws IOException {
        try {
            // Both come after the rows whose meaning depends on them.
            try (BackupRows rows = open(ShardTable.HINTS, ShardTable.CELLS)) {
                for (List<Copy> row = rows.next(); !row.isEmpty(); row = rows.next()) {
                    if (row.getFirst().rows().table() == ShardTable.HINTS) {
                        noteHint(row, visitor);
                    } else {
                        noteDecision(row, visitor);
                    }
                }
            }
            try (BackupRows rows = open(ShardTable.RECORDS, ShardTable.CELLS)) {
                for (List<Copy> row = rows.next(); !row.isEmpty(); row = rows.next()) {
                    if (row.getFirst().rows().table() == ShardTable.RECORDS) {
                        readRecord(row, visitor);
                    } else {
                        readRegister(row, visitor);
                    }
                }
            }
        } catch (MalformedException e) {
            throw new IOException("a backup contains a corrupt key: " + e.getMessage(), e);
        }
        for (Map.Entry<Key, Siblings> hint : hints.entrySet()) {
            visit(hint.getKey(), hint.getValue(), visitor);
        }
    }

    private BackupRows open(ShardTable... tables) throws IOException {
        BackupRows rows = new BackupRows(Set.of(tables));
        try {
            for (BackupFile backup : backups) {
                rows.add(backup);
            }
            return rows;
        } catch (IOException e) {
            rows.close();
            throw e;
        }
    }

    private static ByteBuffer keyOf(List<Copy> row) {
        return ByteBuffer.wrap(row.getFirst().rows().key());
    }

    private void noteHint(List<Copy> row, Visitor visitor) throws IOException, MalformedException {
        Key key = KeyCodec.decodeHintKey(keyOf(row));
        for (Copy copy : row) {
            try {
                ByteBuffer value = ByteBuffer.wrap(copy.rows().value());
                hints.merge(key, HintCodec.decode(value).record().siblings(), Siblings::merge);
            } catch (MalformedException | DivergedException _) {
                visitor.corrupt(key, false);
            }
        }
    }

    private void readRecord(List<Copy> row, Visitor visitor)
            throws IOException, MalformedException {
        Key key = KeyCodec.decodeRecordKey(keyOf(row));
        Siblings merged = hints.remove(key);
        boolean hasCorruptCopy = false;
        for (Copy copy : row) {
            try {
                Siblings next = RecordCodec.decode(ByteBuffer.wrap(copy.rows().value())).siblings();
                merged = merged == null ? next : merged.merge(next);
            } catch (MalformedException | DivergedException _) {
                hasCorruptCopy = true;
            }
        }
        if (hasCorruptCopy) {
            visitor.corrupt(key, merged == null);
        }
        if (merged != null) {
            visit(key, merged, visitor);
        }
    }

    private void visit(Key key, Siblings siblings, Visitor visitor) throws IOException {
        Siblings shown =
                siblings.visibleAt(
                        nowMillis,
                        agreed.bucket(key.bucket()).conflict()
                                == BucketProperties.Conflict.LAST_WRITE_WINS);
        if (!shown.isAbsent()) {
            visitor.ordinary(key, shown);
        }
    }

    private void noteDecision(List<Copy> row, Visitor visitor)
            throws IOException, MalformedException {
        Key key = keyOfCell(row);
        RegisterState state =
                key != null && StoredDecisions.isRecord(key) ? newest(key, row, visitor) : null;
        Content record = state == null ? null : state.content();
        Version attempt = record == null ? null : StoredDecisions.committedAttempt(record);
        if (attempt != null) {
            committed.add(attempt);
        }
    }

    private void readRegister(List<Copy> row, Visitor visitor)
            throws IOException, MalformedException {
        Key key = keyOfCell(row);
        if (key == null || (Key.isOwnBucket(key.bucket()) && !isTable(key))) {
            return;
        }
        RegisterState state = newest(key, row, visitor);
        if (state != null) {
            Intent intent = state.intent();
            RegisterState resolved =
                    state.resolved(intent != null && committed.contains(intent.attempt()));
            Content content = resolved.content();
            if (content != null && isTable(key)) {
                visitor.table(new String(key.bytes(), UTF_8));
            } else if (content != null && !content.isExpiredAt(nowMillis)) {
                visitor.strong(key, String.valueOf(resolved.version()), content);
            }
        }
    }

    private static boolean isTable(Key key) {
        return key.bucket().equals(Catalog.BUCKET);
    }

    /** Null for a partition's own cell, which precedes the cells of its keys and is noted. */
    private @Nullable Key keyOfCell(List<Copy> row) throws IOException, MalformedException {
        if (keyOf(row).remaining() > Short.BYTES) {
            return KeyCodec.decodeRecordKey(keyOf(row));
        }
        for (Copy copy : row) {
            byte[] cell = cell(copy);
            if (cell != null) {
                partitions.put(
                        copy.node(),
                        new OwnRow(keyOf(row).getShort(), StoredCells.partition(cell)));
            }
        }
        return null;
    }

    /** The state with the highest ballot, which a read by a quorum would choose. */
    private @Nullable RegisterState newest(Key key, List<Copy> row, Visitor visitor)
            throws IOException {
        Register newest = null;
        boolean hasCorruptCopy = false;
        for (Copy copy : row) {
            OwnRow own = partitions.get(copy.node());
            byte[] cell = cell(copy);
            if (cell == null || own == null || own.partition() != keyOf(row).getShort()) {
                hasCorruptCopy = true;
                continue;
            }
            PartitionState partition = own.state();
            Register register = partition == null ? null : StoredCells.register(cell, partition);
            if (register != null && register.knowledge() == Register.Knowledge.DAMAGED) {
                hasCorruptCopy = true;
            } else if (register != null
                    && (newest == null || register.ballot().isAbove(newest.ballot()))) {
                newest = register;
            }
        }
        if (hasCorruptCopy) {
            visitor.corrupt(key, newest == null);
        }
        return newest == null ? null : newest.state();
    }

    /** Null if it is corrupt. */
    private static byte @Nullable [] cell(Copy copy) throws IOException {
        try {
            return CellCodec.decode(ByteBuffer.wrap(copy.rows().value()));
        } catch (MalformedException _) {
            return null;
        }
    }
}
