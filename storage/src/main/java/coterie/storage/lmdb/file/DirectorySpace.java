package coterie.storage.lmdb.file;

import coterie.storage.core.runtime.DiskSpace;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * Reports the free space on a directory's file system, and reserves some of it with a placeholder
 * file. The file is removed when clients' deletes need space on a full disk, and recreated when
 * space is available.
 *
 * <p>The file contains random bytes, because zeros would take no space on a compressing file
 * system.
 */
public final class DirectorySpace implements DiskSpace {

    public static final String FILE_NAME = "reserve";

    private static final int CHUNK_BYTES = 1 << 20;

    private final FileStore disk;
    private final Path file;
    private final long reserveBytes;
    private boolean hasReserve;

    /** Reuses a valid reserve file and deletes an invalid one, but does not create one. */
    public DirectorySpace(Path directory, long reserveBytes) throws IOException {
        this.disk = Files.getFileStore(directory);
        this.file = directory.resolve(FILE_NAME);
        this.reserveBytes = reserveBytes;
        if (Files.exists(file) && (Files.size(file) != reserveBytes || startsWithZeros())) {
            Files.delete(file);
        }
        this.hasReserve = reserveBytes == 0 || Files.exists(file);
    }

    /**
     * Whether an older release wrote this reserve. It used zeros, which take no space on a
     * compressing file system, so such a file must be replaced.
     */
    private boolean startsWithZeros() throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] firstBytes = in.readNBytes(Long.BYTES);
            return Arrays.equals(firstBytes, new byte[firstBytes.length]);
        }
    }

    @Override
    public long usableBytes() throws IOException {
        return disk.getUsableSpace();
    }

    @Override
    public boolean isDiskFullError(IOException error) {
        return StorageErrors.isNoSpace(error);
    }

    @Override
    public boolean hasReserve() {
        return hasReserve;
    }

    @Override
    public long reserveBytes() {
        return reserveBytes;
    }

    @Override
    public void releaseReserve() throws IOException {
        if (reserveBytes > 0) {
            Files.deleteIfExists(file);
            hasReserve = false;
        }
    }

    /** Writes every byte, because a sparse file would take no space. */
    @Override
    public void rebuildReserve() throws IOException {
        try (FileChannel channel =
                FileChannel.open(
                        file,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.WRITE)) {
            SplittableRandom random = new SplittableRandom();
            byte[] chunk = new byte[(int) Math.min(reserveBytes, CHUNK_BYTES)];
            for (long remainingBytes = reserveBytes; remainingBytes > 0; ) {
                random.nextBytes(chunk);
                remainingBytes -=
                        channel.write(
                                ByteBuffer.wrap(
                                        chunk, 0, (int) Math.min(remainingBytes, chunk.length)));
            }
            channel.force(true);
            hasReserve = true;
        } catch (IOException e) {
            Files.deleteIfExists(file);
            throw e;
        }
    }
}
