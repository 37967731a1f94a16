package coterie.storage.lmdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import coterie.storage.core.runtime.DiskSpace;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.SortedTables.Cursor;
import coterie.storage.core.tables.SortedTables.Reader;
import coterie.storage.core.tables.SortedTables.Transaction;
import coterie.storage.scan.ShardTable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.lmdbjava.Env;

/**
 * Compacts tables while they are being modified, and compares the result with an in-memory model.
 */
final class CompactionTest {

    private static final StorageSettings SETTINGS = StorageSettings.defaults(1).withReserveBytes(0);
    private static final int KEYS = 1_000;
    private static final List<ShardTable> TABLES = List.of(ShardTable.values()).subList(0, 3);

    @TempDir Path directory;

    private final SplittableRandom random = new SplittableRandom(52);
    private final Map<String, Integer> model = new TreeMap<>();
    private final FakeDiskSpace space = new FakeDiskSpace();
    private LmdbTables tables;

    private static final class FakeDiskSpace implements DiskSpace {
        long usableBytes = Long.MAX_VALUE;

        @Override
        public long usableBytes() {
            return usableBytes;
        }

        @Override
        public boolean isDiskFullError(IOException error) {
            return false;
        }

        @Override
        public long reserveBytes() {
            return 0;
        }

        @Override
        public boolean hasReserve() {
            return true;
        }

        @Override
        public void releaseReserve() {}

        @Override
        public void rebuildReserve() {}
    }

    @BeforeEach
    void fill() throws IOException {
        tables = LmdbTables.open(directory, SETTINGS);
        commitRandomChanges(6_000, 0);
        commitRandomChanges(2_000, 100);
    }

    @AfterEach
    void close() {
        if (!tables.isClosed()) {
            tables.close();
        }
    }

    private void commitRandomChanges(int rows, int removedPercent) throws IOException {
        List<Consumer<Transaction>> changes = new ArrayList<>();
        for (int i = 0; i < rows; i++) {
            ShardTable table = TABLES.get(random.nextInt(TABLES.size()));
            String name = Integer.toString(random.nextInt(KEYS));
            byte[] key = name.getBytes(UTF_8);
            if (random.nextInt(100) < removedPercent) {
                model.remove(table + "/" + name);
                changes.add(transaction -> transaction.remove(table, key));
            } else {
                byte[] value = new byte[random.nextInt(24_000)];
                random.nextBytes(value);
                model.put(table + "/" + name, checksum(ByteBuffer.wrap(value)));
                changes.add(transaction -> transaction.put(table, key, value, 0, value.length));
            }
        }
        tables.commit(transaction -> changes.forEach(change -> change.accept(transaction)));
    }

    private Map<String, Integer> rows() {
        Map<String, Integer> rows = new TreeMap<>();
        LmdbView view = tables.view(Reader.MAILBOX);
        view.open();
        for (ShardTable table : TABLES) {
            try (Cursor cursor = view.cursor(table)) {
                for (boolean found = cursor.seek(new byte[1]); found; found = cursor.next()) {
                    rows.put(
                            table + "/" + UTF_8.decode(cursor.key().duplicate()),
                            checksum(cursor.value()));
                }
            }
        }
        view.close();
        return rows;
    }

    private static int checksum(ByteBuffer value) {
        CRC32C crc = new CRC32C();
        crc.update(value.duplicate());
        return (int) crc.getValue();
    }

    private Compaction start() throws IOException {
        return new Compaction(tables, directory, SETTINGS, space);
    }

    private void assertMatchesModelAcrossReopen() throws IOException {
        commitRandomChanges(50, 30);
        assertThat(rows()).isEqualTo(model);
        tables.close();
        tables = LmdbTables.open(directory, SETTINGS);
        assertThat(rows()).isEqualTo(model);
        assertThat(directory.resolve(Compaction.DIRECTORY_NAME)).doesNotExist();
    }

    /** No system has pages of 8 KiB, so the copy always gets another size. */
    @Test
    void aFileFromASystemWithAnotherPageSizeIsCompacted() throws IOException {
        tables.close();
        model.clear();
        createEmptyFile(8 << 10);
        tables = LmdbTables.open(directory, SETTINGS);
        commitRandomChanges(200, 0);

        Compaction compaction = start();
        while (!compaction.step()) {
            commitRandomChanges(10, 50);
        }

        assertMatchesModelAcrossReopen();
    }

    /** An empty file has only its two meta pages, and these name the page size. */
    private void createEmptyFile(int pageBytes) throws IOException {
        int pageSizeOffset = 40;
        Path file = directory.resolve(LmdbTables.FILE_NAME);
        Files.delete(file);
        Env.builder().open(directory).close();
        byte[] original = Files.readAllBytes(file);
        ByteBuffer pages = ByteBuffer.allocate(2 * pageBytes).order(ByteOrder.nativeOrder());
        for (int page = 0; page < 2; page++) {
            pages.put(page * pageBytes, original, page * original.length / 2, 512)
                    .putInt(page * pageBytes + pageSizeOffset, pageBytes);
        }
        Files.write(file, pages.array());
    }

    @Test
    void compactedFileIsSmallerAndHasAllConcurrentChanges() throws IOException {
        long bytes = Files.size(directory.resolve("data.mdb"));
        Compaction compaction = start();
        while (!compaction.step()) {
            commitRandomChanges(100, 60);
        }

        assertThat(Files.size(directory.resolve("data.mdb"))).isLessThan(bytes * 2 / 3);
        assertMatchesModelAcrossReopen();
    }

    @Test
    void tableClearedDuringCompactionStaysEmpty() throws IOException {
        Compaction compaction = start();
        assertThat(compaction.step()).isFalse();
        tables.commit(transaction -> transaction.clear(TABLES.getFirst()));
        model.keySet().removeIf(row -> row.startsWith(TABLES.getFirst() + "/"));
        while (!compaction.step()) {
            assertThat(rows()).isEqualTo(model);
        }

        assertMatchesModelAcrossReopen();
    }

    @Test
    void doesNotStartWithoutDiskSpaceForTheCopy() throws IOException {
        space.usableBytes = Compaction.MIN_FREE_BYTES + (1 << 20);

        assertThatIOException()
                .isThrownBy(this::start)
                .withMessageMatching(".* needs \\d+ MiB of free disk space, but there are 65 MiB");
        assertMatchesModelAcrossReopen();
    }

    @Test
    void abortsAndDeletesCopyWhenDiskFills() throws IOException {
        Compaction compaction = start();
        assertThat(compaction.step()).isFalse();
        space.usableBytes = 1 << 20;

        assertThatIOException()
                .isThrownBy(compaction::step)
                .withMessageContaining("free disk space");
        assertMatchesModelAcrossReopen();
    }

    @Test
    void abortsWhenShardCloses() throws IOException {
        Compaction compaction = start();
        assertThat(compaction.step()).isFalse();
        tables.close();

        assertThatIOException().isThrownBy(compaction::step).withMessage("the node is stopping");
        tables = LmdbTables.open(directory, SETTINGS);
        assertMatchesModelAcrossReopen();
    }

    @Test
    void waitsForABackupThatReadsTheOldFile() throws IOException {
        Compaction compaction = start();
        tables.beginBackup(1 << 20);
        for (int step = 0; step < 100; step++) {
            assertThat(compaction.step()).isFalse();
        }
        tables.endBackup();

        assertThat(compaction.step()).isTrue();
        assertMatchesModelAcrossReopen();
    }
}
