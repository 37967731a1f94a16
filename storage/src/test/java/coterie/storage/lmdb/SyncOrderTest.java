package coterie.storage.lmdb;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.lmdb.file.DirectorySpace;
import coterie.storage.lmdb.file.DurableFile;
import coterie.storage.lmdb.file.MarkFile;
import coterie.storage.lmdb.file.ProbeFile;
import coterie.storage.lmdb.page.MappedMemory;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.foreign.ValueLayout;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.assertj.core.api.ListAssert;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.lmdbjava.EnvFlags;

/** Checks that each file and directory of a node is synced before anything relies on it. */
final class SyncOrderTest {

    private static final StorageSettings SETTINGS = StorageSettings.defaults(1).withReserveBytes(0);
    private static final ClusterId CLUSTER = new ClusterId("00000000000000aa");
    private static final NodeId NODE = new NodeId("n1");
    private static final String NEW_LABEL = DirectoryLabel.FILE_NAME + ".tmp";

    @TempDir Path root;

    private ListAssert<String> assertSteps(SyncTrace.Action action) throws IOException {
        return assertThat(SyncTrace.of(root, action));
    }

    private LmdbTestStore openShard() throws IOException {
        return new LmdbTestStore(root, SETTINGS, new SplittableRandom(1));
    }

    @Test
    void aReplacedFileIsSyncedBeforeItsRenameAndItsDirectoryAfterIt() throws IOException {
        for (DurableFile file :
                List.of(new DurableFile(root, "f"), DurableFile.withCopyDetection(root, "f"))) {
            assertSteps(() -> file.write(new byte[1]))
                    .containsExactly("write f.tmp", "sync f.tmp", "move", "sync .");
        }
    }

    @Test
    void aWriteIsAcknowledgedAfterItsNewSegmentAndItsEntryAreSynced() throws IOException {
        try (LmdbTestStore store = openShard()) {
            assertSteps(() -> store.update(LmdbTestStore.key("k"), LmdbTestStore.put("v")))
                    .containsSubsequence("sync log-0", "sync .", "sync log-0");
        }
    }

    /** A killed process may have written an entry without syncing it. */
    @Test
    void recoverySyncsTheLogThatItReplays() throws IOException {
        LmdbTestStore store = openShard();
        // The monitor keeps a flush from emptying the log.
        synchronized (store.shard.tables()) {
            store.update(LmdbTestStore.key("k"), LmdbTestStore.put("v"));
            Files.copy(root.resolve(LmdbTables.FILE_NAME), root.resolve("unflushed"));
        }
        store.close();
        Files.move(root.resolve("unflushed"), root.resolve(LmdbTables.FILE_NAME), REPLACE_EXISTING);
        Files.delete(root.resolve(MarkFile.FILE_NAME));

        assertSteps(() -> openShard().close()).containsSubsequence("sync log-0", "sync synced");
    }

    @Test
    void theLogMarkIsSyncedInTheBackground() throws IOException {
        try (MarkFile mark = new MarkFile(root, Runnable::run)) {
            assertSteps(() -> mark.write(new byte[1])).containsSubsequence("sync .", "sync synced");
        }
    }

    /** The recorder cannot see native syncs, and lmdbjava cannot return an environment's flags. */
    @Test
    void lmdbHasNoFlagThatSkipsASync() throws IOException, ReflectiveOperationException {
        LmdbTables tables = LmdbTables.open(root, SETTINGS);
        // In struct MDB_env, the flags follow three file descriptors.
        LmdbFile file = (LmdbFile) field(tables, "file");
        int flags =
                MappedMemory.range((long) field(file.env(), "ptr"), 4L * Integer.BYTES)
                        .getAtIndex(ValueLayout.JAVA_INT, 3);
        tables.close();

        assertThat(EnvFlags.values())
                .filteredOn(flag -> (flags & flag.mask()) != 0)
                .containsOnly(EnvFlags.MDB_NOTLS, EnvFlags.MDB_NORDAHEAD);
    }

    private static Object field(Object owner, String name) throws ReflectiveOperationException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }

    @Test
    void aNewDataDirectoryIsSyncedWithItsParentsAndItsLabel() throws IOException {
        assertSteps(() -> DataDirectory.open(root.resolve("a/b"), CLUSTER, NODE, SETTINGS).close())
                .startsWith("sync .", "sync a")
                .endsWith("sync a/b/" + NEW_LABEL, "move", "sync a/b");
    }

    @Test
    void aShardIsSyncedWhenItIsCreatedAndWhenItIsSalvaged() throws IOException {
        DataDirectory directory = DataDirectory.open(root, CLUSTER, NODE, SETTINGS);
        try {
            assertSteps(() -> directory.openShard(0, new Partitioner(1), Runnable::run))
                    .containsSubsequence("sync shard-0", "sync shard-0/synced", "sync .");
        } finally {
            directory.simulateCrash();
        }
        assertSteps(() -> directory.salvage(0, new Partitioner(1), _ -> 0, false, false))
                .endsWith(
                        "move", // the copy is complete
                        "sync shard-0",
                        "sync .",
                        "move", // the old file
                        "sync corrupt-shard-0-1",
                        "move",
                        "sync shard-0");
    }

    @Test
    void aRestoreSyncsItsMarkerThenItsShardsThenItsLabel() throws IOException {
        assertSteps(() -> restore(root.resolve("n1")))
                .containsSubsequence(
                        "sync .",
                        "sync n1", // the marker
                        "sync n1", // the shard's directory
                        "sync n1/shard-0",
                        "write n1/" + NEW_LABEL,
                        "sync n1/" + NEW_LABEL,
                        "move",
                        "sync n1",
                        "sync n1"); // the marker's removal
    }

    private static void restore(Path path) throws IOException {
        try (RestoreTarget _ = RestoreTarget.begin(path);
                LockedDirectory directory = LockedDirectory.acquire(path)) {
            directory.restoreShard(
                    0, new ByteArrayInputStream(DirectorySnapshotTest.shardBackup()), true);
            directory.writeLabel(CLUSTER, NODE, 1, 2);
        }
    }

    @Test
    void aCompactionSyncsAnEarlierRenameAndItsOwn() throws IOException {
        LmdbTables tables = LmdbTables.open(root, SETTINGS);
        try {
            assertSteps(() -> compact(tables))
                    .containsExactly(
                            "sync .", "write compacting/lock.mdb", "move", "sync .", "move");
        } finally {
            tables.close();
        }
    }

    private void compact(LmdbTables tables) throws IOException {
        Compaction compaction = new Compaction(tables, root, SETTINGS, new DirectorySpace(root, 0));
        for (boolean isDone = false; !isDone; ) {
            isDone = compaction.step();
        }
    }

    @Test
    void theReserveAndTheProbeReachTheDisk() throws IOException {
        assertSteps(new DirectorySpace(root, 1)::rebuildReserve)
                .containsExactly("write reserve", "sync reserve");
        try (ProbeFile probe = new ProbeFile(root)) {
            assertSteps(probe::probe).endsWith("sync probe");
        }
    }
}
