package coterie.replication.transport;

import coterie.replication.transport.message.Message;
import coterie.storage.binary.Output;
import io.netty.buffer.ByteBuf;
import io.netty.util.ReferenceCountUtil;
import io.vertx.core.internal.net.NetSocketInternal;
import org.jspecify.annotations.Nullable;

/**
 * The send queue of one connection. It batches all frames added in one turn of the event loop into
 * one write. Used on its loop only.
 *
 * <p>The first frame of a turn queues a flush task behind the turn's other tasks, so requests that
 * arrived in one read are answered in one system call. The socket holds at most {@link
 * #WINDOW_BYTES} at a time, because its buffers are off-heap. A frame within that window is copied
 * there immediately, and the rest wait here.
 */
final class Outbox {

    /** The most bytes that are with the socket at a time. */
    static final int WINDOW_BYTES = 1 << 20;

    /** What is kept of the memory for waiting once it is empty. */
    private static final int KEPT_BYTES = 256 << 10;

    private static final int FIRST_BYTES = 4 << 10;

    private static final byte[] HEARTBEAT = {Heartbeat.KIND};

    private final ShardLoop loop;
    private final int ownFrameLimitBytes;
    private final int limitBytes;
    private final TransportCounters counters;

    /** This turn's frames that count as with the socket already; all that wait come after them. */
    private @Nullable ByteBuf ready;

    private byte[] waiting = new byte[FIRST_BYTES];
    private int start;
    private int end;
    private int withSocketBytes;
    private int frameLimitBytes;
    private boolean flushQueued;
    private boolean hasSpoken;
    private @Nullable NetSocketInternal socket;

    Outbox(ShardLoop loop, PeerSettings.Limits limits, TransportCounters counters) {
        this.loop = loop;
        this.ownFrameLimitBytes = limits.frameBytes();
        this.frameLimitBytes = ownFrameLimitBytes;
        this.limitBytes = limits.backlogBytes();
        this.counters = counters;
    }

    /** From now on frames are written to the socket, those that wait first. */
    void open(NetSocketInternal opened, int peerFrameLimitBytes) {
        socket = opened;
        withSocketBytes = 0;
        frameLimitBytes = peerFrameLimitBytes;
        flushLater();
    }

    /** Forgets the socket and all that waits. */
    void clear() {
        socket = null;
        ReferenceCountUtil.release(ready);
        ready = null;
        start = 0;
        end = 0;
        withSocketBytes = 0;
        frameLimitBytes = ownFrameLimitBytes;
        shrink();
    }

    /**
     * Adds a frame with the message; false where there is no room for it, or the peer takes none so
     * long.
     */
    boolean add(Message message) {
        Output encoded = loop.encode(message);
        int length = encoded.size();
        boolean fits =
                length <= frameLimitBytes
                        && (long) withSocketBytes
                                        + (end - start)
                                        + FrameReader.HEADER_BYTES
                                        + length
                                <= limitBytes;
        if (fits) {
            append(encoded.array(), length);
            hasSpoken = true;
            counters.framesOut.increment();
            flushLater();
        }
        return fits;
    }

    /** Whether a frame of the largest size would not fit. */
    boolean isCongested() {
        return (long) withSocketBytes
                        + (end - start)
                        + FrameReader.HEADER_BYTES
                        + ownFrameLimitBytes
                > limitBytes;
    }

    /** Adds a heartbeat, unless a message has shown the same since the last one, or will. */
    void addHeartbeat() {
        if (!hasSpoken && start == end && withSocketBytes == 0) {
            append(HEARTBEAT, HEARTBEAT.length);
            flushLater();
        }
        hasSpoken = false;
    }

    /** Hands the socket everything at once, as the last thing before it is closed. */
    void writeAll() {
        handOver(end - start);
    }

    private void append(byte[] frame, int length) {
        int needed = FrameReader.HEADER_BYTES + length;
        if (socket != null && start == end && needed <= WINDOW_BYTES - withSocketBytes) {
            roomFor(socket, needed).writeInt(length).writeBytes(frame, 0, length);
        } else {
            hold(frame, length);
        }
    }

    private ByteBuf roomFor(NetSocketInternal open, int bytes) {
        if (ready == null) {
            ready = open.channelHandlerContext().alloc().directBuffer(Math.max(bytes, FIRST_BYTES));
        }
        withSocketBytes += bytes;
        return ready;
    }

    private void hold(byte[] frame, int length) {
        int needed = FrameReader.HEADER_BYTES + length;
        if (waiting.length - end < needed) {
            int held = end - start;
            byte[] roomier =
                    held + needed <= waiting.length / 2
                            ? waiting
                            : new byte
                                    [Math.max(
                                            held + needed,
                                            (int) Math.min(2L * waiting.length, limitBytes))];
            System.arraycopy(waiting, start, roomier, 0, held);
            waiting = roomier;
            start = 0;
            end = held;
        }
        FrameReader.putLength(waiting, end, length);
        System.arraycopy(frame, 0, waiting, end + FrameReader.HEADER_BYTES, length);
        end += needed;
    }

    private void flushLater() {
        if (!flushQueued && socket != null && (ready != null || end > start)) {
            flushQueued = true;
            loop.execute(this::flush);
        }
    }

    private void flush() {
        flushQueued = false;
        handOver(Math.min(WINDOW_BYTES - withSocketBytes, end - start));
    }

    /** Writes what is ready, and so many of the bytes that wait. */
    private void handOver(int waitingBytes) {
        NetSocketInternal open = socket;
        if (open == null) {
            return;
        }
        if (waitingBytes > 0) {
            roomFor(open, waitingBytes).writeBytes(waiting, start, waitingBytes);
            start += waitingBytes;
            if (start == end) {
                start = 0;
                end = 0;
                shrink();
            }
        }
        ByteBuf bytes = ready;
        if (bytes != null) {
            ready = null;
            write(open, bytes);
        }
    }

    private void write(NetSocketInternal open, ByteBuf bytes) {
        int length = bytes.readableBytes();
        counters.writes.increment();
        counters.bytesOut.add(length);
        open.writeMessage(bytes)
                .onComplete(written -> {
                    if (open.equals(socket)) {
                        withSocketBytes -= length;
                        flushLater();
                    }
                });
    }

    private void shrink() {
        if (waiting.length > KEPT_BYTES) {
            waiting = new byte[FIRST_BYTES];
        }
    }
}
