package coterie.replication.shard;

import coterie.replication.transport.message.MessageCodec;
import coterie.replication.transport.message.PeerReply;
import coterie.ring.NodeId;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import org.jspecify.annotations.Nullable;

/**
 * A cache of other nodes' requests and their replies, numbered in order of arrival.
 *
 * <p>It is a ring buffer of arrays, with the replies stored as bytes. A linked map would take six
 * objects per entry, which the garbage collector would trace in every cycle.
 */
final class RecentReplies {

    /** The number of no request. */
    static final long NONE = 0;

    private static final int FIRST_CAPACITY = 16;

    private final Output encoded = new Output();
    private Ring ring = new Ring(FIRST_CAPACITY);
    private long oldest = NONE + 1;
    private long next = oldest;

    /**
     * The ring buffer. Requests whose ids have the same hash form a chain from newest to oldest.
     * Nothing is ever unlinked, because a search stops at the first evicted number.
     */
    private static final class Ring {
        private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;

        private final int capacity;
        private final long[] newestByHash;
        private final long[] earlier;
        private final long[] ids;
        private final long[] cameNanos;
        private final NodeId[] senders;
        private final byte[] @Nullable [] replies;

        /**
         * @param capacity a power of two
         */
        Ring(int capacity) {
            this.capacity = capacity;
            newestByHash = new long[capacity];
            earlier = new long[capacity];
            ids = new long[capacity];
            cameNanos = new long[capacity];
            senders = new NodeId[capacity];
            replies = new byte[capacity][];
        }

        int slot(long number) {
            return (int) number & (capacity - 1);
        }

        int hash(long id) {
            return slot((id * GOLDEN_RATIO) >>> Integer.SIZE);
        }

        void put(long number, NodeId from, long id, long nanos, byte @Nullable [] reply) {
            int at = slot(number);
            earlier[at] = newestByHash[hash(id)];
            newestByHash[hash(id)] = number;
            ids[at] = id;
            cameNanos[at] = nanos;
            senders[at] = from;
            replies[at] = reply;
        }
    }

    /** The request's number, or {@link #NONE}. */
    long find(NodeId from, long id) {
        long number = ring.newestByHash[ring.hash(id)];
        while (number >= oldest) {
            int at = ring.slot(number);
            if (ring.ids[at] == id && ring.senders[at].equals(from)) {
                return number;
            }
            number = ring.earlier[at];
        }
        return NONE;
    }

    /** Takes a request that has no reply yet, and returns its number. */
    long add(NodeId from, long id, long nanos) {
        if (size() == ring.capacity) {
            grow();
        }
        ring.put(next, from, id, nanos, null);
        return next++;
    }

    private void grow() {
        Ring full = ring;
        ring = new Ring(2 * full.capacity);
        for (long number = oldest; number < next; number++) {
            int at = full.slot(number);
            ring.put(number, full.senders[at], full.ids[at], full.cameNanos[at], full.replies[at]);
        }
    }

    /** Keeps a request's reply, unless the request was forgotten meanwhile. */
    void answered(long number, PeerReply reply) {
        if (number >= oldest) {
            encoded.clear();
            MessageCodec.encode(reply, encoded);
            ring.replies[ring.slot(number)] = encoded.toBytes();
        }
    }

    /** The reply to a request that was just found, or null where it is still to come. */
    @Nullable PeerReply reply(long number) {
        byte[] bytes = ring.replies[ring.slot(number)];
        if (bytes == null) {
            return null;
        }
        try {
            return (PeerReply)
                    ((MessageCodec.Known) MessageCodec.decode(bytes, 0, bytes.length)).message();
        } catch (MalformedException e) {
            throw new IllegalStateException("bytes that this shard wrote itself", e);
        }
    }

    int size() {
        return (int) (next - oldest);
    }

    /** When the oldest request came, if there is any. */
    long oldestNanos() {
        return ring.cameNanos[ring.slot(oldest)];
    }

    void forgetOldest() {
        ring.replies[ring.slot(oldest++)] = null;
    }
}
