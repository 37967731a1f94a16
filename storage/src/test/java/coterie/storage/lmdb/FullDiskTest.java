package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import coterie.ring.await.Await;
import coterie.storage.core.EngineInternals;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.lmdb.file.DirectorySpace;
import coterie.storage.lmdb.file.StorageErrors;
import coterie.storage.update.Update;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.update.UpdateOutcome.Cause;
import coterie.storage.version.Content;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the engine on a real, full file system: a small tmpfs. Skipped if the user may not mount
 * one.
 */
final class FullDiskTest {

    private static final long RESERVE_BYTES = 4 << 20;
    private static final StorageSettings SETTINGS =
            StorageSettings.defaults(1).withReserveBytes(RESERVE_BYTES);
    private static final UpdateOutcome FULL = new UpdateOutcome.Rejected(Cause.FULL);

    @TempDir Path directory;

    private Path disk() {
        return directory.resolve("disk");
    }

    @BeforeEach
    void mount() throws IOException, InterruptedException {
        Files.createDirectories(disk());
        assumeTrue(
                run("mount", "-t", "tmpfs", "-o", "size=24m", "tmpfs", disk().toString()) == 0,
                "this user may not mount a small disk");
    }

    @AfterEach
    void unmount() throws IOException, InterruptedException {
        run("umount", disk().toString());
    }

    private static int run(String... command) throws IOException, InterruptedException {
        try {
            return new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start()
                    .waitFor();
        } catch (IOException e) {
            return -1;
        }
    }

    private LmdbTestStore open() throws IOException {
        return new LmdbTestStore(disk().resolve("shard"), SETTINGS, new Random(1));
    }

    private static int writeUntilFull(LmdbTestStore store) {
        for (int i = 0; ; i++) {
            UpdateOutcome outcome =
                    store.update(LmdbTestStore.key("k" + i), LmdbTestStore.put(100_000));
            if (outcome.equals(FULL)) {
                return i;
            }
            assertThat(outcome)
                    .as("a write is either durable or rejected as FULL")
                    .isInstanceOf(UpdateOutcome.Durable.class);
        }
    }

    @Test
    void fullDiskServesReadsAndDeletesButRejectsWritesUntilSpaceIsFreed() throws IOException {
        Path otherFile = disk().resolve("another-program");
        try (LmdbTestStore store = open()) {
            Files.write(otherFile, new byte[6 << 20]);
            int written = writeUntilFull(store);
            assertThat(written).isGreaterThan(20);
            assertThat(store.engine.statistics().full()).isTrue();
            for (int i = 0; i < 10; i++) {
                assertThat(store.read(LmdbTestStore.key("k" + i)).siblings().values()).hasSize(1);
            }

            useUpFreeSpace(disk().resolve("greedy-program"));
            for (int i = 0; i < 10; i++) {
                assertThat(store.update(LmdbTestStore.key("k" + i), LmdbTestStore.delete()))
                        .isInstanceOf(UpdateOutcome.Durable.class);
            }
            assertThat(disk().resolve("shard").resolve(DirectorySpace.FILE_NAME)).doesNotExist();

            Files.delete(disk().resolve("greedy-program"));
            Files.delete(otherFile);
            assertThat(store.update(LmdbTestStore.key("again"), LmdbTestStore.put(100_000)))
                    .isInstanceOf(UpdateOutcome.Durable.class);
            assertThat(disk().resolve("shard").resolve(DirectorySpace.FILE_NAME))
                    .hasSize(RESERVE_BYTES);
            assertThat(store.engine.statistics().full()).isFalse();
        }
        try (LmdbTestStore store = open()) {
            assertThat(store.read(LmdbTestStore.key("again")).siblings().values()).hasSize(1);
            assertThat(store.read(LmdbTestStore.key("k3")).siblings().isAbsent()).isTrue();
        }
    }

    private LmdbTestStore openOneOfTwo(String name) throws IOException, InterruptedException {
        assertThat(run("mount", "-o", "remount,size=48m", disk().toString())).isZero();
        return new LmdbTestStore(disk().resolve(name), SETTINGS, new Random(1));
    }

    @Test
    void backupGivesWayBeforeABusyShardTakesTheSpaceOfAQuietOne() throws Exception {
        try (LmdbTestStore busy = openOneOfTwo("busy");
                LmdbTestStore quiet = openOneOfTwo("quiet");
                RunningBackup backup = new RunningBackup(true, busy, quiet)) {
            for (int i = 0; i < 160; i++) {
                assertThat(RunningBackup.overwrite(busy, "k"))
                        .isInstanceOf(UpdateOutcome.Durable.class);
                assertThat(quiet.update(LmdbTestStore.key("k" + i), LmdbTestStore.put("v")))
                        .isInstanceOf(UpdateOutcome.Durable.class);
                if (Files.getFileStore(disk()).getUsableSpace() > 6 << 20) {
                    assertThat(backup.abort()).isNull();
                }
            }
            assertThat(backup.abort()).isEqualTo(DirectorySnapshot.Abort.DISK_FULL);

            // Without flushes, the log would grow into the remaining space.
            Content value = new Content("a/b", new byte[256 << 10]);
            for (int i = 0; i < 40; i++) {
                assertThat(busy.update(LmdbTestStore.key("k"), LmdbTestStore.replace(value)))
                        .isInstanceOf(UpdateOutcome.Durable.class);
            }
            assertThat(quiet.update(LmdbTestStore.key("last"), LmdbTestStore.put("v")))
                    .isInstanceOf(UpdateOutcome.Durable.class);
        }
    }

    /** The writes fit without the backup, because they reuse their pages. */
    @ParameterizedTest
    @ValueSource(ints = {3, 4, 5})
    void backupThatBeginsOnANearlyFullDiskGivesWay(int freeMebibytes) throws IOException {
        Update overwrite = LmdbTestStore.replace(new Content("a/b", new byte[16_000]));
        try (LmdbTestStore store = open()) {
            store.update(LmdbTestStore.key("k"), overwrite);
            store.flush();
            leaveFree(freeMebibytes);

            try (RunningBackup backup = new RunningBackup(true, store)) {
                for (int i = 0; i < 300; i++) {
                    assertThat(store.update(LmdbTestStore.key("k"), overwrite))
                            .isInstanceOf(UpdateOutcome.Durable.class);
                    store.flush();
                }
                assertThat(backup.abort()).isEqualTo(DirectorySnapshot.Abort.DISK_FULL);
            }
        }
    }

    private void leaveFree(int mebibytes) throws IOException {
        long fillerBytes = Files.getFileStore(disk()).getUsableSpace() - ((long) mebibytes << 20);
        Files.write(disk().resolve("another-program"), new byte[Math.toIntExact(fillerBytes)]);
    }

    /** Overwrites every {@code step}th key below {@code end}. */
    private static void overwriteKeys(LmdbTestStore store, int end, int step, int valueBytes) {
        Update overwrite = LmdbTestStore.replace(new Content("a/b", new byte[valueBytes]));
        for (int from = 0; from < end; from += 100 * step) {
            store.writerPermits.acquireUninterruptibly();
            List<CompletableFuture<UpdateOutcome>> outcomes =
                    IntStream.iterate(from, i -> i + step)
                            .limit(100)
                            .mapToObj(i -> store.updateAsync(LmdbTestStore.key("k" + i), overwrite))
                            .toList();
            store.writerPermits.release();
            assertThat(outcomes)
                    .map(CompletableFuture::join)
                    .hasOnlyElementsOfType(UpdateOutcome.Durable.class);
        }
    }

    /** Each flush would copy the same pages again. */
    @Test
    void backupIsNotAbortedForWritesThatCanWaitInTheMemtable() throws IOException {
        try (LmdbTestStore store = open()) {
            overwriteKeys(store, 1_000, 1, 200);
            store.flush();
            leaveFree(9);

            try (RunningBackup backup = new RunningBackup(true, store)) {
                for (int round = 0; round < 10; round++) {
                    overwriteKeys(store, 1_000, 1, 200);
                }
                assertThat(backup.abort()).isNull();
            }
        }
    }

    /** Few bytes are written, but each row is on another page. */
    @Test
    void backupGivesWayInTheMiddleOfAFlushThatWouldFillTheDisk() throws Exception {
        try (LmdbTestStore busy = openOneOfTwo("busy");
                LmdbTestStore quiet = openOneOfTwo("quiet")) {
            assertThat(run("mount", "-o", "remount,size=96m", disk().toString())).isZero();
            overwriteKeys(busy, 12_000, 1, 1_000);
            busy.flush();
            leaveFree(12);
            Path file = disk().resolve("busy").resolve("data.mdb");
            long bytesBefore = Files.size(file);

            try (RunningBackup backup = new RunningBackup(true, busy, quiet)) {
                overwriteKeys(busy, 12_000, 3, 10);
                busy.flush();

                assertThat(backup.abort()).isEqualTo(DirectorySnapshot.Abort.DISK_FULL);
            }
            assertThat(Files.size(file) - bytesBefore)
                    .as("the growth leaves the other shard its 2 MiB")
                    .isLessThanOrEqualTo(10L << 20);
            assertThat(quiet.update(LmdbTestStore.key("last"), LmdbTestStore.put("v")))
                    .isInstanceOf(UpdateOutcome.Durable.class);
        }
    }

    @Test
    void flushThatFindsTheDiskFullAbortsTheBackupAndKeepsTheReserve() throws IOException {
        try (LmdbTestStore store = open();
                RunningBackup backup = new RunningBackup(true, store)) {
            RunningBackup.overwriteMebibytes(store, 5);
            assertThat(store.update(LmdbTestStore.key("last"), LmdbTestStore.put(100_000)))
                    .isInstanceOf(UpdateOutcome.Durable.class);

            useUpFreeSpace(disk().resolve("greedy-program"));
            store.flush();

            RunningBackup.overwriteMebibytes(store, 1);
            assertThat(backup.abort()).isEqualTo(DirectorySnapshot.Abort.DISK_FULL);
        }
    }

    private static void useUpFreeSpace(Path file) throws IOException {
        try (var out = Files.newOutputStream(file)) {
            for (byte[] chunk = new byte[4096]; ; ) {
                out.write(chunk);
            }
        } catch (IOException full) {
            assertThat(Files.size(file)).isPositive();
        }
    }

    @Test
    void aShardOpensOnAFullDiskAndStillDeletes() throws IOException {
        int written;
        try (LmdbTestStore store = open()) {
            written = writeUntilFull(store);
        }
        useUpFreeSpace(disk().resolve("greedy-program"));
        try (LmdbTestStore store = open()) {
            assertThat(store.update(LmdbTestStore.key("new"), LmdbTestStore.put(100_000)))
                    .isEqualTo(FULL);
            assertThat(store.update(LmdbTestStore.key("k0"), LmdbTestStore.delete()))
                    .isInstanceOf(UpdateOutcome.Durable.class);
            assertThat(store.read(LmdbTestStore.key("k" + (written - 1))).siblings().values())
                    .hasSize(1);
        }
    }

    @Test
    void aNewShardReportsAFullDisk() throws IOException {
        useUpFreeSpace(disk().resolve("greedy-program"));
        assertThatThrownBy(this::open)
                .isInstanceOfSatisfying(
                        IOException.class, e -> assertThat(StorageErrors.isNoSpace(e)).isTrue());
    }

    @Test
    void pagesFreedByDeletesCountAsFreeSpace() throws IOException {
        try (LmdbTestStore store = open()) {
            int written = writeUntilFull(store);
            for (int i = 0; i < written; i++) {
                assertThat(store.update(LmdbTestStore.key("k" + i), LmdbTestStore.delete()))
                        .isInstanceOf(UpdateOutcome.Durable.class);
            }
            assertThat(store.update(LmdbTestStore.key("new"), LmdbTestStore.put(100_000)))
                    .isInstanceOf(UpdateOutcome.Durable.class);
        }
    }

    @Test
    void flushBlockedByFullDiskLosesNothingAndWritesResumeWhenSpaceIsFreed() throws IOException {
        Path fillerFile = disk().resolve("greedy-program");
        StorageSettings noReserve = SETTINGS.withReserveBytes(0);
        LmdbTestStore store = new LmdbTestStore(disk().resolve("shard"), noReserve, new Random(1));
        for (int i = 0; i < 20; i++) {
            assertThat(store.update(LmdbTestStore.key("k" + i), LmdbTestStore.put(10_000)))
                    .isInstanceOf(UpdateOutcome.Durable.class);
        }
        useUpFreeSpace(fillerFile);
        EngineInternals.requestFlush(store.engine);
        var engine = store.engine;
        Await.until("the flush is blocked", () -> EngineInternals.isFlushBlockedByFullDisk(engine));
        assertThat(store.update(LmdbTestStore.key("more"), LmdbTestStore.put(10_000)))
                .isEqualTo(FULL);
        for (int i = 0; i < 20; i++) {
            assertThat(store.read(LmdbTestStore.key("k" + i)).siblings().values()).hasSize(1);
        }
        store.shard.simulateCrash();

        assertThatThrownBy(
                        () -> new LmdbTestStore(disk().resolve("shard"), noReserve, new Random(2)))
                .isInstanceOf(IOException.class);
        Files.delete(fillerFile);
        store = new LmdbTestStore(disk().resolve("shard"), noReserve, new Random(3));
        for (int i = 0; i < 20; i++) {
            assertThat(store.read(LmdbTestStore.key("k" + i)).siblings().values()).hasSize(1);
        }
        useUpFreeSpace(fillerFile);
        assertThat(store.update(LmdbTestStore.key("more"), LmdbTestStore.put(10_000)))
                .isEqualTo(FULL);
        Files.delete(fillerFile);
        assertThat(store.update(LmdbTestStore.key("more"), LmdbTestStore.put(10_000)))
                .isInstanceOf(UpdateOutcome.Durable.class);
        store.close();
    }
}
