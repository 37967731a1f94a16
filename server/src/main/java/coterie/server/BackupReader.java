package coterie.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.dynamodb.store.Catalog;
import coterie.replication.api.BucketProperties;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.strong.RegisterRowDecoder;
import coterie.replication.strong.register.Intent;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.register.Register;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.strong.register.Version;
import coterie.replication.strong.transaction.TransactionRecordDecoder;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.server.BackupRows.RowCopy;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.HintCodec;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.RecordCodec;
import coterie.storage.codec.RegisterRowCodec;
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
    private final ClusterMetadata metadata;

    /** Values that have expired when the export starts are left out. */
    private final long nowMillis = System.currentTimeMillis();

    private final Map<Key, Siblings> hints = new HashMap<>();
    private final Set<Version> committedAttempts = new HashSet<>();

    /**
     * For each node, the state of the partition whose registers (the replicated states of strong
     * keys) are being read.
     */
    private final Map<String, PartitionRow> partitions = new HashMap<>();

    private record PartitionRow(short partition, @Nullable PartitionState state) {}

    /** Receives each key that has a value once, in no particular order. */
    public interface Visitor {
        void onOrdinaryKey(Key key, Siblings siblings) throws IOException;

        void onStrongKey(Key key, String version, Content content) throws IOException;

        /** Called for each DynamoDB table. The table's items are not visited. */
        default void onTable(String name) {}

        /**
         * Called if a copy of the key is corrupt.
         *
         * @param isLost whether there is no intact copy
         */
        void onCorruptCopy(Key key, boolean isLost) throws IOException;
    }

    /** Fails unless all backups are complete and come from the same cluster and ring. */
    public BackupReader(List<BackupFile> backups) throws IOException {
        this.backups = backups;
        this.metadata = Restore.newestBackup(backups).metadata();
        for (BackupFile backup : backups) {
            backup.check();
        }
    }

    /** The newest cluster metadata in the backups. */
    public ClusterMetadata metadata() {
        return metadata;
    }

    /** The members that hold partitions and have no backup. */
    public SortedSet<NodeId> membersWithoutBackup() {
        SortedSet<NodeId> missing =
                metadata.membership().ring().members().stream()
                        .filter(Member::canOwnPartitions)
                        .map(Member::id)
                        .collect(Collectors.toCollection(TreeSet::new));
        backups.forEach(backup -> missing.remove(new NodeId(backup.manifest().node())));
        return missing;
    }

    /** Counts the partitions that are in no backup, for keys with the given replica count. */
    public long countMissingPartitions(int replicaCount) {
        Ring ring = metadata.membership().ring();
        Set<NodeId> missing = membersWithoutBackup();
        int n = Math.min(replicaCount, ring.nonStandbyCount());
        return ring.partitioner().all().stream()
                .filter(partition ->
                        missing.containsAll(ring.preferenceList(partition, n).primaries()))
                .count();
    }

    public void read(Visitor visitor) throws IOException {
        try {
            // First pass: hints and transaction decisions, which are stored after the rows that
            // depend on them.
            try (BackupRows rows = open(ShardTable.HINTS, ShardTable.REGISTERS)) {
                for (List<RowCopy> copies = rows.next(); !copies.isEmpty(); copies = rows.next()) {
                    if (copies.getFirst().cursor().table() == ShardTable.HINTS) {
                        collectHint(copies, visitor);
                    } else {
                        collectCommitDecision(copies, visitor);
                    }
                }
            }
            try (BackupRows rows = open(ShardTable.RECORDS, ShardTable.REGISTERS)) {
                for (List<RowCopy> copies = rows.next(); !copies.isEmpty(); copies = rows.next()) {
                    if (copies.getFirst().cursor().table() == ShardTable.RECORDS) {
                        readRecord(copies, visitor);
                    } else {
                        readRegister(copies, visitor);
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

    private static ByteBuffer keyOf(List<RowCopy> copies) {
        return ByteBuffer.wrap(copies.getFirst().cursor().key());
    }

    private void collectHint(List<RowCopy> copies, Visitor visitor)
            throws IOException, MalformedException {
        Key key = KeyCodec.decodeHintKey(keyOf(copies));
        for (RowCopy copy : copies) {
            try {
                ByteBuffer value = ByteBuffer.wrap(copy.cursor().value());
                hints.merge(key, HintCodec.decode(value).record().siblings(), Siblings::merge);
            } catch (MalformedException | DivergedException _) {
                visitor.onCorruptCopy(key, false);
            }
        }
    }

    private void readRecord(List<RowCopy> copies, Visitor visitor)
            throws IOException, MalformedException {
        Key key = KeyCodec.decodeRecordKey(keyOf(copies));
        Siblings merged = hints.remove(key);
        boolean hasCorruptCopy = false;
        for (RowCopy copy : copies) {
            try {
                Siblings next =
                        RecordCodec.decode(ByteBuffer.wrap(copy.cursor().value())).siblings();
                merged = merged == null ? next : merged.merge(next);
            } catch (MalformedException | DivergedException _) {
                hasCorruptCopy = true;
            }
        }
        if (hasCorruptCopy) {
            visitor.onCorruptCopy(key, merged == null);
        }
        if (merged != null) {
            visit(key, merged, visitor);
        }
    }

    private void visit(Key key, Siblings siblings, Visitor visitor) throws IOException {
        Siblings visible =
                siblings.visibleAt(
                        nowMillis,
                        metadata.bucket(key.bucket()).conflict()
                                == BucketProperties.Conflict.LAST_WRITE_WINS);
        if (!visible.isAbsent()) {
            visitor.onOrdinaryKey(key, visible);
        }
    }

    private void collectCommitDecision(List<RowCopy> copies, Visitor visitor)
            throws IOException, MalformedException {
        Key key = registerKey(copies);
        RegisterState state =
                key != null && TransactionRecordDecoder.isRecord(key)
                        ? newestState(key, copies, visitor)
                        : null;
        Content record = state == null ? null : state.content();
        Version attempt = record == null ? null : TransactionRecordDecoder.committedAttempt(record);
        if (attempt != null) {
            committedAttempts.add(attempt);
        }
    }

    private void readRegister(List<RowCopy> copies, Visitor visitor)
            throws IOException, MalformedException {
        Key key = registerKey(copies);
        if (key == null || (Key.isInternalBucket(key.bucket()) && !isTableDefinition(key))) {
            return;
        }
        RegisterState state = newestState(key, copies, visitor);
        if (state != null) {
            Intent intent = state.intent();
            RegisterState resolved =
                    state.withIntentResolved(
                            intent != null && committedAttempts.contains(intent.attempt()));
            Content content = resolved.content();
            if (content != null && isTableDefinition(key)) {
                visitor.onTable(new String(key.bytes(), UTF_8));
            } else if (content != null && !content.isExpiredAt(nowMillis)) {
                visitor.onStrongKey(key, String.valueOf(resolved.version()), content);
            }
        }
    }

    private static boolean isTableDefinition(Key key) {
        return key.bucket().equals(Catalog.BUCKET);
    }

    /**
     * Returns the row's key. If the row holds a partition's state, which precedes that partition's
     * registers, remembers the state and returns null.
     */
    private @Nullable Key registerKey(List<RowCopy> copies) throws IOException, MalformedException {
        if (keyOf(copies).remaining() > Short.BYTES) {
            return KeyCodec.decodeRecordKey(keyOf(copies));
        }
        for (RowCopy copy : copies) {
            byte[] payload = decodePayload(copy);
            if (payload != null) {
                partitions.put(
                        copy.node(),
                        new PartitionRow(
                                keyOf(copies).getShort(), RegisterRowDecoder.partition(payload)));
            }
        }
        return null;
    }

    /** The state with the highest ballot, which a read by a quorum would choose. */
    private @Nullable RegisterState newestState(Key key, List<RowCopy> copies, Visitor visitor)
            throws IOException {
        Register newest = null;
        boolean hasCorruptCopy = false;
        for (RowCopy copy : copies) {
            PartitionRow partitionRow = partitions.get(copy.node());
            byte[] payload = decodePayload(copy);
            if (payload == null
                    || partitionRow == null
                    || partitionRow.partition() != keyOf(copies).getShort()) {
                hasCorruptCopy = true;
                continue;
            }
            PartitionState partition = partitionRow.state();
            Register register =
                    partition == null ? null : RegisterRowDecoder.register(payload, partition);
            if (register != null && register.voteIntegrity() == Register.VoteIntegrity.CORRUPT) {
                hasCorruptCopy = true;
            } else if (register != null
                    && (newest == null || register.ballot().isAbove(newest.ballot()))) {
                newest = register;
            }
        }
        if (hasCorruptCopy) {
            visitor.onCorruptCopy(key, newest == null);
        }
        return newest == null ? null : newest.state();
    }

    /** Returns null if the row is corrupt. */
    private static byte @Nullable [] decodePayload(RowCopy copy) throws IOException {
        try {
            return RegisterRowCodec.decode(ByteBuffer.wrap(copy.cursor().value()));
        } catch (MalformedException _) {
            return null;
        }
    }
}
