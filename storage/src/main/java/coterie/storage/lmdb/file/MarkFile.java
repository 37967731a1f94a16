package coterie.storage.lmdb.file;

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
public final class MarkFile implements MarkStore {

    public static final String FILE_NAME = "synced";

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

    public MarkFile(Path directory) {
        this(directory, DELAYED);
    }

    public MarkFile(Path directory, Executor background) {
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
            // Fail the start instead of reporting no mark. The error may be temporary, and without
            // its mark, an intact log would count as corrupt.
            throw new UncheckedIOException(e);
        }
    }

    public long lastSyncedOrZero() {
        try {
            LogMark mark = LogMark.decode(read());
            return mark == null ? 0 : mark.synced();
        } catch (UncheckedIOException _) {
            return 0;
        }
    }

    /** Deletes the mark if it lies in a bad sector, so that the shard can open without it. */
    public void deleteIfUnreadable() throws IOException {
        try {
            var _ = read();
        } catch (UncheckedIOException e) {
            // A FileSystemException means that the file could not be opened, for example for lack
            // of permission. Its sectors may be intact, so it is kept.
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
                    // Ignore the error. Either the file was closed, or the disk is failing, which
                    // the next sync of the log reports.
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
