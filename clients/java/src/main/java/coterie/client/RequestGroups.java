package coterie.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Decides which attempts share a request, and collects them in groups. A group has a connection and
 * its thread from the start, so its attempts wait for nothing but each other. Thread-safe.
 */
final class RequestGroups {

    /** When calls share requests. */
    enum Policy {
        NEVER,
        WHEN_BUSY,
        /** Even a lone call is multiplexed, so that tests do not depend on timing. */
        ALWAYS
    }

    /** Up to this many concurrent calls are sent at once, each alone. */
    static final int MAX_LONE_CALLS = 4;

    static final int MAX_ENTRIES = 64;

    /** With its attempt tags, a request stays below the 64 KiB that a node parses at once. */
    static final int MAX_BYTES = 60 * 1024;

    /** Java has no event loop whose turn could end, so this long without a call ends a burst. */
    private static final long QUIET_NANOS = 200_000;

    private static final long MAX_DELAY_NANOS = 1_000_000;

    /** How many queued calls a group considers. Most of them may be for other nodes. */
    private static final int MAX_INVITED_CALLS = 4 * MAX_ENTRIES;

    /** How long gets are sent alone after most values of a response were too large for it. */
    private static final Duration PAUSE_FOR_LARGE_VALUES = Duration.ofSeconds(1);

    private record Key(Endpoint node, List<Map.Entry<String, String>> outerHeaders) {}

    private static final class Group {
        final List<SharedExchange.Entry> entries = new ArrayList<>();
        final long openedAtNanos = System.nanoTime();
        int bytes;
        @Nullable Thread sender;

        boolean fits(Shareable request) {
            return entries.size() < MAX_ENTRIES && bytes + request.sizeBytes() <= MAX_BYTES;
        }
    }

    final Policy policy;

    /** The shareable calls that have no result yet. */
    final AtomicInteger calls = new AtomicInteger();

    private final Transport transport;
    private volatile long getsResumeAtNanos = System.nanoTime();

    // The rest is guarded by this.
    private final Map<Key, Group> open = new HashMap<>();
    private long joinedAtNanos;

    RequestGroups(Transport transport, Policy policy) {
        this.transport = transport;
        this.policy = policy;
    }

    /** Whether there are enough concurrent calls, and sharing pays for this kind of request. */
    boolean shouldShare(Shareable request) {
        return (policy == Policy.ALWAYS
                        || Math.min(calls.get(), transport.maxConnections()) > MAX_LONE_CALLS)
                && !(request.request().isRead() && System.nanoTime() - getsResumeAtNanos < 0);
    }

    /** Whether the request would join a group, and so need no connection. */
    synchronized boolean hasRoom(Endpoint node, Shareable request) {
        Group group = open.get(new Key(node, request.outerHeaders()));
        return group != null && group.fits(request);
    }

    /**
     * Adds an attempt to a group. A new group takes the next connection, so the caller must have
     * seen a free one, or be about to free its own.
     */
    synchronized void add(Endpoint node, SharedExchange.Entry entry) {
        Key key = new Key(node, entry.request.outerHeaders());
        Group group = open.get(key);
        if (group == null || !group.fits(entry.request)) {
            Group opened = new Group();
            transport.executeFirst(() -> send(key, opened));
            open.put(key, opened);
            group = opened;
        }
        group.entries.add(entry);
        group.bytes += entry.request.sizeBytes();
        joinedAtNanos = System.nanoTime();
        if (group.sender != null && isComplete(group)) {
            LockSupport.unpark(group.sender);
        }
    }

    /** Callers that each wait for their last call have nothing to add once all are in the group. */
    private boolean isComplete(Group group) {
        return group.entries.size() >= Math.min(MAX_ENTRIES, calls.get());
    }

    private void send(Key key, Group group) {
        key.node().inFlight.incrementAndGet();
        try {
            transport.invite(key.outerHeaders(), MAX_INVITED_CALLS);
            for (long wait = tryClose(key, group); wait > 0; wait = tryClose(key, group)) {
                LockSupport.parkNanos(wait);
            }
            SharedExchange exchange = new SharedExchange(key.node(), transport, group.entries);
            if (group.entries.size() == 1 && policy != Policy.ALWAYS) {
                exchange.sendAlone(group.entries.getFirst());
            } else if (exchange.run() > group.entries.size() / 2) {
                getsResumeAtNanos = System.nanoTime() + PAUSE_FOR_LARGE_VALUES.toNanos();
            }
        } finally {
            key.node().inFlight.decrementAndGet();
        }
    }

    /** Returns how long the group stays open. It is closed unless that is positive. */
    private synchronized long tryClose(Key key, Group group) {
        long now = System.nanoTime();
        long waitNanos =
                Math.min(
                        joinedAtNanos + QUIET_NANOS - now,
                        group.openedAtNanos + MAX_DELAY_NANOS - now);
        if (waitNanos > 0 && !isComplete(group) && group.equals(open.get(key))) {
            group.sender = Thread.currentThread();
            return waitNanos;
        }
        open.remove(key, group);
        return 0;
    }
}
