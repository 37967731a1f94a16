package coterie.storage.lmdb;

import static coterie.storage.lmdb.RunningBackup.overwrite;
import static coterie.storage.lmdb.RunningBackup.overwriteMebibytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.storage.binary.Output;
import coterie.storage.core.Engine;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.lmdb.DirectorySnapshot.Abort;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Content;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectorySnapshotTest {

    private static final ClusterId CLUSTER = new ClusterId("00000000000000aa");
    private static final NodeId NODE = new NodeId("n1");

    /** A backup may use 16 MiB of it, and leaves the rest to other shards. */
    private static final long DISK_BYTES = 18L << 20;

    private static final UpdateOutcome FULL = new UpdateOutcome.Rejected(UpdateOutcome.Cause.FULL);

    /** The backup of a shard with incarnation 7 that was shut down cleanly and had lost no data. */
    static byte[] shardBackup() {
        byte[] state =
                ByteBuffer.allocate(34)
                        .putLong(7)
                        .putLong(2)
                        .put((byte) 1)
                        .putLong(3)
                        .put((byte) 0)
                        .putLong(4)
                        .array();
        CRC32C checksum = new CRC32C();
        checksum.update(state);
        Output out = new Output();
        out.u8(ShardTable.SHARD.number());
        out.u16(5);
        out.bytes("state".getBytes(UTF_8));
        out.u32(5 + state.length);
        out.u8(3);
        out.u32((int) checksum.getValue());
        out.bytes(state);
        out.u8(255);
        return out.toBytes();
    }

    private static LmdbTestStore openOnSmallDisk(Path path) throws IOException {
        return new LmdbTestStore(
                path,
                new SmallDisk(path, DISK_BYTES, 0),
                StorageSettings.defaults(1),
                new Random(1));
    }

    @Test
    void backupGivesWayOnlyWhenWritesWouldBeRejected(@TempDir Path path) throws IOException {
        try (LmdbTestStore store = openOnSmallDisk(path);
                RunningBackup backup = new RunningBackup(true, store)) {
            overwriteMebibytes(store, 11);
            assertThat(backup.abort()).isNull();

            overwriteMebibytes(store, 8);

            assertThat(backup.abort()).isEqualTo(Abort.DISK_FULL);
        }
    }

    @Test
    void preferredBackupRejectsWritesAndTheNextOneUsesItsPages(@TempDir Path path)
            throws IOException {
        try (LmdbTestStore store = openOnSmallDisk(path)) {
            try (RunningBackup backup = new RunningBackup(false, store)) {
                writeUntilFull(store, _ -> "k");
                assertThat(backup.abort()).isNull();
            }
            overwriteMebibytes(store, 1);

            try (RunningBackup backup = new RunningBackup(true, store)) {
                overwriteMebibytes(store, 8);
                assertThat(backup.abort()).isNull();
                overwriteMebibytes(store, 8);
                assertThat(backup.abort()).isEqualTo(Abort.DISK_FULL);
            }
        }
    }

    @Test
    void backupOfAFullShardGivesWayOnlyOnceDeletesHaveFreedEnough(@TempDir Path path)
            throws IOException {
        try (LmdbTestStore store = openOnSmallDisk(path)) {
            writeUntilFull(store, i -> "k" + i);

            try (RunningBackup backup = new RunningBackup(true, store)) {
                for (int i = 0; i < 20; i++) {
                    assertThat(overwrite(store, "new")).isEqualTo(FULL);
                    assertThat(
                                    store.update(
                                            LmdbTestStore.key("absent" + i),
                                            LmdbTestStore.delete()))
                            .isInstanceOf(UpdateOutcome.Durable.class);
                    store.flush();
                }
                assertThat(backup.abort()).isNull();

                for (int i = 0; i < 20; i++) {
                    assertThat(store.update(LmdbTestStore.key("k" + i), LmdbTestStore.delete()))
                            .isInstanceOf(UpdateOutcome.Durable.class);
                }
                store.flush();
                overwriteMebibytes(store, 1);
                assertThat(backup.abort()).isEqualTo(Abort.DISK_FULL);
            }
        }
    }

    @Test
    void backupGivesWayAgainOnceWritesFitAfterAShortage(@TempDir Path path) throws IOException {
        try (LmdbTestStore store = openOnSmallDisk(path);
                RunningBackup backup = new RunningBackup(true, store)) {
            Content tooLarge = new Content("a/b", new byte[4 << 20]);
            assertThat(store.update(LmdbTestStore.key("large"), LmdbTestStore.replace(tooLarge)))
                    .isEqualTo(FULL);
            assertThat(backup.abort()).isNull();

            overwriteMebibytes(store, 19);

            assertThat(backup.abort()).isEqualTo(Abort.DISK_FULL);
        }
    }

    @Test
    void evenAPreferredBackupEndsWhenTheMapMustGrow(@TempDir Path path) throws IOException {
        try (LmdbTestStore store = openOnSmallDisk(path);
                RunningBackup backup = new RunningBackup(false, store)) {
            synchronized (store.shard.tables()) {
                store.shard.tables().growMap(2 * store.shard.tables().mapBytes());
            }

            assertThat(backup.abort()).isEqualTo(Abort.MAP_MUST_GROW);
        }
    }

    private static void writeUntilFull(LmdbTestStore store, IntFunction<String> keys) {
        for (int i = 0; !overwrite(store, keys.apply(i)).equals(FULL); i++) {
            assertThat(i).isLessThan(64);
        }
    }

    @Test
    void restoredShardHasNewIncarnationAndReportsPossibleDataLoss(@TempDir Path path)
            throws IOException {
        try (LockedDirectory lockedDirectory = LockedDirectory.acquire(path)) {
            lockedDirectory.restoreShard(0, new ByteArrayInputStream(shardBackup()), true);
            lockedDirectory.writeLabel(CLUSTER, NODE, 1, 2);
        }
        DataDirectory directory =
                DataDirectory.open(path, CLUSTER, NODE, StorageSettings.defaults(1));
        try {
            Engine engine = directory.openShard(0, new Partitioner(1), Runnable::run);
            assertThat(engine.incarnation()).isNotEqualTo(7);
            assertThat(engine.mayHaveLostData()).isTrue();
        } finally {
            directory.simulateCrash();
        }
    }
}
