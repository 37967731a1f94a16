package coterie.cli;

import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;

/**
 * What a gzip file holds: all of its members, one after the other (RFC 1952).
 *
 * <p>Many files have more than one: those that were joined by {@code cat}, or packed by {@code
 * pigz} or {@code bgzip}. The JDK's own stream takes a member for the last one where no more bytes
 * have arrived yet, and where the next member is damaged or cut short.
 */
final class PackedFile extends InputStream {

    private static final int BUFFER_BYTES = 1 << 16;

    private static final int FIRST_BYTE = 0x1f;
    private static final int SECOND_BYTE = 0x8b;
    private static final int DEFLATED = 8;

    /** Time, flags of the packer, and system: of no use here. */
    private static final int BYTES_PASSED_OVER = 6;

    private static final int HAS_CHECKSUM = 1 << 1;
    private static final int HAS_EXTRA = 1 << 2;
    private static final int HAS_NAME = 1 << 3;
    private static final int HAS_COMMENT = 1 << 4;

    private final InputStream in;
    private final byte[] packed = new byte[BUFFER_BYTES];
    private final Inflater inflater = new Inflater(true);
    private final CRC32 checksum = new CRC32();
    private int from;
    private int to;
    private long member;
    private boolean isWithin;

    PackedFile(InputStream in) {
        this.in = in;
    }

    /** Whether a file that begins so is one. */
    static boolean begins(byte... start) {
        return start.length > 1 && start[0] == FIRST_BYTE && start[1] == (byte) SECOND_BYTE;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    /**
     * @throws CharConversionException where the file is damaged, or ends within a member
     */
    @Override
    public int read(byte[] bytes, int start, int length) throws IOException {
        int count = 0;
        while (count == 0 && length > 0) {
            if (!isWithin && !begin()) {
                return -1;
            }
            count = inflate(bytes, start, length);
            if (inflater.finished()) {
                end();
            }
        }
        return count;
    }

    private int inflate(byte[] bytes, int start, int length) throws IOException {
        if (inflater.needsInput()) {
            if (from == to && !fill()) {
                throw cutShort();
            }
            inflater.setInput(packed, from, to - from);
            from = to;
        }
        try {
            int count = inflater.inflate(bytes, start, length);
            checksum.update(bytes, start, count);
            return count;
        } catch (DataFormatException e) {
            throw damaged(String.valueOf(e.getMessage()));
        }
    }

    /** Passes over the head of the next member. Returns false behind the last one. */
    private boolean begin() throws IOException {
        int first = next();
        if (member > 0) {
            // Tapes and block devices pad a file with zeros.
            while (first == 0) {
                first = next();
            }
        }
        if (first < 0) {
            return false;
        }
        member++;
        if (first != FIRST_BYTE || need() != SECOND_BYTE || need() != DEFLATED) {
            throw damaged("it has no gzip header");
        }
        int flags = need();
        skip(BYTES_PASSED_OVER);
        if ((flags & HAS_EXTRA) != 0) {
            skip(need() | (need() << 8));
        }
        if ((flags & HAS_NAME) != 0) {
            skipText();
        }
        if ((flags & HAS_COMMENT) != 0) {
            skipText();
        }
        if ((flags & HAS_CHECKSUM) != 0) {
            skip(2);
        }
        inflater.reset();
        checksum.reset();
        isWithin = true;
        return true;
    }

    /** Compares what was unpacked with what stands behind it. */
    private void end() throws IOException {
        from -= inflater.getRemaining();
        if (number() != checksum.getValue()) {
            throw damaged("its checksum is wrong");
        }
        if (number() != (inflater.getBytesWritten() & 0xffffffffL)) {
            throw damaged("its length is wrong");
        }
        isWithin = false;
    }

    private long number() throws IOException {
        return need() | (need() << 8) | (need() << 16) | ((long) need() << 24);
    }

    private void skip(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            need();
        }
    }

    private void skipText() throws IOException {
        int next = need();
        while (next != 0) {
            next = need();
        }
    }

    private int need() throws IOException {
        int next = next();
        if (next < 0) {
            throw cutShort();
        }
        return next;
    }

    private int next() throws IOException {
        return from < to || fill() ? packed[from++] & 0xff : -1;
    }

    private boolean fill() throws IOException {
        from = 0;
        to = Math.max(0, in.read(packed));
        return to > 0;
    }

    private CharConversionException cutShort() {
        return new CharConversionException(
                "the gzip file ends inside its member " + member + "; the file may be truncated");
    }

    private CharConversionException damaged(String why) {
        return new CharConversionException(
                "the gzip file is corrupt in its member " + member + ": " + why);
    }

    @Override
    public void close() throws IOException {
        inflater.end();
        in.close();
    }
}
