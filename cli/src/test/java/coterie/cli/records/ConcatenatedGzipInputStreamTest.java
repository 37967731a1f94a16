package coterie.cli.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;
import org.apache.commons.io.input.BrokenInputStream;
import org.junit.jupiter.api.Test;

/**
 * Tests gzip files with several concatenated streams ("members" in RFC 1952), as cat, pigz and
 * bgzip produce them.
 */
class ConcatenatedGzipInputStreamTest {

    private static final String FIRST = "{\"id\":1}\n{\"id\":2}\n";
    private static final String SECOND = "{\"id\":3}\n";

    /** Reads from a stream whose {@code available()} is always 0, like a slow pipe. */
    private static List<String> records(byte[] file) throws IOException {
        ByteArrayInputStream pipe =
                new ByteArrayInputStream(file) {
                    @Override
                    public synchronized int available() {
                        return 0;
                    }
                };
        RecordReader records = RecordReader.ofJson(new LookaheadReader(pipe));
        List<String> texts = new ArrayList<>();
        for (RecordReader.InputRecord record = records.next();
                record != null;
                record = records.next()) {
            texts.add(new String(record.json(), StandardCharsets.UTF_8));
        }
        return texts;
    }

    private static byte[] gzip(String text) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(bytes)) {
            gzip.write(text.getBytes(StandardCharsets.UTF_8));
        }
        return bytes.toByteArray();
    }

    /**
     * Includes every optional header field, such as the extra field in which bgzip stores the
     * length.
     */
    private static byte[] gzipWithAllHeaderFields(String text) {
        byte[] plain = text.getBytes(StandardCharsets.UTF_8);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.writeBytes(new byte[] {0x1f, (byte) 0x8b, 8, 0x1f, 1, 2, 3, 4, 0, 19});
        bytes.writeBytes(new byte[] {6, 0, 'B', 'C', 2, 0, 7, 7});
        bytes.writeBytes("a name\0a comment\0??".getBytes(StandardCharsets.US_ASCII));
        Deflater deflater = new Deflater(9, true);
        deflater.setInput(plain);
        deflater.finish();
        byte[] deflated = new byte[1_000];
        bytes.write(deflated, 0, deflater.deflate(deflated));
        deflater.end();
        CRC32 checksum = new CRC32();
        checksum.update(plain);
        for (long number : new long[] {checksum.getValue(), plain.length}) {
            for (int shift = 0; shift < 32; shift += 8) {
                bytes.write((int) (number >> shift));
            }
        }
        return bytes.toByteArray();
    }

    private static byte[] concat(byte[]... parts) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            bytes.writeBytes(part);
        }
        return bytes.toByteArray();
    }

    @Test
    void allMembersAreReadAndPaddingIsSkipped() throws IOException {
        byte[] padding = new byte[512];
        assertThat(
                        records(
                                concat(
                                        gzip(FIRST),
                                        gzip(""),
                                        gzipWithAllHeaderFields(SECOND),
                                        gzip("{\"id\":4}"),
                                        gzip(""),
                                        padding)))
                .containsExactly("{\"id\":1}", "{\"id\":2}", "{\"id\":3}", "{\"id\":4}");
    }

    @Test
    void truncationAnywhereInsideMemberIsRejected() throws IOException {
        byte[] first = gzip(FIRST);
        byte[] complete = concat(first, gzip(SECOND));
        for (int length = 3; length < complete.length; length++) {
            byte[] truncated = Arrays.copyOf(complete, length);
            if (length == first.length) {
                assertThat(records(truncated)).hasSize(2);
            } else {
                assertThatThrownBy(() -> records(truncated))
                        .as("the first %s bytes", length)
                        .isInstanceOf(CharConversionException.class)
                        // The first byte of a header does not tell a member from other data.
                        .hasMessageContaining(
                                length == first.length + 1 ? "is corrupt" : "may be truncated");
            }
        }
    }

    @Test
    void trailingGarbageAndCorruptTrailerAreRejected() throws IOException {
        byte[] first = gzip(FIRST);
        byte[] plainText = "{\"id\":9}\n".getBytes(StandardCharsets.UTF_8);
        assertThatThrownBy(() -> records(concat(first, plainText)))
                .hasMessage(
                        "line 3, column 1: the gzip file is corrupt: Unexpected data after a valid .gz stream.");
        byte[] corrupt = first.clone();
        corrupt[first.length - 5] ^= 1;
        assertThatThrownBy(() -> records(concat(first, corrupt)))
                .hasMessageStartingWith("line 3, column 1: the gzip file is corrupt")
                .hasMessageContaining("CRC32");
        assertThatThrownBy(() -> records(Arrays.copyOf(first, first.length - 8)))
                .hasMessageStartingWith("line 3, column 1: the gzip file ends inside");
    }

    @Test
    void readErrorIsNotReportedAsCorruption() throws IOException {
        IOException failure = new IOException("Input/output error");
        InputStream start = new ByteArrayInputStream(gzip(FIRST), 0, 5);
        InputStream file = new SequenceInputStream(start, new BrokenInputStream(() -> failure));

        assertThatThrownBy(() -> new LookaheadReader(file)).isSameAs(failure);
    }
}
