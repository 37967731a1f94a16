package coterie.cluster.transport;

import coterie.cluster.message.MessageCodec;
import coterie.storage.binary.MalformedException;
import coterie.storage.memory.HeapCost;
import coterie.storage.memory.Quota;
import io.vertx.core.buffer.Buffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Splits a socket's byte stream into frames, each a four-byte big-endian length and that many
 * bytes.
 *
 * <p>Without a reservation it buffers only the bytes received, so a false length costs no memory. A
 * length above the limit is rejected immediately.
 */
final class FrameReader {

    /** The size of the length prefix. */
    static final int HEADER_BYTES = Integer.BYTES;

    /** The longest frame from a peer that has not passed the handshake yet. */
    static final int HANDSHAKE_LIMIT_BYTES = 4 << 10;

    /** A buffer larger than this is released once it is empty. It holds several socket reads. */
    private static final int MAX_RETAINED_BYTES = 256 << 10;

    /**
     * A frame of this length needs a reservation. Shorter ones fit into the buffer that is
     * retained.
     */
    static final int MIN_RESERVED_BYTES = MAX_RETAINED_BYTES;

    /** The most that one read of the socket returns, which may extend beyond a frame. */
    private static final int MAX_CHUNK_BYTES = 64 << 10;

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

        /** Receives the beginning of a frame that is discarded, because memory is short. */
        default void onDiscarded(byte[] bytes, int offset, int length) throws MalformedException {}
    }

    /** Null on a connection that carries no large frames. */
    private @Nullable Quota memory;

    private long reservedBytes;
    private int bytesToDiscard;

    private int limitBytes = HANDSHAKE_LIMIT_BYTES;
    private byte[] buffer = new byte[HANDSHAKE_LIMIT_BYTES];
    private int start;
    private int end;

    /** Sets the maximum length of subsequent frames. */
    void setLimit(int bytes) {
        limitBytes = bytes;
    }

    /** Makes each large frame reserve its buffer and its decoded copy, before it is received. */
    void countAgainst(Quota quota) {
        memory = quota;
    }

    /** Ends the reservation for the current frame. */
    void release() {
        if (memory != null && reservedBytes > 0) {
            memory.release(reservedBytes);
            reservedBytes = 0;
        }
    }

    /**
     * Buffers a chunk, and passes each complete frame to the handler.
     *
     * @throws MalformedException if a frame is empty or too long, or the handler rejects it; the
     *     reader is then unusable
     */
    void read(Buffer chunk, FrameHandler handler) throws MalformedException {
        int discarded = Math.min(bytesToDiscard, chunk.length());
        bytesToDiscard -= discarded;
        append(discarded == 0 ? chunk : chunk.slice(discarded, chunk.length()));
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
            int receivedBytes = end - start - HEADER_BYTES;
            if (receivedBytes < length) {
                if (receivedBytes < MessageCodec.HEADER_BYTES || tryReserve(length)) {
                    return;
                }
                handler.onDiscarded(buffer, start + HEADER_BYTES, receivedBytes);
                bytesToDiscard = length - receivedBytes;
                start = end;
                break;
            }
            int offset = start + HEADER_BYTES;
            start = offset + length;
            boolean continues = handler.onFrame(buffer, offset, length);
            release();
            if (!continues) {
                return;
            }
            if (buffer.length > MAX_RETAINED_BYTES && end - start <= MAX_RETAINED_BYTES / 2) {
                shrink();
            }
        }
        if (start == end) {
            start = 0;
            end = 0;
        }
    }

    private boolean tryReserve(int length) {
        if (memory == null || length < MIN_RESERVED_BYTES || reservedBytes > 0) {
            return true;
        }
        long bytes = 2 * HeapCost.ofArray(length);
        reservedBytes = memory.reserve(bytes, 0) == null ? bytes : 0;
        return reservedBytes > 0;
    }

    private void shrink() {
        buffer = Arrays.copyOfRange(buffer, start, Math.max(end, start + HANDSHAKE_LIMIT_BYTES));
        end -= start;
        start = 0;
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
                                            reservedBytes > 0
                                                    ? HEADER_BYTES
                                                            + lengthAt(start)
                                                            + MAX_CHUNK_BYTES
                                                    : Math.min(
                                                            2 * buffer.length,
                                                            limitBytes + HEADER_BYTES))];
            System.arraycopy(buffer, start, target, 0, unreadBytes);
            buffer = target;
            start = 0;
            end = unreadBytes;
        }
        chunk.getBytes(buffer, end);
        end += length;
    }

    private int lengthAt(int offset) {
        return (buffer[offset] << 24)
                | ((buffer[offset + 1] & 0xFF) << 16)
                | ((buffer[offset + 2] & 0xFF) << 8)
                | (buffer[offset + 3] & 0xFF);
    }
}
