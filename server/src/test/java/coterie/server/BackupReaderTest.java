package coterie.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.membership.BootstrapSnapshot;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.Intent;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.register.Receipts;
import coterie.replication.strong.register.RecentWrites;
import coterie.replication.strong.register.Register;
import coterie.replication.strong.register.RegisterCodec;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.strong.register.Version;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.storage.Hint;
import coterie.storage.StoredRecord;
import coterie.storage.binary.Output;
import coterie.storage.codec.HintCodec;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.RecordCodec;
import coterie.storage.codec.RegisterRowCodec;
import coterie.storage.table.ShardTable;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Builds backups row by row, to test states that a running cluster has only briefly. */
class BackupReaderTest {

    private static final PartitionId PARTITION = PartitionId.of(0);
    private static final NodeId N2 = new NodeId("n2");
    private static final ClusterMetadata METADATA =
            ClusterMetadata.initial(
                    Ring.initial(List.of(Member.of(new NodeId("n1")), Member.of(N2)), 8));

    @TempDir private Path directory;

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Row(ShardTable table, byte[] key, byte[] value) {}

    private BackupFile backup(String node, Row... rows) throws IOException {
        Path file = directory.resolve(node + ".zip");
        Arrays.sort(
                rows,
                Comparator.comparing(Row::table).thenComparing(Row::key, Arrays::compareUnsigned));
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(file))) {
            zip.putNextEntry(new ZipEntry("shard-0"));
            DataOutputStream out = new DataOutputStream(zip);
            for (Row row : rows) {
                out.writeByte(row.table().number());
                out.writeShort(row.key().length);
                out.write(row.key());
                out.writeInt(row.value().length);
                out.write(row.value());
            }
            out.writeByte(255);
        }
        BackupFile.Manifest manifest =
                new BackupFile.Manifest(1, "bootstrap-id", node, 1, 2, "ring", 0, 0, "", 0, true);
        return new BackupFile(file, manifest, BootstrapSnapshot.snapshot(METADATA, 3), METADATA);
    }

    private static List<String> read(BackupFile... backups) throws IOException {
        List<String> visited = new ArrayList<>();
        new BackupReader(List.of(backups))
                .read(
                        new BackupReader.Visitor() {
                            @Override
                            public void onOrdinaryKey(Key key, Siblings siblings) {
                                visited.add(key + " has " + siblings.values().size());
                            }

                            @Override
                            public void onStrongKey(Key key, String version, Content content) {
                                visited.add(key + " is " + new String(content.bytes(), UTF_8));
                            }

                            @Override
                            public void onCorruptCopy(Key key, boolean isLost) {
                                visited.add(key + (isLost ? " is lost" : " has a corrupt copy"));
                            }
                        });
        return visited;
    }

    private static Key key(String name) {
        return Key.of("b", name.getBytes(UTF_8));
    }

    private static Content text(String text) {
        return new Content("text/plain", text.getBytes(UTF_8));
    }

    private static StoredRecord recordWrittenBy(long actor) {
        Sibling sibling = new Sibling(new Dot(new Actor(actor, 1), 1), 0, text("v"));
        return new StoredRecord(Siblings.NONE.write(CausalContext.EMPTY, sibling), 2, null, true);
    }

    private static Row record(String name, long actor) {
        Output value = new Output();
        RecordCodec.encode(value, recordWrittenBy(actor));
        return new Row(
                ShardTable.RECORDS, KeyCodec.recordKey(PARTITION, key(name)), value.toBytes());
    }

    private static Row hint(String name, long actor) {
        Output key = new Output();
        KeyCodec.encodeHintKey(key, N2, key(name));
        Output value = new Output();
        HintCodec.encode(value, new Hint(recordWrittenBy(actor), true, 0, 1));
        return new Row(ShardTable.HINTS, key.toBytes(), value.toBytes());
    }

    private static Row corrupt(Row row) {
        row.value()[row.value().length - 1] ^= 1;
        return row;
    }

    private static Row partition(long sinceEpoch) {
        Output value = new Output();
        value.u64(1);
        RegisterCodec.encode(
                value, PartitionState.initial(sinceEpoch, PartitionState.ReplicaRole.CURRENT));
        return new Row(ShardTable.REGISTERS, new byte[2], RegisterRowCodec.encode(value.toBytes()));
    }

    private static Row registerRow(Key key, long round, Content content, @Nullable Intent intent) {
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
        RegisterCodec.encode(
                value,
                new Register(1, ballot, ballot, true, Register.VoteIntegrity.COMPLETE, state));
        return new Row(
                ShardTable.REGISTERS,
                KeyCodec.recordKey(PARTITION, key),
                RegisterRowCodec.encode(value.toBytes()));
    }

    private static Row rowWithIntent(String name, Version attempt) {
        return registerRow(key(name), 1, text("old"), new Intent(name, attempt, text("new")));
    }

    private static Row transaction(String name, Version attempt, long round, boolean isCommitted) {
        Output record = new Output();
        record.u64(0);
        RegisterCodec.encode(record, attempt);
        record.u8(isCommitted ? 2 : 1);
        record.varint(1);
        record.text("b");
        record.varint(name.length());
        record.bytes(name.getBytes(UTF_8));
        return registerRow(
                Key.of("~transactions", name.getBytes(UTF_8)),
                round,
                new Content("", record.toBytes()),
                null);
    }

    @Test
    void hintsAreMergedAndCorruptCopiesAreReported() throws IOException {
        BackupFile n1 =
                backup(
                        "n1",
                        hint("both", 1),
                        hint("hinted", 1),
                        corrupt(record("lost", 1)),
                        corrupt(record("saved", 1)));
        BackupFile n2 = backup("n2", record("both", 2), record("saved", 1));

        assertThat(read(n1, n2))
                .containsExactlyInAnyOrder(
                        "b/both has 2",
                        "b/hinted has 1",
                        "b/lost is lost",
                        "b/saved has a corrupt copy",
                        "b/saved has 1");
    }

    @Test
    void anIntentCountsOnlyIfTheNewestRecordOfItsTransactionIsCommitted() throws IOException {
        Version first = new Version(7, 1);
        Version second = new Version(7, 2);
        BackupFile n1 =
                backup(
                        "n1",
                        partition(1),
                        rowWithIntent("committed", first),
                        rowWithIntent("aborted", second),
                        rowWithIntent("unknown", new Version(7, 3)),
                        transaction("aborted", second, 1, true));
        BackupFile n2 =
                backup(
                        "n2",
                        partition(1),
                        transaction("committed", first, 1, true),
                        transaction("aborted", second, 2, false));

        assertThat(read(n1, n2))
                .containsExactlyInAnyOrder(
                        "b/committed is new", "b/aborted is old", "b/unknown is old");
    }

    @Test
    void registerFromPreviousOwnershipOfPartitionIsIgnored() throws IOException {
        assertThat(read(backup("n1", partition(2), registerRow(key("k"), 1, text("old"), null))))
                .isEmpty();
    }
}
