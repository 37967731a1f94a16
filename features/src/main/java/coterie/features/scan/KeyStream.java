package coterie.features.scan;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.ListRequest;
import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.shard.CallFailure;
import coterie.cluster.shard.PeerMonitor;
import coterie.cluster.shard.ShardContext;
import coterie.ring.NodeId;
import coterie.storage.scan.KeyRange;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One replica's remaining keys of a partition, with one page buffered. If the replica fails or
 * stalls, the stream continues on a spare one, or else ends early.
 *
 * <p>A stream that has no more buffered keys is <em>paused</em> at the end of its page. It fetches
 * the next page only if the merge gets there.
 */
final class KeyStream {

    final StreamGroup group;

    private final ListOperation listing;
    private final ShardContext shard;
    private final ListRequest request;
    private final Deque<PartitionPage.Entry> page = new ArrayDeque<>(0);
    private @Nullable NodeId replica;
    private byte @Nullable [] resumeAfter;
    private long pageBytes;
    private int replyNumber;

    /** How many keys to request at least. The request's other partitions may raise it. */
    private int limit;

    private int lastSharedLimit;
    private int lastExpansionLimit = ListOperation.MIN_PAGE_KEYS;
    private boolean isExpandingRun;
    private boolean isAwaitingPage = true;

    private boolean isVerified;
    private boolean hasReplacedLaggingReplica;

    /** Identifies the latest request, because a replica that was left may still reply. */
    private int fetchCount;

    private long awaitedSinceNanos;
    private boolean wasRejected;

    /** At most once for each page, so that slow replicas do not take turns for ever. */
    private boolean hasBypassed;

    KeyStream(ListOperation listing, ShardContext shard, ListRequest request, StreamGroup group) {
        this.listing = listing;
        this.shard = shard;
        this.request = request;
        this.group = group;
    }

    @Nullable NodeId replica() {
        return replica;
    }

    boolean isVerified() {
        return isVerified;
    }

    boolean isAwaitingPage() {
        return isAwaitingPage;
    }

    boolean isPaused() {
        return page.isEmpty() && resumeAfter != null && !isAwaitingPage;
    }

    boolean isExhausted() {
        return resumeAfter == null && !isAwaitingPage;
    }

    /** The next key, or the key after which the stream is paused. */
    byte[] position() {
        return hasKeys() ? head().key() : Objects.requireNonNull(resumeAfter);
    }

    /** For the same key, the highest ballot comes first, and a paused stream last. */
    static int compare(KeyStream first, KeyStream second) {
        int order = Arrays.compareUnsigned(first.position(), second.position());
        if (order != 0) {
            return order;
        }
        return first.hasKeys() && second.hasKeys()
                ? second.head().ballot().compareTo(first.head().ballot())
                : Boolean.compare(second.hasKeys(), first.hasKeys());
    }

    /** Identifies the reply that had the current page. */
    int replyNumber() {
        return replyNumber;
    }

    /** The first stream, which has the nearest replica, fetches the records for all. */
    ListPartitions.Detail detail() {
        if (!group.comparesRecords) {
            return ListPartitions.Detail.KEYS;
        }
        return equals(group.streams.getFirst())
                ? ListPartitions.Detail.RECORDS
                : ListPartitions.Detail.DIGESTS;
    }

    boolean isExpandingRun() {
        return isExpandingRun;
    }

    int limit() {
        return limit;
    }

    boolean hasKeys() {
        return !page.isEmpty();
    }

    PartitionPage.Entry head() {
        return page.getFirst();
    }

    boolean startsWith(byte[] key) {
        return hasKeys() && Arrays.equals(head().key(), key);
    }

    /** Whether the stream is in a run of deleted keys, whose ballots it does not know. */
    boolean isInRun() {
        return !isExpandingRun && hasKeys() && head().isEndOfRun();
    }

    /**
     * Whether the page is so late that its replicas, rather than the amount of work, are to blame.
     */
    boolean isOverdue() {
        return isAwaitingPage()
                && shard.environment().nanos() - awaitedSinceNanos
                        >= PeerMonitor.fallbackDelayNanos(request.timeoutNanos());
    }

    /**
     * Removes the head.
     *
     * @param wasDeleted whether another replica has a newer delete, so this one may have missed
     *     many
     */
    void advance(boolean wasDeleted) {
        byte[] key = page.removeFirst().key();
        if (wasDeleted && !hasReplacedLaggingReplica && hasResponsiveSpare()) {
            hasReplacedLaggingReplica = true;
            group.spares.add(leaveReplica());
            startAfter(key);
        }
    }

    /**
     * Fetches the next page. Buffered keys are fetched again.
     *
     * @param mergedKey the merge has passed all keys up to this one
     * @param missingKeys how many more keys the listing needs
     */
    void resume(byte[] mergedKey, int missingKeys) {
        isExpandingRun = false;
        // Doubling bounds the number of requests if most keys turn out to be deleted or expired.
        limit = Math.max(missingKeys, Math.min(2 * lastSharedLimit, ListRequest.MAX_LIMIT));
        startAfter(hasKeys() ? mergedKey : resumeAfter);
    }

    /** Fetches the keys of the current run separately, starting at this key. */
    void expandRunFrom(byte[] key) {
        isExpandingRun = true;
        lastExpansionLimit = Math.min(2 * lastExpansionLimit, ListRequest.MAX_LIMIT);
        limit = lastExpansionLimit;
        startAfter(KeyRange.predecessor(key));
    }

    void startAfter(byte @Nullable [] key) {
        page.clear();
        resumeAfter = key;
        isAwaitingPage = true;

        wasRejected = false;
        hasBypassed = false;
        awaitedSinceNanos = shard.environment().nanos();
        listing.onAwaitingPage(this);
        fetch();
    }

    private void fetch() {
        NodeId node = replica == null ? group.spares.poll() : replica;
        if (node == null) {
            end();
            return;
        }
        replica = node;
        fetchCount++;
        group.recordState(node, ReplicaState.TIMEOUT);
        listing.requestPage(
                new PageRequests.Fetch(
                        this,
                        fetchCount,
                        node,
                        new ListPartitions.Start(group.partition, resumeAfter)));
    }

    boolean isAwaited(int fetchNumber) {
        return fetchNumber == fetchCount && listing.awaits(this);
    }

    void onShared(int requestedKeys) {
        lastSharedLimit = requestedKeys;
    }

    /**
     * @param mayPause whether the reply had enough keys of other partitions. If not, the stream
     *     does not wait for the merge after an empty page, so that replicas skip deleted keys in
     *     parallel
     */
    void onPage(PartitionPage next, int number, boolean mayPause) {
        long previousBytes = pageBytes;
        pageBytes = 0;
        for (PartitionPage.Entry entry : next.entries()) {
            pageBytes += entry.heapBytes();
        }
        if (!listing.tryAddKeyBytes(pageBytes - previousBytes)) {
            return;
        }
        page.addAll(next.entries());
        replyNumber = number;
        isVerified = next.isVerified();
        resumeAfter = next.resumeAfter();
        if (page.isEmpty() && resumeAfter != null && !mayPause) {
            startAfter(resumeAfter);
        } else {
            isAwaitingPage = false;
            listing.onWaitEnded(this);
        }
    }

    void onFailure(NodeId node, CallFailure failure) {
        PeerReply.Refused rejection = failure.rejection();
        if (rejection != null && shard.fetchRingIfNewer(node, rejection)) {
            return;
        }
        group.recordFailure(node, failure.state());
        // The spares come first, because a replica with a failed disk rejects for ever.
        int fetchNumber = fetchCount;
        Runnable retry =
                () -> {
                    if (isAwaited(fetchNumber)) {
                        switchReplica(true);
                    }
                };
        if (rejection != null && listing.tryRetryLater(rejection, retry)) {
            wasRejected = true;
        } else {
            switchReplica(false);
        }
    }

    void checkReplica() {
        if (replica != null) {
            int fetchNumber = fetchCount;
            listing.checkReplica(
                    replica,
                    group.partition,
                    isStalled ->
                            !isAwaited(fetchNumber) || tryLeave(isStalled || keepsRejecting()));
        }
    }

    /** Such a replica responds to probes, but is of no more use than a stalled one. */
    private boolean keepsRejecting() {
        return wasRejected
                && (isOverdue() || !shard.peers().isAvailable(Objects.requireNonNull(replica)));
    }

    private boolean tryLeave(boolean isStalled) {
        NodeId node = Objects.requireNonNull(replica);
        Map<NodeId, Boolean> responses = group.responses();
        if (group.plan.canSucceedWith(responses)
                && listing.mayLeave(
                        node, isStalled, group.plan.coverageOf(responses).isPartial())) {
            // It can still replace a replica that fails later.
            group.spares.add(leaveReplica());
            end();
            return true;
        }
        boolean isLate = (isStalled || isOverdue()) && !hasBypassed;
        if (hasResponsiveSpare() && (isLate || !shard.isResponsive(node))) {
            hasBypassed = true;
            switchReplica(true);
            return true;
        }
        return false;
    }

    private boolean hasResponsiveSpare() {
        return group.spares.stream().anyMatch(shard::isResponsive);
    }

    private void switchReplica(boolean keepsAsSpare) {
        shard.recordEvent(Event.LISTING_TRIED_NEXT);
        NodeId previous = leaveReplica();
        if (keepsAsSpare) {
            group.spares.add(previous);
        }
        fetch();
    }

    private NodeId leaveReplica() {
        NodeId previous = Objects.requireNonNull(replica);
        replica = null;
        return previous;
    }

    private void end() {
        isAwaitingPage = false;
        resumeAfter = null;
        listing.onWaitEnded(this);
    }
}
