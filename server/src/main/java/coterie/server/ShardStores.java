package coterie.server;

import coterie.http.admin.NodeStatus;
import coterie.replication.transport.ShardLoop;
import coterie.storage.CompactionStatus;
import coterie.storage.StorageEngine;
import coterie.storage.StorageStatistics;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The open storage engines of a node's shards. Each engine is confined to its shard's event loop.
 */
final class ShardStores implements NodeStatus {

    private final List<ShardLoop> loops;
    private final List<StorageEngine> engines = new ArrayList<>();
    private final Storage storage;
    private final Path directory;
    private final String version;
    private final long startedNanos = System.nanoTime();

    ShardStores(Storage storage, Path directory, List<ShardLoop> loops, String version) {
        this.directory = directory;
        this.storage = storage;
        this.loops = loops;
        this.version = version;
        for (ShardLoop loop : loops) {
            engines.add(storage.open(loop.index(), loop.mailbox()));
        }
    }

    List<StorageEngine> engines() {
        return engines;
    }

    List<Long> incarnations() {
        return engines.stream().map(StorageEngine::incarnation).toList();
    }

    @Override
    public String version() {
        return version;
    }

    @Override
    public Duration uptime() {
        return Duration.ofNanos(System.nanoTime() - startedNanos);
    }

    @Override
    public long diskBytes() throws IOException {
        try (Stream<Path> paths = Files.walk(directory.toRealPath())) {
            return paths.map(Path::toFile).filter(File::isFile).mapToLong(File::length).sum();
        }
    }

    @Override
    public void startCompaction() {
        storage.compactor().start();
    }

    @Override
    public CompactionStatus compaction() {
        return storage.compactor().status();
    }

    @Override
    public long freeBytes() throws IOException {
        return Files.getFileStore(directory).getUsableSpace();
    }

    @Override
    public void storage(Consumer<List<StorageStatistics>> listener) {
        AtomicReferenceArray<StorageStatistics> answers =
                new AtomicReferenceArray<>(engines.size());
        AtomicInteger missing = new AtomicInteger(engines.size());
        for (int i = 0; i < engines.size(); i++) {
            int shard = i;
            loops.get(i)
                    .mailbox()
                    .post(() -> {
                        answers.set(shard, engines.get(shard).statistics());
                        if (missing.decrementAndGet() == 0) {
                            List<StorageStatistics> all = new ArrayList<>();
                            for (int j = 0; j < answers.length(); j++) {
                                all.add(answers.get(j));
                            }
                            listener.accept(all);
                        }
                    });
        }
    }

    /**
     * Closes every engine and lets the directory go. Returns whether all was durable within the
     * time.
     */
    boolean close(Duration timeout) throws InterruptedException {
        CountDownLatch closed = new CountDownLatch(engines.size());
        for (int i = 0; i < engines.size(); i++) {
            StorageEngine engine = engines.get(i);
            loops.get(i).mailbox().post(() -> engine.close(closed::countDown));
        }
        boolean all = closed.await(timeout.toMillis(), TimeUnit.MILLISECONDS);
        if (all) {
            storage.release();
        }
        return all;
    }

    void abandon() {
        storage.abandon();
    }
}
