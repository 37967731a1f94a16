package coterie.server;

import coterie.cluster.transport.ShardLoop;
import coterie.document.CorruptionDocument;
import coterie.http.admin.NodeStatus;
import coterie.server.directory.StartException;
import coterie.storage.CompactionStatus;
import coterie.storage.StorageEngine;
import coterie.storage.lmdb.DataDirectory;
import coterie.storage.lmdb.ShardRecovery;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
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
    private final Supplier<List<String>> advice;
    private final NodeSecurity security;
    private final long startedNanos = System.nanoTime();
    private volatile List<String> setAside = List.of();

    ShardStores(
            Storage storage,
            Path directory,
            List<ShardLoop> loops,
            String version,
            Supplier<List<String>> advice,
            NodeSecurity security)
            throws StartException {
        this.directory = directory;
        this.storage = storage;
        this.loops = loops;
        this.version = version;
        this.advice = advice;
        this.security = security;
        for (ShardLoop loop : loops) {
            engines.add(storage.openShard(loop.index(), loop.mailbox()));
        }
        refreshSetAside();
    }

    List<StorageEngine> engines() {
        return engines;
    }

    List<ShardRecovery> recoveries() {
        return IntStream.range(0, engines.size()).mapToObj(storage::recovery).toList();
    }

    @Override
    public String version() {
        return version;
    }

    @Override
    public List<String> advice() {
        return Stream.concat(security.expiryWarning().stream(), advice.get().stream()).toList();
    }

    @Override
    public boolean hasExpiredCertificate() {
        return security.hasExpiredCertificate();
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
    public CorruptionDocument corruption() {
        List<CorruptionDocument.Shard> corrupt = new ArrayList<>();
        for (int shard = 0; shard < engines.size(); shard++) {
            String problem = storage.recovery(shard).problem();
            if (problem != null) {
                corrupt.add(
                        new CorruptionDocument.Shard(
                                shard, "shard-" + shard + "/data.mdb", problem));
            }
        }
        return new CorruptionDocument(corrupt, List.of(), setAside);
    }

    /** Lists the set-aside directories, which an operator may delete at any time. Blocks. */
    void refreshSetAside() {
        String[] names =
                directory
                        .toFile()
                        .list((_, name) -> name.startsWith(DataDirectory.CORRUPT_SHARD_PREFIX));
        if (names != null) {
            setAside = Stream.of(names).sorted().toList();
        }
    }

    @Override
    public long freeBytes() throws IOException {
        return Files.getFileStore(directory).getUsableSpace();
    }

    /**
     * Closes every engine and unlocks the directory. Returns false, and keeps the lock, on a
     * timeout.
     */
    boolean close(Duration timeout) throws InterruptedException {
        CountDownLatch closed = new CountDownLatch(engines.size());
        for (int i = 0; i < engines.size(); i++) {
            StorageEngine engine = engines.get(i);
            loops.get(i).mailbox().post(() -> engine.close(closed::countDown));
        }
        boolean allClosed = closed.await(timeout.toMillis(), TimeUnit.MILLISECONDS);
        if (allClosed) {
            storage.unlock();
        }
        return allClosed;
    }

    void abandon() {
        storage.abandon();
    }
}
