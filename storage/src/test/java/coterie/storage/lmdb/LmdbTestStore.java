package coterie.storage.lmdb;

import coterie.ring.Key;
import coterie.ring.Partitioner;
import coterie.storage.core.Engine;
import coterie.storage.core.EngineInternals;
import coterie.storage.core.runtime.DiskSpace;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.lmdb.file.DirectorySpace;
import coterie.storage.lmdb.file.OwnerOnly;
import coterie.storage.row.RecordLookup;
import coterie.storage.scan.TableScan;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.SiblingLimits;
import coterie.storage.update.Update;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * An open LMDB shard with its own mailbox thread, and blocking wrappers for its asynchronous API.
 */
final class LmdbTestStore implements AutoCloseable {

    static final Partitioner PARTITIONER = new Partitioner(8);
    static final SiblingLimits LIMITS = new SiblingLimits(100, 10L << 20);

    final ExecutorService mailbox =
            Executors.newSingleThreadExecutor(
                    Thread.ofPlatform().daemon().name("mailbox").factory());
    final Semaphore writerPermits = new Semaphore(1);
    final LmdbShard shard;
    final Engine engine;

    LmdbTestStore(Path directory, StorageSettings settings, RandomGenerator random)
            throws IOException {
        this(
                directory,
                new DirectorySpace(
                        Files.createDirectories(directory, OwnerOnly.DIRECTORY),
                        settings.reserveBytes()),
                settings,
                random);
    }

    LmdbTestStore(Path directory, DiskSpace disk, StorageSettings settings, RandomGenerator random)
            throws IOException {
        shard =
                LmdbShard.open(
                        directory,
                        disk,
                        PARTITIONER,
                        mailbox::execute,
                        settings,
                        writerPermits,
                        () -> 0,
                        random);
        engine = shard.engine();
    }

    static Key key(String name) {
        return Key.of("shop", name.getBytes(StandardCharsets.UTF_8));
    }

    static CoordinatedWrite write(@Nullable CausalContext context, Value value) {
        return new CoordinatedWrite(context, value, 1_000, 3, LIMITS);
    }

    /** A write that replaces all siblings, without needing a context. */
    static CoordinatedWrite replace(Value value) {
        return new CoordinatedWrite(null, value, 1_000, 3, LIMITS, true);
    }

    static CoordinatedWrite put(String text) {
        return write(
                CausalContext.EMPTY,
                new Content("text/plain", text.getBytes(StandardCharsets.UTF_8)));
    }

    static CoordinatedWrite put(int bytes) {
        return write(CausalContext.EMPTY, new Content("application/octet-stream", new byte[bytes]));
    }

    static CoordinatedWrite delete() {
        return write(null, Tombstone.TOMBSTONE);
    }

    CompletableFuture<UpdateOutcome> updateAsync(Key key, Update update) {
        CompletableFuture<UpdateOutcome> outcome = new CompletableFuture<>();
        UpdateListener listener = outcome::complete;
        engine.update(key, update, listener);
        return outcome;
    }

    UpdateOutcome update(Key key, Update update) {
        return updateAsync(key, update).join();
    }

    RecordLookup read(Key key) {
        return awaitResult(listener -> engine.read(key, listener));
    }

    <P> P scan(TableScan<P> scan) {
        return awaitResult(listener -> engine.scan(scan, listener));
    }

    private <T> T awaitResult(Consumer<Consumer<T>> request) {
        CompletableFuture<T> result = new CompletableFuture<>();
        request.accept(result::complete);
        return result.join();
    }

    /** Waits until all acknowledged writes are in LMDB. */
    void flush() {
        EngineInternals.flushAndWait(engine);
    }

    /** Shuts the shard down cleanly. */
    @Override
    public void close() {
        CompletableFuture<Boolean> closed = new CompletableFuture<>();
        engine.close(() -> closed.complete(true));
        closed.join();
        mailbox.shutdown();
    }
}
