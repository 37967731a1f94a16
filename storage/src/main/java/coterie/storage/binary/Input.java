package coterie.storage.binary;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * A binary reader for what {@link Output} writes, over an array or mapped memory. It checks every
 * length against the remaining bytes before it allocates.
 */
public final class Input {

    private final ByteBuffer buffer;
    private final int end;
    private int position;

    /** Reads a part of an array. */
    public Input(byte[] bytes, int offset, int length) {
        this(ByteBuffer.wrap(bytes, offset, length));
    }

    /** Reads all of an array. */
    public Input(byte[] bytes) {
        this(bytes, 0, bytes.length);
    }

    /** Reads what remains of a big-endian buffer, whose position stays where it is. */
    public Input(ByteBuffer buffer) {
        if (buffer.order() != ByteOrder.BIG_ENDIAN) {
            throw new IllegalArgumentException("the buffer is not big-endian");
        }
        this.buffer = buffer;
        this.position = buffer.position();
        this.end = buffer.limit();
    }

    private int advance(int bytes) throws MalformedException {
        if (bytes < 0 || bytes > end - position) {
            throw new MalformedException(
                    Integer.toUnsignedLong(bytes)
                            + " bytes are wanted where "
                            + (end - position)
                            + " are left");
        }
        int from = position;
        position += bytes;
        return from;
    }

    /** How many bytes are left. */
    public int remaining() {
        return end - position;
    }

    /** Reads 8 bits, unsigned. */
    public int u8() throws MalformedException {
        return buffer.get(advance(1)) & 0xFF;
    }

    /** Reads 16 bits, unsigned. */
    public int u16() throws MalformedException {
        return buffer.getShort(advance(Short.BYTES)) & 0xFFFF;
    }

    /** Reads 32 bits. */
    public int u32() throws MalformedException {
        return buffer.getInt(advance(Integer.BYTES));
    }

    /** Reads 64 bits. */
    public long u64() throws MalformedException {
        return buffer.getLong(advance(Long.BYTES));
    }

    /**
     * Reads an unsigned number that was written as {@link Output#varint}; any but its shortest form
     * is rejected.
     */
    public long varint() throws MalformedException {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            int nextByte = u8();
            value |= (nextByte & 0x7FL) << shift;
            if (nextByte < 0x80) {
                boolean overlong = nextByte == 0 && shift > 0;
                boolean overflow = shift == 63 && nextByte > 1;
                if (overlong || overflow) {
                    break;
                }
                return value;
            }
        }
        throw new MalformedException(
                "a number of variable length is not in its shortest form, or has over 64 bits");
    }

    /**
     * Reads how many things follow.
     *
     * @param minBytesEach how many bytes each takes at least, so that a count which lies is found
     *     out before anything is allocated for it
     */
    public int count(int minBytesEach) throws MalformedException {
        long count = varint();
        if (count < 0 || count > remaining() / minBytesEach) {
            throw new MalformedException(
                    Long.toUnsignedString(count)
                            + " things are announced where "
                            + remaining()
                            + " bytes are left");
        }
        return (int) count;
    }

    /** Reads so many bytes. */
    public byte[] bytes(int length) throws MalformedException {
        byte[] bytes = new byte[length < 0 || length > remaining() ? 0 : length];
        buffer.get(advance(length), bytes);
        return bytes;
    }

    /** Reads so many bytes without a copy: they are good for as long as the input's are. */
    public ByteBuffer slice(int length) throws MalformedException {
        return buffer.slice(advance(length), length);
    }

    /** Reads a text as {@link Output#text} wrote it. */
    public String text() throws MalformedException {
        int length = count(1);
        return length == 0 ? "" : new String(bytes(length), StandardCharsets.UTF_8);
    }

    /**
     * Goes over so many bytes; fewer than none, as a length that lies may ask for, are rejected.
     */
    public void skip(int length) throws MalformedException {
        advance(length);
    }
}
