package coterie.replication.shard;

import coterie.replication.transport.message.PeerReply;
import coterie.ring.NodeId;
import java.util.function.Consumer;

/**
 * Deduplicates the writes that other nodes forwarded to this shard in the last minute. A duplicate
 * gets the original's reply, and is not written again. When the table is full, the oldest entries
 * are evicted early.
 */
public final class ForwardedRequests {

    /** How long a forwarded write is remembered. */
    static final long REMEMBERED_NANOS = 60_000_000_000L;

    /** The most that are remembered. */
    static final int MAX_REMEMBERED = 65_536;

    private final Environment environment;
    private final EventListener events;
    private final int capacity;
    private final RecentReplies recent = new RecentReplies();

    public ForwardedRequests(ShardContext shard) {
        this(shard.environment(), shard::happened, shard.scaledSize(MAX_REMEMBERED));
    }

    ForwardedRequests(Environment environment, EventListener events, int capacity) {
        this.capacity = capacity;
        this.environment = environment;
        this.events = events;
    }

    /**
     * Runs the write, unless it has been seen: then its answer is given again, or is still to come.
     * A rejection is such an answer: whoever heard it has gone elsewhere, and a duplicate that were
     * served then would make a second sibling.
     */
    public void once(
            NodeId from, long id, Consumer<Consumer<PeerReply>> write, Consumer<PeerReply> answer) {
        long now = environment.nanos();
        forgetOld(now);
        long seen = recent.find(from, id);
        if (seen == RecentReplies.NONE) {
            long added = recent.add(from, id, now);
            write.accept(reply -> {
                recent.answered(added, reply);
                answer.accept(reply);
            });
            return;
        }
        PeerReply first = recent.reply(seen);
        if (first == null) {
            events.happened(Event.FORWARD_JOINED);
        } else {
            events.happened(Event.FORWARD_ANSWERED_AGAIN);
            answer.accept(first);
        }
    }

    /** Whether the write has been seen, and is remembered. */
    public boolean remembers(NodeId from, long id) {
        return recent.find(from, id) != RecentReplies.NONE;
    }

    private void forgetOld(long now) {
        while (recent.size() > 0 && now - recent.oldestNanos() >= REMEMBERED_NANOS) {
            recent.forgetOldest();
        }
        if (recent.size() == capacity) {
            events.happened(Event.FORWARD_FORGOTTEN);
            recent.forgetOldest();
        }
    }
}
