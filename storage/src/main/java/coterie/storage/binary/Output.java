package coterie.storage.binary;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A binary writer over a growing array. It is big-endian, so that unsigned numbers sort in the same
 * order as their bytes.
 */
public final class Output {

    private static final VarHandle LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle INT =
            MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    private static final int DEFAULT_CAPACITY = 96;

    /**
     * From this size on, the array grows by a quarter, because doubling would waste too much of a
     * small heap.
     */
    private static final int LARGE_BYTES = 256 << 10;

    /**
     * The extra capacity after a large field, so that the few small fields that follow it do not
     * cause another copy of the array.
     */
    private static final int SPARE_BYTES = 16 << 10;

    private static final int MAX_VARINT_BYTES = 10;

    private byte[] array;
    private int size;

    public Output() {
        this(DEFAULT_CAPACITY);
    }

    /**
     * @param capacityBytes the initial capacity
     */
    public Output(int capacityBytes) {
        array = new byte[capacityBytes];
    }

    /**
     * Makes room for this many more bytes. Before a large write, that avoids growing step by step.
     */
    public void ensureCapacity(int bytes) {
        if (array.length - size < bytes) {
            array =
                    Arrays.copyOf(
                            array,
                            Math.max(
                                    Math.addExact(size, bytes)
                                            + (bytes >= LARGE_BYTES ? SPARE_BYTES : 0),
                                    Math.clamp(
                                            array.length
                                                    + (long) array.length
                                                            / (array.length >= LARGE_BYTES ? 4 : 1),
                                            DEFAULT_CAPACITY,
                                            1 << 30)));
        }
    }

    /** Writes a number from 0 to 255, and rejects any other. */
    public void u8(int value) {
        requireUnsigned(value, Byte.SIZE);
        ensureCapacity(1);
        array[size++] = (byte) value;
    }

    /** Writes a number from 0 to 65,535, and rejects any other. */
    public void u16(int value) {
        requireUnsigned(value, Short.SIZE);
        ensureCapacity(2);
        array[size++] = (byte) (value >>> 8);
        array[size++] = (byte) value;
    }

    private static void requireUnsigned(int value, int bits) {
        if (value >>> bits != 0) {
            throw new IllegalArgumentException(value + " does not fit in a u" + bits);
        }
    }

    /** Writes 32 bits. */
    public void u32(int value) {
        ensureCapacity(Integer.BYTES);
        INT.set(array, size, value);
        size += Integer.BYTES;
    }

    /** Writes 64 bits. */
    public void u64(long value) {
        ensureCapacity(Long.BYTES);
        LONG.set(array, size, value);
        size += Long.BYTES;
    }

    /** Writes an unsigned LEB128 number: 7 bits per byte, least significant first. */
    public void varint(long value) {
        ensureCapacity(MAX_VARINT_BYTES);
        long remainingBits = value;
        while ((remainingBits & ~0x7FL) != 0) {
            array[size++] = (byte) (remainingBits | 0x80);
            remainingBits >>>= 7;
        }
        array[size++] = (byte) remainingBits;
    }

    /** Writes the bytes without a length prefix. */
    public void bytes(byte[] bytes) {
        ensureCapacity(bytes.length);
        System.arraycopy(bytes, 0, array, size, bytes.length);
        size += bytes.length;
    }

    public void zeros(int count) {
        ensureCapacity(count);
        Arrays.fill(array, size, size + count, (byte) 0);
        size += count;
    }

    /** Writes a length-prefixed UTF-8 string. */
    public void text(String text) {
        if (isAscii(text)) {
            varint(text.length());
            ascii(text);
        } else {
            byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
            varint(utf8.length);
            bytes(utf8);
        }
    }

    private static boolean isAscii(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) > Byte.MAX_VALUE) {
                return false;
            }
        }
        return true;
    }

    /** Writes a string of ASCII characters without a length prefix. */
    public void ascii(String text) {
        ensureCapacity(text.length());
        for (int i = 0; i < text.length(); i++) {
            array[size + i] = (byte) text.charAt(i);
        }
        size += text.length();
    }

    /** Overwrites 32 bits that were written before. */
    public void setU32(int offset, int value) {
        if (offset < 0 || offset > size - Integer.BYTES) {
            throw new IndexOutOfBoundsException(offset);
        }
        INT.set(array, offset, value);
    }

    /** Returns the number of bytes written. */
    public int size() {
        return size;
    }

    /**
     * Returns the internal array, whose first {@link #size} bytes are the output. It is valid until
     * the next write.
     */
    public byte[] array() {
        return array;
    }

    /** A copy of the bytes written. */
    public byte[] toBytes() {
        return Arrays.copyOf(array, size);
    }

    /** Discards the output, and keeps the array for reuse. */
    public void clear() {
        size = 0;
    }
}
