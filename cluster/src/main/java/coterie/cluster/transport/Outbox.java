package coterie.cluster.transport;

import coterie.cluster.message.ConsensusMessage;
import coterie.cluster.message.Gossip;
import coterie.cluster.message.LeaseGrant;
import coterie.cluster.message.Message;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.RingReport;
import coterie.storage.binary.Output;
import coterie.storage.memory.HeapCost;
import coterie.storage.memory.Quota;
import io.netty.buffer.ByteBuf;
import io.netty.util.ReferenceCountUtil;
import io.vertx.core.net.NetSocket;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The send queue of one connection. It batches all frames added in one iteration of the event loop
 * into one write. Used on its loop only.
 *
 * <p>The first frame of an iteration queues a flush task behind the other tasks, so the replies to
 * requests that arrived in one read are sent in one system call. The socket holds at most {@link
 * #WINDOW_BYTES} at a time, because its buffers are off-heap. A frame within that window is copied
 * off-heap immediately, and the rest wait in a backlog on the heap. Leases and gossip pass that
 * backlog, which a slow link may need many seconds for.
 */
final class Outbox {

    /** The maximum number of bytes in unfinished socket writes. */
    static final int WINDOW_BYTES = 1 << 20;

    private static final int INITIAL_BUFFER_BYTES = 4 << 10;

    private static final byte[] HEARTBEAT = {Heartbeat.KIND};

    private final ShardLoop loop;
    private final int localFrameLimitBytes;
    private final int limitBytes;
    private final TransportCounters counters;
    private final Quota memory;
    private final LongSupplier delayNanos;

    /** The batches that a {@link SimulatedNetwork} holds back. They count as in flight. */
    private final Deque<ByteBuf> delayed = new ArrayDeque<>(0);

    /**
     * The frames for the next write. They already count as in flight, and precede all frames in the
     * backlog.
     */
    private @Nullable ByteBuf batch;

    /** Each buffer has an array of its own, which counts against the quota. */
    private final Deque<ByteBuffer> backlog = new ArrayDeque<>(0);

    /** The part of the backlog that goes first. Both have two buffers for each frame. */
    private final Deque<ByteBuffer> urgent = new ArrayDeque<>(0);

    private int backlogBytes;
    private int inFlightBytes;
    private int frameLimitBytes;
    private boolean flushQueued;
    private boolean hasSentSinceHeartbeat;
    private @Nullable NetSocket socket;

    Outbox(
            ShardLoop loop,
            PeerSettings.Limits limits,
            TransportCounters counters,
            Quota memory,
            LongSupplier delayNanos) {
        this.memory = memory;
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
        for (Deque<ByteBuffer> queue : List.of(urgent, backlog)) {
            queue.forEach(part -> memory.release(HeapCost.ofArray(part.capacity())));
            queue.clear();
        }
        backlogBytes = 0;
        inFlightBytes = 0;
        frameLimitBytes = localFrameLimitBytes;
    }

    /**
     * Queues the message. Returns false if the queue is full, or the message exceeds the peer's
     * frame limit. A large reply that would have to wait while memory is short becomes a rejection.
     */
    boolean add(Message message) {
        Output encoded = loop.encode(message);
        int length = encoded.size();
        boolean fits =
                length <= frameLimitBytes
                        && (long) inFlightBytes + backlogBytes + FrameReader.HEADER_BYTES + length
                                <= limitBytes;
        boolean isLarge = length >= FrameReader.MIN_RESERVED_BYTES;
        if (isLarge
                && length <= frameLimitBytes
                && message instanceof PeerReply
                && !(fits && hasMemoryFor(length))) {
            return add(
                    new PeerReply.Refused(
                            message.id(), message.epoch(), PeerReply.Reason.OVERLOADED));
        }
        if (fits) {
            append(encoded.array(), length, isUrgent(message) ? urgent : backlog);
            hasSentSinceHeartbeat = true;
            counters.framesOut.increment();
            flushLater();
        }
        return fits;
    }

    private static boolean isUrgent(Message message) {
        return message instanceof Gossip
                || message instanceof ConsensusMessage
                || message instanceof RingReport
                || message instanceof LeaseGrant;
    }

    private boolean hasMemoryFor(long bytes) {
        boolean hasMemory = memory.reserve(bytes, 0) == null;
        if (hasMemory) {
            memory.release(bytes);
        }
        return hasMemory;
    }

    /**
     * Whether a frame of the largest size would not fit, or memory is short and the backlog is
     * long.
     */
    boolean isCongested() {
        return (backlogBytes > WINDOW_BYTES && !hasMemoryFor(localFrameLimitBytes))
                || (long) inFlightBytes
                                + backlogBytes
                                + FrameReader.HEADER_BYTES
                                + localFrameLimitBytes
                        > limitBytes;
    }

    /** Queues a heartbeat, unless a message was sent in this interval or is still being written. */
    void addHeartbeat() {
        if (!hasSentSinceHeartbeat && backlogBytes == 0 && inFlightBytes == 0) {
            append(HEARTBEAT, HEARTBEAT.length, backlog);
            flushLater();
        }
        hasSentSinceHeartbeat = false;
    }

    /**
     * Writes all queued frames regardless of the window. Called just before the socket is closed.
     */
    void writeAll() {
        writeBatch(backlogBytes);
    }

    private void append(byte[] frame, int length, Deque<ByteBuffer> queue) {
        int neededBytes = FrameReader.HEADER_BYTES + length;
        if (socket != null && backlogBytes == 0 && neededBytes <= WINDOW_BYTES - inFlightBytes) {
            reserveInBatch(socket, neededBytes).writeInt(length).writeBytes(frame, 0, length);
        } else {
            addToBacklog(frame, length, queue);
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

    private void addToBacklog(byte[] frame, int length, Deque<ByteBuffer> queue) {
        ByteBuffer header = ByteBuffer.allocate(FrameReader.HEADER_BYTES).putInt(0, length);
        // The loop does not reuse so large a buffer, so it needs no copy.
        boolean isOwned = frame.length > ShardLoop.MAX_RETAINED_BYTES;
        ByteBuffer body =
                ByteBuffer.wrap(isOwned ? frame : Arrays.copyOf(frame, length), 0, length);
        for (ByteBuffer part : List.of(header, body)) {
            memory.forceAcquire(HeapCost.ofArray(part.capacity()));
            queue.add(part);
            backlogBytes += part.remaining();
        }
    }

    private void flushLater() {
        if (!flushQueued && socket != null && (batch != null || backlogBytes > 0)) {
            flushQueued = true;
            loop.execute(this::flush);
        }
    }

    private void flush() {
        flushQueued = false;
        writeBatch(Math.min(WINDOW_BYTES - inFlightBytes, backlogBytes));
    }

    /** Writes the batch, followed by the given number of bytes from the backlog. */
    private void writeBatch(int bytesFromBacklog) {
        NetSocket activeSocket = socket;
        if (activeSocket == null) {
            return;
        }
        if (bytesFromBacklog > 0) {
            moveBacklogTo(reserveInBatch(activeSocket, bytesFromBacklog), bytesFromBacklog);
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

    private void moveBacklogTo(ByteBuf target, int bytes) {
        backlogBytes -= bytes;
        for (int left = bytes; left > 0; ) {
            Deque<ByteBuffer> queue = urgent.isEmpty() || isWithinFrame() ? backlog : urgent;
            ByteBuffer part = queue.element();
            int length = Math.min(left, part.remaining());
            target.writeBytes(part.array(), part.arrayOffset() + part.position(), length);
            part.position(part.position() + length);
            left -= length;
            if (!part.hasRemaining()) {
                memory.release(HeapCost.ofArray(queue.remove().capacity()));
            }
        }
    }

    /** Whether a part of the backlog's first frame has been written. */
    private boolean isWithinFrame() {
        return backlog.size() % 2 == 1 || (!backlog.isEmpty() && backlog.element().position() > 0);
    }
}
