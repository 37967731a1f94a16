package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.SortedTables.Reader;
import coterie.storage.lmdb.page.DataFile;
import coterie.storage.lmdb.page.PinnedCommit;
import coterie.storage.lmdb.page.TreeCursor;
import coterie.storage.lmdb.page.WritePages;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.UpdateOutcome;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;
import org.lmdbjava.Dbi;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;
import org.lmdbjava.Txn;

/** The cases run in child processes, because an access to such a page ends the JVM. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "relies on how Linux truncates a mapped file")
final class UnreadablePageTest {
    private static final ShardTable TABLE = ShardTable.RECORDS;
    private static final StorageSettings SETTINGS = StorageSettings.defaults(1).withReserveBytes(0);

    @TempDir Path directory;

    @Test
    void noUseOfATruncatedFileCrashesTheProcess() throws Exception {
        run(TruncatedFiles.class);
    }

    @Test
    @Tag("ci")
    void lmdbReadsOnlyThePagesThatWereLoadedForItsWrites() throws Exception {
        run(ProtectedPages.class);
    }

    private void run(Class<?> main) throws Exception {
        try (ChildProcess child =
                new ChildProcess(
                        main,
                        Map.of(
                                "JAVA_TOOL_OPTIONS",
                                "-XX:+SuppressFatalErrorMessage -XX:-CreateCoredumpOnCrash"),
                        directory.toString(),
                        "300")) {
            assertThat(child.awaitExit()).as("the exit status after %s", child.lines()).isZero();
        }
    }

    private static byte[] key(int number, int length) {
        return ByteBuffer.allocate(length).putInt(number).array();
    }

    /** A page beyond the end of a file causes the same signal as one in a bad sector. */
    static final class TruncatedFiles {
        private static final int ROWS = 2_000;
        private static final byte[] LAST = key(ROWS - 1, 4);

        private TruncatedFiles() {}

        public static void main(String[] arguments) throws IOException {
            Path root = Path.of(arguments[0]);
            NativeCode.load(root);
            NativeCode.load(root);
            assertThat(root.resolve("native/lmdb.so")).as("after a restart").exists();

            fails(
                    root,
                    "prefetch",
                    tables -> ResidentView.loadRow(tables.prefetchViews().getFirst(), TABLE, LAST));
            fails(root, "scan", TruncatedFiles::scan);
            fails(root, "scrub", tables -> tables.checkPages(TABLE, LAST, 1, 1));
            fails(
                    root,
                    "put",
                    tables -> tables.commit(rows -> rows.putOrRemove(TABLE, LAST, LAST)));
            fails(root, "remove", tables -> tables.commit(rows -> rows.remove(TABLE, LAST)));
            fails(root, "clear", tables -> tables.commit(rows -> rows.clear(TABLE)));
            fails(
                    root,
                    "meta",
                    tables -> {
                        truncate(root.resolve("meta/data.mdb"), 0);
                        tables.commit(_ -> {});
                    });
            fails(
                    root,
                    "grow",
                    tables -> {
                        truncate(root.resolve("grow/data.mdb"), 0);
                        tables.growMap(2 * tables.mapBytes());
                    });

            System.out.println("other files");
            try (LmdbTestStore store =
                    new LmdbTestStore(root.resolve("shard"), SETTINGS, new Random(1))) {
                truncate(root.resolve("shard/lock.mdb"), 0);
                truncate(root.resolve("shard/access"), 0);
                assertThat(store.update(LmdbTestStore.key("k"), LmdbTestStore.put(1)))
                        .isInstanceOf(UpdateOutcome.Durable.class);
                store.flush();
            }
        }

        private static void scan(LmdbTables tables) {
            SortedTables.View view = tables.view(Reader.BACKGROUND);
            view.open();
            try (SortedTables.Cursor cursor = view.cursor(TABLE)) {
                while (cursor.next()) {
                    var _ = cursor.value();
                }
            } finally {
                view.close();
            }
        }

        private static void fails(Path root, String name, ThrowingConsumer<LmdbTables> use)
                throws IOException {
            System.out.println(name);
            try (LmdbTables tables = LmdbTables.open(root.resolve(name), SETTINGS)) {
                // Frees the first pages, so that LMDB's own tables end up before the lost ones.
                tables.commit(rows -> {
                    rows.putOrRemove(ShardTable.HINTS, LAST, new byte[100_000]);
                    for (int i = 0; i < ROWS; i++) {
                        rows.putOrRemove(TABLE, key(i, 4), new byte[200]);
                    }
                });
                for (int i = 0; i < 4; i++) {
                    tables.commit(rows -> rows.putOrRemove(ShardTable.HINTS, LAST, LAST));
                }
                truncate(root.resolve(name).resolve(LmdbTables.FILE_NAME), 256 << 10);
                tables.withAllViewsLocked(() -> {}); // forgets which pages were in memory
                assertThatThrownBy(() -> use.accept(tables))
                        .isInstanceOf(CorruptShardException.class);
            }
        }

        private static void truncate(Path path, long bytes) throws IOException {
            try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
                file.setLength(bytes);
            }
        }
    }

    /** Runs random transactions, before each of which the whole map becomes inaccessible. */
    static final class ProtectedPages {
        private static final int KEYS = 3_000;

        @SuppressWarnings("restricted") // native access is already enabled for LMDB
        private static final MethodHandle MPROTECT =
                Linker.nativeLinker()
                        .downcallHandle(
                                Linker.nativeLinker().defaultLookup().findOrThrow("mprotect"),
                                FunctionDescriptor.of(
                                        ValueLayout.JAVA_INT,
                                        ValueLayout.JAVA_LONG,
                                        ValueLayout.JAVA_LONG,
                                        ValueLayout.JAVA_INT));

        private ProtectedPages() {}

        public static void main(String[] arguments) throws IOException {
            Path root = Path.of(arguments[0]);
            LmdbTables.open(root, SETTINGS).close();
            Random random = new Random(1);
            TreeCursor.Residency loader = (address, bytes) -> setReadable(address, bytes, true);
            try (Env<ByteBuffer> env =
                            Env.builder()
                                    .mapSize(1 << 30)
                                    .maxDbs(1)
                                    .flags(EnvFlags.MDB_NOTLS, EnvFlags.MDB_NOSYNC)
                                    .open(root);
                    DataFile file = new DataFile(root.resolve(LmdbTables.FILE_NAME))) {
                Dbi<ByteBuffer> table =
                        env.dbiBuilder().name(TABLE.tableName()).nativeComparator().open();
                Dbi<ByteBuffer> catalogue = env.dbiBuilder().unnamed().nativeComparator().open();
                for (int round = 0; round < Integer.parseInt(arguments[1]); round++) {
                    PinnedCommit last =
                            PinnedCommit.open(
                                    env, catalogue, file, env.stat().pageSize, Txn::close);
                    setReadable(last.pages().addressOf(0), last.pages().endBytes(), false);
                    last.loadRoots(loader);
                    last.loadFreeList(loader);
                    try (Txn<ByteBuffer> transaction = env.txnWrite()) {
                        WritePages pages = new WritePages(last, TABLE, loader);
                        if (random.nextInt(200) == 0) {
                            pages.beforeClear();
                            table.drop(transaction);
                        }
                        for (int runs = 1 + random.nextInt(3); runs > 0; runs--) {
                            changeRun(random, pages, table, transaction);
                        }
                        transaction.commit();
                    }
                    setReadable(last.pages().addressOf(0), last.pages().endBytes(), true);
                    last.release();
                }
            }
        }

        /** Long keys make the tree deep, and values that shrink leave nearly empty pages. */
        private static void changeRun(
                Random random,
                WritePages pages,
                Dbi<ByteBuffer> table,
                Txn<ByteBuffer> transaction) {
            ByteBuffer buffer = ByteBuffer.allocateDirect(511);
            int removalsInFour = random.nextInt(5);
            int maxValueBytes = 1 << random.nextInt(13);
            int stride = random.nextInt(-2, 4);
            int number = random.nextInt(KEYS);
            for (int count = 1 << random.nextInt(10); count > 0; count--) {
                number = Math.floorMod(number + stride, KEYS);
                byte[] key = key(number, 4 + number * 507 / KEYS);
                buffer.clear().put(key).flip();
                if (random.nextInt(4) < removalsInFour) {
                    pages.beforeRemove(key);
                    table.delete(transaction, buffer);
                } else {
                    pages.beforePut(key);
                    table.reserve(transaction, buffer, random.nextInt(maxValueBytes));
                }
            }
        }

        private static void setReadable(long address, long bytes, boolean isReadable) {
            int result;
            try {
                result = (int) MPROTECT.invokeExact(address, bytes, isReadable ? 1 : 0);
            } catch (Throwable e) {
                throw new AssertionError(e);
            }
            assertThat(result).isZero();
        }
    }
}
