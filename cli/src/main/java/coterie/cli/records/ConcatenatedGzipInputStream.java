package coterie.cli.records;

import java.io.BufferedInputStream;
import java.io.CharConversionException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import org.apache.commons.compress.compressors.gzip.GzipCompressorInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Decompresses a gzip file that consists of one or more concatenated streams, which RFC 1952 calls
 * members. Reports truncation and corruption as a {@link CharConversionException} with the member's
 * number.
 *
 * <p>Files from {@code cat}, {@code pigz} or {@code bgzip} have several members. The JDK's stream
 * stops silently if the next member has not arrived yet, or is corrupt or truncated. Commons
 * Compress rejects padding between members, so this class passes it one member at a time.
 */
public final class ConcatenatedGzipInputStream extends InputStream {

    private static final int FIRST_BYTE = 0x1f;

    private final BufferedInputStream in;
    private @Nullable GzipCompressorInputStream member;
    private long memberNumber;
    private boolean isTruncated;

    public ConcatenatedGzipInputStream(BufferedInputStream in) {
        this.in = in;
    }

    @Override
    public int read() throws IOException {
        byte[] buffer = new byte[1];
        return read(buffer, 0, 1) < 0 ? -1 : buffer[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int start, int length) throws IOException {
        while (!isTruncated) {
            if (member == null) {
                member = nextMember();
            }
            if (member == null) {
                return -1;
            }
            int count = inflate(member, bytes, start, length);
            if (count > 0 || length == 0) {
                return count;
            }
            member = null;
        }
        throw truncated();
    }

    private @Nullable GzipCompressorInputStream nextMember() throws IOException {
        // Tapes and block devices pad a file with zeros.
        while (peek() == 0) {
            in.skipNBytes(1);
        }
        int first = peek();
        memberNumber++;
        try {
            return first < 0 ? null : new GzipCompressorInputStream(in);
        } catch (IOException _) {
            throw first == FIRST_BYTE && peek() < 0
                    ? truncated()
                    : corrupt("it has no gzip header");
        }
    }

    private int inflate(GzipCompressorInputStream gzip, byte[] bytes, int start, int length)
            throws IOException {
        long before = gzip.getBytesRead();
        try {
            return gzip.read(bytes, start, length);
        } catch (EOFException _) {
            // The records before the truncation are still imported; the next read fails.
            isTruncated = true;
            return (int) (gzip.getBytesRead() - before);
        } catch (IOException e) {
            // Only the exception's message distinguishes corruption from an I/O error.
            String message = String.valueOf(e.getMessage());
            if (!message.contains("data is corrupt")) {
                throw e;
            }
            String trailer =
                    message.contains("CRC32") ? "its checksum is wrong" : "its length is wrong";
            throw corrupt(e.getCause() == null ? trailer : e.getCause().getMessage());
        }
    }

    private int peek() throws IOException {
        in.mark(1);
        int next = in.read();
        in.reset();
        return next;
    }

    private CharConversionException truncated() {
        return new CharConversionException(
                "the gzip file ends inside its member "
                        + memberNumber
                        + "; the file may be truncated");
    }

    private CharConversionException corrupt(@Nullable String reason) {
        return new CharConversionException(
                "the gzip file is corrupt in its member " + memberNumber + ": " + reason);
    }
}
