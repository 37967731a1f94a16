package coterie.replication.quorum;

import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.QuorumReceipt;
import coterie.replication.api.RangeRequest;
import coterie.replication.shard.Event;
import coterie.replication.shard.Operation;
import coterie.replication.shard.PendingCalls;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.RangePage;
import coterie.replication.transport.message.PeerRequest.ReadRange;
import coterie.replication.transport.message.RangeFetch;
import coterie.replication.transport.message.RangeRow;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.KeyRange;
import coterie.storage.Stamp;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the first keys of a range from a quorum of replicas in one epoch, and compares their
 * pages. The nearest replica sends values, and the others only stamps.
 */
final class RangeQuorum extends Operation<Failure> implements PendingCalls.Asker<RangePage> {

    /** A page may take this much longer than the point reads by which peers are timed. */
    private static final long SCAN_NANOS = 20_000_000;

    private final RangeSource source;
    private final KeyRange keys;
    private final int maxRows;
    private final int maxBytes;
    private final Consumer<Compared> onCompared;
    private final Deque<NodeId> unasked;
    private final Set<NodeId> sendingValues = new TreeSet<>();

    /** Those with values come first. Every quorum includes one of them. */
    private final List<RangePage> pages = new ArrayList<>();

    private Round round;
    private int retries;

    /** A key on any page, with its row if all pages have the same stamp for it. */
    record Candidate(Key key, @Nullable RangeRow agreed) {}

    /** The keys up to the end of the shortest page, beyond which one replica has said nothing. */
    record Compared(List<Candidate> candidates, boolean hasMore, QuorumReceipt quorum) {}

    RangeQuorum(
            ShardContext shard,
            RangeSource source,
            RangeRequest page,
            Consumer<Compared> onCompared,
            Consumer<Failure> onFailure) {
        super(shard, page.timeoutNanos(), onFailure);
        this.source = source;
        this.keys = page.keys();
        this.maxRows = page.limit();
        this.maxBytes = page.maxBytes();
        this.onCompared = onCompared;
        this.round = Round.of(source.lists(keys.partition()), source.terms());
        this.unasked = new ArrayDeque<>(shard.inOrderOfAsking(round.primaries()));
    }

    void start() {
        armDeadline();
        if (round.isJoint()) {
            askOthers();
            return;
        }
        List<NodeId> first = new ArrayList<>();
        while (first.size() < round.quorum().required()) {
            first.add(unasked.remove());
        }
        after(SCAN_NANOS + shard().latencies().hedgeAfterNanos(first.getLast()), this::askOthers);
        first.forEach(node -> query(node, node.equals(first.getFirst())));
    }

    private void askOthers() {
        while (!unasked.isEmpty()) {
            query(unasked.remove(), true);
        }
    }

    private void query(NodeId node, boolean withValues) {
        round = round.with(Target.primary(node), ReplicaState.PENDING);
        if (withValues) {
            sendingValues.add(node);
        }
        if (!ask(node, id -> request(id, withValues), this)) {
            failed(node, ReplicaState.UNREACHABLE);
        }
    }

    private ReadRange request(long id, boolean withValues) {
        return new ReadRange(
                id,
                shard().epoch(),
                new RangeFetch(
                        keys,
                        source.isStrong(),
                        withValues,
                        maxRows,
                        maxBytes,
                        round.copies(),
                        round.quorum().required()));
    }

    @Override
    public void answered(NodeId from, RangePage page) {
        if (!page.counts()) {
            shard().latencies().behind(from, shard().environment().nanos());
            failed(from, ReplicaState.UNVERIFIED);
            return;
        }
        if (!tryToHold(page.rows().stream().mapToLong(RangeRow::heapBytes).sum())) {
            shard().happened(Event.REQUEST_SHED);
            finish(Failure.Overloaded.OVERLOADED);
            return;
        }
        pages.add(sendingValues.contains(from) ? 0 : pages.size(), page);
        round = round.with(from, ReplicaState.OK);
        if (round.progress() != QuorumProgress.MET) {
            return;
        }
        if (!source.needsLease() || shard().mayServeStrict()) {
            end();
            onCompared.accept(compare());
        } else {
            shard().happened(Event.LEASE_MISSING);
            finish(new Failure.NoLease(shard().self()));
        }
    }

    private Compared compare() {
        Comparator<byte[]> order = KeyRange.order(keys.reverse());
        List<Candidate> candidates = new ArrayList<>();
        int[] at = new int[pages.size()];
        while (true) {
            RangeRow least = null;
            boolean isCut = false;
            for (int i = 0; i < at.length; i++) {
                List<RangeRow> rows = pages.get(i).rows();
                if (at[i] == rows.size()) {
                    isCut |= pages.get(i).hasMore();
                } else if (least == null || order.compare(rows.get(at[i]).key(), least.key()) < 0) {
                    least = rows.get(at[i]);
                }
            }
            if (least == null || isCut) {
                return new Compared(
                        candidates, isCut, round.evidence(shard().self(), shard().epoch()));
            }
            int equal = 0;
            for (int i = 0; i < at.length; i++) {
                List<RangeRow> rows = pages.get(i).rows();
                if (at[i] < rows.size() && Arrays.equals(rows.get(at[i]).key(), least.key())) {
                    Stamp stamp = rows.get(at[i]++).stamp();
                    equal += stamp != null && stamp.equals(least.stamp()) ? 1 : 0;
                }
            }
            candidates.add(
                    new Candidate(
                            Key.of(keys.bucket(), least.key()), equal == at.length ? least : null));
        }
    }

    @Override
    public void rejected(NodeId from, PeerReply.Refused rejected) {
        boolean _ = shard().isToCome(from, rejected);
        switch (rejected.reason()) {
            case OVERLOADED, NOT_READY, OTHER_EPOCH -> {
                retries++;
                after(
                        OVERLOAD_PAUSE_NANOS,
                        () -> {
                            retries--;
                            query(from, true);
                        });
            }
            case UNSUPPORTED, FULL, EXPIRED, STORAGE_FAILED, MISDIRECTED -> {}
        }
        failed(from, rejected.reason().state());
    }

    @Override
    public void failed(NodeId to, ReplicaState state) {
        round = round.with(to, state);
        if (retries == 0 && round.progress() == QuorumProgress.IMPOSSIBLE) {
            finish(round.notMet(Failure.Outcome.NOTHING_DONE));
        } else if (!unasked.isEmpty()) {
            query(unasked.remove(), true);
        }
    }

    /** Starts again, because a former replica may have dropped the partition. */
    @Override
    protected void ringChanged() {
        shard().happened(Event.REPLANNED);
        end();
        RangeRequest rest = new RangeRequest(keys, maxRows, maxBytes, null, remainingNanos());
        new RangeQuorum(shard(), source, rest, onCompared, listener()).start();
    }

    @Override
    protected void expired() {
        shard().happened(Event.REQUEST_TIMED_OUT);
        finish(round.late().notMet(Failure.Outcome.NOTHING_DONE));
    }
}
