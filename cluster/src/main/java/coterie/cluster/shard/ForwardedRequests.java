package coterie.cluster.shard;

import coterie.cluster.environment.Environment;
import coterie.cluster.environment.Event;
import coterie.cluster.environment.EventListener;
import coterie.cluster.message.MessageCodec;
import coterie.cluster.message.MessageTable;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.ring.NodeId;
import coterie.storage.memory.Quota;
import java.util.function.BiPredicate;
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
    private final Quota memory;
    private final int capacity;
    private final BiPredicate<NodeId, PeerRequest<?>> mayBeStale;
    private final RecentReplies recent;

    public ForwardedRequests(ShardContext shard, MessageTable protocol) {
        this(
                new MessageCodec(protocol),
                shard.environment(),
                shard::recordEvent,
                shard.bodyMemory(),
                shard.scaleToShardMemory(MAX_ENTRIES),
                new BacklogFilter(shard)::mayBeStale);
    }

    ForwardedRequests(
            MessageCodec codec,
            Environment environment,
            EventListener events,
            Quota memory,
            int capacity,
            BiPredicate<NodeId, PeerRequest<?>> mayBeStale) {
        this.recent = new RecentReplies(codec);
        this.mayBeStale = mayBeStale;
        this.capacity = capacity;
        this.environment = environment;
        this.events = events;
        this.memory = memory;
    }

    /**
     * Runs the write unless it is a duplicate or {@linkplain BacklogFilter may be stale}. A
     * duplicate gets the cached reply, or is ignored while the original is still running.
     * Rejections are cached too: the sender has then tried another replica, so executing a
     * duplicate would create a second sibling.
     *
     * @param heapBytes what the write holds until its reply. Each sender counts only its own
     *     bodies, but all members may forward to this node
     */
    public void executeOnce(
            NodeId from,
            PeerRequest<?> request,
            long heapBytes,
            Consumer<Consumer<PeerReply>> write,
            Consumer<PeerReply> onReply) {
        long id = request.id();
        long now = environment.nanos();
        evictOldEntries(now);
        long existingEntry = recent.find(from, id);
        if (existingEntry == RecentReplies.NOT_FOUND) {
            long newEntry = recent.add(from, id, now);
            Consumer<PeerReply> respond =
                    reply -> {
                        recent.storeReply(newEntry, reply);
                        onReply.accept(reply);
                    };
            if (mayBeStale.test(from, request)) {
                respond.accept(
                        new PeerReply.Refused(id, request.epoch(), PeerReply.Reason.EXPIRED));
            } else if (heapBytes < Quota.MIN_POOLED_BYTES) {
                write.accept(respond);
            } else if (memory.reserve(heapBytes, 0) == null) {
                write.accept(reply -> {
                    memory.release(heapBytes);
                    respond.accept(reply);
                });
            } else {
                events.recordEvent(Event.REQUEST_SHED);
                respond.accept(
                        new PeerReply.Refused(id, request.epoch(), PeerReply.Reason.OVERLOADED));
            }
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
