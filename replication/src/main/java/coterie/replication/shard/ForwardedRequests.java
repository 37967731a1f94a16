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

    static final long RETENTION_NANOS = 60_000_000_000L;

    static final int MAX_ENTRIES = 65_536;

    private final Environment environment;
    private final EventListener events;
    private final int capacity;
    private final RecentReplies recent = new RecentReplies();

    public ForwardedRequests(ShardContext shard) {
        this(shard.environment(), shard::recordEvent, shard.scaleToShardMemory(MAX_ENTRIES));
    }

    ForwardedRequests(Environment environment, EventListener events, int capacity) {
        this.capacity = capacity;
        this.environment = environment;
        this.events = events;
    }

    /**
     * Runs the write unless it is a duplicate. A duplicate gets the cached reply, or is ignored
     * while the original is still running. Rejections are cached too: the sender has then tried
     * another replica, so executing a duplicate would create a second sibling.
     */
    public void executeOnce(
            NodeId from,
            long id,
            Consumer<Consumer<PeerReply>> write,
            Consumer<PeerReply> onReply) {
        long now = environment.nanos();
        evictOldEntries(now);
        long existingEntry = recent.find(from, id);
        if (existingEntry == RecentReplies.NOT_FOUND) {
            long newEntry = recent.add(from, id, now);
            write.accept(reply -> {
                recent.storeReply(newEntry, reply);
                onReply.accept(reply);
            });
            return;
        }
        PeerReply cachedReply = recent.reply(existingEntry);
        if (cachedReply == null) {
            events.recordEvent(Event.FORWARD_DUPLICATE_IN_FLIGHT);
        } else {
            events.recordEvent(Event.FORWARD_REPLY_REPEATED);
            onReply.accept(cachedReply);
        }
    }

    public boolean contains(NodeId from, long id) {
        return recent.find(from, id) != RecentReplies.NOT_FOUND;
    }

    private void evictOldEntries(long now) {
        while (recent.size() > 0 && now - recent.oldestArrivalNanos() >= RETENTION_NANOS) {
            recent.evictOldest();
        }
        if (recent.size() == capacity) {
            events.recordEvent(Event.FORWARD_REPLY_EVICTED);
            recent.evictOldest();
        }
    }
}
