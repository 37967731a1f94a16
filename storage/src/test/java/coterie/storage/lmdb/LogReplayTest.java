package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.await.Await;
import coterie.storage.PendingRepairChange;
import coterie.storage.RegisterRowUpdate;
import coterie.storage.RegisterUpdateListener;
import coterie.storage.binary.MalformedException;
import coterie.storage.core.EngineInternals;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.lmdb.file.MarkFile;
import coterie.storage.log.CommitLog;
import coterie.storage.log.LogMark;
import coterie.storage.log.LogTail;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.RegisterRow;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.UpdateOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests recovery from an intact, torn or corrupt commit log. */
final class LogReplayTest {

    private static final StorageSettings SETTINGS = StorageSettings.defaults(1).withReserveBytes(0);

    private static final Path LOG = Path.of("log-0");

    @TempDir Path directory;

    private Path shardDirectory() {
        return directory.resolve("shard");
    }

    private Path copyDirectory() {
        return directory.resolve("copy");
    }

    private LmdbTestStore open(Path path) throws IOException {
        return new LmdbTestStore(path, SETTINGS, new Random());
    }

    private static void put(LmdbTestStore store, String name) {
        assertThat(store.update(LmdbTestStore.key(name), LmdbTestStore.put(name)))
                .isInstanceOf(UpdateOutcome.Durable.class);
    }

    private static boolean hasKey(LmdbTestStore store, String name) {
        RecordLookup current = store.read(LmdbTestStore.key(name));
        return current instanceof RecordLookup.Found && current.siblings().values().size() == 1;
    }

    private void copyShard() throws IOException {
        if (Files.exists(copyDirectory())) {
            try (Stream<Path> files = Files.list(copyDirectory())) {
                for (Path file : files.toList()) {
                    Files.delete(file);
                }
            }
        }
        Files.createDirectories(copyDirectory());
        try (Stream<Path> files = Files.list(shardDirectory())) {
            for (Path file : files.toList()) {
                Files.copy(file, copyDirectory().resolve(file.getFileName()));
            }
        }
    }

    private void flipLogBit(int offset, int bit) throws IOException {
        byte[] bytes = Files.readAllBytes(copyDirectory().resolve(LOG));
        bytes[offset] ^= (byte) (1 << bit);
        Files.write(copyDirectory().resolve(LOG), bytes);
    }

    /** Returns the log offset of the third write. Each write takes one page. */
    private int writeThreeKeysAndCrash() throws IOException {
        LmdbTestStore store = open(shardDirectory());
        put(store, "apple");
        put(store, "pear");
        put(store, "plum");
        store.shard.simulateCrash();
        return 2 * 4096;
    }

    @Test
    void acknowledgedWriteSurvivesCrash() throws IOException {
        LmdbTestStore store = open(shardDirectory());
        long incarnation = store.engine.incarnation();
        put(store, "apple");
        store.shard.simulateCrash();
        try (LmdbTestStore reopened = open(shardDirectory())) {
            assertThat(hasKey(reopened, "apple")).isTrue();
            assertThat(reopened.engine.incarnation()).isNotEqualTo(incarnation);
            assertThat(reopened.engine.mayHaveLostData()).isTrue();
            assertThat(reopened.engine.statistics().keys()).isEqualTo(1);
        }
    }

    @Test
    void tornLastEntryIsIgnoredAndNotReportedAsCorruption() throws IOException, MalformedException {
        int lastEntryOffset = writeThreeKeysAndCrash();
        copyShard();
        int length;
        long lastEntry;
        try (LmdbTables tables = LmdbTables.open(shardDirectory(), SETTINGS);
                CommitLog log = CommitLog.open(LogDirectory.of(shardDirectory()))) {
            LogTail tail = EngineInternals.unflushedEntries(tables, log);
            assertThat(tail.entryNumbers()).hasSize(3);
            lastEntry = Collections.max(tail.entryNumbers());
            length = 32 + tail.read(lastEntry).remaining();
        }
        // An entry is marked only after its sync.
        Files.write(
                shardDirectory().resolve(MarkFile.FILE_NAME),
                new LogMark(lastEntry - 1, 1, false).encode());
        for (int cut = 0; cut < length; cut += 7) {
            copyShard();
            byte[] bytes = Files.readAllBytes(copyDirectory().resolve(LOG));
            for (int i = lastEntryOffset + cut; i < lastEntryOffset + length; i++) {
                bytes[i] = (byte) 0xA5;
            }
            Files.write(copyDirectory().resolve(LOG), bytes);
            try (LmdbTestStore store = open(copyDirectory())) {
                assertThat(hasKey(store, "apple")).as("cut at %d", cut).isTrue();
                assertThat(hasKey(store, "pear")).as("cut at %d", cut).isTrue();
                assertThat(hasKey(store, "plum")).as("cut at %d", cut).isFalse();
                assertThat(store.engine.statistics().corruptRecords()).isZero();
                put(store, "cherry");
            }
        }
    }

    @Test
    void corruptEntryBeforeIntactEntryMarksShardAsHavingLostData() throws IOException {
        try (LmdbTestStore store = open(shardDirectory())) {
            acknowledgeDataLoss(store);
            assertThat(putPartitionRow(store)).isEqualTo(RegisterRow.Missing.MISSING);
        }
        LmdbTestStore store = open(shardDirectory());
        assertThat(store.engine.mayHaveLostData()).isFalse();
        put(store, "apple");
        put(store, "pear");
        put(store, "plum");
        store.shard.simulateCrash();
        copyShard();
        try (LmdbTestStore intact = open(copyDirectory())) {
            assertThat(intact.engine.mayHaveLostData()).isFalse();
        }
        copyShard();
        flipLogBit(4096 + 60, 3);
        LmdbTestStore corrupted = open(copyDirectory());
        assertThat(corrupted.engine.mayHaveLostData()).isTrue();
        assertThat(putPartitionRow(corrupted))
                .as("partition row after data loss")
                .isEqualTo(RegisterRow.Missing.MISSING);
        assertThat(corrupted.engine.statistics().corruptRecords()).isEqualTo(1);
        assertThat(hasKey(corrupted, "apple")).isTrue();
        assertThat(hasKey(corrupted, "pear")).isFalse();
        assertThat(hasKey(corrupted, "plum")).isTrue();
        put(corrupted, "cherry");
        corrupted.shard.simulateCrash();
        try (LmdbTestStore reopened = open(copyDirectory())) {
            assertThat(reopened.engine.mayHaveLostData())
                    .as("the flag stays set until it is acknowledged")
                    .isTrue();
            assertThat(hasKey(reopened, "cherry")).isTrue();
        }
    }

    private static void acknowledgeDataLoss(LmdbTestStore store) {
        CompletableFuture<Boolean> durable = new CompletableFuture<>();
        store.engine.updatePendingRepairs(
                new PendingRepairChange.AcknowledgeLostWrites(List.of()),
                () -> durable.complete(true));
        assertThat(durable.join()).isTrue();
    }

    @Test
    void logIsNotReplayedWithoutTheShardsState() throws IOException {
        writeThreeKeysAndCrash();
        try (LmdbTables tables = LmdbTables.open(shardDirectory(), SETTINGS)) {
            LmdbHarness.corruptRow(tables, ShardTable.SHARD, EngineInternals.STATE_KEY);
        }
        assertThatThrownBy(() -> open(shardDirectory())).isInstanceOf(CorruptShardException.class);

        Files.delete(shardDirectory().resolve(LmdbTables.FILE_NAME));
        assertThatThrownBy(() -> open(shardDirectory())).hasMessage("it is missing or empty");

        // As in a directory of an older release.
        Files.delete(shardDirectory().resolve(MarkFile.FILE_NAME));
        assertThatThrownBy(() -> open(shardDirectory()))
                .hasMessage("it has lost the shard's state");
    }

    @Test
    void corruptLastEntryIsNotTakenForATornOne() throws IOException {
        try (LmdbTestStore store = open(shardDirectory())) {
            acknowledgeDataLoss(store);
        }
        int lastEntryOffset = writeThreeKeysAndCrash();
        copyShard();
        flipLogBit(lastEntryOffset + 90, 0);

        try (LmdbTestStore store = open(copyDirectory())) {
            assertThat(store.engine.mayHaveLostData()).isTrue();
            assertThat(hasKey(store, "pear")).isTrue();
        }
    }

    @Test
    void keyWhoseFirstEntryIsLostIsStillListed() throws IOException {
        LmdbTestStore store = open(shardDirectory());
        put(store, "apple");
        put(store, "apple");
        store.shard.simulateCrash();
        copyShard();
        flipLogBit(90, 0);

        try (LmdbTestStore reopened = open(copyDirectory())) {
            assertThat(reopened.engine.buckets(false)).containsExactly("shop");
        }
    }

    @Test
    void flushedWritesAreNotReplayedFromLog() throws IOException {
        LmdbTestStore store = open(shardDirectory());
        put(store, "apple");
        store.flush();
        put(store, "pear");
        store.update(LmdbTestStore.key("apple"), LmdbTestStore.delete());
        store.flush();
        store.shard.simulateCrash();
        overwriteEntireLog();
        try (LmdbTestStore reopened = open(shardDirectory())) {
            assertThat(hasKey(reopened, "pear")).isTrue();
            assertThat(reopened.read(LmdbTestStore.key("apple")).siblings().isAbsent()).isTrue();
        }
    }

    private void overwriteEntireLog() throws IOException {
        byte[] bytes = Files.readAllBytes(shardDirectory().resolve(LOG));
        Arrays.fill(bytes, (byte) 1);
        Files.write(shardDirectory().resolve(LOG), bytes);
    }

    @Test
    void repeatedCrashesLoseNoWrite() throws IOException {
        for (int round = 0; round < 5; round++) {
            LmdbTestStore store = open(shardDirectory());
            for (int i = 0; i < round; i++) {
                assertThat(hasKey(store, "k" + i)).isTrue();
            }
            put(store, "k" + round);
            store.shard.simulateCrash();
        }
    }

    @Test
    void logLargerThanOneRecoveryBatchIsFullyReplayed() throws IOException {
        LmdbTestStore store = open(shardDirectory());
        TreeSet<String> names = new TreeSet<>();
        List<CompletableFuture<UpdateOutcome>> outcomes = new ArrayList<>();
        long bytes = 0;
        for (int i = 0; bytes < EngineInternals.MAX_REPLAY_BATCH_BYTES * 5 / 4; i++) {
            Key key = LmdbTestStore.key("k" + i);
            outcomes.add(store.updateAsync(key, LmdbTestStore.put(1 << 20)));
            names.add("k" + i);
            bytes += 1 << 20;
        }
        outcomes.forEach(
                outcome -> assertThat(outcome.join()).isInstanceOf(UpdateOutcome.Durable.class));
        store.shard.simulateCrash();
        try (LmdbTestStore reopened = open(shardDirectory())) {
            assertThat(names).allMatch(name -> hasKey(reopened, name));
        }
    }

    /** Writes a partition's row in the register table, and returns its previous contents. */
    private static RegisterRow putPartitionRow(LmdbTestStore store) {
        CompletableFuture<RegisterRow> before = new CompletableFuture<>();
        RegisterRowUpdate<RegisterRow> put =
                RegisterRowUpdate.of(rows -> {
                    RegisterRow previous = rows.partitionRow();
                    rows.putPartitionRow(new byte[1]);
                    return previous;
                });
        store.engine.updateRegisters(
                PartitionId.of(0),
                put,
                RegisterUpdateListener.of(before::complete, () -> before.cancel(false)));
        return Await.result(before);
    }
}
