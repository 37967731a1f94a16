package coterie.features.feed;

import coterie.cluster.environment.Environment;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.ChangeListener;
import coterie.storage.row.Stamp;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The requests that wait at a shard for a change of a key or a bucket. The storage engine reports
 * changes only while a request is waiting.
 */
final class Waiters {
    static final int MAX_WAITERS = 65_536;
    private static final int MAX_REPLIES_PER_TASK = 128;
    private static final long REPLY_PAUSE_NANOS = 1_000_000L;
    private static final long MAX_WAIT_NANOS = 60_000_000_000L;

    /** The heap of a waiter, in addition to its key. */
    private static final long WAITER_BYTES = 1 << 10;

    private final ShardContext shard;
    private final ChangeListener listener;
    private final Map<Topic, Set<Waiter>> byTopic = new HashMap<>();
    private final Map<RequestId, Waiter> byRequest = new HashMap<>();

    /** Identifies a peer's request. */
    record RequestId(NodeId from, long id) {}

    /** One key or, if the key is null, all keys of the bucket. */
    record Topic(String bucket, @Nullable Key key, boolean isStrong) {}

    /** One request. It gets at most one reply, and none if its time runs out. */
    final class Waiter {
        private final RequestId request;
        private final Topic topic;
        private final @Nullable Stamp knownStamp;
        private final Consumer<Stamp> reply;
        private final Environment.Timer timer;

        private Waiter(
                RequestId request,
                Topic topic,
                @Nullable Stamp knownStamp,
                long nanos,
                Consumer<Stamp> reply) {
            this.request = request;
            this.topic = topic;
            this.knownStamp = knownStamp;
            this.reply = reply;
            this.timer = shard.environment().schedule(nanos, this::remove);
        }

        /** Replies, unless the sender already knows this version stamp. */
        void notifyOfVersion(Stamp stamp) {
            if (!stamp.equals(knownStamp) && remove()) {
                reply.accept(stamp);
            }
        }

        private long heapBytes() {
            Key key = topic.key();
            return WAITER_BYTES + (key == null ? 0 : key.bytes().length);
        }

        private void leaveTopic() {
            Set<Waiter> topicWaiters = byTopic.get(topic);
            if (topicWaiters != null && topicWaiters.remove(this) && topicWaiters.isEmpty()) {
                byTopic.remove(topic);
            }
        }

        private boolean remove() {
            if (!byRequest.remove(request, this)) {
                return false;
            }
            leaveTopic();
            timer.cancel();
            shard.waiterMemory().release(heapBytes());
            if (byRequest.isEmpty()) {
                shard.engine().setChangeListener(null);
            }
            return true;
        }
    }

    Waiters(ShardContext shard, ChangeListener listener) {
        this.shard = shard;
        this.listener = listener;
    }

    /**
     * Registers a waiter, or returns null if there are too many. The caller must then check for a
     * change that occurred before the registration.
     */
    @Nullable Waiter add(
            RequestId request,
            Topic topic,
            @Nullable Stamp knownStamp,
            int waitMillis,
            Consumer<Stamp> reply) {
        cancel(request);
        if (byRequest.size() >= shard.scaleToShardMemory(MAX_WAITERS)) {
            return null;
        }
        if (byRequest.isEmpty()) {
            shard.engine().setChangeListener(listener);
        }
        Waiter waiter =
                new Waiter(
                        request,
                        topic,
                        knownStamp,
                        Math.min(MAX_WAIT_NANOS, waitMillis * 1_000_000L),
                        reply);
        byTopic.computeIfAbsent(topic, _ -> new LinkedHashSet<>()).add(waiter);
        byRequest.put(request, waiter);
        shard.waiterMemory().forceAcquire(waiter.heapBytes());
        return waiter;
    }

    /** Removes a request without a reply, if it still waits. */
    void cancel(RequestId request) {
        Waiter waiter = byRequest.get(request);
        if (waiter != null) {
            waiter.remove();
        }
    }

    boolean hasWaitersFor(Topic topic) {
        return byTopic.containsKey(topic);
    }

    /** Woken waiters leave the topic at once, so that further changes do not visit them again. */
    void notifyOfVersion(Topic topic, Stamp stamp) {
        List<Waiter> woken = new ArrayList<>(byTopic.getOrDefault(topic, Set.of()));
        woken.removeIf(waiter -> stamp.equals(waiter.knownStamp));
        woken.forEach(Waiter::leaveTopic);
        notifyFrom(woken.iterator(), stamp);
    }

    /** A late stamp is harmless: its receiver waits again, and then gets the current one. */
    private void notifyFrom(Iterator<Waiter> waiters, Stamp stamp) {
        for (int i = 0; i < MAX_REPLIES_PER_TASK && waiters.hasNext(); i++) {
            waiters.next().notifyOfVersion(stamp);
        }
        if (waiters.hasNext()) {
            shard.environment().schedule(REPLY_PAUSE_NANOS, () -> notifyFrom(waiters, stamp));
        }
    }
}
