package coterie.storage.binary;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * A binary reader for what {@link Output} writes, over an array or mapped memory. It checks every
 * length against the remaining bytes before it allocates.
 */
public final class Input {

    private final ByteBuffer buffer;
    private final int end;
    private int position;

    public Input(byte[] bytes, int offset, int length) {
        this(ByteBuffer.wrap(bytes, offset, length));
    }

    public Input(byte[] bytes) {
        this(bytes, 0, bytes.length);
    }

    /** Reads the remaining bytes of a big-endian buffer, without changing the buffer's position. */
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
                            + " bytes are required, but only "
                            + (end - position)
                            + " remain");
        }
        int from = position;
        position += bytes;
        return from;
    }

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
     * Reads an unsigned number written by {@link Output#varint}. Only the shortest encoding is
     * accepted.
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
        throw new MalformedException("varint is not in its shortest form, or exceeds 64 bits");
    }

    /**
     * Reads the number of elements that follow.
     *
     * @param minBytesEach the minimum size of an element, used to reject an impossible count before
     *     anything is allocated
     */
    public int count(int minBytesEach) throws MalformedException {
        long count = varint();
        if (count < 0 || count > remaining() / minBytesEach) {
            throw new MalformedException(
                    Long.toUnsignedString(count)
                            + " elements cannot fit in the remaining "
                            + remaining()
                            + " bytes");
        }
        return (int) count;
    }

    public byte[] bytes(int length) throws MalformedException {
        byte[] bytes = new byte[length < 0 || length > remaining() ? 0 : length];
        buffer.get(advance(length), bytes);
        return bytes;
    }

    /** Returns a view of the next bytes, which is valid as long as the underlying buffer is. */
    public ByteBuffer slice(int length) throws MalformedException {
        return buffer.slice(advance(length), length);
    }

    /** Reads a string written by {@link Output#text}. */
    public String text() throws MalformedException {
        int length = count(1);
        return length == 0 ? "" : RecentStrings.decode(buffer, advance(length), length);
    }

    /** Skips bytes. A negative length, which corrupt input can produce, is rejected. */
    public void skip(int length) throws MalformedException {
        advance(length);
    }
}
