package coterie.cli.records;

import coterie.cli.api.ProblemException;
import coterie.text.Encodings;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import org.apache.commons.compress.compressors.gzip.GzipCompressorInputStream;
import org.jspecify.annotations.Nullable;
import org.mozilla.universalchardet.UniversalDetector;

/**
 * Reads a text file as UTF-8, with look-ahead. The file may be UTF-8 or UTF-16, may have a byte
 * order mark, and may be compressed with gzip.
 *
 * <p>Bytes stay buffered until they are consumed, and can be read repeatedly. A parser can
 * therefore find the end of a record, and then consume exactly the text that it has checked.
 */
public final class LookaheadReader {

    /** Limits a record to a tenth of the heap, because importing it creates several copies. */
    private static final int HEAP_DIVISOR = 10;

    /** Larger than the exported record of any key, and below the maximum array size. */
    private static final int MAX_RECORD_BYTES = 1_000 << 20;

    /** The length of a byte order mark (BOM) in UTF-8. */
    static final int BOM_BYTES = 3;

    private static final int CHUNK_BYTES = 1 << 16;
    private static final int FIRST_PEEK_BYTES = 512;

    /** Descriptions of unsupported file formats, by their first four bytes in hex. */
    private static final Map<String, String> BINARY_FORMATS =
            Map.of(
                    "504b0304", "a ZIP archive or a workbook",
                    "28b52ffd", "compressed with zstd",
                    "fd377a58", "compressed with xz",
                    "425a6839", "compressed with bzip2");

    private final InputStream in;
    private final CharsetDecoder decoder;
    private final ByteBuffer raw = ByteBuffer.allocate(CHUNK_BYTES).flip();
    private final CharBuffer chars = CharBuffer.allocate(CHUNK_BYTES);
    private final long maxBytes;
    private byte[] buffer = new byte[CHUNK_BYTES];
    private int bufferStart;
    private int bufferEnd;
    private boolean isAtEnd;
    private boolean hasNul;
    private byte lastConsumed;
    private TextPosition position = new TextPosition(1, 1);

    /** A position in the file. Lines and columns start at 1, and columns count characters. */
    public record TextPosition(long line, long column) {
        @Override
        public String toString() {
            return "line " + line + ", column " + column;
        }
    }

    /**
     * @throws CharConversionException if the file is not text
     */
    public LookaheadReader(InputStream file) throws IOException {
        this(file, Math.min(Runtime.getRuntime().maxMemory() / HEAP_DIVISOR, MAX_RECORD_BYTES));
    }

    /**
     * @param maxBytes the maximum size of a record
     */
    LookaheadReader(InputStream file, long maxBytes) throws IOException {
        this.maxBytes = maxBytes;
        BufferedInputStream plain = new BufferedInputStream(file, CHUNK_BYTES);
        byte[] signature = peekSignature(plain);
        if (GzipCompressorInputStream.matches(signature, signature.length)) {
            plain = new BufferedInputStream(new ConcatenatedGzipInputStream(plain), CHUNK_BYTES);
            signature = peekSignature(plain);
        }
        String binaryFormat = BINARY_FORMATS.get(HexFormat.of().formatHex(signature));
        if (binaryFormat != null) {
            throw new CharConversionException("the file is not text; it is " + binaryFormat);
        }
        this.in = plain;
        this.decoder =
                Encodings.detect(signature, StandardCharsets.UTF_8)
                        .newDecoder()
                        .onMalformedInput(CodingErrorAction.REPORT)
                        .onUnmappableCharacter(CodingErrorAction.REPORT);
        if (hasBom(0)) {
            bufferStart = BOM_BYTES;
        }
    }

    private static byte[] peekSignature(InputStream in) throws IOException {
        in.mark(4);
        byte[] signature = in.readNBytes(4);
        in.reset();
        return signature;
    }

    /** Returns the position of the next byte. */
    public TextPosition position() {
        return position;
    }

    /** Returns the position of the byte at a look-ahead offset. */
    TextPosition position(int offset) {
        long line = position.line();
        long column = position.column();
        int end = Math.min(bufferEnd, bufferStart + offset);
        byte previous = lastConsumed;
        for (int i = bufferStart; i < end; i++) {
            byte next = buffer[i];
            if (next == '\r' || (next == '\n' && previous != '\r')) {
                line++;
                column = 1;
            } else if (next != '\n' && (next & 0xc0) != 0x80) {
                column++;
            }
            previous = next;
        }
        return new TextPosition(line, column);
    }

    /**
     * Returns the byte at a look-ahead offset, or -1 past the end.
     *
     * @throws CharConversionException if the text is not valid in its encoding
     * @throws ProblemException if the look-ahead exceeds the maximum record size
     */
    int peek(int offset) throws IOException {
        while (bufferStart + offset >= bufferEnd) {
            if (!fill()) {
                return -1;
            }
        }
        return buffer[bufferStart + offset] & 0xff;
    }

    /** Concatenated files can have a byte order mark in the middle. */
    boolean hasBom(int offset) throws IOException {
        return peek(offset) == 0xef && peek(offset + 1) == 0xbb && peek(offset + 2) == 0xbf;
    }

    /** Consumes bytes that have already been peeked. */
    void skip(int length) {
        if (length > 0) {
            position = position(length);
            bufferStart += length;
            lastConsumed = buffer[bufferStart - 1];
        }
    }

    /**
     * Consumes the rest of the line, of any length, and its line break. Returns the line's number.
     */
    long skipLine() throws IOException {
        long line = position.line();
        while (position.line() == line && peek(0) >= 0) {
            int length = 1;
            while (bufferStart + length < bufferEnd
                    && buffer[bufferStart + length - 1] != '\n'
                    && buffer[bufferStart + length - 1] != '\r') {
                length++;
            }
            skip(length);
        }
        if (lastConsumed == '\r' && peek(0) == '\n') {
            skip(1);
        }
        return line;
    }

    /** Returns the already peeked text between two look-ahead offsets. */
    String text(int start, int end) {
        return new String(buffer, bufferStart + start, end - start, StandardCharsets.UTF_8);
    }

    /** Consumes and returns bytes that have already been peeked. */
    byte[] take(int length) {
        byte[] bytes = Arrays.copyOfRange(buffer, bufferStart, bufferStart + length);
        skip(length);
        if (buffer.length > 16 * CHUNK_BYTES) {
            // Shrink the buffer, so that one long record does not occupy memory permanently.
            buffer =
                    Arrays.copyOfRange(
                            buffer, bufferStart, Math.max(bufferEnd, bufferStart + CHUNK_BYTES));
            bufferEnd -= bufferStart;
            bufferStart = 0;
        }
        return bytes;
    }

    /**
     * Returns a stream that reads ahead without consuming. It is valid until bytes are consumed.
     */
    public InputStream peekStream() {
        return new InputStream() {
            private int offset;

            @Override
            public int read() throws IOException {
                int next = peek(offset);
                offset += next < 0 ? 0 : 1;
                return next;
            }

            @Override
            public int read(byte[] bytes, int start, int length) throws IOException {
                if (length == 0 || peek(offset) < 0) {
                    return length == 0 ? 0 : -1;
                }
                // Most records are short, and each has a parser that fills its whole buffer.
                int wanted = Math.min(length, Math.max(FIRST_PEEK_BYTES, offset));
                int count = Math.min(wanted, bufferEnd - bufferStart - offset);
                System.arraycopy(buffer, bufferStart + offset, bytes, start, count);
                offset += count;
                return count;
            }
        };
    }

    /**
     * Buffers more text. Returns false at the end of the file.
     *
     * @throws ProblemException if the buffered text exceeds the maximum record size; it stays
     *     buffered
     */
    private boolean fill() throws IOException {
        if (bufferEnd - bufferStart > maxBytes) {
            throw new ProblemException(
                    "bad-line: line "
                            + position.line()
                            + " begins a record of more than "
                            + maxBytes
                            + " bytes, which does not fit in memory; allow more with a heap"
                            + " ten times its size, such as COTERIE_JAVA_OPTS=-Xmx10g");
        }
        while (true) {
            chars.clear();
            CoderResult result =
                    hasNul ? CoderResult.UNDERFLOW : decoder.decode(raw, chars, isAtEnd);
            if (append(chars.flip())) {
                return true;
            }
            if (hasNul || result.isError()) {
                throw notText(result);
            }
            if (isAtEnd) {
                return false;
            }
            read();
        }
    }

    private void read() throws IOException {
        raw.compact();
        int count;
        try {
            count = in.read(raw.array(), raw.position(), raw.remaining());
        } catch (CharConversionException e) {
            throw new CharConversionException(
                    position(bufferEnd - bufferStart) + ": " + e.getMessage());
        }
        isAtEnd = count < 0;
        raw.position(raw.position() + Math.max(0, count)).flip();
    }

    private boolean append(CharBuffer text) throws IOException {
        String decoded = text.toString();
        int nul = decoded.indexOf(0);
        hasNul |= nul >= 0;
        byte[] bytes =
                (nul < 0 ? decoded : decoded.substring(0, nul)).getBytes(StandardCharsets.UTF_8);
        int length = bytes.length;
        if (bufferEnd + length > buffer.length) {
            int bufferedBytes = bufferEnd - bufferStart;
            byte[] target =
                    bufferedBytes + length > buffer.length / 2
                            ? new byte[grownCapacity(bufferedBytes + length)]
                            : buffer;
            System.arraycopy(buffer, bufferStart, target, 0, bufferedBytes);
            buffer = target;
            bufferStart = 0;
            bufferEnd = bufferedBytes;
        }
        System.arraycopy(bytes, 0, buffer, bufferEnd, length);
        bufferEnd += length;
        return length > 0;
    }

    /** Doubles the required size, but stays close to the maximum record size. */
    private int grownCapacity(int neededBytes) {
        long preferred = Math.min(2L * neededBytes, maxBytes + 4L * CHUNK_BYTES);
        return (int) Math.max(neededBytes, preferred);
    }

    private CharConversionException notText(CoderResult result) throws IOException {
        TextPosition errorPosition = position(bufferEnd - bufferStart);
        if (hasNul) {
            return new CharConversionException(
                    errorPosition + ": a NUL character; the file is corrupt or is not text");
        }
        byte[] invalidBytes = new byte[Math.min(result.length(), raw.remaining())];
        raw.get(raw.position(), invalidBytes);
        String guess = guessCharset();
        return new CharConversionException(
                errorPosition
                        + ": the bytes "
                        + HexFormat.ofDelimiter(" ").withUpperCase().formatHex(invalidBytes)
                        + " are not valid "
                        + decoder.charset()
                        + "; the file seems to be in "
                        + (guess == null ? "an unknown encoding" : guess)
                        + ", and must be saved as UTF-8 first");
    }

    private @Nullable String guessCharset() throws IOException {
        ByteArrayOutputStream sample = new ByteArrayOutputStream();
        sample.write(buffer, bufferStart, bufferEnd - bufferStart);
        sample.write(raw.array(), raw.position(), raw.remaining());
        sample.writeBytes(in.readNBytes(CHUNK_BYTES));
        UniversalDetector detector = new UniversalDetector();
        detector.handleData(sample.toByteArray());
        detector.dataEnd();
        return detector.getDetectedCharset();
    }
}
