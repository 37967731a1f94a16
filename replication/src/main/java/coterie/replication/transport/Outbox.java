package coterie.replication.transport;

import coterie.replication.transport.message.Message;
import coterie.storage.binary.Output;
import io.netty.buffer.ByteBuf;
import io.netty.util.ReferenceCountUtil;
import io.vertx.core.net.NetSocket;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The send queue of one connection. It batches all frames added in one iteration of the event loop
 * into one write. Used on its loop only.
 *
 * <p>The first frame of an iteration queues a flush task behind the other tasks, so the replies to
 * requests that arrived in one read are sent in one system call. The socket holds at most {@link
 * #WINDOW_BYTES} at a time, because its buffers are off-heap. A frame within that window is copied
 * off-heap immediately, and the rest wait in a backlog on the heap.
 */
final class Outbox {

    /** The maximum number of bytes in unfinished socket writes. */
    static final int WINDOW_BYTES = 1 << 20;

    /** A backlog buffer larger than this is released once it is empty. */
    private static final int MAX_RETAINED_BYTES = 256 << 10;

    private static final int INITIAL_BUFFER_BYTES = 4 << 10;

    private static final byte[] HEARTBEAT = {Heartbeat.KIND};

    private final ShardLoop loop;
    private final int localFrameLimitBytes;
    private final int limitBytes;
    private final TransportCounters counters;
    private final LongSupplier delayNanos;

    /** The batches that a {@link SimulatedNetwork} holds back. They count as in flight. */
    private final Deque<ByteBuf> delayed = new ArrayDeque<>(0);

    /**
     * The frames for the next write. They already count as in flight, and precede all frames in the
     * backlog.
     */
    private @Nullable ByteBuf batch;

    private byte[] backlog = new byte[INITIAL_BUFFER_BYTES];
    private int start;
    private int end;
    private int inFlightBytes;
    private int frameLimitBytes;
    private boolean flushQueued;
    private boolean hasSentSinceHeartbeat;
    private @Nullable NetSocket socket;

    Outbox(
            ShardLoop loop,
            PeerSettings.Limits limits,
            TransportCounters counters,
            LongSupplier delayNanos) {
        this.delayNanos = delayNanos;
        this.loop = loop;
        this.localFrameLimitBytes = limits.frameBytes();
        this.frameLimitBytes = localFrameLimitBytes;
        this.limitBytes = limits.backlogBytes();
        this.counters = counters;
    }

    /** Starts writing to the socket, beginning with the backlog. */
    void open(NetSocket newSocket, int peerFrameLimitBytes) {
        socket = newSocket;
        inFlightBytes = 0;
        frameLimitBytes = peerFrameLimitBytes;
        flushLater();
    }

    /** Detaches the socket, and discards all queued frames. */
    void clear() {
        socket = null;
        ReferenceCountUtil.release(batch);
        delayed.forEach(ByteBuf::release);
        delayed.clear();
        batch = null;
        start = 0;
        end = 0;
        inFlightBytes = 0;
        frameLimitBytes = localFrameLimitBytes;
        shrink();
    }

    /**
     * Queues the message. Returns false if the queue is full, or the message exceeds the peer's
     * frame limit.
     */
    boolean add(Message message) {
        Output encoded = loop.encode(message);
        int length = encoded.size();
        boolean fits =
                length <= frameLimitBytes
                        && (long) inFlightBytes + (end - start) + FrameReader.HEADER_BYTES + length
                                <= limitBytes;
        if (fits) {
            append(encoded.array(), length);
            hasSentSinceHeartbeat = true;
            counters.framesOut.increment();
            flushLater();
        }
        return fits;
    }

    /** Whether a frame of the largest size would not fit. */
    boolean isCongested() {
        return (long) inFlightBytes
                        + (end - start)
                        + FrameReader.HEADER_BYTES
                        + localFrameLimitBytes
                > limitBytes;
    }

    /** Queues a heartbeat, unless a message was sent in this interval or is still being written. */
    void addHeartbeat() {
        if (!hasSentSinceHeartbeat && start == end && inFlightBytes == 0) {
            append(HEARTBEAT, HEARTBEAT.length);
            flushLater();
        }
        hasSentSinceHeartbeat = false;
    }

    /**
     * Writes all queued frames regardless of the window. Called just before the socket is closed.
     */
    void writeAll() {
        writeBatch(end - start);
    }

    private void append(byte[] frame, int length) {
        int neededBytes = FrameReader.HEADER_BYTES + length;
        if (socket != null && start == end && neededBytes <= WINDOW_BYTES - inFlightBytes) {
            reserveInBatch(socket, neededBytes).writeInt(length).writeBytes(frame, 0, length);
        } else {
            addToBacklog(frame, length);
        }
    }

    private ByteBuf reserveInBatch(NetSocket activeSocket, int bytes) {
        if (batch == null) {
            batch =
                    VertxInternals.channel(activeSocket)
                            .alloc()
                            .directBuffer(Math.max(bytes, INITIAL_BUFFER_BYTES));
        }
        inFlightBytes += bytes;
        return batch;
    }

    private void addToBacklog(byte[] frame, int length) {
        int neededBytes = FrameReader.HEADER_BYTES + length;
        if (backlog.length - end < neededBytes) {
            int backlogBytes = end - start;
            byte[] target =
                    backlogBytes + neededBytes <= backlog.length / 2
                            ? backlog
                            : new byte
                                    [Math.max(
                                            backlogBytes + neededBytes,
                                            (int) Math.min(2L * backlog.length, limitBytes))];
            System.arraycopy(backlog, start, target, 0, backlogBytes);
            backlog = target;
            start = 0;
            end = backlogBytes;
        }
        FrameReader.putLength(backlog, end, length);
        System.arraycopy(frame, 0, backlog, end + FrameReader.HEADER_BYTES, length);
        end += neededBytes;
    }

    private void flushLater() {
        if (!flushQueued && socket != null && (batch != null || end > start)) {
            flushQueued = true;
            loop.execute(this::flush);
        }
    }

    private void flush() {
        flushQueued = false;
        writeBatch(Math.min(WINDOW_BYTES - inFlightBytes, end - start));
    }

    /** Writes the batch, followed by the given number of bytes from the backlog. */
    private void writeBatch(int backlogBytes) {
        NetSocket activeSocket = socket;
        if (activeSocket == null) {
            return;
        }
        if (backlogBytes > 0) {
            reserveInBatch(activeSocket, backlogBytes).writeBytes(backlog, start, backlogBytes);
            start += backlogBytes;
            if (start == end) {
                start = 0;
                end = 0;
                shrink();
            }
        }
        ByteBuf bytes = batch;
        if (bytes != null) {
            batch = null;
            long nanos = delayNanos.getAsLong();
            if (nanos == 0 && delayed.isEmpty()) {
                write(activeSocket, bytes);
            } else {
                delayed.add(bytes);
                var _ = loop.schedule(nanos, () -> writeOldestDelayed(activeSocket));
            }
        }
    }

    /** Takes the oldest batch, so that the bytes keep their order when the delay changes. */
    private void writeOldestDelayed(NetSocket activeSocket) {
        if (activeSocket.equals(socket)) {
            write(activeSocket, delayed.remove());
        }
    }

    private void write(NetSocket activeSocket, ByteBuf bytes) {
        int length = bytes.readableBytes();
        counters.writes.increment();
        counters.bytesOut.add(length);
        VertxInternals.write(activeSocket, bytes)
                .onComplete(written -> {
                    if (activeSocket.equals(socket)) {
                        inFlightBytes -= length;
                        flushLater();
                    }
                });
    }

    private void shrink() {
        if (backlog.length > MAX_RETAINED_BYTES) {
            backlog = new byte[INITIAL_BUFFER_BYTES];
        }
    }
}
