package coterie.storage.lmdb.page;

import coterie.storage.core.tables.CorruptShardException;
import java.io.EOFException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Brings parts of an LMDB file into memory with system calls, for which an unreadable sector is an
 * error. For an access to the map, it is a signal that ends the process. Thread-safe.
 */
public final class DataFile implements AutoCloseable {

    private static final int READ_BYTES = 64 << 10;

    /**
     * The file is not read through a channel, because interrupting one reader would close a channel
     * for all readers.
     */
    private final RandomAccessFile file;

    /**
     * The first read error, which all later reads rethrow without trying again. A failing disk may
     * take many seconds to report each error.
     */
    private volatile @Nullable CorruptShardException failure;

    public DataFile(Path path) throws IOException {
        this.file = new RandomAccessFile(path.toFile(), "r");
    }

    /** Loads the part of the map that is at this address, and at this offset of the file. */
    void load(long address, long offset, int bytes) {
        if (failure != null || !MappedMemory.tryLoad(address, bytes)) {
            for (int done = 0; done < bytes; done += READ_BYTES) {
                var _ = read(offset + done, Math.min(READ_BYTES, bytes - done));
            }
        }
    }

    public synchronized ByteBuffer read(long offset, int length) {
        CorruptShardException error = failure;
        if (error == null) {
            try {
                byte[] bytes = new byte[length];
                file.seek(offset);
                file.readFully(bytes);
                return ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder());
            } catch (EOFException _) {
                throw new CorruptShardException("it is truncated");
            } catch (IOException e) {
                error = unreadable(offset, e);
                failure = error;
            }
        }
        throw error;
    }

    static CorruptShardException unreadable(long offset, IOException cause) {
        return new CorruptShardException(
                "it cannot be read at byte " + offset + ": " + cause.getMessage(), cause);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
