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
 * replica in bounded pages as the merge consumes it. A replica that fails or falls silent is
 * replaced by the partition's next one.
 *
 * <p>A partition has one stream, or one for each replica that the request requires. A key on any of
 * them is listed, so a listing misses nothing that a read of as many replicas would find. If keys
 * have ballots, the highest ballot decides whether a key exists.
 *
 * @param <R> a replica's reply
 */
public final class ListOperation<R extends PeerReply> extends Operation<ListOutcome> {

    /** The least keys that are asked of a partition at once. */
    private static final int MIN_PAGE = 8;

    /** How often it is looked whether a replica that owes a page has fallen silent. */
    private static final long LOOK_NANOS = 100_000_000;

    private static final Comparator<Listed.Entry> ORDER =
            Comparator.comparing(Listed.Entry::key, Arrays::compareUnsigned)
                    .thenComparing(Listed.Entry::ballot, Comparator.reverseOrder());

    private final ListRequest request;
    private final ListingSource<R> keySpace;
    private final List<PartitionId> partitions;
    private final int pageLimit;
    private final List<byte[]> listed = new ArrayList<>();
    private final PriorityQueue<Stream> heads =
            new PriorityQueue<>(Comparator.comparing(stream -> stream.page.getFirst(), ORDER));
    private byte @Nullable [] passed;
    private List<Stream> streams = List.of();
    private int openings;
    private int empty;

    /**
     * @param keySpace to which the keys belong
     */
    public ListOperation(
            ShardContext shard,
            ListRequest request,
            ListingSource<R> keySpace,
            Consumer<ListOutcome> listener) {
        super(shard, request.timeoutNanos(), listener);
        this.request = request;
        this.keySpace = keySpace;
        this.passed = request.after();
        Partitioner partitioner = shard.rings().reads().partitioner();
        this.partitions =
                Key.namesCollection(request.bucket(), request.prefix())
                        ? List.of(partitioner.of(Key.of(request.bucket(), request.prefix())))
                        : partitioner.all();
        int share = 2 * request.limit() / partitions.size();
        this.pageLimit = Math.min(request.limit() + 1, MIN_PAGE + share);
    }

    /** A partition's replicas that can still be queried, and the results so far. */
    private static final class Replicas {
        private final PartitionId partition;
        private final Deque<NodeId> leftToAsk;
        private Round round;

        Replicas(PartitionId partition, Deque<NodeId> leftToAsk, Round round) {
            this.partition = partition;
            this.leftToAsk = leftToAsk;
            this.round = round;
        }

        void report(NodeId node, ReplicaState state) {
            round = round.with(Target.primary(node), state);
        }
    }

    /** One replica's remaining keys of a partition, with one page buffered. */
    private final class Stream implements PendingCalls.Asker<R> {
        private final Replicas replicas;
        private final int opening = openings;
        private final Deque<Listed.Entry> page = new ArrayDeque<>();
        private @Nullable NodeId replica;
        private ReplicaState stateIfLate = ReplicaState.TIMEOUT;
        private byte @Nullable [] resumeAfter;
        private int limit = pageLimit;
        private boolean exhausted;

        Stream(Replicas replicas, byte @Nullable [] after) {
            this.replicas = replicas;
            this.resumeAfter = after;
        }

        /** Whether the listing has begun again by another ring since this stream was opened. */
        private boolean isStale() {
            return opening != openings;
        }

        void fetch() {
            while (!hasEnded()) {
                NodeId asked = replica == null ? replicas.leftToAsk.poll() : replica;
                if (asked == null) {
                    finish(notMet(replicas));
                    return;
                }
                replica = asked;
                stateIfLate = ReplicaState.TIMEOUT;
                if (ask(asked, this::query, this)) {
                    return;
                }
                lose(asked, ReplicaState.UNREACHABLE);
            }
        }

        private boolean owesPage() {
            return page.isEmpty() && !exhausted;
        }

        /** Tells how its replica has fared; one that owes a page is left open. */
        void report() {
            NodeId asked = replica;
            if (asked != null && !owesPage()) {
                replicas.report(asked, ReplicaState.OK);
            }
        }

        /** Asks the next replica in the place of one that has fallen silent. */
        void passOverSilent() {
            NodeId asked = replica;
            if (asked != null
                    && owesPage()
                    && !replicas.leftToAsk.isEmpty()
                    && !shard().isInReach(asked)) {
                failed(asked, ReplicaState.UNREACHABLE);
            }
        }

        private PeerRequest<R> query(long id) {
            return keySpace.query(
                    new PeerRequest.ListKeys(
                            id,
                            shard().epoch(),
                            replicas.partition,
                            request.bucket(),
                            request.prefix(),
                            resumeAfter,
                            limit));
        }

        @Override
        public void rejected(NodeId from, PeerReply.Refused rejected) {
            if (shard().isToCome(from, rejected)) {
                return;
            }
            if (keySpace.mayPass(rejected.reason())) {
                stateIfLate = rejected.reason().state();
                after(OVERLOAD_PAUSE_NANOS, () -> postpone(from));
            } else {
                failed(from, ReplicaState.FAILED);
            }
        }

        /** The others come first, since one whose disk has failed says the same permanently. */
        private void postpone(NodeId rejecting) {
            if (!isStale() && rejecting.equals(replica)) {
                lose(rejecting, stateIfLate);
                replicas.leftToAsk.add(rejecting);
                fetch();
            }
        }

        @Override
        public void answered(NodeId from, R reply) {
            if (isStale() || !from.equals(replica)) {
                return;
            }
            ListingSource.Page next = keySpace.page(reply);
            if (next == null) {
                failed(from, ReplicaState.UNVERIFIED);
                return;
            }
            page.addAll(next.entries());
            resumeAfter = next.resumeAfter();
            // Many keys in a row may be deleted, and would be gone through in small steps.
            boolean isBarren = !page.isEmpty() && page.stream().noneMatch(Listed.Entry::isPresent);
            // A collection puts a long run of consecutive keys into one stream.
            boolean grows = isBarren || Key.hasCollections(request.bucket());
            int most = isBarren ? ListRequest.MAX_LIMIT : request.limit() + 1;
            limit = grows ? Math.min(2 * limit, most) : pageLimit;
            exhausted = resumeAfter == null;
            if (page.isEmpty() && !exhausted) {
                fetch();
                return;
            }
            empty--;
            if (!page.isEmpty()) {
                heads.add(this);
            }
            mergeOn();
        }

        @Override
        public void failed(NodeId to, ReplicaState state) {
            if (!isStale() && to.equals(replica)) {
                shard().happened(Event.LISTING_TRIED_NEXT);
                lose(to, state);
                fetch();
            }
        }

        private void lose(NodeId node, ReplicaState state) {
            replicas.report(node, state);
            replica = null;
        }
    }

    /** Begins. */
    public void start() {
        armDeadline();
        open();
        after(LOOK_NANOS, this::look);
    }

    private void look() {
        streams.forEach(Stream::passOverSilent);
        after(LOOK_NANOS, this::look);
    }

    /** Begins again after what is decided: a replica of before may have dropped its keys. */
    @Override
    protected void ringChanged() {
        open();
    }

    private void open() {
        openings++;
        QuorumSpec terms = keySpace.terms();
        List<Stream> opened = new ArrayList<>();
        for (PartitionId partition : partitions) {
            for (PreferenceList list : keySpace.lists(partition)) {
                Replicas replicas =
                        new Replicas(
                                partition,
                                new ArrayDeque<>(shard().inOrderOfAsking(list.primaries())),
                                Round.of(List.of(list), terms));
                for (int i = 0; i < terms.among(list.n()).required(); i++) {
                    opened.add(new Stream(replicas, passed));
                }
            }
        }
        heads.clear();
        empty = opened.size();
        streams = opened;
        opened.forEach(Stream::fetch);
    }

    /**
     * Takes the least key of all as long as every stream shows its next one, until there is one
     * more than is wanted. A key that several replicas hold is judged once, by the first of them.
     */
    private void mergeOn() {
        while (empty == 0 && !hasEnded()) {
            Stream least = heads.poll();
            if (least == null) {
                finish(new ListOutcome.Listed(List.copyOf(listed), null));
                return;
            }
            Listed.Entry entry = least.page.removeFirst();
            boolean isListed = entry.isPresent() && !Arrays.equals(entry.key(), passed);
            if (isListed && listed.size() == request.limit()) {
                finish(new ListOutcome.Listed(List.copyOf(listed), listed.getLast()));
                return;
            }
            passed = entry.key();
            if (isListed) {
                listed.add(passed);
            }
            if (!least.page.isEmpty()) {
                heads.add(least);
            } else if (!least.exhausted) {
                empty++;
                least.fetch();
            }
        }
    }

    /** Of a partition of which too few replicas are left to ask, or the time is up. */
    private Failure notMet(Replicas replicas) {
        streams.stream().filter(stream -> stream.replicas.equals(replicas)).forEach(Stream::report);
        return replicas.round.notMet(Failure.Outcome.NOTHING_DONE);
    }

    @Override
    protected void expired() {
        shard().happened(Event.REQUEST_TIMED_OUT);
        Stream late = streams.stream().filter(Stream::owesPage).findFirst().orElseThrow();
        for (Stream stream : streams) {
            NodeId asked = stream.replica;
            if (asked != null && stream.owesPage()) {
                stream.lose(asked, stream.stateIfLate);
            }
        }
        finish(notMet(late.replicas));
    }
}
