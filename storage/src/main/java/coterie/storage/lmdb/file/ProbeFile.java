package coterie.storage.lmdb.file;

import coterie.storage.DiskProbe;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/** A temporary file whose writes show how the disk responds. Not thread-safe. */
public final class ProbeFile implements AutoCloseable {

    private final Path path;
    private final ByteBuffer buffer = ByteBuffer.allocate(Long.BYTES);
    private @Nullable FileChannel channel;

    public ProbeFile(Path directory) {
        this.path = directory.resolve("probe");
    }

    public DiskProbe probe() {
        long startNanos = System.nanoTime();
        boolean hasFailed = false;
        try {
            if (channel == null) {
                channel =
                        FileChannel.open(
                                path,
                                StandardOpenOption.CREATE,
                                StandardOpenOption.WRITE,
                                StandardOpenOption.DELETE_ON_CLOSE);
            }
            channel.write(buffer.clear().putLong(0, startNanos), 0);
            channel.force(false);
        } catch (IOException e) {
            // Report a failure only if the write or the sync failed, and not for lack of space.
            // Opening also fails for reasons other than the disk, such as the limit on open files.
            hasFailed = channel != null && !StorageErrors.isNoSpace(e);
        }
        return new DiskProbe(System.nanoTime() - startNanos, hasFailed);
    }

    @Override
    public void close() {
        try {
            if (channel != null) {
                channel.close();
            }
        } catch (IOException _) {
            // Ignore the error, because the file holds no data that could be lost.
        }
    }
}
