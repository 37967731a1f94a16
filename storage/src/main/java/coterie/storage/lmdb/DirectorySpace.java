package coterie.storage.lmdb;

import coterie.storage.core.DiskSpace;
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
 * The free space on a directory's file system, with a placeholder file as the reserve. The file is
 * deleted when deletes need space on a full disk, and recreated when space is available.
 *
 * <p>The file contains random bytes, because zeros would take no space on a compressing file
 * system.
 */
final class DirectorySpace implements DiskSpace {

    static final String FILE_NAME = "reserve";

    private static final int CHUNK_BYTES = 1 << 20;

    private final FileStore disk;
    private final Path file;
    private final long bytes;
    private boolean whole;

    /** That of this directory, its reserve whole or not. */
    DirectorySpace(Path directory, long bytes) throws IOException {
        this.disk = Files.getFileStore(directory);
        this.file = directory.resolve(FILE_NAME);
        this.bytes = bytes;
        if (Files.exists(file) && (Files.size(file) != bytes || isOfZeros())) {
            Files.delete(file);
        }
        this.whole = bytes == 0 || Files.exists(file);
    }

    /** As earlier versions made it. */
    private boolean isOfZeros() throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] start = in.readNBytes(Long.BYTES);
            return Arrays.equals(start, new byte[start.length]);
        }
    }

    @Override
    public long usableBytes() throws IOException {
        return disk.getUsableSpace();
    }

    @Override
    public boolean isNoSpace(IOException fault) {
        return StorageErrors.isNoSpace(fault);
    }

    @Override
    public boolean hasReserve() {
        return whole;
    }

    @Override
    public long reserveBytes() {
        return bytes;
    }

    @Override
    public void releaseReserve() throws IOException {
        if (bytes > 0) {
            Files.deleteIfExists(file);
            whole = false;
        }
    }

    /** Written out, since a file's length alone takes no space. */
    @Override
    public void rebuildReserve() throws IOException {
        try (FileChannel channel =
                FileChannel.open(
                        file,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.WRITE)) {
            SplittableRandom random = new SplittableRandom();
            byte[] chunk = new byte[(int) Math.min(bytes, CHUNK_BYTES)];
            for (long left = bytes; left > 0; ) {
                random.nextBytes(chunk);
                left -=
                        channel.write(
                                ByteBuffer.wrap(chunk, 0, (int) Math.min(left, chunk.length)));
            }
            channel.force(true);
            whole = true;
        } catch (IOException e) {
            Files.deleteIfExists(file);
            throw e;
        }
    }
}
