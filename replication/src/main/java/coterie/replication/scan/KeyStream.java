package coterie.replication.scan;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.ListRequest;
import coterie.replication.shard.CallFailure;
import coterie.replication.shard.Event;
import coterie.replication.shard.PeerMonitor;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.RegisterReply.Listed;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.KeyRange;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One replica's remaining keys of a partition, with one page buffered. If the replica fails or
 * stalls, the stream continues on a spare one, or else ends early.
 */
final class KeyStream {

    /** The minimum number of keys to request at a time. */
    static final int MIN_PAGE_KEYS = 8;

    final StreamGroup group;

    private final ListOperation<?> listing;
    private final ShardContext shard;
    private final ListRequest request;
    private final Deque<Listed.Entry> page = new ArrayDeque<>();
    private @Nullable NodeId replica;
    private byte @Nullable [] resumeAfter;
    private int limit;
    private int expansionLimit = MIN_PAGE_KEYS;
    private boolean withRuns = true;
    private boolean isExhausted;
    private boolean isVerified;
    private boolean hasReplacedLaggingReplica;

    /** Identifies the latest request, because a replica that was left may still reply. */
    private int fetchCount;

    private long awaitedSinceNanos;
    private boolean wasRejected;

    /** At most once for each page, so that slow replicas do not take turns for ever. */
    private boolean hasBypassed;

    KeyStream(
            ListOperation<?> listing, ShardContext shard, ListRequest request, StreamGroup group) {
        this.listing = listing;
        this.shard = shard;
        this.request = request;
        this.group = group;
        this.limit = listing.pageLimit();
    }

    @Nullable NodeId replica() {
        return replica;
    }

    boolean isVerified() {
        return isVerified;
    }

    boolean isAwaitingPage() {
        return page.isEmpty() && !isExhausted;
    }

    boolean hasKeys() {
        return !page.isEmpty();
    }

    Listed.Entry head() {
        return page.getFirst();
    }

    boolean startsWith(byte[] key) {
        return hasKeys() && Arrays.equals(head().key(), key);
    }

    /** Whether the stream is in a run of deleted keys, whose ballots it does not know. */
    boolean isInRun() {
        return withRuns && hasKeys() && head().isEndOfRun();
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
     * Removes the head, and fetches the next page if necessary.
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
        } else if (isAwaitingPage()) {
            withRuns = true;
            startAfter(resumeAfter);
        }
    }

    /** Fetches the keys of the current run separately, starting at this key. */
    void expandRunFrom(byte[] key) {
        withRuns = false;
        expansionLimit = Math.min(2 * expansionLimit, ListRequest.MAX_LIMIT);
        startAfter(KeyRange.predecessor(key));
    }

    void startAfter(byte @Nullable [] key) {
        page.clear();
        resumeAfter = key;
        isExhausted = false;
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
                node,
                id ->
                        new PeerRequest.ListKeys(
                                id,
                                shard.epoch(),
                                group.partition,
                                request.bucket(),
                                request.prefix(),
                                resumeAfter,
                                withRuns ? limit : expansionLimit),
                withRuns,
                ifStillAwaited(this::onPage),
                ifStillAwaited(failure -> onFailure(node, failure)));
    }

    private <T> Consumer<T> ifStillAwaited(Consumer<T> listener) {
        int fetchNumber = fetchCount;
        return result -> {
            if (isAwaited(fetchNumber)) {
                listener.accept(result);
            }
        };
    }

    private boolean isAwaited(int fetchNumber) {
        return fetchNumber == fetchCount && listing.awaits(this);
    }

    private void onPage(ListingSource.Page next) {
        page.addAll(next.entries());
        isVerified = next.isVerified();
        resumeAfter = next.resumeAfter();
        isExhausted = resumeAfter == null;
        // Small pages would take too long to skip a long run of deleted keys.
        boolean hasOnlyDeletedKeys = hasKeys() && page.stream().noneMatch(Listed.Entry::isPresent);
        // A collection puts a long run of consecutive keys into one stream.
        boolean shouldGrowPage = hasOnlyDeletedKeys || Key.hasCollections(request.bucket());
        int maxLimit = hasOnlyDeletedKeys ? ListRequest.MAX_LIMIT : request.limit() + 1;
        limit = shouldGrowPage ? Math.min(2 * limit, maxLimit) : listing.pageLimit();
        if (isAwaitingPage()) {
            startAfter(resumeAfter);
        } else {
            listing.onWaitEnded(this);
        }
    }

    private void onFailure(NodeId node, CallFailure failure) {
        PeerReply.Refused rejection = failure.rejection();
        if (rejection != null && shard.fetchRingIfNewer(node, rejection)) {
            return;
        }
        group.recordState(node, failure.state());
        // The spares come first, because a replica with a failed disk rejects for ever.
        Consumer<Boolean> switchReplica = ifStillAwaited(this::switchReplica);
        if (rejection != null
                && listing.tryRetryLater(rejection, () -> switchReplica.accept(true))) {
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
        isExhausted = true;
        listing.onWaitEnded(this);
    }
}
