package coterie.storage.lmdb;

import coterie.ring.await.Await;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.SortedTables.Reader;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("counts the direct buffers of the JVM")
class DirectBuffersTest {

    private static final int COMMITS = 200;

    @Test
    void commitsThatAReaderReleasesLastLeaveNoBuffersBehind(@TempDir Path directory)
            throws Exception {
        try (LmdbTables tables = LmdbTables.open(directory, StorageSettings.defaults(1));
                ExecutorService reader = Executors.newSingleThreadExecutor()) {
            LmdbView view = tables.view(Reader.BACKGROUND);
            System.gc();
            long before = directBuffers();

            for (int i = 0; i < COMMITS; i++) {
                reader.submit(view::open).get();
                tables.commit(_ -> {});
                reader.submit(view::close).get();
            }

            // Each thread pools a few dozen buffers. A leak would keep two for each commit.
            Await.until(
                    "the buffers of the commits are freed",
                    () -> {
                        System.gc();
                        return directBuffers() - before < COMMITS / 2;
                    });
        }
    }

    private static long directBuffers() {
        return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(pool -> pool.getName().equals("direct"))
                .mapToLong(BufferPoolMXBean::getCount)
                .sum();
    }
}
