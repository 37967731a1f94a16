package coterie.replication.membership.gossip;

import coterie.ring.NodeId;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The pings that this node has sent and that await a response, oldest first. */
final class PendingPings {

    /** The most of them. */
    static final int LIMIT = 256;

    private final long timeoutNanos;
    private final Map<Long, Sent> open = new LinkedHashMap<>();

    /** The request of another node on whose behalf a ping was sent. */
    record Errand(NodeId asker, long id) {}

    /** A ping in flight. */
    record Sent(MemberLiveness target, long atNanos, @Nullable Errand errand) {}

    /**
     * @param timeoutNanos after which an answer is of no use any more
     */
    PendingPings(long timeoutNanos) {
        this.timeoutNanos = timeoutNanos;
    }

    /** Whether there is room for one more, after the oldest ones were given up. */
    boolean hasRoom(long nowNanos) {
        Iterator<Sent> oldest = open.values().iterator();
        while (oldest.hasNext() && nowNanos - oldest.next().atNanos() > timeoutNanos) {
            oldest.remove();
        }
        return open.size() < LIMIT;
    }

    void add(long id, Sent ping) {
        open.put(id, ping);
    }

    boolean contains(long id) {
        return open.containsKey(id);
    }

    /** Takes the ping that this member answers by its id, or null if there is none. */
    @Nullable Sent answered(NodeId from, long id) {
        Sent sent = open.get(id);
        if (sent == null || !sent.target().member().equals(from)) {
            return null;
        }
        return open.remove(id);
    }

    int size() {
        return open.size();
    }
}
