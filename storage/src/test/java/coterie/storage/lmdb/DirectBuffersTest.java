package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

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
            int commitsWithNewBuffers = 0;

            for (int i = 0; i < COMMITS; i++) {
                long before = directBuffers();
                reader.submit(view::open).get();
                tables.commit(_ -> {});
                reader.submit(view::close).get();
                // The first commit beside a reader needs one transaction more than any before.
                commitsWithNewBuffers += i > 0 && directBuffers() > before ? 1 : 0;
            }

            assertThat(commitsWithNewBuffers).isZero();
        }
    }

    private static long directBuffers() {
        return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(pool -> pool.getName().equals("direct"))
                .mapToLong(BufferPoolMXBean::getCount)
                .sum();
    }
}
