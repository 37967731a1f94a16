package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.await.Await;
import coterie.storage.StorageStatistics.SlowReads;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.SortedTables.Reader;
import coterie.storage.core.tables.WouldBlockException;
import coterie.storage.lmdb.page.MappedMemory;
import coterie.storage.scan.ShardTable;
import java.io.IOException;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PrefetcherTest {
    private static final byte[] KEY = {1};
    private static final int VALUE_BYTES = 100_000;

    @TempDir Path directory;
    private LmdbTables tables;
    private Prefetcher prefetcher;
    private final LinkedBlockingQueue<Runnable> mailbox = new LinkedBlockingQueue<>();
    private final List<Integer> results = new ArrayList<>();

    @BeforeEach
    void storeOneRowOfSeveralPages() throws IOException {
        tables = LmdbTables.open(directory, StorageSettings.defaults(1));
        tables.commit(rows -> rows.putOrRemove(ShardTable.RECORDS, KEY, new byte[VALUE_BYTES]));
        prefetcher = new Prefetcher("shard", tables, mailbox::add);
    }

    @AfterEach
    void close() {
        prefetcher.close();
        tables.close();
    }

    private void read() {
        prefetcher.read(
                () -> {
                    SortedTables.View view = tables.pointReadView();
                    view.open();
                    try {
                        return view.get(ShardTable.RECORDS, KEY).remaining();
                    } finally {
                        view.close();
                    }
                },
                results::add);
    }

    private void runTasks(int count) throws InterruptedException {
        for (int i = 0; i < count; i++) {
            Await.next(mailbox).run();
        }
    }

    @Test
    void readOfCachedPagesCompletesAtOnce() {
        read();
        assertThat(results).containsExactly(VALUE_BYTES);
        assertThat(prefetcher.slowReads()).isEqualTo(SlowReads.NONE);
    }

    @Test
    void readsWaitInABoundedQueueWhileTheTablesAreLocked() throws Exception {
        int capacity = Prefetcher.THREADS + Prefetcher.MAX_QUEUED_READS;
        tables.withAllViewsLocked(() -> {
            for (int i = 0; i <= capacity; i++) {
                read();
            }
        });
        assertThat(results).isEmpty();
        runTasks(capacity);
        assertThat(results).hasSize(capacity);
        assertThat(mailbox).isEmpty();
        assertThat(prefetcher.slowReads()).isEqualTo(new SlowReads(capacity, 0, 1));
    }

    @Test
    void usageForTheEventLoopWaitsForNoLock() {
        tables.withAllViewsLocked(() ->
                assertThat(CompletableFuture.supplyAsync(() -> tables.usage().records()))
                        .succeedsWithin(Await.LIMIT)
                        .isEqualTo(1L));
    }

    @Test
    void readThatKeepsMissingItsPagesEndsAsABlockingRead() throws Exception {
        prefetcher.read(
                () -> {
                    ResidentView view = tables.pointReadView();
                    view.open();
                    try (SortedTables.Cursor cursor = view.cursor(ShardTable.RECORDS)) {
                        return cursor.seekBefore(KEY) ? 1 : 0;
                    } catch (UnsupportedOperationException _) {
                        throw new WouldBlockException(_ -> {});
                    } finally {
                        view.close();
                    }
                },
                results::add);
        runTasks(Prefetcher.MAX_ATTEMPTS);
        assertThat(results).containsExactly(0);
        assertThat(prefetcher.slowReads()).isEqualTo(new SlowReads(1, 1, 0));
    }

    @Test
    void invalidPageFailsARead() throws Exception {
        LmdbView view = tables.view(Reader.BACKGROUND);
        view.open();
        try (SortedTables.Cursor cursor = view.cursor(ShardTable.RECORDS);
                FileChannel file =
                        FileChannel.open(
                                directory.resolve(LmdbTables.FILE_NAME),
                                StandardOpenOption.WRITE)) {
            assertThat(cursor.seek(KEY)).isTrue();
            long leaf = MappedMemory.addressOf(cursor.key()) & -MappedMemory.PAGE_BYTES;
            long number = MappedMemory.range(leaf, Long.BYTES).get(ValueLayout.JAVA_LONG, 0);
            file.write(ByteBuffer.allocate(Long.BYTES), number * MappedMemory.PAGE_BYTES);
        } finally {
            view.close();
        }

        assertThatThrownBy(this::read).isInstanceOf(CorruptShardException.class);
    }
}
