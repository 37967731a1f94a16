package coterie.features.scan;

import coterie.cluster.api.Coverage;
import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.shard.PeerMonitor;
import coterie.cluster.shard.PendingCalls;
import coterie.cluster.shard.ShardContext;
import coterie.replication.quorum.QuorumProgress;
import coterie.replication.quorum.Round;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.row.Stamp;
import coterie.storage.scan.DeletedRun;
import coterie.storage.scan.KeyRange;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the first keys of a range from a quorum of replicas in one epoch, and compares their
 * pages. The nearest replica sends values, and the others only version stamps.
 *
 * <p>Runs of deleted keys are compared by their digests. They cannot simply be omitted: a delete
 * that only one replica has must be written back before the key is reported as absent.
 */
final class RangeQuorumRead extends ScanOperation<Failure>
        implements PendingCalls.ReplyHandler<RangePage> {

    private final RangeSource source;
    private final KeyRange keys;
    private final RangeRequest request;
    private final RunSearch search;
    private final int maxRunKeys;
    private final Consumer<ComparedPage> onCompared;
    private final Deque<NodeId> uncontacted;
    private final Set<NodeId> nodesQueriedForValues = new TreeSet<>();

    /** Pages with values come first. Every quorum includes at least one such page. */
    private final List<PageCursor> pages = new ArrayList<>();

    /** The primaries for {@link RangeSource#otherN}. */
    private final List<NodeId> otherPrimaries;

    /** The nodes for which the comparison waits, even if it has its quorum. */
    private final Set<NodeId> awaited = new TreeSet<>();

    private final Round round;
    private int pendingRetries;

    /** The rows of a replica's page that have not been compared yet. */
    private record PageCursor(NodeId replica, Deque<RangeRow> rows, boolean hasMore) {

        RunSearch.Head head() {
            return new RunSearch.Head(replica, rows.peek(), hasMore && rows.size() == 1);
        }
    }

    /** A key on any page, with its row if all pages have the same stamp or run for it. */
    record Candidate(Key key, @Nullable RangeRow unanimousRow) {}

    /**
     * The keys up to the end of the shortest page. Later keys cannot be compared, because one
     * replica has not sent them. A differing run also ends the comparison.
     *
     * @param coverage of the primaries for the other N; partial without a majority of them
     */
    record ComparedPage(
            List<Candidate> candidates,
            boolean hasMore,
            QuorumReceipt receipt,
            RunSearch nextSearch,
            Coverage coverage,
            boolean missesEarlierQuorum) {}

    RangeQuorumRead(
            ShardContext shard,
            RangeSource source,
            RangeRequest page,
            RunSearch search,
            Consumer<ComparedPage> onCompared,
            Consumer<Failure> onFailure) {
        super(
                shard,
                page.timeoutNanos(),
                PeerMonitor.fallbackDelayNanos(page.timeoutNanos()),
                onFailure);
        this.source = source;
        this.keys = page.keyRange();
        this.request = page;
        this.onCompared = onCompared;
        this.round = Round.of(source.preferenceLists(keys.partition()), source.quorum());
        this.search = search;
        this.maxRunKeys =
                source.isAgreementSufficient(keys.partition())
                        ? search.maxRunKeys()
                        : DeletedRun.DISABLED;
        List<NodeId> ranked = new ArrayList<>(shard.peers().rank(round.primaries()));
        if (search.laggingReplica() != null) {
            ranked.sort(
                    Comparator.comparing((NodeId node) -> !shard.isResponsive(node))
                            .thenComparing(node -> node.equals(search.laggingReplica())));
        }
        this.uncontacted = new ArrayDeque<>(ranked);
        this.otherPrimaries =
                source.otherN() == 0
                        ? List.of()
                        : shard.placement()
                                .readList(keys.partition(), source.otherN(), source.quorum().kind())
                                .primaries();
        round.expectedNodes().stream().filter(shard::isResponsive).forEach(awaited::add);
        otherPrimaries.stream()
                .filter(node -> shard.isResponsive(node) && !node.equals(search.laggingReplica()))
                .forEach(awaited::add);
    }

    void start() {
        armDeadline();
        if (!awaited.isEmpty()) {
            checkPeriodically(this::checkAwaited);
        }
        queryQuorum();
        for (NodeId node : List.copyOf(awaited)) {
            if (!round.wasContacted(node)) {
                uncontacted.remove(node);
                query(node, true);
            }
        }
    }

    private void checkAwaited() {
        for (NodeId node : List.copyOf(awaited)) {
            checkReplica(node, keys.partition(), isStalled -> tryLeave(node, isStalled));
        }
    }

    private boolean tryLeave(NodeId node, boolean isStalled) {
        boolean wouldBePartial =
                Objects.equals(request.n(), source.otherN())
                        || round.expectedNodes().contains(node);
        if (mayLeave(node, isStalled, wouldBePartial)) {
            awaited.remove(node);
            compareIfReady();
        }
        return !awaited.contains(node);
    }

    private void queryQuorum() {
        if (round.isJointQuorum()) {
            queryRemaining();
            return;
        }
        List<NodeId> preferred =
                uncontacted.stream()
                        .sorted(Comparator.comparing(node -> !awaited.contains(node)))
                        .limit(round.quorum().required())
                        .toList();
        List<NodeId> initialTargets = uncontacted.stream().filter(preferred::contains).toList();
        uncontacted.removeAll(initialTargets);
        schedule(shard().peers().bypassDelayNanos(initialTargets.getLast()), this::queryRemaining);
        initialTargets.forEach(node -> query(node, node.equals(initialTargets.getFirst())));
    }

    private void queryRemaining() {
        while (!uncontacted.isEmpty()) {
            query(uncontacted.remove(), true);
        }
    }

    private void query(NodeId node, boolean withValues) {
        round.setState(Target.primary(node), ReplicaState.PENDING);
        if (withValues) {
            nodesQueriedForValues.add(node);
        }
        if (!trySend(node, id -> request(id, withValues), this)) {
            onFailed(node, ReplicaState.UNREACHABLE);
        }
    }

    /** A replica always checks for the bucket's n. A lower N also asks about its only copies. */
    private int replicaCountToVouchFor() {
        int largest = round.maxReplicaCount();
        return source.isStrong() || largest > shard().rings().bucketProperties(keys.bucket()).n()
                ? largest
                : Math.min(largest, Objects.requireNonNullElse(request.n(), largest));
    }

    private ReadRange request(long id, boolean withValues) {
        return new ReadRange(
                id,
                shard().epoch(),
                new RangeFetch(
                        keys,
                        source.isStrong(),
                        withValues,
                        request.limit(),
                        request.maxBytes(),
                        replicaCountToVouchFor(),
                        round.quorum().required(),
                        maxRunKeys));
    }

    @Override
    public void onReply(NodeId from, RangePage page) {
        if (!page.countsForQuorum()) {
            shard().peers().markStale(from);
            onFailed(from, ReplicaState.UNVERIFIED);
            return;
        }
        if (!tryReserveMemory(page.rows().stream().mapToLong(RangeRow::heapBytes).sum())) {
            shard().recordEvent(Event.REQUEST_SHED);
            finish(Failure.Overloaded.OVERLOADED);
            return;
        }
        pages.add(
                nodesQueriedForValues.contains(from) ? 0 : pages.size(),
                new PageCursor(from, new ArrayDeque<>(page.rows()), page.hasMore()));
        round.setState(from, ReplicaState.OK);
        awaited.remove(from);
        compareIfReady();
    }

    private void compareIfReady() {
        if (hasEnded() || !awaited.isEmpty() || round.progress() != QuorumProgress.MET) {
            return;
        }
        if (source.mustBeComplete() && round.lacksVerifiedExpectedQuorum()) {
            finish(round.incompleteRead(shard()::isReachable));
        } else if (!source.needsLease() || shard().mayServeStrict()) {
            endWithoutResult();
            onCompared.accept(compare());
        } else {
            shard().recordEvent(Event.LEASE_MISSING);
            finish(shard().noLease());
        }
    }

    private Coverage coverage() {
        List<NodeId> missing = new ArrayList<>(otherPrimaries);
        pages.forEach(page -> missing.remove(page.replica()));
        return new Coverage(
                missing, !missing.isEmpty() && 2 * missing.size() >= otherPrimaries.size());
    }

    private ComparedPage compare() {
        Comparator<byte[]> order = KeyRange.order(keys.reverse());
        List<Candidate> candidates = new ArrayList<>();

        while (true) {
            RangeRow nextRow = null;
            boolean isTruncated = false;
            boolean isAtRun = false;
            for (PageCursor page : pages) {
                RangeRow row = page.rows().peek();
                if (row == null) {
                    isTruncated |= page.hasMore();
                    continue;
                }
                isAtRun |= row.deletedRun() != null;
                if (nextRow == null || order.compare(row.key(), nextRow.key()) < 0) {
                    nextRow = row;
                }
            }
            if (nextRow == null || isTruncated) {
                return comparedPage(candidates, isTruncated, search.afterAgreement());
            }
            if (isAtRun) {
                List<RunSearch.Head> heads = pages.stream().map(PageCursor::head).toList();
                DeletedRun run = nextRow.deletedRun();
                if (!heads.stream().allMatch(head -> Objects.equals(head.run(), run))) {
                    return comparedPage(candidates, true, search.afterDifference(heads));
                }
                pages.forEach(page -> page.rows().remove());
            }
            boolean isUnanimous = isAtRun || consumeKey(nextRow);
            candidates.add(
                    new Candidate(
                            Key.of(keys.bucket(), nextRow.key()), isUnanimous ? nextRow : null));
        }
    }

    private ComparedPage comparedPage(List<Candidate> candidates, boolean hasMore, RunSearch next) {
        QuorumReceipt receipt = round.receipt(shard().self(), shard().epoch());
        return new ComparedPage(
                candidates,
                hasMore,
                receipt,
                next,
                coverage(),
                round.lacksVerifiedExpectedQuorum());
    }

    /** Removes the row's key from all pages, and returns whether each had the row's stamp. */
    private boolean consumeKey(RangeRow expected) {
        int matchingPages = 0;
        for (PageCursor page : pages) {
            RangeRow row = page.rows().peek();
            if (row != null && Arrays.equals(row.key(), expected.key())) {
                Stamp stamp = page.rows().remove().stamp();
                matchingPages += stamp != null && stamp.equals(expected.stamp()) ? 1 : 0;
            }
        }
        return matchingPages == pages.size();
    }

    @Override
    public void onRejected(NodeId from, PeerReply.Refused rejection) {
        boolean _ = shard().fetchRingIfNewer(from, rejection);
        if (rejection.reason() == PeerReply.Reason.DATA_LOST) {
            finish(
                    round.withState(Target.primary(from), ReplicaState.DATA_LOST)
                            .quorumNotMet(Failure.Outcome.NOTHING_DONE));
            return;
        }
        switch (rejection.reason()) {
            case OVERLOADED, NOT_READY, OTHER_EPOCH -> {
                pendingRetries++;
                schedule(
                        OVERLOAD_PAUSE_NANOS,
                        () -> {
                            pendingRetries--;
                            query(from, true);
                        });
            }
            case UNSUPPORTED, FULL, EXPIRED, STORAGE_FAILED, MISDIRECTED, DATA_LOST -> {}
        }
        onFailed(from, rejection.reason().toReplicaState());
    }

    @Override
    public void onFailed(NodeId to, ReplicaState state) {
        round.setState(to, state);
        awaited.remove(to);
        compareIfReady();
        if (pendingRetries == 0 && round.progress() == QuorumProgress.IMPOSSIBLE) {
            finish(round.quorumNotMet(Failure.Outcome.NOTHING_DONE));
        } else if (!uncontacted.isEmpty()) {
            query(uncontacted.remove(), true);
        }
    }

    /** Starts again, because a former replica may have dropped the partition. */
    @Override
    protected void onRingChanged() {
        shard().recordEvent(Event.REPLANNED);
        endWithoutResult();
        RangeRequest retry = request.withTimeout(remainingNanos());
        new RangeQuorumRead(shard(), source, retry, search, onCompared, listener()).start();
    }

    @Override
    protected void onDeadline() {
        shard().recordEvent(Event.REQUEST_TIMED_OUT);
        round.markPendingTimedOut();
        finish(round.quorumNotMet(Failure.Outcome.NOTHING_DONE));
    }
}
