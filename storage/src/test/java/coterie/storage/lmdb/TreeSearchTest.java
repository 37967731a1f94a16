package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.storage.ShardTable;
import coterie.storage.core.SortedTables;
import coterie.storage.core.StorageSettings;
import coterie.storage.core.WouldBlockException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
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
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;

class TreeSearchTest {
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
                changeRows(tables);
                assertThat(tables.usage(SortedTables.Reader.MAILBOX))
                        .isEqualTo(tables.usage(SortedTables.Reader.WRITER));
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

    private PinnedCommit copyOfACommit() throws IOException {
        long endBytes;
        try (LmdbTables tables = LmdbTables.open(directory, StorageSettings.defaults(1))) {
            changeRows(tables);
            endBytes = tables.endBytes();
        }
        try (Env<ByteBuffer> env = Env.create().open(directory.toFile(), EnvFlags.MDB_NOTLS);
                PinnedCommit commit =
                        PinnedCommit.open(env, env.openDbi((String) null), endBytes)) {
            MemorySegment copy =
                    Arena.ofAuto().allocate(commit.pages().byteSize()).copyFrom(commit.pages());
            return new PinnedCommit(
                    commit.transaction(), copy, commit.pageBytes(), commit.roots(), commit.usage());
        }
    }

    @Test
    void readsOnlyWhatItHasFoundToBeInMemory() throws IOException {
        PinnedCommit commit = copyOfACommit();
        MemorySegment memory = commit.pages();
        MemorySegment disk = Arena.ofAuto().allocate(memory.byteSize()).copyFrom(memory);
        TreeSearch.Residency revealing =
                (address, bytes) -> {
                    long offset = address - memory.address();
                    MemorySegment.copy(disk, offset, memory, offset, bytes);
                    return true;
                };
        model.forEach((key, value) -> {
            assertThatThrownBy(new TreeSearch(commit, (_, _) -> false, TABLE, key)::get)
                    .isInstanceOf(WouldBlockException.class);
            memory.fill((byte) 0);
            assertThat(new TreeSearch(commit, revealing, TABLE, key).get())
                    .isEqualTo(ByteBuffer.wrap(value));
        });
    }

    @Test
    void sliceOfALargeMapMayCrossAnyWindow() {
        long start = 1L << 40;
        PinnedCommit commit =
                new PinnedCommit(null, MappedMemory.range(start, 5L << 30), 4_096, Map.of(), null);
        for (long offset = (1L << 30) - 1; offset < 4L << 30; offset += 1L << 29) {
            assertThat(MappedMemory.addressOf(commit.slice(offset, PinnedCommit.WINDOW_BYTES)))
                    .isEqualTo(start + offset);
        }
    }

    @Test
    void corruptPagesCauseNoOtherException() throws IOException {
        PinnedCommit commit = copyOfACommit();
        int rejected = 0;
        for (int i = 0; i < 50_000; i++) {
            commit.pages()
                    .set(
                            ValueLayout.JAVA_BYTE,
                            random.nextLong(commit.pages().byteSize()),
                            (byte) random.nextInt());
            TreeSearch search = new TreeSearch(commit, (_, _) -> true, TABLE, randomKey());
            try {
                var _ = search.seek() ? List.of(search.key(), search.value()) : null;
            } catch (WouldBlockException _) {
                rejected++;
            }
        }
        assertThat(rejected).isPositive();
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
            ResidentPages pages = new ResidentPages();
            assertThat(pages.contains(start + 299L * page, page)).isTrue();
            assertThat(pages.contains(start, 300L * page)).isTrue();

            file.truncate(256L * page);
            assertThat(pages.contains(start + 299L * page, page)).as("remembered").isTrue();
            assertThat(pages.contains(start + 298L * page, page)).isFalse();
            assertThat(pages.contains(start + 299L * page, page)).as("after a miss").isFalse();
            assertThat(pages.contains(start, 256L * page)).isTrue();
            assertThat(pages.contains(start, 300L * page)).isFalse();
            assertThat(pages.contains(start, page)).isTrue();

            file.truncate(0);
            pages.setTime(ResidentPages.VALID_NANOS);
            assertThat(pages.contains(start, page)).as("after the period").isFalse();
        }
    }
}
