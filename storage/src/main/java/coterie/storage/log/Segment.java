package coterie.storage.log;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A segment of the commit log. Its length is fixed, and all its bytes are written when it is
 * created.
 */
public interface Segment extends AutoCloseable {

    /**
     * Where entries begin: what the kernel writes at once, so that no sync touches what an earlier
     * one made durable.
     */
    int PAGE_BYTES = 4096;

    /** Which one it is among those of its log. */
    int index();

    /** How long it is: whole pages. */
    long sizeBytes();

    /** Writes the first bytes of an array at this place, and syncs them. */
    void write(byte[] entry, int length, long offset) throws IOException;

    /** Makes durable what an earlier process has written and not synced. */
    void sync() throws IOException;

    /** Reads so many bytes from this place on. */
    ByteBuffer read(long offset, int length) throws IOException;

    /** Gives its space back to the disk. */
    void delete() throws IOException;

    @Override
    void close() throws IOException;
}
