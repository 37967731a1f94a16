package coterie.replication.quorum;

import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.QuorumSpec;
import coterie.replication.shard.Event;
import coterie.replication.shard.Operation;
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
import java.util.PriorityQueue;
import java.util.function.Consumer;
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
 * @param <R> a replica's reply
 */
public final class ListOperation<R extends PeerReply> extends Operation<ListOutcome> {

    /** The minimum number of keys to request from a partition at a time. */
    private static final int MIN_PAGE_KEYS = 8;

    /** The merge pauses after this many keys, so that the shard can serve other requests. */
    static final int MAX_MERGED_PER_TASK = 2_048;

    private static final long MERGE_PAUSE_NANOS = 1_000;

    /** How often to check whether a replica with an outstanding request has stopped responding. */
    private static final long POLL_INTERVAL_NANOS = 100_000_000;

    private static final Comparator<Listed.Entry> ORDER =
            Comparator.comparing(Listed.Entry::key, Arrays::compareUnsigned)
                    .thenComparing(Listed.Entry::ballot, Comparator.reverseOrder());

    private final ListRequest request;
    private final ListingSource<R> source;
    private final List<PartitionId> partitions;
    private final int pageLimit;
    private final List<byte[]> listedKeys = new ArrayList<>();
    private final PriorityQueue<ReplicaKeyStream> mergeQueue =
            new PriorityQueue<>(Comparator.comparing(stream -> stream.page.getFirst(), ORDER));
    private byte @Nullable [] lastMergedKey;
    private List<ReplicaKeyStream> streams = List.of();
    private int currentGeneration;
    private int streamsAwaitingPage;

    public ListOperation(
            ShardContext shard,
            ListRequest request,
            ListingSource<R> source,
            Consumer<ListOutcome> listener) {
        super(shard, request.timeoutNanos(), listener);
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
        private Round round;

        PartitionReplicas(PartitionId partition, Deque<NodeId> candidates, Round round) {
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
                    finish(quorumNotMet(replicas));
                    return;
                }
                replica = node;
                stateOnTimeout = ReplicaState.TIMEOUT;
                if (trySend(node, this::pageRequest, this)) {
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

        void recordOkUnlessWaiting() {
            NodeId node = replica;
            if (node != null && !isAwaitingPage()) {
                replicas.recordState(node, ReplicaState.OK);
            }
        }

        void failOverIfUnresponsive() {
            NodeId node = replica;
            if (node != null
                    && isAwaitingPage()
                    && !replicas.candidates.isEmpty()
                    && !shard().isResponsive(node)) {
                onFailed(node, ReplicaState.UNREACHABLE);
            }
        }

        private PeerRequest<R> pageRequest(long id) {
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
            if (shard().fetchRingIfNewer(from, rejection)) {
                return;
            }
            if (source.isRetryable(rejection.reason())) {
                stateOnTimeout = rejection.reason().toReplicaState();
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
            if (!isStale() && node.equals(replica)) {
                abandonReplica(node, stateOnTimeout);
                replicas.candidates.add(node);
                fetch();
            }
        }

        @Override
        public void onReply(NodeId from, R reply) {
            if (isStale() || !from.equals(replica)) {
                return;
            }
            ListingSource.Page nextPage = source.toPage(reply);
            if (nextPage == null) {
                onFailed(from, ReplicaState.UNVERIFIED);
                return;
            }
            page.addAll(nextPage.entries());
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
            streamsAwaitingPage--;
            if (!page.isEmpty()) {
                mergeQueue.add(this);
            }
            mergeStreams();
        }

        @Override
        public void onFailed(NodeId to, ReplicaState state) {
            if (!isStale() && to.equals(replica)) {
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
        schedule(POLL_INTERVAL_NANOS, this::pollForUnresponsiveReplicas);
    }

    private void pollForUnresponsiveReplicas() {
        streams.forEach(ReplicaKeyStream::failOverIfUnresponsive);
        schedule(POLL_INTERVAL_NANOS, this::pollForUnresponsiveReplicas);
    }

    /**
     * Reopens the streams after the last merged key, because a former replica may have dropped its
     * keys.
     */
    @Override
    protected void onRingChanged() {
        openStreams();
    }

    private void openStreams() {
        currentGeneration++;
        QuorumSpec quorum = source.quorum();
        List<ReplicaKeyStream> opened = new ArrayList<>();
        for (PartitionId partition : partitions) {
            List<ReplicaKeyStream> partitionStreams = new ArrayList<>();
            for (PreferenceList list : source.preferenceLists(partition)) {
                PartitionReplicas replicas =
                        new PartitionReplicas(
                                partition,
                                new ArrayDeque<>(shard().rankByLatency(list.primaries())),
                                Round.of(List.of(list), quorum));
                for (int i = 0; i < quorum.resolve(list.n()).required(); i++) {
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
        for (int merged = 0; streamsAwaitingPage == 0 && !hasEnded(); merged++) {
            if (merged == MAX_MERGED_PER_TASK) {
                schedule(MERGE_PAUSE_NANOS, this::mergeStreams);
                return;
            }
            ReplicaKeyStream smallest = mergeQueue.peek();
            if (smallest == null) {
                finish(new ListOutcome.Listed(List.copyOf(listedKeys), null));
                return;
            }
            Listed.Entry entry = smallest.page.getFirst();
            boolean isListed = entry.isPresent() && !Arrays.equals(entry.key(), lastMergedKey);
            if (isListed && expandRunThatMayContain(entry.key(), smallest.partitionStreams)) {
                return;
            }
            mergeQueue.remove().page.removeFirst();
            if (isListed && listedKeys.size() == request.limit()) {
                finish(new ListOutcome.Listed(List.copyOf(listedKeys), listedKeys.getLast()));
                return;
            }
            lastMergedKey = entry.key();
            if (isListed) {
                listedKeys.add(lastMergedKey);
            }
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
