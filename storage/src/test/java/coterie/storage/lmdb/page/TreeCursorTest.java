package coterie.storage.lmdb.page;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.lmdb.LmdbTables;
import coterie.storage.lmdb.LmdbView;
import coterie.storage.lmdb.ResidentView;
import coterie.storage.scan.ShardTable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class TreeCursorTest {
    private static final ShardTable TABLE = ShardTable.RECORDS;

    @TempDir Path directory;
    private final Random random = new Random(1);
    private final TreeMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);

    /** Short keys are prefixes of others, and long ones make the tree deep. */
    private byte[] randomKey() {
        byte[] key = new byte[1 + random.nextInt(random.nextBoolean() ? 6 : 511)];
        for (int i = 0; i < Math.min(8, key.length); i++) {
            key[i] = (byte) (85 * random.nextInt(4));
        }
        return key;
    }

    private void changeRows(LmdbTables tables) throws IOException {
        TreeMap<byte[], byte[]> changes = new TreeMap<>(Arrays::compareUnsigned);
        for (int i = 0; i < 300; i++) {
            byte[] value = new byte[random.nextInt(random.nextInt(4) == 0 ? 10_000 : 50)];
            random.nextBytes(value);
            changes.put(randomKey(), value);
        }
        model.keySet().stream()
                .filter(_ -> random.nextInt(4) == 0)
                .forEach(key -> changes.put(key, null));
        tables.commit(rows -> changes.forEach((key, value) -> rows.putOrRemove(TABLE, key, value)));
        changes.forEach((key, value) -> model.compute(key, (_, _) -> value));
    }

    @Test
    void findsWhatASortedMapFindsAfterEachCommitAndAfterTheMapMoves() throws IOException {
        try (LmdbTables tables = LmdbTables.open(directory, StorageSettings.defaults(1))) {
            for (int round = 0; round < 6; round++) {
                ResidentView view = tables.pointReadView();
                assertThat(view.tryOpen()).isTrue();
                try {
                    model.keySet().forEach(key -> assertAgrees(view, key));
                    for (int i = 0; i < 500; i++) {
                        assertAgrees(view, randomKey());
                    }
                } finally {
                    view.close();
                }
                assertStepsAgree(tables.view(SortedTables.Reader.BACKGROUND));
                changeRows(tables);
                assertThat(tables.usage().records()).isEqualTo(model.size());
                if (round == 3) {
                    tables.growMap(2 * tables.mapBytes());
                }
            }
        }
    }

    private void assertAgrees(ResidentView view, byte[] key) {
        assertThat(view.get(TABLE, key))
                .isEqualTo(model.containsKey(key) ? ByteBuffer.wrap(model.get(key)) : null);
        Map.Entry<byte[], byte[]> next = model.ceilingEntry(key);
        try (SortedTables.Cursor cursor = view.cursor(TABLE)) {
            assertThat(cursor.seek(key)).isEqualTo(next != null);
            if (next != null) {
                assertThat(cursor.key()).isEqualTo(ByteBuffer.wrap(next.getKey()));
                assertThat(cursor.value()).isEqualTo(ByteBuffer.wrap(next.getValue()));
            }
        }
    }

    private void assertStepsAgree(LmdbView view) {
        view.open();
        try (TreeCursor cursor = view.cursor(TABLE)) {
            model.keySet().forEach(key -> assertAt(key, cursor.next(), cursor));
            assertThat(cursor.next()).isFalse();
            model.descendingKeySet().forEach(key -> assertAt(key, cursor.previous(), cursor));
            assertThat(cursor.previous()).isFalse();
            for (int i = 0; i < 500; i++) {
                byte[] key = randomKey();
                assertAt(model.lowerKey(key), cursor.seekBefore(key), cursor);
                assertAt(model.ceilingKey(key), cursor.seek(key), cursor);
            }
        } finally {
            view.close();
        }
    }

    private static void assertAt(byte[] key, boolean isFound, TreeCursor cursor) {
        assertThat(isFound ? cursor.key() : null)
                .isEqualTo(key == null ? null : ByteBuffer.wrap(key));
    }

    private record Copy(MemorySegment memory, int pageBytes, long root) {
        TreeCursor cursor(TreeCursor.Residency residency) {
            return new TreeCursor(
                    new MappedPages(memory.address(), memory.byteSize() / pageBytes, pageBytes),
                    residency,
                    root);
        }
    }

    private Copy copyOfACommit() throws IOException {
        try (LmdbTables tables = LmdbTables.open(directory, StorageSettings.defaults(1))) {
            changeRows(tables);
            byte[] file = Files.readAllBytes(directory.resolve(LmdbTables.FILE_NAME));
            LmdbView view = tables.snapshotView();
            view.open();
            try {
                return new Copy(
                        Arena.global().allocateFrom(ValueLayout.JAVA_BYTE, file),
                        view.commit().pages().pageBytes(),
                        view.commit().root(TABLE));
            } finally {
                view.close();
            }
        }
    }

    @Test
    void readsOnlyWhatItHasFoundToBeInMemory() throws IOException {
        Copy copy = copyOfACommit();
        MemorySegment memory = copy.memory();
        MemorySegment disk = Arena.ofAuto().allocate(memory.byteSize()).copyFrom(memory);
        TreeCursor.Residency revealing =
                (address, bytes) -> {
                    long offset = address - memory.address();
                    MemorySegment.copy(disk, offset, memory, offset, bytes);
                };
        model.forEach((key, value) -> {
            memory.fill((byte) 0);
            TreeCursor cursor = copy.cursor(revealing);
            assertThat(cursor.get(key)).isEqualTo(ByteBuffer.wrap(value));
            assertAt(model.higherKey(key), cursor.next(), cursor);
        });
    }

    @Test
    void sliceOfALargeMapMayCrossAnyWindow() {
        long start = 1L << 40;
        MappedPages pages = new MappedPages(start, 5L << 18, 4_096);
        for (long page = (1L << 18) - 1; page < 4L << 18; page += 1L << 17) {
            assertThat(MappedMemory.addressOf(pages.slice(page, MappedPages.WINDOW_BYTES)))
                    .isEqualTo(start + page * 4_096);
        }
    }

    @Test
    void corruptPagesCauseNoOtherException() throws IOException {
        Copy copy = copyOfACommit();
        int rejected = 0;
        for (int i = 0; i < 50_000; i++) {
            copy.memory()
                    .set(
                            ValueLayout.JAVA_BYTE,
                            random.nextLong(copy.memory().byteSize()),
                            (byte) random.nextInt());
            TreeCursor cursor = copy.cursor((_, _) -> {});
            try {
                boolean isFound =
                        i % 2 == 0 ? cursor.seek(randomKey()) : cursor.seekBefore(randomKey());
                var _ = isFound ? List.of(cursor.key(), cursor.value(), cursor.next()) : null;
            } catch (CorruptShardException _) {
                rejected++;
            }
        }
        assertThat(rejected).isPositive();
    }

    @Test
    void loadingAheadStaysWithinACorruptFile() throws IOException {
        Copy copy = copyOfACommit();
        MemorySegment memory = copy.memory();
        ReadAhead readAhead = new ReadAhead();
        int[] requests = {0};
        TreeCursor.Residency cold =
                new TreeCursor.Residency() {
                    @Override
                    public void require(long address, int bytes) {
                        readAhead.onWait();
                    }

                    @Override
                    public void request(long address, int bytes) {
                        requests[0]++;
                        assertThat(address)
                                .isBetween(
                                        memory.address(),
                                        memory.address() + memory.byteSize() - bytes);
                    }

                    @Override
                    public ReadAhead readAhead() {
                        return readAhead;
                    }
                };
        int rejected = 0;
        for (int i = 0; i < 10_000; i++) {
            memory.set(
                    ValueLayout.JAVA_BYTE,
                    random.nextLong(memory.byteSize()),
                    (byte) random.nextInt());
            TreeCursor cursor = copy.cursor(cold);
            try {
                boolean hasRow = cursor.seek(randomKey());
                for (int rows = 0; hasRow && rows < 100; rows++) {
                    var _ = cursor.value();
                    hasRow = i % 2 == 0 ? cursor.next() : cursor.previous();
                }
            } catch (CorruptShardException _) {
                rejected++;
            }
        }
        assertThat(rejected).isPositive();
        assertThat(requests[0]).isPositive();
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "relies on how Linux truncates a mapped file")
    void pageIsNoLongerResidentOnceItsFileHasLostIt() throws IOException {
        int page = MappedMemory.PAGE_BYTES;
        try (Arena arena = Arena.ofConfined();
                FileChannel file =
                        FileChannel.open(
                                directory.resolve("file"),
                                StandardOpenOption.CREATE,
                                StandardOpenOption.READ,
                                StandardOpenOption.WRITE)) {
            long start =
                    file.map(FileChannel.MapMode.READ_WRITE, 0, 300L * page, arena)
                            .fill((byte) 1)
                            .address();
            ResidentPages pages = new ResidentPages(ResidentPages.FEW_SLOTS, false);
            assertThat(pages.contains(start + 299L * page, page)).isTrue();
            assertThat(pages.contains(start, 300L * page)).isTrue();

            file.truncate(256L * page);
            assertThat(pages.contains(start + 299L * page, page)).as("remembered").isTrue();
            assertThat(pages.contains(start + 298L * page, page)).isFalse();
            assertThat(pages.contains(start + 299L * page, page)).as("after a miss").isFalse();
            assertThat(pages.contains(start, 256L * page)).isTrue();
            assertThat(pages.contains(start, 300L * page)).isFalse();
            assertThat(pages.contains(start, page)).isTrue();

            ResidentPages groups = new ResidentPages(ResidentPages.FEW_SLOTS, true);
            assertThat(groups.contains(start + 255L * page, page)).isTrue();
            assertThat(groups.contains(start + 256L * page, page)).isFalse();

            file.truncate(0);
            pages.setTime(ResidentPages.VALID_NANOS);
            assertThat(pages.contains(start, page)).as("after the period").isFalse();
        }
    }
}
