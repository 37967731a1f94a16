package coterie.http.protocol;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/**
 * Prevents a stack overflow in {@link GZIPInputStream}. A gzip stream is a sequence of members (RFC
 * 1952), and {@code read} calls itself recursively for each empty one.
 */
public final class BoundedGzipStream extends GZIPInputStream {
    private static final int MAX_DEPTH = 16;

    private int depth;

    public BoundedGzipStream(byte[] compressed) throws IOException {
        super(new ByteArrayInputStream(compressed));
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
        if (++depth > MAX_DEPTH) {
            throw new ZipException(MAX_DEPTH + " consecutive members have no more data");
        }
        int count = super.read(buffer, offset, length);
        depth--;
        return count;
    }
}
