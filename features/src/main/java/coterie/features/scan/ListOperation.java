package coterie.features.scan;

import coterie.cluster.api.Coverage;
import coterie.cluster.api.Failure;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.shard.CallFailure;
import coterie.cluster.shard.ShardContext;
import coterie.features.scan.DeletedKeyCheck.DisputedKey;
import coterie.replication.quorum.Round;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.ring.PreferenceList;
import coterie.storage.scan.ListedRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.SequencedSet;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Lists a bucket's keys in byte order by merging sorted {@link KeyStream}s, which fetch bounded
 * pages as the merge consumes them. {@link PageRequests} asks each shard for the pages of all its
 * partitions at once.
 *
 * <p>A partition has one stream for each replica that the request requires. A key on any of them is
 * listed, so a listing misses nothing that a read of as many replicas would find. If keys have
 * Paxos ballots, the highest ballot decides whether a key exists. Replicas omit the ballots of
 * deleted keys until another replica lists such a key.
 *
 * <p>With an {@link AllReplicasPlan}, a partition starts with a stream for every replica, and drops
 * those that fail or are too slow. Ordinary keys have no ballots, so a {@link DeletedKeyCheck}
 * decides on the keys that only some streams have. For an export, the streams also bring records.
 */
public final class ListOperation extends ScanOperation<ListOutcome> {

    /** The minimum number of keys to request at a time. */
    static final int MIN_PAGE_KEYS = 8;

    /** The merge pauses after this many keys, so that the shard can serve other requests. */
    static final int MAX_MERGED_PER_TASK = 2_048;

    /** The limit on the records in a page. Its further keys have none. */
    static final long MAX_RECORD_BYTES = 4 << 20;

    private static final long MERGE_PAUSE_NANOS = 1_000;

    /** The limit on the keys that are merged beyond a page, in case disputed keys are deleted. */
    static final int MAX_LOOKAHEAD_KEYS = 256;

    private final ListRequest request;
    private final ListingSource source;
    private final List<PartitionId> partitions;
    private final PageRequests pageRequests;
    private final Function<PreferenceList, ListingPlan> planner;
    private final SortedSet<byte[]> listedKeys = new TreeSet<>(Arrays::compareUnsigned);

    /** By the arrays in {@link #listedKeys}. */
    private final IdentityHashMap<byte[], ReadOutcome.Read> records = new IdentityHashMap<>();

    private final List<DisputedKey> disputedKeys = new ArrayList<>();
    private final PriorityQueue<KeyStream> mergeQueue = new PriorityQueue<>(KeyStream::compare);
    private final Map<PartitionId, List<KeyStream>> streams = new HashMap<>();
    private final SequencedSet<KeyStream> awaitedStreams = new LinkedHashSet<>();
    private byte @Nullable [] lastMergedKey;

    private int lookaheadKeys;

    /** The heap of the listed keys, and of the latest page of each stream. */
    private long keyBytes;

    private long recordBytes;
    private boolean isCheckingKeys;
    private Coverage coverage = Coverage.COMPLETE;

    public ListOperation(
            ShardContext shard,
            ListRequest request,
            ListingSource source,
            Consumer<ListOutcome> listener) {
        this(
                shard,
                request,
                source,
                list -> ListingPlan.AnyQuorum.of(source.quorum(), list),
                listener);
    }

    ListOperation(
            ShardContext shard,
            ListRequest request,
            ListingSource source,
            Function<PreferenceList, ListingPlan> planner,
            Consumer<ListOutcome> listener) {
        // A healthy replica may need more than the fallback delay to scan all its partitions.
        super(shard, request.timeoutNanos(), request.timeoutNanos() / 2, listener);
        this.planner = planner;
        this.request = request;
        this.source = source;
        this.lastMergedKey = request.after();
        Partitioner partitioner = shard.rings().readRing().partitioner();
        this.partitions =
                Key.isWithinOneCollection(request.bucket(), request.prefix())
                        ? List.of(partitioner.of(Key.of(request.bucket(), request.prefix())))
                        : partitioner.all();
        this.pageRequests = new PageRequests(this, shard, request, source);
    }

    public void start() {
        armDeadline();
        openStreams();
        checkPeriodically(() -> List.copyOf(awaitedStreams).forEach(KeyStream::checkReplica));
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
        mergeQueue.clear();
        awaitedStreams.clear();
        for (PartitionId partition : partitions) {
            List<KeyStream> opened = new ArrayList<>();
            for (PreferenceList list : source.preferenceLists(partition)) {
                ListingPlan plan = planner.apply(list);
                StreamGroup group =
                        new StreamGroup(
                                partition,
                                plan,
                                shard().peers().rank(plan.replicas()),
                                Round.of(List.of(list), source.quorum()),
                                source.listsRecords(partition));
                for (int i = 0; i < plan.streamCount(); i++) {
                    group.streams.add(new KeyStream(this, shard(), request, group));
                }
                opened.addAll(group.streams);
            }
            streams.put(partition, opened);
            awaitedStreams.addAll(opened);
        }
        List.copyOf(awaitedStreams).forEach(stream -> stream.startAfter(lastMergedKey));
        pageRequests.flush();
    }

    /** How many keys to request from this many partitions: twice their share, if not all. */
    int pageLimit(int partitionCount) {
        int share = request.limit() * partitionCount;
        return Math.min(request.limit() + 1, MIN_PAGE_KEYS + 2 * share / partitions.size());
    }

    void requestPage(PageRequests.Fetch fetch) {
        pageRequests.add(fetch);
    }

    <P extends PeerReply> void send(
            NodeId replica,
            LongFunction<? extends PeerRequest<P>> message,
            Consumer<P> onReply,
            Consumer<CallFailure> onFailure) {
        call(replica, message, onReply, onFailure);
    }

    void runLater(Runnable task) {
        schedule(0, task);
    }

    boolean tryRetryLater(PeerReply.Refused rejection, Runnable retry) {
        boolean isRetryable = source.isRetryable(rejection.reason());
        if (isRetryable) {
            schedule(OVERLOAD_PAUSE_NANOS, retry);
        }
        return isRetryable;
    }

    void onAwaitingPage(KeyStream stream) {
        awaitedStreams.add(stream);
    }

    /** Counts keys, or ends the listing as overloaded and returns false. */
    boolean tryAddKeyBytes(long bytes) {
        keyBytes += bytes;
        if (!tryGrowReservation(keyBytes + recordBytes)) {
            shard().recordEvent(Event.REQUEST_SHED);
            finish(Failure.Overloaded.OVERLOADED);
        }
        return !hasEnded();
    }

    boolean awaits(KeyStream stream) {
        return !hasEnded() && awaitedStreams.contains(stream);
    }

    void onWaitEnded(KeyStream stream) {
        awaitedStreams.remove(stream);
        if (stream.hasKeys() || stream.isPaused()) {
            mergeQueue.add(stream);
        }
        StreamGroup group = stream.group;
        if (!group.isAwaitingPages() && !group.isHealthy()) {
            Map<NodeId, Boolean> responses = group.responses();
            coverage = coverage.and(group.plan.coverageOf(responses));
            if (group.hasLostData() || !group.plan.canSucceedWith(responses)) {
                finish(group.quorumNotMet());
            }
        }
        mergeStreams();
    }

    /**
     * Repeatedly takes the smallest key while no stream is waiting for a page, until it finds one
     * key beyond the limit. If several replicas hold a key, the entry with the highest ballot
     * decides.
     */
    private void mergeStreams() {
        for (int merged = 0; awaitedStreams.isEmpty() && !isCheckingKeys && !hasEnded(); merged++) {
            if (merged == MAX_MERGED_PER_TASK) {
                schedule(MERGE_PAUSE_NANOS, this::mergeStreams);
                return;
            }
            KeyStream smallest = mergeQueue.peek();
            if (smallest == null || listedKeys.size() > request.limit() + lookaheadKeys) {
                if (disputedKeys.isEmpty()) {
                    finishPage();
                } else {
                    checkDisputedKeys();
                }
                return;
            }
            if (smallest.isPaused()) {
                resumeStreams(smallest.position());
                return;
            }
            PartitionPage.Entry entry = smallest.head();
            boolean isListed = entry.isPresent() && !Arrays.equals(entry.key(), lastMergedKey);
            if (isListed && expandRunThatMayContain(entry.key(), smallest.group.partition)) {
                return;
            }
            if (isListed) {
                addToPage(entry.key(), smallest.group);
            }
            if (listedKeys.size() > request.limit() && disputedKeys.isEmpty()) {
                finishPage();
                return;
            }
            mergeQueue.remove();
            lastMergedKey = entry.key();
            boolean hasMissedDelete =
                    entry.isPresent()
                            && (listedKeys.isEmpty()
                                    || !Arrays.equals(entry.key(), listedKeys.getLast()));
            smallest.advance(hasMissedDelete);
            if (smallest.hasKeys() || smallest.isPaused()) {
                mergeQueue.add(smallest);
            }
        }
    }

    private void addToPage(byte[] key, StreamGroup group) {
        keyBytes += ListOutcome.heapBytes(key);
        listedKeys.add(key);
        ReadOutcome.Read record =
                recordBytes < MAX_RECORD_BYTES ? group.unanimousRecord(key, shard()) : null;
        if (record != null) {
            recordBytes += ListedRecord.bytesOf(record.siblings());
            records.put(key, record);
            return;
        }
        DisputedKey disputed = group.disputeOver(request.bucket(), key);
        if (disputed != null) {
            disputedKeys.add(disputed);
        }
    }

    private void finishWith(List<byte[]> keys, byte @Nullable [] next) {
        List<ReadOutcome.@Nullable Read> values =
                records.isEmpty()
                        ? List.of()
                        : source.toValues(keys.stream().map(records::get).toList());
        finish(new ListOutcome.Listed(keys, next, coverage, values));
    }

    /**
     * Continues the streams that are paused at this key. The other streams of the same replies
     * continue too, or each would soon need a request of its own.
     */
    private void resumeStreams(byte[] key) {
        List<KeyStream> resumed = new ArrayList<>();
        Set<Integer> replies = new HashSet<>();
        while (!mergeQueue.isEmpty() && Arrays.equals(mergeQueue.element().position(), key)) {
            resumed.add(mergeQueue.remove());
            replies.add(resumed.getLast().replyNumber());
        }
        List<KeyStream> others =
                mergeQueue.stream()
                        .filter(stream ->
                                !stream.isExhausted() && replies.contains(stream.replyNumber()))
                        .toList();
        mergeQueue.removeAll(new HashSet<>(others));
        resumed.addAll(others);
        awaitedStreams.addAll(resumed);
        int missingKeys = request.limit() + lookaheadKeys + 1 - listedKeys.size();
        resumed.forEach(stream -> stream.resume(key, missingKeys));
        pageRequests.flush();
    }

    private void finishPage() {
        List<byte[]> keys = listedKeys.stream().limit(request.limit()).toList();
        finishWith(keys, listedKeys.size() > keys.size() ? keys.getLast() : null);
    }

    /** The last quarter of the timeout is left for filling the page with unchecked keys. */
    private void checkDisputedKeys() {
        isCheckingKeys = true;
        long timeoutNanos = Math.max(0, remainingNanos() - request.timeoutNanos() / 4);
        new DeletedKeyCheck(
                        shard(),
                        source,
                        List.copyOf(disputedKeys),
                        timeoutNanos,
                        this::onKeysChecked)
                .start();
    }

    private void onKeysChecked(DeletedKeyCheck.Result result) {
        isCheckingKeys = false;
        disputedKeys.clear();
        result.deletedKeys().forEach(key -> listedKeys.remove(key.bytes()));
        lookaheadKeys = Math.min(lookaheadKeys + result.deletedKeys().size(), MAX_LOOKAHEAD_KEYS);
        Key unchecked = result.firstUnchecked();
        if (unchecked != null && source.mustBeComplete()) {
            finishBefore(unchecked, result);
            return;
        }
        coverage = coverage.and(unchecked == null ? Coverage.COMPLETE : Coverage.PARTIAL);
        if (listedKeys.size() > request.limit()) {
            finishPage();
        } else {
            mergeStreams();
        }
    }

    /**
     * Ends the page before a key that may be deleted. If all keys before it are deleted, the page
     * is empty, but the next one begins after them.
     */
    private void finishBefore(Key unchecked, DeletedKeyCheck.Result result) {
        listedKeys.tailSet(unchecked.bytes()).clear();
        if (listedKeys.size() > request.limit()) {
            finishPage();
            return;
        }
        SortedSet<byte[]> decided = new TreeSet<>(listedKeys);
        result.deletedKeys().forEach(key -> decided.add(key.bytes()));
        decided.tailSet(unchecked.bytes()).clear();
        if (decided.isEmpty()) {
            finish(Objects.requireNonNullElse(result.failure(), Failure.Overloaded.OVERLOADED));
        } else {
            finishWith(List.copyOf(listedKeys), decided.getLast());
        }
    }

    /** Returns whether the merge must wait, because a run may hide a newer delete of the key. */
    private boolean expandRunThatMayContain(byte[] key, PartitionId partition) {
        for (KeyStream stream : streams.getOrDefault(partition, List.of())) {
            if (stream.isInRun()) {
                mergeQueue.remove(stream);
                stream.expandRunFrom(key);
                return true;
            }
        }
        return false;
    }

    @Override
    protected void onDeadline() {
        if (!listedKeys.isEmpty()
                && disputedKeys.isEmpty()
                && awaitedStreams.stream().noneMatch(KeyStream::isOverdue)) {
            // A short page makes progress where a full one would time out on every attempt.
            finishWith(List.copyOf(listedKeys), listedKeys.getLast());
            return;
        }
        shard().recordEvent(Event.REQUEST_TIMED_OUT);
        // Without an awaited stream, the deadline fell into a pause of the merge.
        finish(
                awaitedStreams.isEmpty()
                        ? Failure.Overloaded.OVERLOADED
                        : awaitedStreams.getFirst().group.quorumNotMet());
    }
}
