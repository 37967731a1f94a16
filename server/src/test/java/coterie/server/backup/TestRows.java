package coterie.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.Intent;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.Receipts;
import coterie.cluster.register.RecentWrites;
import coterie.cluster.register.Register;
import coterie.cluster.register.Register.VoteIntegrity;
import coterie.cluster.register.RegisterCodec;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.storage.binary.Output;
import coterie.storage.codec.HintCodec;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.PendingRepairCodec;
import coterie.storage.codec.RecordCodec;
import coterie.storage.codec.RegisterRowCodec;
import coterie.storage.core.ShardCopy;
import coterie.storage.row.Hint;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.Nullable;

/** Encodes the rows of a shard, for backups that are built row by row. */
final class TestRows {

    static final Partitioner PARTITIONER = new Partitioner(8);

    /** The id of every node's first disk. */
    static final long DISK = 1;

    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Row(ShardTable table, byte[] key, byte[] value) {}

    private TestRows() {}

    /** Writes one shard, without compression so that a test can alter it. */
    static void writeShard(Path file, List<Row> rows) throws IOException {
        ByteArrayOutputStream shard = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(shard);
        Comparator<Row> order =
                Comparator.comparing(Row::table).thenComparing(Row::key, Arrays::compareUnsigned);
        for (Row row : rows.stream().sorted(order).toList()) {
            out.writeByte(row.table().number());
            out.writeShort(row.key().length);
            out.write(row.key());
            out.writeInt(row.value().length);
            out.write(row.value());
        }
        out.writeByte(ShardCopy.END_MARKER);
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(file))) {
            zip.setLevel(Deflater.NO_COMPRESSION);
            zip.putNextEntry(new ZipEntry("shard-0"));
            shard.writeTo(zip);
        }
    }

    static Key key(String name) {
        return Key.of("b", name.getBytes(UTF_8));
    }

    static Content text(String text) {
        return new Content("text/plain", text.getBytes(UTF_8));
    }

    private static StoredRecord recordWrittenBy(long actor, Content content) {
        Sibling sibling = new Sibling(new Dot(new Actor(actor, 1), 1), 0, content);
        return new StoredRecord(Siblings.NONE.write(CausalContext.EMPTY, sibling), 2, null, true);
    }

    private static byte[] rowKey(Key key) {
        return KeyCodec.recordKey(PARTITIONER.of(key), key);
    }

    static Row record(String name, long actor) {
        return record(name, actor, text("v"));
    }

    static Row record(String name, long actor, Content content) {
        Output value = new Output();
        RecordCodec.encode(value, recordWrittenBy(actor, content));
        return new Row(ShardTable.RECORDS, rowKey(key(name)), value.toBytes());
    }

    static Row hint(String target, String name, long actor) {
        Output key = new Output();
        KeyCodec.encodeHintKey(key, new NodeId(target), key(name));
        Output value = new Output();
        HintCodec.encode(value, new Hint(recordWrittenBy(actor, text("v")), true, 0, 1));
        return new Row(ShardTable.HINTS, key.toBytes(), value.toBytes());
    }

    static Row pendingRepair(PendingRepair repair) {
        Output key = new Output();
        PendingRepairCodec.encode(key, repair);
        return new Row(ShardTable.PENDING_REPAIRS, key.toBytes(), new byte[Long.BYTES]);
    }

    static Row corrupt(Row row) {
        byte[] value = row.value().clone();
        value[value.length - 1] ^= 1;
        return new Row(row.table(), row.key(), value);
    }

    /** The rows of all partitions, with one state. */
    static List<Row> partitions(long disk, @Nullable PartitionState state) {
        Output value = new Output();
        value.u64(disk);
        if (state != null) {
            RegisterCodec.encode(value, state);
        }
        return PARTITIONER.all().stream()
                .map(partition ->
                        new Row(
                                ShardTable.REGISTERS,
                                new byte[] {0, (byte) partition.value()},
                                RegisterRowCodec.encode(value.toBytes())))
                .toList();
    }

    static Row strong(String name, long round, String value) {
        return register(key(name), round, text(value), null);
    }

    static Row register(Key key, long round, @Nullable Content content, @Nullable Intent intent) {
        return register(key, round, content, intent, VoteIntegrity.COMPLETE);
    }

    /** A register of a node that has been a replica since epoch 1. */
    static Row register(
            Key key,
            long round,
            @Nullable Content content,
            @Nullable Intent intent,
            VoteIntegrity integrity) {
        Ballot ballot = new Ballot(1, round, 1);
        RegisterState state =
                new RegisterState(
                        new Version(1, round),
                        content,
                        null,
                        new RecentWrites(List.of(), Ballot.NONE),
                        Receipts.NONE,
                        intent);
        Output value = new Output();
        value.u64(0);
        RegisterCodec.encode(value, new Register(1, ballot, ballot, true, integrity, state));
        return new Row(ShardTable.REGISTERS, rowKey(key), RegisterRowCodec.encode(value.toBytes()));
    }

    /** A key that the transaction of the same name changes from "old" to "new". */
    static Row withIntent(String name, Version attempt) {
        return register(key(name), 1, text("old"), new Intent(name, attempt, text("new")));
    }

    static Row transaction(String name, Version attempt, long round, boolean isCommitted) {
        Output record = new Output();
        record.u64(0);
        RegisterCodec.encode(record, attempt);
        record.u8(isCommitted ? 2 : 1);
        record.varint(1);
        record.text("b");
        record.varint(name.length());
        record.bytes(name.getBytes(UTF_8));
        return register(
                Key.of("~transactions", name.getBytes(UTF_8)),
                round,
                new Content("", record.toBytes()),
                null);
    }
}
