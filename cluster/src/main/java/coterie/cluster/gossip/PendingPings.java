package coterie.cluster.gossip;

import coterie.ring.NodeId;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The pings that this node has sent and that await a response, oldest first. */
final class PendingPings {

    static final int MAX_PENDING = 256;

    private final long timeoutNanos;
    private final Map<Long, SentPing> pingsById = new LinkedHashMap<>();

    /** The request of another node on whose behalf a ping was sent. */
    record RelayRequest(NodeId requester, long id) {}

    /**
     * A ping in flight.
     *
     * @param relayRequest null if this node sent the ping for itself
     */
    record SentPing(MemberLiveness target, long sentAtNanos, @Nullable RelayRequest relayRequest) {}

    /**
     * @param timeoutNanos the age at which a pending ping may be discarded
     */
    PendingPings(long timeoutNanos) {
        this.timeoutNanos = timeoutNanos;
    }

    /** Discards expired pings, and returns whether another ping can be added. */
    boolean hasCapacity(long nowNanos) {
        Iterator<SentPing> oldestFirst = pingsById.values().iterator();
        while (oldestFirst.hasNext()
                && nowNanos - oldestFirst.next().sentAtNanos() > timeoutNanos) {
            oldestFirst.remove();
        }
        return pingsById.size() < MAX_PENDING;
    }

    void add(long id, SentPing ping) {
        pingsById.put(id, ping);
    }

    boolean contains(long id) {
        return pingsById.containsKey(id);
    }

    /**
     * Removes and returns the ping with this id, or returns null if no such ping to this member is
     * pending.
     */
    @Nullable SentPing remove(NodeId from, long id) {
        SentPing ping = pingsById.get(id);
        if (ping == null || !ping.target().member().equals(from)) {
            return null;
        }
        return pingsById.remove(id);
    }
}
