package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.storage.ShardMap;
import coterie.storage.core.Engine;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.lmdb.DirectoryRejectedException.Reason;
import coterie.storage.lmdb.file.DurableFile;
import coterie.storage.lmdb.file.MarkFile;
import coterie.storage.log.LogMark;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Content;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class DataDirectoryTest {

    private static final NodeId N1 = new NodeId("n1");
    private static final NodeId N2 = new NodeId("n2");
    private static final ClusterId CLUSTER = ClusterId.of(List.of(N1, N2), 8);
    private static final StorageSettings SETTINGS = StorageSettings.defaults(3).withReserveBytes(0);

    @TempDir Path parent;

    private Path path() {
        return parent.resolve("n1");
    }

    private DataDirectory open(ClusterId cluster, NodeId node, StorageSettings settings)
            throws IOException {
        return DataDirectory.open(path(), cluster, node, settings);
    }

    private void openAndClose() throws IOException {
        open(CLUSTER, N1, SETTINGS).close();
    }

    private void assertRejected(ThrowingCallable opening, Reason reason, String expectedMessage) {
        assertThatThrownBy(opening)
                .isInstanceOfSatisfying(
                        DirectoryRejectedException.class,
                        e -> assertThat(e.reason()).isEqualTo(reason))
                .hasMessageStartingWith("data directory " + path())
                .hasMessageContaining(expectedMessage);
    }

    @ParameterizedTest
    @ValueSource(strings = {"nfs", "nfs4", "cifs", "smb3", "9p", "fuse.sshfs", "fuse.glusterfs"})
    void networkFileSystemsAreRemote(String type) {
        assertThat(LockedDirectory.isRemote(type)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"ext4", "xfs", "btrfs", "zfs", "tmpfs", "overlay", "fuseblk", "apfs"})
    void localFileSystemsAreNotRemote(String type) {
        assertThat(LockedDirectory.isRemote(type)).isFalse();
    }

    @Test
    void shardCountIsFixedWhenDirectoryIsCreated() throws IOException {
        long id;
        try (DataDirectory directory = open(CLUSTER, N1, SETTINGS)) {
            assertThat(directory.shardMap()).isEqualTo(new ShardMap(3));
            id = directory.directoryId();
        }
        try (DataDirectory directory = open(CLUSTER, N1, StorageSettings.defaults(5))) {
            assertThat(directory.shardMap()).isEqualTo(new ShardMap(3));
            assertThat(directory.directoryId()).isEqualTo(id);
        }
    }

    @Test
    void memtableLimitIsABoundedShareOfTheHeap() {
        long mib = 1 << 20;
        assertThat(DataDirectory.shareOfHeap(128 * mib, 2, 16 * mib)).isEqualTo(8 * mib);
        assertThat(DataDirectory.shareOfHeap(8_192 * mib, 2, 16 * mib)).isEqualTo(16 * mib);
        assertThat(DataDirectory.shareOfHeap(256 * mib, 64, 16 * mib)).isEqualTo(mib);
        assertThat(DataDirectory.shareOfHeap(512 * mib, 2, 100)).isEqualTo(100);
    }

    @Test
    void aDirectoryInUseIsRejected() throws IOException {
        DataDirectory first = open(CLUSTER, N1, SETTINGS);
        assertRejected(
                () -> open(CLUSTER, N1, SETTINGS), Reason.IN_USE, "in use by another process");
        first.close();
        openAndClose();
    }

    @Test
    void directoryOfAnotherClusterIsRejected() throws IOException {
        openAndClose();
        ClusterId other = ClusterId.of(List.of(N1), 8);
        assertRejected(
                () -> open(other, N1, SETTINGS),
                Reason.OTHER_CLUSTER,
                "belongs to the cluster "
                        + CLUSTER
                        + ", but this node belongs to the cluster "
                        + other);
    }

    @Test
    void directoryOfAnotherNodeIsRejected() throws IOException {
        openAndClose();
        assertRejected(
                () -> open(CLUSTER, N2, SETTINGS),
                Reason.OTHER_NODE,
                "belongs to the node n1, but this node is n2");
    }

    @Test
    void openingUpgradesFormat1AndNeverLowersTheFormat() throws IOException {
        Files.createDirectories(path());
        DirectoryLabel label = new DirectoryLabel(CLUSTER, N1, new ShardMap(3), 7);
        label.write(path(), 1);
        try (DataDirectory directory = open(CLUSTER, N1, SETTINGS)) {
            assertThat(directory.directoryId()).isEqualTo(7);
        }
        assertThat(Files.readString(path().resolve(DirectoryLabel.FILE_NAME))).contains("format 2");
        assertThat(DirectoryLabel.read(path())).isEqualTo(label);
        try (DataDirectory directory = open(CLUSTER, N1, SETTINGS)) {
            directory.raiseFormat(3);
        }
        open(CLUSTER, N1, SETTINGS).close();
        assertThat(DirectoryLabel.read(path()).format()).isEqualTo(3);
    }

    @Test
    void onlyADirectoryOfThisReleaseMayTakeOverWhateverItsFormat() throws IOException {
        openAndClose();
        assertThat(DirectoryLabel.read(path()).mayTakeOver()).isTrue();
        new DirectoryLabel(CLUSTER, N1, new ShardMap(3), 7, 2, 2, false).write(path());
        try (DataDirectory directory = open(CLUSTER, N1, SETTINGS)) {
            directory.raiseFormat(DirectoryLabel.LATEST_FORMAT);
            assertThat(directory.mayTakeOver()).isFalse();
        }
        assertThat(DirectoryLabel.read(path()).mayTakeOver()).isFalse();
    }

    @Test
    void directoryOfNewerFormatIsRejected() throws IOException {
        openAndClose();
        new DirectoryLabel(CLUSTER, N1, new ShardMap(3), 7)
                .write(path(), DirectoryLabel.LATEST_FORMAT + 1);
        assertRejected(
                () -> open(CLUSTER, N1, SETTINGS),
                Reason.NEWER_FORMAT,
                "has format 13, but this version supports only formats up to");
    }

    @Test
    void labelWithAnyCorruptByteIsRejected() throws IOException {
        openAndClose();
        Path file = path().resolve(DirectoryLabel.FILE_NAME);
        byte[] bytes = Files.readAllBytes(file);
        for (int i = 0; i < bytes.length - 1; i++) {
            byte[] corrupted = bytes.clone();
            corrupted[i] ^= 1;
            Files.write(file, corrupted);
            assertRejected(
                    () -> open(CLUSTER, N1, SETTINGS),
                    Reason.CORRUPT,
                    "is corrupt: its file coterie.folder");
        }
        Files.write(file, bytes);
        openAndClose();
    }

    @Test
    void truncatedLabelIsRejected() throws IOException {
        openAndClose();
        Path file = path().resolve(DirectoryLabel.FILE_NAME);
        byte[] bytes = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOf(bytes, bytes.length / 2));
        assertRejected(() -> open(CLUSTER, N1, SETTINGS), Reason.CORRUPT, "is corrupt");
    }

    @Test
    void directoryWithShardsButNoLabelIsRejected() throws IOException {
        Files.createDirectories(path().resolve("shard-0"));
        assertRejected(
                () -> open(CLUSTER, N1, SETTINGS),
                Reason.CORRUPT,
                "its file coterie.folder is missing. Keep the directory");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void theMarkRecordsWhetherAShardHasARecordWithOneCopy(int n) throws IOException {
        DataDirectory directory = open(CLUSTER, N1, SETTINGS);
        CompletableFuture<UpdateOutcome> outcome = new CompletableFuture<>();
        directory
                .openShard(0, new Partitioner(8), Runnable::run)
                .update(
                        LmdbTestStore.key("k"),
                        new CoordinatedWrite(
                                null, new Content("a/b", new byte[1]), 0, n, LmdbTestStore.LIMITS),
                        outcome::complete);
        assertThat(outcome.join()).isInstanceOf(UpdateOutcome.Durable.class);
        directory.simulateCrash();

        assertThat(
                        LogMark.decode(new MarkFile(path().resolve("shard-0")).read())
                                .hasSingleCopyRecords())
                .isEqualTo(n == 1);
    }

    @Test
    void incarnationsSurviveCleanShutdown() throws IOException {
        List<Long> first = openShardsAndGetIncarnations();
        assertThat(first).hasSize(3).doesNotHaveDuplicates();
        assertThat(openShardsAndGetIncarnations()).isEqualTo(first);
    }

    private List<Long> openShardsAndGetIncarnations() throws IOException {
        List<Long> incarnations = new ArrayList<>();
        try (DataDirectory directory = open(CLUSTER, N1, SETTINGS)) {
            for (int shard = 0; shard < 3; shard++) {
                Engine engine = directory.openShard(shard, new Partitioner(8), Runnable::run);
                incarnations.add(engine.incarnation());
                CompletableFuture<Boolean> closed = new CompletableFuture<>();
                engine.close(() -> closed.complete(true));
                closed.join();
            }
            return incarnations;
        }
    }

    private long fileIdentity() throws IOException {
        try (DataDirectory directory = open(CLUSTER, N1, SETTINGS)) {
            return directory.fileIdentity();
        }
    }

    @Test
    void fileIdentitySurvivesRestartAndRenameButNotCopy() throws IOException {
        long original = fileIdentity();
        Files.move(Files.move(path(), parent.resolve("elsewhere")), path());
        assertThat(fileIdentity()).isEqualTo(original);

        Path lock = path().resolve(LockedDirectory.LOCK_NAME);
        Path copy = Files.copy(lock, parent.resolve("copy"), StandardCopyOption.COPY_ATTRIBUTES);
        Files.move(copy, lock, StandardCopyOption.REPLACE_EXISTING);

        assertThat(fileIdentity()).isNotEqualTo(original);
    }

    private static String mode(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

    private void openAllShardsAndClose() throws IOException {
        try (DataDirectory directory = open(CLUSTER, N1, SETTINGS)) {
            for (int shard = 0; shard < SETTINGS.shards(); shard++) {
                var _ = directory.openShard(shard, new Partitioner(8), Runnable::run);
            }
        }
    }

    @Test
    void newDirectoryAndItsDataAreOnlyForTheOwner() throws IOException {
        DataDirectory directory = open(CLUSTER, N1, SETTINGS);
        CompletableFuture<UpdateOutcome> outcome = new CompletableFuture<>();
        directory
                .openShard(0, new Partitioner(8), Runnable::run)
                .update(
                        LmdbTestStore.key("k"),
                        new CoordinatedWrite(
                                null, new Content("a/b", new byte[1]), 0, 3, LmdbTestStore.LIMITS),
                        outcome::complete);
        assertThat(outcome.join()).isInstanceOf(UpdateOutcome.Durable.class);
        directory.simulateCrash();

        for (String name :
                List.of("", "coterie.folder", "shard-0", "shard-0/data.mdb", "shard-0/log-0")) {
            assertThat(mode(path().resolve(name))).as(name).endsWith("------");
        }
    }

    /** A node may reach a volume only through its group, or because everybody may write. */
    @ParameterizedTest
    @CsvSource({"755, 700", "750, 700", "2775, 2770", "1777, 1777"})
    void openingTightensTheDataButKeepsTheWritersOfAVolume(String before, String after)
            throws IOException {
        openAllShardsAndClose();
        Files.createFile(path().resolve("coterie.agreement"));
        Files.createFile(path().resolve("crash.log"));
        Files.createFile(path().resolve("foreign"));
        try (Stream<Path> entries = Files.list(path())) {
            for (Path entry : entries.toList()) {
                Files.setAttribute(entry, "unix:mode", 0755);
            }
        }
        Files.setAttribute(path(), "unix:mode", Integer.parseInt(before, 8));

        LockedDirectory.acquire(path()).close();

        assertThat(Integer.toOctalString((int) Files.getAttribute(path(), "unix:mode") & 07777))
                .isEqualTo(after);
        for (String name : List.of("coterie.agreement", "shard-2", "crash.log")) {
            assertThat(mode(path().resolve(name))).as(name).isEqualTo("rwx------");
        }
        assertThat(mode(path().resolve("foreign"))).isEqualTo("rwxr-xr-x");
    }

    /** Closing a directory such as /var/lib would lock other programs out of their own data. */
    @ParameterizedTest
    @CsvSource({"postgresql, rwxr-xr-x", "lost+found, rwx------", "native, rwx------"})
    void openingLeavesADirectoryOpenThatOtherProgramsUse(String subdirectory, String after)
            throws IOException {
        openAllShardsAndClose();
        Files.createDirectories(path().resolve(subdirectory));
        Files.setAttribute(path(), "unix:mode", 0755);
        Files.setAttribute(path().resolve("shard-0"), "unix:mode", 0755);

        LockedDirectory.acquire(path()).close();

        assertThat(mode(path())).isEqualTo(after);
        assertThat(mode(path().resolve("shard-0"))).isEqualTo("rwx------");
    }

    @Test
    void fileThatRootReplacesKeepsItsOwner() throws IOException {
        DurableFile file = new DurableFile(parent, "file");
        file.write(new byte[1]);
        int user = (int) Files.getAttribute(file.path(), "unix:uid");
        int owner = user == 0 ? 8101 : user;
        Files.setAttribute(file.path(), "unix:uid", owner);

        file.write(new byte[2]);

        assertThat(Files.getAttribute(file.path(), "unix:uid")).isEqualTo(owner);
    }
}
