package coterie.cluster.shard;

import coterie.cluster.message.MessageCodec;
import coterie.cluster.message.PeerReply;
import coterie.ring.NodeId;
import coterie.storage.binary.Output;
import org.jspecify.annotations.Nullable;

/**
 * A cache of other nodes' requests and their replies, numbered in order of arrival.
 *
 * <p>It is a ring buffer of arrays, with the replies stored as bytes. A linked map would take six
 * objects per entry, which the garbage collector would trace in every cycle.
 */
final class RecentReplies {

    static final long NOT_FOUND = 0;

    private static final int INITIAL_CAPACITY = 16;

    private final MessageCodec codec;
    private final Output encoded = new Output();
    private RingBuffer buffer = new RingBuffer(INITIAL_CAPACITY);
    private long oldestSequence = NOT_FOUND + 1;
    private long nextSequence = oldestSequence;

    /**
     * Requests whose ids have the same hash form a chain from newest to oldest. Nothing is ever
     * unlinked, because a search stops at the first evicted sequence number.
     */
    private static final class RingBuffer {
        private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;

        private final int capacity;
        private final long[] newestByHash;
        private final long[] previousInChain;
        private final long[] ids;
        private final long[] arrivalNanos;
        private final NodeId[] senders;
        private final byte[] @Nullable [] replies;

        /**
         * @param capacity a power of two
         */
        RingBuffer(int capacity) {
            this.capacity = capacity;
            newestByHash = new long[capacity];
            previousInChain = new long[capacity];
            ids = new long[capacity];
            arrivalNanos = new long[capacity];
            senders = new NodeId[capacity];
            replies = new byte[capacity][];
        }

        int slot(long sequence) {
            return (int) sequence & (capacity - 1);
        }

        int hash(long id) {
            return slot((id * GOLDEN_RATIO) >>> Integer.SIZE);
        }

        void put(long sequence, NodeId from, long id, long nanos, byte @Nullable [] reply) {
            int index = slot(sequence);
            previousInChain[index] = newestByHash[hash(id)];
            newestByHash[hash(id)] = sequence;
            ids[index] = id;
            arrivalNanos[index] = nanos;
            senders[index] = from;
            replies[index] = reply;
        }
    }

    RecentReplies(MessageCodec codec) {
        this.codec = codec;
    }

    /** Returns the request's sequence number, or {@link #NOT_FOUND}. */
    long find(NodeId from, long id) {
        long sequence = buffer.newestByHash[buffer.hash(id)];
        while (sequence >= oldestSequence) {
            int index = buffer.slot(sequence);
            if (buffer.ids[index] == id && buffer.senders[index].equals(from)) {
                return sequence;
            }
            sequence = buffer.previousInChain[index];
        }
        return NOT_FOUND;
    }

    /** Adds a request that has no reply yet, and returns its sequence number. */
    long add(NodeId from, long id, long nanos) {
        if (size() == buffer.capacity) {
            grow();
        }
        buffer.put(nextSequence, from, id, nanos, null);
        return nextSequence++;
    }

    private void grow() {
        RingBuffer oldBuffer = buffer;
        buffer = new RingBuffer(2 * oldBuffer.capacity);
        for (long sequence = oldestSequence; sequence < nextSequence; sequence++) {
            int index = oldBuffer.slot(sequence);
            buffer.put(
                    sequence,
                    oldBuffer.senders[index],
                    oldBuffer.ids[index],
                    oldBuffer.arrivalNanos[index],
                    oldBuffer.replies[index]);
        }
    }

    /** Stores a request's reply, unless the request has been evicted. */
    void storeReply(long sequence, PeerReply reply) {
        if (sequence >= oldestSequence) {
            encoded.clear();
            codec.encode(reply, encoded);
            buffer.replies[buffer.slot(sequence)] = encoded.toBytes();
        }
    }

    /** Returns the reply to a cached request, or null if it is still running. */
    @Nullable PeerReply reply(long sequence) {
        byte[] bytes = buffer.replies[buffer.slot(sequence)];
        return bytes == null ? null : (PeerReply) codec.fromBytes(bytes);
    }

    int size() {
        return (int) (nextSequence - oldestSequence);
    }

    /** The arrival time of the oldest request. The cache must not be empty. */
    long oldestArrivalNanos() {
        return buffer.arrivalNanos[buffer.slot(oldestSequence)];
    }

    void evictOldest() {
        buffer.replies[buffer.slot(oldestSequence++)] = null;
    }
}
