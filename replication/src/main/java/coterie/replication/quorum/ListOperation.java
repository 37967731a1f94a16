package coterie.replication.quorum;

import coterie.replication.api.Coverage;
import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.QuorumSpec;
import coterie.replication.quorum.DeletedKeyCheck.DisputedKey;
import coterie.replication.shard.Event;
import coterie.replication.shard.Operation;
import coterie.replication.shard.PeerLatencies;
import coterie.replication.shard.PendingCalls;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.RegisterReply.Listed;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.ring.PreferenceList;
import coterie.ring.Target;
import coterie.storage.KeyRange;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lists a bucket's keys in byte order by merging sorted streams. Each stream is fetched from a
 * replica in bounded pages as the merge consumes it. A replica that fails or stops responding is
 * replaced by the partition's next one.
 *
 * <p>A partition has one stream for each replica that the request requires. A key on any of them is
 * listed, so a listing misses nothing that a read of as many replicas would find. If keys have
 * Paxos ballots, the highest ballot decides whether a key exists. Replicas omit the ballots of
 * deleted keys until another replica lists such a key.
 *
 * <p>With a {@link ListingPlan}, a partition starts with a stream for every replica, and drops
 * those that fail or are too slow. Ordinary keys have no ballots, so a {@link DeletedKeyCheck}
 * decides on the keys that only some streams have.
 *
 * @param <R> a replica's reply
 */
public final class ListOperation<R extends PeerReply> extends Operation<ListOutcome> {

    /** The minimum number of keys to request from a partition at a time. */
    private static final int MIN_PAGE_KEYS = 8;

    /** The merge pauses after this many keys, so that the shard can serve other requests. */
    static final int MAX_MERGED_PER_TASK = 2_048;

    private static final long MERGE_PAUSE_NANOS = 1_000;

    /** How often to check whether a replica with an outstanding request has stopped responding. */
    private static final long POLL_INTERVAL_NANOS = StallDetector.LATE_PAGE_NANOS;

    /** A replica counts as stalled after this many rejections in a row. */
    private static final int MAX_REJECTIONS = 10;

    /** The limit on the keys that are merged beyond a page, in case disputed keys are deleted. */
    static final int MAX_LOOKAHEAD_KEYS = 256;

    private static final Comparator<Listed.Entry> ORDER =
            Comparator.comparing(Listed.Entry::key, Arrays::compareUnsigned)
                    .thenComparing(Listed.Entry::ballot, Comparator.reverseOrder());

    private final ListRequest request;
    private final ListingSource<R> source;
    private final List<PartitionId> partitions;
    private final int pageLimit;
    private final Function<PreferenceList, @Nullable ListingPlan> planner;
    private final SortedSet<byte[]> listedKeys = new TreeSet<>(Arrays::compareUnsigned);
    private final List<DisputedKey> disputedKeys = new ArrayList<>();
    private final PriorityQueue<ReplicaKeyStream> mergeQueue =
            new PriorityQueue<>(Comparator.comparing(stream -> stream.page.getFirst(), ORDER));
    private final StallDetector stallDetector = new StallDetector(shard(), this::onStalled);
    private byte @Nullable [] lastMergedKey;
    private List<ReplicaKeyStream> streams = List.of();
    private int currentGeneration;
    private int streamsAwaitingPage;
    private int lookaheadKeys;
    private boolean isCheckingKeys;
    private Coverage coverage = Coverage.COMPLETE;

    public ListOperation(
            ShardContext shard,
            ListRequest request,
            ListingSource<R> source,
            Consumer<ListOutcome> listener) {
        this(shard, request, source, _ -> null, listener);
    }

    /**
     * @param planner returns null to query only as many replicas as the source requires
     */
    ListOperation(
            ShardContext shard,
            ListRequest request,
            ListingSource<R> source,
            Function<PreferenceList, @Nullable ListingPlan> planner,
            Consumer<ListOutcome> listener) {
        super(shard, request.timeoutNanos(), listener);
        this.planner = planner;
        this.request = request;
        this.source = source;
        this.lastMergedKey = request.after();
        Partitioner partitioner = shard.rings().readRing().partitioner();
        this.partitions =
                Key.isWithinOneCollection(request.bucket(), request.prefix())
                        ? List.of(partitioner.of(Key.of(request.bucket(), request.prefix())))
                        : partitioner.all();
        int keysPerPartition = 2 * request.limit() / partitions.size();
        this.pageLimit = Math.min(request.limit() + 1, MIN_PAGE_KEYS + keysPerPartition);
    }

    /** A partition's replicas that can still be queried, and the results so far. */
    private static final class PartitionReplicas {
        private final PartitionId partition;
        private final Deque<NodeId> candidates;
        private final @Nullable ListingPlan plan;
        private Round round;

        PartitionReplicas(
                PartitionId partition,
                Deque<NodeId> candidates,
                @Nullable ListingPlan plan,
                Round round) {
            this.plan = plan;
            this.partition = partition;
            this.candidates = candidates;
            this.round = round;
        }

        void recordState(NodeId node, ReplicaState state) {
            round = round.withState(Target.primary(node), state);
        }
    }

    /** One replica's remaining keys of a partition, with one page buffered. */
    private final class ReplicaKeyStream implements PendingCalls.ReplyHandler<R> {
        private final PartitionReplicas replicas;

        /** All streams of the partition, including this one. */
        private final List<ReplicaKeyStream> partitionStreams;

        private final int generation = currentGeneration;
        private final Deque<Listed.Entry> page = new ArrayDeque<>();
        private @Nullable NodeId replica;
        private ReplicaState stateOnTimeout = ReplicaState.TIMEOUT;
        private byte @Nullable [] resumeAfter;
        private int limit = pageLimit;
        private boolean exhausted;
        private boolean withRuns = true;
        private int expansionLimit = MIN_PAGE_KEYS;
        private boolean hasReplacedLaggingReplica;
        private boolean isVerified;

        private int consecutiveRejections;
        private long requestedNanos;

        /** A bypassed replica can be asked again, and may then answer both requests. */
        private long requestId;

        private int fetchCount;

        /** At most once for each page, so that slow replicas do not take turns for ever. */
        private boolean hasBypassed;

        ReplicaKeyStream(
                PartitionReplicas replicas,
                List<ReplicaKeyStream> partitionStreams,
                byte @Nullable [] after) {
            this.partitionStreams = partitionStreams;
            this.replicas = replicas;
            this.resumeAfter = after;
        }

        /** Whether a ring change has restarted the listing since this stream was opened. */
        private boolean isStale() {
            return generation != currentGeneration;
        }

        void fetch() {
            while (!hasEnded()) {
                NodeId node = replica == null ? replicas.candidates.poll() : replica;
                if (node == null) {
                    if (replicas.plan == null) {
                        finish(quorumNotMet(replicas));
                    } else {
                        drop();
                    }
                    return;
                }
                replica = node;
                stateOnTimeout = ReplicaState.TIMEOUT;
                requestedNanos = shard().environment().nanos();
                requestId = -1;
                int fetchNumber = ++fetchCount;
                if (trySend(node, id -> pageRequest(id, fetchNumber), this)) {
                    return;
                }
                abandonReplica(node, ReplicaState.UNREACHABLE);
            }
        }

        /** Whether the stream is in a run of deleted keys, whose ballots it does not know. */
        boolean isInRun() {
            return withRuns && !page.isEmpty() && page.getFirst().isEndOfRun();
        }

        /** Fetches the keys of the current run separately, starting at this key. */
        void expandRunFrom(byte[] key) {
            mergeQueue.remove(this);
            withRuns = false;
            expansionLimit = Math.min(2 * expansionLimit, ListRequest.MAX_LIMIT);
            restartAfter(KeyRange.predecessor(key));
        }

        /**
         * Continues on another replica if possible, because this one may have missed many deletes.
         */
        boolean tryReplaceLaggingReplica(byte[] after) {
            NodeId next = replicas.candidates.peek();
            if (hasReplacedLaggingReplica
                    || replicas.plan != null
                    || replica == null
                    || next == null
                    || !shard().isResponsive(next)) {
                return false;
            }
            hasReplacedLaggingReplica = true;
            replicas.candidates.add(replica);
            replica = null;
            restartAfter(after);
            return true;
        }

        private void restartAfter(byte[] key) {
            page.clear();
            resumeAfter = key;
            exhausted = false;
            streamsAwaitingPage++;
            fetch();
        }

        private boolean isAwaitingPage() {
            return page.isEmpty() && !exhausted;
        }

        boolean isStuck() {
            return isAwaitingPage()
                    && (consecutiveRejections >= MAX_REJECTIONS
                            || shard().environment().nanos() - requestedNanos
                                    > request.timeoutNanos() / 4);
        }

        void recordOkUnlessWaiting() {
            NodeId node = replica;
            if (node != null && !isAwaitingPage()) {
                replicas.recordState(node, isVerified ? ReplicaState.OK : ReplicaState.UNVERIFIED);
            }
        }

        void failOverIfUnresponsive() {
            NodeId node = replica;
            if (node == null || !isAwaitingPage() || hasEnded()) {
                return;
            }
            long waitedNanos = shard().environment().nanos() - requestedNanos;
            if (!replicas.candidates.isEmpty() && !shard().isResponsive(node)) {
                onFailed(node, ReplicaState.UNREACHABLE);
            } else if (waitedNanos < PeerLatencies.UNRESPONSIVE_AFTER_NANOS) {
                stallDetector.suspect(node, replicas.partition);
            } else if (replicas.plan == null) {
                // The replica responds to probes, but the page may be lost.
                bypass(node);
            }
        }

        /** Continues without a stalled replica, if the listing stays complete. */
        void bypass(NodeId stalled) {
            if (!stalled.equals(replica) || !isAwaitingPage() || hasEnded()) {
                return;
            }
            NodeId next = replicas.candidates.peek();
            if (replicas.plan != null) {
                dropIfOverdue(true);
            } else if (!hasBypassed && next != null && shard().canCoordinate(next)) {
                hasBypassed = true;
                // It is still needed if its replacement fails.
                replicas.candidates.add(stalled);
                onFailed(stalled, ReplicaState.TIMEOUT);
            }
        }

        /** The partition's replicas whose pages have arrived, and whether each is verified. */
        private Map<NodeId, Boolean> responses() {
            Map<NodeId, Boolean> responses = new TreeMap<>();
            for (ReplicaKeyStream stream : partitionStreams) {
                if (stream.replica != null && !stream.isAwaitingPage()) {
                    responses.put(stream.replica, stream.isVerified);
                }
            }
            return responses;
        }

        /**
         * Stops waiting for a replica if the others suffice. A stalled one gets a third of the
         * timeout if the listing is partial without it, and one that is merely slow gets half.
         */
        void dropIfOverdue(boolean hasMissedProbe) {
            NodeId node = replica;
            ListingPlan plan = replicas.plan;
            if (plan == null || node == null || !isAwaitingPage()) {
                return;
            }
            boolean isStalled =
                    hasMissedProbe
                            || consecutiveRejections >= MAX_REJECTIONS
                            || !shard().isResponsive(node);
            long elapsedNanos = request.timeoutNanos() - remainingNanos();
            boolean isOverdue =
                    elapsedNanos >= request.timeoutNanos() / (isStalled ? 3 : 2)
                            || (isStalled && !plan.coverageOf(responses()).isPartial());
            if (isOverdue && plan.canSucceedWith(responses())) {
                abandonReplica(node, stateOnTimeout);
                // It can still replace a replica that fails later.
                replicas.candidates.add(node);
                drop();
            }
        }

        private void drop() {
            exhausted = true;
            onWaitEnded();
        }

        private void onWaitEnded() {
            streamsAwaitingPage--;
            ListingPlan plan = replicas.plan;
            if (plan != null
                    && partitionStreams.stream().noneMatch(ReplicaKeyStream::isAwaitingPage)) {
                Map<NodeId, Boolean> responses = responses();
                coverage = coverage.and(plan.coverageOf(responses));
                if (!plan.canSucceedWith(responses)) {
                    finish(quorumNotMet(replicas));
                }
            }
            mergeStreams();
        }

        /** Notes this stream's next key if one of the partition's primaries has omitted it. */
        void recordIfDisputed(byte[] key) {
            ListingPlan plan = replicas.plan;
            if (plan == null) {
                return;
            }
            List<NodeId> nodes = new ArrayList<>(partitionStreams.size());
            int omittingCount = 0;
            for (ReplicaKeyStream stream : partitionStreams) {
                NodeId node = stream.replica;
                if (node == null) {
                    continue;
                }
                if (!stream.page.isEmpty() && Arrays.equals(stream.page.getFirst().key(), key)) {
                    nodes.add(node);
                } else if (plan.isPrimary(node)) {
                    nodes.add(omittingCount++, node);
                }
            }
            if (omittingCount > 0) {
                disputedKeys.add(
                        new DisputedKey(Key.of(request.bucket(), key), nodes, omittingCount));
            }
        }

        private PeerRequest<R> pageRequest(long id, int fetchNumber) {
            // Congestion can delay a request until a later one has replaced it.
            if (fetchNumber == fetchCount) {
                requestId = id;
            }
            return source.pageRequest(
                    new PeerRequest.ListKeys(
                            id,
                            shard().epoch(),
                            replicas.partition,
                            request.bucket(),
                            request.prefix(),
                            resumeAfter,
                            withRuns ? limit : expansionLimit),
                    withRuns);
        }

        @Override
        public void onRejected(NodeId from, PeerReply.Refused rejection) {
            if (shard().fetchRingIfNewer(from, rejection) || rejection.id() != requestId) {
                return;
            }
            if (source.isRetryable(rejection.reason())) {
                stateOnTimeout = rejection.reason().toReplicaState();
                consecutiveRejections++;
                schedule(OVERLOAD_PAUSE_NANOS, () -> retryReplicaLast(from));
            } else {
                onFailed(from, ReplicaState.FAILED);
            }
        }

        /**
         * Tries the other replicas first, because a replica with a failed disk repeats the same
         * rejection forever.
         */
        private void retryReplicaLast(NodeId node) {
            if (!isStale() && node.equals(replica) && isAwaitingPage()) {
                abandonReplica(node, stateOnTimeout);
                replicas.candidates.add(node);
                fetch();
            }
        }

        @Override
        public void onReply(NodeId from, R reply) {
            if (isStale() || !from.equals(replica) || reply.id() != requestId) {
                return;
            }
            ListingSource.Page nextPage = source.toPage(reply);
            if (nextPage == null) {
                onFailed(from, ReplicaState.UNVERIFIED);
                return;
            }
            page.addAll(nextPage.entries());
            isVerified = nextPage.isVerified();
            consecutiveRejections = 0;
            hasBypassed = false;
            resumeAfter = nextPage.resumeAfter();
            // Small pages would take too long to skip a long run of deleted keys.
            boolean hasOnlyDeletedKeys =
                    !page.isEmpty() && page.stream().noneMatch(Listed.Entry::isPresent);
            // A collection puts a long run of consecutive keys into one stream.
            boolean shouldGrowPage = hasOnlyDeletedKeys || Key.hasCollections(request.bucket());
            int maxLimit = hasOnlyDeletedKeys ? ListRequest.MAX_LIMIT : request.limit() + 1;
            limit = shouldGrowPage ? Math.min(2 * limit, maxLimit) : pageLimit;
            exhausted = resumeAfter == null;
            if (page.isEmpty() && !exhausted) {
                fetch();
                return;
            }
            if (!page.isEmpty()) {
                mergeQueue.add(this);
            }
            onWaitEnded();
        }

        @Override
        public void onFailed(NodeId to, ReplicaState state) {
            if (!isStale() && to.equals(replica) && isAwaitingPage()) {
                shard().recordEvent(Event.LISTING_TRIED_NEXT);
                abandonReplica(to, state);
                fetch();
            }
        }

        private void abandonReplica(NodeId node, ReplicaState state) {
            replicas.recordState(node, state);
            replica = null;
        }
    }

    public void start() {
        armDeadline();
        openStreams();
        schedulePoll();
    }

    private void pollForUnresponsiveReplicas() {
        streams.forEach(stream -> stream.dropIfOverdue(false));
        streams.forEach(ReplicaKeyStream::failOverIfUnresponsive);
        schedulePoll();
    }

    private void onStalled(NodeId node) {
        streams.forEach(stream -> stream.bypass(node));
    }

    private void schedulePoll() {
        schedule(
                Math.clamp(request.timeoutNanos() / 10, MERGE_PAUSE_NANOS, POLL_INTERVAL_NANOS),
                this::pollForUnresponsiveReplicas);
    }

    /**
     * Reopens the streams after the last merged key, because a former replica may have dropped its
     * keys.
     */
    @Override
    protected void onRingChanged() {
        if (!disputedKeys.isEmpty()) {
            // Only the new replicas can decide on these keys.
            disputedKeys.clear();
            listedKeys.clear();
            lastMergedKey = request.after();
            isCheckingKeys = false;
        }
        openStreams();
    }

    private void openStreams() {
        currentGeneration++;
        QuorumSpec quorum = source.quorum();
        List<ReplicaKeyStream> opened = new ArrayList<>();
        for (PartitionId partition : partitions) {
            List<ReplicaKeyStream> partitionStreams = new ArrayList<>();
            for (PreferenceList list : source.preferenceLists(partition)) {
                ListingPlan plan = planner.apply(list);
                List<NodeId> nodes = plan == null ? list.primaries() : plan.replicas();
                PartitionReplicas replicas =
                        new PartitionReplicas(
                                partition,
                                new ArrayDeque<>(shard().rankByLatency(nodes)),
                                plan,
                                Round.of(List.of(list), quorum));
                int streamCount = plan == null ? quorum.resolve(list.n()).required() : nodes.size();
                for (int i = 0; i < streamCount; i++) {
                    partitionStreams.add(
                            new ReplicaKeyStream(replicas, partitionStreams, lastMergedKey));
                }
            }
            opened.addAll(partitionStreams);
        }
        mergeQueue.clear();
        streamsAwaitingPage = opened.size();
        streams = opened;
        opened.forEach(ReplicaKeyStream::fetch);
    }

    /**
     * Repeatedly takes the smallest key while no stream is waiting for a page, until it finds one
     * key beyond the limit. If several replicas hold a key, the entry with the highest ballot
     * decides.
     */
    private void mergeStreams() {
        for (int merged = 0; streamsAwaitingPage == 0 && !isCheckingKeys && !hasEnded(); merged++) {
            if (merged == MAX_MERGED_PER_TASK) {
                schedule(MERGE_PAUSE_NANOS, this::mergeStreams);
                return;
            }
            ReplicaKeyStream smallest = mergeQueue.peek();
            if (smallest == null || listedKeys.size() > request.limit() + lookaheadKeys) {
                if (disputedKeys.isEmpty()) {
                    finishPage();
                } else {
                    checkDisputedKeys();
                }
                return;
            }
            Listed.Entry entry = smallest.page.getFirst();
            boolean isListed = entry.isPresent() && !Arrays.equals(entry.key(), lastMergedKey);
            if (isListed && expandRunThatMayContain(entry.key(), smallest.partitionStreams)) {
                return;
            }
            if (isListed) {
                listedKeys.add(entry.key());
                smallest.recordIfDisputed(entry.key());
            }
            if (listedKeys.size() > request.limit() && disputedKeys.isEmpty()) {
                finishPage();
                return;
            }
            mergeQueue.remove().page.removeFirst();
            lastMergedKey = entry.key();
            boolean hasMissedDelete =
                    entry.isPresent()
                            && (listedKeys.isEmpty()
                                    || !Arrays.equals(entry.key(), listedKeys.getLast()));
            if (hasMissedDelete && smallest.tryReplaceLaggingReplica(entry.key())) {
                return;
            }
            if (!smallest.page.isEmpty()) {
                mergeQueue.add(smallest);
            } else if (!smallest.exhausted) {
                streamsAwaitingPage++;
                smallest.withRuns = true;
                smallest.fetch();
            }
        }
    }

    private void finishPage() {
        List<byte[]> keys = listedKeys.stream().limit(request.limit()).toList();
        finish(
                new ListOutcome.Listed(
                        keys, listedKeys.size() > keys.size() ? keys.getLast() : null, coverage));
    }

    /** The last quarter of the timeout is left for filling the page with unchecked keys. */
    private void checkDisputedKeys() {
        isCheckingKeys = true;
        long timeoutNanos = Math.max(0, remainingNanos() - request.timeoutNanos() / 4);
        new DeletedKeyCheck(shard(), List.copyOf(disputedKeys), timeoutNanos, this::onKeysChecked)
                .start();
    }

    private void onKeysChecked(DeletedKeyCheck.Result result) {
        isCheckingKeys = false;
        disputedKeys.clear();
        result.deletedKeys().forEach(key -> listedKeys.remove(key.bytes()));
        lookaheadKeys = Math.min(lookaheadKeys + result.deletedKeys().size(), MAX_LOOKAHEAD_KEYS);
        coverage = coverage.and(result.coverage());
        if (listedKeys.size() > request.limit()) {
            finishPage();
        } else {
            mergeStreams();
        }
    }

    /** Returns whether the merge must wait, because a run may hide a newer delete of the key. */
    private boolean expandRunThatMayContain(byte[] key, List<ReplicaKeyStream> partitionStreams) {
        for (ReplicaKeyStream stream : partitionStreams) {
            if (stream.isInRun()) {
                stream.expandRunFrom(key);
                return true;
            }
        }
        return false;
    }

    /** Builds the failure for a partition that has run out of replicas or timed out. */
    private Failure quorumNotMet(PartitionReplicas replicas) {
        streams.stream()
                .filter(stream -> stream.replicas.equals(replicas))
                .forEach(ReplicaKeyStream::recordOkUnlessWaiting);
        return replicas.round.quorumNotMet(Failure.Outcome.NOTHING_DONE);
    }

    @Override
    protected void onDeadline() {
        if (!listedKeys.isEmpty()
                && disputedKeys.isEmpty()
                && streams.stream().noneMatch(ReplicaKeyStream::isStuck)) {
            // A short page makes progress where a full one would time out on every attempt.
            finish(new ListOutcome.Listed(List.copyOf(listedKeys), listedKeys.getLast(), coverage));
            return;
        }
        shard().recordEvent(Event.REQUEST_TIMED_OUT);
        if (streamsAwaitingPage == 0) {
            // The deadline fell into a pause of the merge.
            finish(Failure.Overloaded.OVERLOADED);
            return;
        }
        ReplicaKeyStream timedOut =
                streams.stream().filter(ReplicaKeyStream::isAwaitingPage).findFirst().orElseThrow();
        for (ReplicaKeyStream stream : streams) {
            NodeId node = stream.replica;
            if (node != null && stream.isAwaitingPage()) {
                stream.abandonReplica(node, stream.stateOnTimeout);
            }
        }
        finish(quorumNotMet(timedOut.replicas));
    }
}
