package coterie.cli.records;

import java.io.BufferedInputStream;
import java.io.CharConversionException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import org.apache.commons.compress.compressors.gzip.GzipCompressorInputStream;
import org.apache.commons.io.input.TaggedInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Decompresses a gzip file of one or more members, as {@code cat}, {@code pigz} or {@code bgzip}
 * write them. Reports truncation and corruption as a {@link CharConversionException}, after the
 * data that precedes it. The JDK's stream would stop silently at a corrupt member header.
 */
public final class ConcatenatedGzipInputStream extends InputStream {

    private final TaggedInputStream in;
    private final GzipCompressorInputStream gzip;
    private long verifiedBytes;
    private @Nullable IOException failure;

    public ConcatenatedGzipInputStream(BufferedInputStream file) throws IOException {
        in = new TaggedInputStream(file);
        try {
            gzip =
                    GzipCompressorInputStream.builder()
                            .setInputStream(in)
                            .setDecompressConcatenated(true)
                            .setOnMemberEnd(this::endMember)
                            .get();
        } catch (IOException e) {
            throw explain(e);
        }
    }

    private void endMember(GzipCompressorInputStream member) throws IOException {
        verifiedBytes = member.getBytesRead();
        // Tapes and block devices pad a file with zeros.
        do {
            in.mark(1);
        } while (in.read() == 0);
        in.reset();
    }

    @Override
    public int read() throws IOException {
        byte[] buffer = new byte[1];
        return read(buffer, 0, 1) < 0 ? -1 : buffer[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int start, int length) throws IOException {
        if (failure == null) {
            long before = gzip.getBytesRead();
            try {
                return gzip.read(bytes, start, length);
            } catch (IOException e) {
                failure = e;
                long intactBytes = e instanceof EOFException ? gzip.getBytesRead() : verifiedBytes;
                if (intactBytes > before) {
                    return (int) (intactBytes - before);
                }
            }
        }
        throw explain(failure);
    }

    private IOException explain(IOException e) throws IOException {
        in.throwIfCauseOf(e);
        return new CharConversionException(
                e instanceof EOFException
                        ? "the gzip file ends inside a member; the file may be truncated"
                        : "the gzip file is corrupt: " + e.getMessage());
    }
}
