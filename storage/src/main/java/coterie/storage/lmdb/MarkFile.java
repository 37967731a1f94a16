package coterie.storage.lmdb;

import coterie.storage.log.LogMark;
import coterie.storage.log.MarkStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The file with a shard's {@link LogMark}. It is synced in the background, so that no write waits
 * for it.
 */
final class MarkFile implements MarkStore {

    static final String FILE_NAME = "synced";

    private static final Executor DELAYED =
            CompletableFuture.delayedExecutor(
                    250,
                    TimeUnit.MILLISECONDS,
                    Executors.newCachedThreadPool(
                            Thread.ofPlatform().daemon().name("log-mark").factory()));

    private final Path directory;
    private final Executor background;
    private final AtomicBoolean isSyncScheduled = new AtomicBoolean();
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(LogMark.BYTES);
    private volatile @Nullable FileChannel channel;
    private volatile boolean isDirty;

    MarkFile(Path directory) {
        this(directory, DELAYED);
    }

    MarkFile(Path directory, Executor background) {
        this.directory = directory;
        this.background = background;
    }

    @Override
    public byte[] read() {
        try (InputStream in = Files.newInputStream(directory.resolve(FILE_NAME))) {
            return in.readNBytes(LogMark.BYTES);
        } catch (NoSuchFileException _) {
            return new byte[0];
        } catch (IOException e) {
            // Without its mark, the log would count as corrupt.
            throw new UncheckedIOException(e);
        }
    }

    long lastSyncedOrZero() {
        try {
            LogMark mark = LogMark.decode(read());
            return mark == null ? 0 : mark.synced();
        } catch (UncheckedIOException _) {
            return 0;
        }
    }

    /** Gives up a mark in a bad sector. */
    void deleteIfUnreadable() throws IOException {
        try {
            var _ = read();
        } catch (UncheckedIOException e) {
            // A failure to open the file says nothing about its sectors.
            if (!(e.getCause() instanceof FileSystemException)) {
                Files.delete(directory.resolve(FILE_NAME));
            }
        }
    }

    @Override
    public void write(byte[] mark) throws IOException {
        FileChannel file = channel;
        if (file == null) {
            file =
                    FileChannel.open(
                            directory.resolve(FILE_NAME),
                            StandardOpenOption.CREATE,
                            StandardOpenOption.WRITE);
            channel = file;
            DurableFile.syncDirectory(directory);
        }
        file.write(buffer.clear().put(mark).flip(), 0);
        isDirty = true;
        scheduleSync();
    }

    /** Only one sync runs at a time, so that a hung disk holds only one thread. */
    private void scheduleSync() {
        if (isDirty && isSyncScheduled.compareAndSet(false, true)) {
            background.execute(() -> {
                try {
                    if (isDirty) {
                        sync();
                    }
                } catch (IOException _) {
                    // The file is closed, or the log's own sync will report the disk.
                }
                isSyncScheduled.set(false);
                scheduleSync();
            });
        }
    }

    @Override
    public void sync() throws IOException {
        isDirty = false;
        Objects.requireNonNull(channel).force(false);
    }

    @Override
    public void close() throws IOException {
        FileChannel file = channel;
        if (file != null) {
            file.close();
        }
    }
}
