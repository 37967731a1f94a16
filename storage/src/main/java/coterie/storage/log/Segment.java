package coterie.storage.log;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A segment of the commit log. Its length is fixed, and all its bytes are written when it is
 * created.
 */
public interface Segment extends AutoCloseable {

    /**
     * Entries are aligned to the kernel's page size, so that a sync never rewrites a page that an
     * earlier sync made durable.
     */
    int PAGE_BYTES = 4096;

    /** Identifies the segment within its log. */
    int index();

    /** The segment's length, a multiple of {@link #PAGE_BYTES}. */
    long sizeBytes();

    /** Writes the first {@code length} bytes of the array at the offset, and syncs them. */
    void write(byte[] entry, int length, long offset) throws IOException;

    /** Syncs data that an earlier process wrote but did not sync. */
    void sync() throws IOException;

    ByteBuffer read(long offset, int length) throws IOException;

    void delete() throws IOException;

    @Override
    void close() throws IOException;
}
