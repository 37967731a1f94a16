package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.ClusterId;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.core.Engine;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.lmdb.page.DamagedFile;
import coterie.storage.log.LogMark;
import coterie.storage.row.RecordLookup;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.UpdateOutcome;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.CompletableFuture;
import java.util.logging.Handler;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lmdbjava.Dbi;
import org.lmdbjava.Env;
import org.lmdbjava.Txn;

final class ShardRecoveryTest {

    private static final Key KEY = LmdbTestStore.key("k");
    private static final String VALUE = "a value that occurs nowhere else";
    private static final StorageSettings SETTINGS = StorageSettings.defaults(1).withReserveBytes(0);

    @TempDir Path root;

    private DataDirectory directory;
    private Engine engine;
    private ShardRecovery recovery;

    @BeforeEach
    void writeOneValue() throws IOException {
        open();
        CompletableFuture<UpdateOutcome> outcome = new CompletableFuture<>();
        engine.update(KEY, LmdbTestStore.put(VALUE), outcome::complete);
        assertThat(outcome.join()).isInstanceOf(UpdateOutcome.Durable.class);
        CompletableFuture<Boolean> closed = new CompletableFuture<>();
        engine.close(() -> closed.complete(true));
        closed.join();
    }

    @AfterEach
    void kill() throws IOException {
        directory.simulateCrash();
    }

    private void open() throws IOException {
        directory =
                DataDirectory.open(
                        root, new ClusterId("00000000000000aa"), new NodeId("n1"), SETTINGS);
        engine = directory.openShard(0, LmdbTestStore.PARTITIONER, Runnable::run);
        recovery = directory.recovery(0);
    }

    private void restart() throws IOException {
        kill();
        open();
    }

    private Path file(String name) {
        return root.resolve("shard-0").resolve(name);
    }

    private void attempt() throws IOException {
        assertThat(recovery.isNeeded()).isTrue();
        recovery.attempt(_ -> 0, false);
    }

    private void assertRestartsWithTheValue(boolean wasSalvaged) throws IOException {
        restart();
        assertThat(engine.isStopped()).isFalse();
        CompletableFuture<RecordLookup> read = new CompletableFuture<>();
        engine.read(KEY, read::complete);
        assertThat(read.join()).isInstanceOf(RecordLookup.Found.class);
        assertThat(recovery.problem()).isNull();
        assertThat(Files.exists(root.resolve("corrupt-shard-0-1"))).isEqualTo(wasSalvaged);
        assertThat(file("")).isDirectoryNotContaining("glob:**/salvag*");
    }

    private byte[] flipBit(int offset) throws IOException {
        byte[] bytes = Files.readAllBytes(file("data.mdb"));
        bytes[offset] ^= 1;
        Files.write(file("data.mdb"), bytes);
        return bytes;
    }

    @Test
    void aCorruptShardOpensStoppedAndIsSalvagedEvenAfterAnInterrupt() throws IOException {
        byte[] corrupt = flipBit(0);
        restart();
        assertThat(recovery.problem()).isEqualTo("page 0 has a wrong number or type");

        Thread.currentThread().interrupt();
        assertThatThrownBy(this::attempt).isInstanceOf(IOException.class);
        assertThat(Thread.interrupted()).isTrue();
        attempt();

        assertRestartsWithTheValue(true);
        assertThat(root.resolve("corrupt-shard-0-1/data.mdb")).hasBinaryContent(corrupt);
    }

    @Test
    void theLogSaysWhyASalvageUsesNoRowOfAnOutdatedFile() throws IOException {
        Files.write(file("synced"), new LogMark(100, 100, false).encode());
        restart();
        assertThat(recovery.problem()).contains("it has gone back");
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        Handler handler = new StreamHandler(text, new SimpleFormatter());
        Logger log = Logger.getLogger(DataDirectory.class.getName());
        log.addHandler(handler);
        try {
            attempt();
        } finally {
            log.removeHandler(handler);
            handler.close();
        }

        assertThat(text.toString(StandardCharsets.UTF_8))
                .contains("no row of the old file", "deleted keys", "To export");
    }

    @Test
    void aCopyCanReadAnOutdatedFileWithoutItsLabel(@TempDir Path work) throws IOException {
        kill();
        Files.write(file("synced"), new LogMark(100, 100, false).encode());
        Files.delete(root.resolve(DirectoryLabel.FILE_NAME));

        try (LockedDirectory original = LockedDirectory.acquireToCopy(root, _ -> {});
                DirectoryCopy copy = new DirectoryCopy(work.resolve("copy"), true)) {
            assertThat(copy.open(original, LmdbTestStore.PARTITIONER, _ -> 0).buckets(false))
                    .containsExactly(KEY.bucket());
            assertThat(copy.outdatedFiles()).containsExactly("shard-0/data.mdb");
        }
    }

    @Test
    void theRollbackCheckLearnsHowFarACorruptShardHadCome() throws IOException {
        long reached = engine.lastCommitNumber();
        flipBit(0);
        restart();
        long standIn = engine.recoveredCommitNumber();
        attempt();
        restart();

        assertThat(standIn)
                .isGreaterThanOrEqualTo(reached)
                .isEqualTo(engine.recoveredCommitNumber());
    }

    @Test
    void corruptRowsAreReportedAcrossRestartsUntilAScrubHasFoundThem() throws IOException {
        flipBit(new String(flipBit(0), StandardCharsets.ISO_8859_1).indexOf(VALUE));
        restart();
        attempt();
        restart();
        restart();
        assertThat(recovery.problem()).contains("a scrub");

        recovery.onScrubbed();
        restart();
        assertThat(recovery.problem()).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"data.mdb", "lock.mdb", "synced", "log-0"})
    void aFileThatIsUnreadableForAWhileIsNotCorrupt(String name) throws IOException {
        Files.move(file(name), root.resolve("away"));
        Files.createDirectory(file(name));
        restart();
        for (int i = 0; i <= StartCounter.MAX_FAILED_STARTS; i++) {
            assertThatThrownBy(this::attempt).isInstanceOf(IOException.class);
        }
        assertThat(recovery.problem()).isNull();
        assertThat(StartCounter.isSuspect(file(""))).isFalse();
        assertThatThrownBy(() -> directory.buckets(false)).hasMessageContaining("stopped");

        Files.move(root.resolve("away"), file(name), StandardCopyOption.REPLACE_EXISTING);
        attempt();

        assertRestartsWithTheValue(false);
    }

    @Test
    void aReadErrorThatDoesNotRecurCausesNoSalvage() throws IOException {
        restart();
        engine.stopAsCorrupt(new CorruptShardException("it cannot be read", new IOException()));
        attempt();
        directory.prepareSnapshot().close();

        assertRestartsWithTheValue(false);
    }

    @Test
    void aFileWithoutAnyReadableSectorIsNotGivenUp() throws IOException {
        // Every read of a directory fails.
        try (FileChannel unreadable = FileChannel.open(root)) {
            assertThatThrownBy(() -> new DamagedFile(unreadable, false))
                    .isInstanceOf(UncheckedIOException.class);
            assertThatThrownBy(new DamagedFile(unreadable, true)::requireOnlyBadSectorsSkipped)
                    .isInstanceOf(IOException.class);
        }
    }

    @Test
    void theCheckAfterUnfinishedStartsDoesNotDelayTheNextStart() throws IOException {
        Files.write(file("access"), new byte[] {StartCounter.MAX_FAILED_STARTS});
        restart();
        assertThat(recovery.problem()).contains("being checked");
        attempt();

        assertRestartsWithTheValue(false);
    }

    @Test
    void aCrashBeforeTheOldFileHasMovedDiscardsTheCopy() throws IOException {
        Files.writeString(Files.createDirectory(file("salvaging")).resolve("data.mdb"), "half");
        Files.writeString(file("salvaged.mdb"), "unused");

        assertRestartsWithTheValue(false);
    }

    @Test
    void aCrashAfterTheOldFileHasMovedKeepsTheCopy() throws IOException {
        Files.move(file("data.mdb"), file("salvaged.mdb"));

        assertRestartsWithTheValue(false);
    }

    @Test
    void aSalvageNamesTheSpaceThatItNeeds() throws IOException {
        FileSalvage.requireSpace(file(""), true, 69L << 20);
        assertThatThrownBy(() -> FileSalvage.requireSpace(file(""), true, 68L << 20))
                .hasMessage("the salvage needs 69 MiB of free disk space, but there are 68 MiB");
    }

    @Test
    void aMarkThatIsLeftBesideAnOlderReleasesFileIsNamed() throws IOException {
        try (Env<ByteBuffer> env = Env.builder().mapSize(1 << 24).maxDbs(1).open(file(""))) {
            Dbi<ByteBuffer> checksums =
                    env.dbiBuilder()
                            .name(ShardTable.CHECKSUMS.tableName())
                            .nativeComparator()
                            .open();
            try (Txn<ByteBuffer> transaction = env.txnWrite()) {
                checksums.drop(transaction, true);
                transaction.commit();
            }
        }
        StartupCheck.rejectLeftoverMark(file(""));
        Files.write(file("synced"), new LogMark(100, 100, false).encode());
        assertThatThrownBy(this::restart).hasMessageContaining("delete shard-*/synced");

        Files.delete(file("synced"));
        assertRestartsWithTheValue(false);
    }
}
