package coterie.replication.transport;

import coterie.storage.binary.MalformedException;
import io.vertx.core.buffer.Buffer;

/**
 * Splits a socket's byte stream into frames, each a four-byte big-endian length and that many
 * bytes.
 *
 * <p>It buffers only the bytes received, so a false length costs no memory. A length above the
 * limit is rejected immediately.
 */
final class FrameReader {

    /** The size of the length prefix. */
    static final int HEADER_BYTES = Integer.BYTES;

    /** The longest frame from a peer that has not passed the handshake yet. */
    static final int HANDSHAKE_LIMIT_BYTES = 4 << 10;

    /** A buffer larger than this is released once it is empty. It holds several socket reads. */
    private static final int MAX_RETAINED_BYTES = 256 << 10;

    /** Receives the frames. */
    interface FrameHandler {

        /**
         * Receives one frame.
         *
         * @param bytes contains the frame; valid only until the call returns
         * @param length at least 1
         * @return true to continue reading, or false if the connection is finished
         */
        boolean onFrame(byte[] bytes, int offset, int length) throws MalformedException;
    }

    private int limitBytes = HANDSHAKE_LIMIT_BYTES;
    private byte[] buffer = new byte[HANDSHAKE_LIMIT_BYTES];
    private int start;
    private int end;

    /** Sets the maximum length of subsequent frames. */
    void setLimit(int bytes) {
        limitBytes = bytes;
    }

    /**
     * Buffers a chunk, and passes each complete frame to the handler.
     *
     * @throws MalformedException if a frame is empty or too long, or the handler rejects it; the
     *     reader is then unusable
     */
    void read(Buffer chunk, FrameHandler handler) throws MalformedException {
        append(chunk);
        while (end - start >= HEADER_BYTES) {
            int length = lengthAt(start);
            if (length < 1 || length > limitBytes) {
                throw new MalformedException(
                        "a frame of "
                                + Integer.toUnsignedLong(length)
                                + " bytes; 1 to "
                                + limitBytes
                                + " are allowed");
            }
            if (end - start - HEADER_BYTES < length) {
                return;
            }
            int offset = start + HEADER_BYTES;
            start = offset + length;
            if (!handler.onFrame(buffer, offset, length)) {
                return;
            }
        }
        if (start == end) {
            start = 0;
            end = 0;
            if (buffer.length > MAX_RETAINED_BYTES) {
                buffer = new byte[HANDSHAKE_LIMIT_BYTES];
            }
        }
    }

    int bufferCapacity() {
        return buffer.length;
    }

    private void append(Buffer chunk) {
        int length = chunk.length();
        if (buffer.length - end < length) {
            int unreadBytes = end - start;
            byte[] target =
                    unreadBytes + length <= buffer.length
                            ? buffer
                            : new byte
                                    [Math.max(
                                            unreadBytes + length,
                                            Math.min(
                                                    2 * buffer.length, limitBytes + HEADER_BYTES))];
            System.arraycopy(buffer, start, target, 0, unreadBytes);
            buffer = target;
            start = 0;
            end = unreadBytes;
        }
        chunk.getBytes(buffer, end);
        end += length;
    }

    /** Writes a frame's length prefix. */
    static void putLength(byte[] bytes, int offset, int length) {
        bytes[offset] = (byte) (length >>> 24);
        bytes[offset + 1] = (byte) (length >>> 16);
        bytes[offset + 2] = (byte) (length >>> 8);
        bytes[offset + 3] = (byte) length;
    }

    private int lengthAt(int offset) {
        return (buffer[offset] << 24)
                | ((buffer[offset + 1] & 0xFF) << 16)
                | ((buffer[offset + 2] & 0xFF) << 8)
                | (buffer[offset + 3] & 0xFF);
    }
}
