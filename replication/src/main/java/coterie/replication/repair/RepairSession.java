package coterie.replication.repair;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.shard.CallFailure;
import coterie.cluster.shard.PeerCall;
import coterie.cluster.shard.ShardContext;
import coterie.replication.repair.LeafComparison.ComparisonScope;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.merkle.LeafSpan;
import coterie.storage.row.StoredRecord;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One anti-entropy repair of a partition between this shard and a peer. It compares the Merkle
 * trees, then the versions under the differing leaves, and then merges the records of the differing
 * keys.
 *
 * <p>A key is repaired only if it differs twice, with a pause between, so that writes in flight are
 * ignored. Afterwards each side holds everything that either held at the start: data under equal
 * tree nodes or with equal versions was equal, and the rest was merged durably on both sides.
 * {@link Result#verifiedCommit} records this guarantee, which is reached under any load. Waiting
 * for equal roots would never end under continuous writes.
 *
 * <p>A shard that started empty and differs in most leaves first copies the peer's records in
 * pages. That takes one scan, whereas listing takes two scans and then a request per key.
 *
 * <p>If a leaf still differs although its keys were equal or have been repaired, one tree does not
 * match its records. Both sides then recompute the leaf.
 */
public final class RepairSession {

    private static final long REHASH_TIMEOUT_NANOS = 8_000_000_000L;

    /** The delay before a difference is checked again, to rule out writes in flight. */
    static final long RECHECK_DELAY_NANOS = 200_000_000L;

    /**
     * How many spans of differing leaves are searched at a time. Concurrency matters because each
     * search waits for a recheck, and sparse differences produce one span per key.
     */
    static final int MAX_CONCURRENT_SEARCHES = 32;

    /**
     * The limit on keys that the peer lists but neither replica holds. A few are tombstones that
     * were purged meanwhile. More indicate a faulty peer, which could keep this node busy forever.
     */
    static final int MAX_ABSENT_KEYS = 1_024;

    private final RepairContext repairContext;
    private final CommonRecords commonRecords;
    private final Epoch epoch;
    private final Admission admission;
    private final Consumer<Result> listener;
    private final Deque<LeafSpan> pendingSpans = new ArrayDeque<>();
    private final Deque<ComparisonScope> pendingScopes = new ArrayDeque<>();
    private final List<DifferingKeySearch> searchesAwaitingRepair = new ArrayList<>();
    private List<DifferingKeySearch> searchesInRepair = List.of();
    private @Nullable KeyRepairBatch previousBatch;
    private int searchesInProgress;
    private boolean isStartingSearches;
    private boolean areSearchesFinished;
    private @Nullable Outcome abortReason;
    private DifferingLeaves differingLeaves = new DifferingLeaves(0);
    private int recheckCount;
    private boolean hasRebuiltTree;
    private boolean hasBulkCopied;
    private boolean needsLeafSplit;
    private long verifiedCommit;
    private long startedAtNanos;
    private int repairedCount;
    private int alreadyEqualCount;
    private int absentKeyCount;
    private boolean failedToRepair;

    /**
     * @param commonRecords selects the records and the peer
     * @param admission is consulted if the roots differ
     * @param listener is called once, when the session ends
     */
    public RepairSession(
            RepairContext repairContext,
            CommonRecords commonRecords,
            Admission admission,
            Consumer<Result> listener) {
        this.repairContext = repairContext;
        this.commonRecords = commonRecords;
        this.epoch = repairContext.shard().epoch();
        this.admission = admission;
        this.listener = listener;
    }

    /**
     * Limits how many repairs proceed beyond the roots at once, because those stages are expensive.
     */
    @FunctionalInterface
    public interface Admission {

        /** Admits every session, for callers that limit their own concurrency. */
        Admission UNLIMITED = _ -> true;

        /**
         * Returns whether the session may proceed now. An admission lasts until the session ends.
         *
         * @param onAdmitted runs when the session is admitted later, if this call returns false
         */
        boolean tryAdmit(Runnable onAdmitted);
    }

    /** Why a repair ended. */
    public enum Outcome {
        /** Both replicas hold everything that either held at the start. */
        VERIFIED,
        /** Some key could not be repaired. */
        DIFFERENT,
        UNREACHABLE,
        TIMED_OUT,
        /**
         * The peer rejected a request, for example because it uses another ring or does not support
         * the request.
         */
        REFUSED,
        /** A replica is rebuilding its trees or is overloaded. */
        NOT_COMPARABLE,
        /** The peer sent an invalid reply. */
        INVALID_REPLY;

        /** The released name of the outcome in the HTTP API. */
        String apiName() {
            return this == INVALID_REPLY ? "GARBAGE" : name();
        }

        static Outcome of(CallFailure failure) {
            if (failure.rejection() != null) {
                return of(failure.rejection().reason());
            }
            return failure.state() == ReplicaState.UNREACHABLE ? UNREACHABLE : INVALID_REPLY;
        }

        static Outcome of(PeerReply.Reason reason) {
            return switch (reason) {
                case OVERLOADED, EXPIRED, NOT_READY -> NOT_COMPARABLE;
                case UNSUPPORTED, FULL, STORAGE_FAILED, MISDIRECTED, OTHER_EPOCH, DATA_LOST ->
                        REFUSED;
            };
        }
    }

    /**
     * The result of a session.
     *
     * @param outcome {@code verifiedCommit} and {@code startedAtNanos} are valid only if this is
     *     {@code VERIFIED}
     * @param verifiedCommit both replicas hold everything that this shard had stored up to this
     *     commit
     * @param startedAtNanos both replicas hold everything that the peer had stored by this time, on
     *     this node's clock
     * @param repairedCount the number of keys that differed and were merged
     * @param alreadyEqualCount the number of keys that seemed to differ, but were equal
     */
    public record Result(
            Outcome outcome,
            long verifiedCommit,
            long startedAtNanos,
            int repairedCount,
            int alreadyEqualCount) {}

    public void start() {
        new TreeComparison(
                        repairContext,
                        commonRecords,
                        () -> admission.tryAdmit(this::start),
                        this::onTreesCompared)
                .start();
    }

    private void onTreesCompared(TreeComparison.Result result) {
        switch (result) {
            case TreeComparison.Compared compared -> {
                needsLeafSplit = compared.needsLeafSplit();
                verifiedCommit = compared.commit();
                startedAtNanos = compared.startedAtNanos();
                if (compared.isEqual()) {
                    end(Outcome.VERIFIED);
                } else if (!hasBulkCopied
                        && compared.leaves().isMostlyDifferent()
                        && canBulkCopy()) {
                    hasBulkCopied = true;
                    copyPage(null);
                } else {
                    differingLeaves = compared.leaves();
                    pendingSpans.addAll(differingLeaves.spans());
                    startSearches();
                }
            }
            case TreeComparison.LocalTreeUntrusted _ -> {
                if (hasRebuiltTree) {
                    end(Outcome.NOT_COMPARABLE);
                } else {
                    hasRebuiltTree = true;
                    repairContext
                            .treeRebuilder()
                            .rebuildPartition(commonRecords.partition(), this::start);
                }
            }
            case TreeComparison.Aborted aborted -> end(aborted.outcome());
        }
    }

    /**
     * Bulk copying is for a shard that started empty. It needs a settled ring, because during a
     * ring change peers serve pages only to new replicas.
     */
    private boolean canBulkCopy() {
        ShardContext shard = repairContext.shard();
        return shard.trust().hasRecordedComparison(commonRecords.partition(), commonRecords.peer())
                && !shard.rings().topology().isChanging();
    }

    private void copyPage(@Nullable Key after) {
        new PageFetch(
                        repairContext,
                        commonRecords,
                        StoredRecord.MAX_REPLICA_COUNT,
                        after,
                        this::onPageCopied)
                .start();
    }

    private void onPageCopied(PageFetch page) {
        for (int i = 0; i < page.locallyChangedRecords(); i++) {
            repairedCount++;
            repairContext.shard().recordEvent(Event.KEY_REPAIRED);
        }
        if (page.isComplete()) {
            page.runWhenBudgetAllows(() -> copyOrCompare(page.resumeAfter()));
        } else {
            copyOrCompare(null);
        }
    }

    /**
     * Copies the next page, or compares the trees again when copying has finished or failed,
     * because only a comparison verifies the partition. Aborts after a ring change, which
     * invalidates the comparison.
     */
    private void copyOrCompare(@Nullable Key resumeAfter) {
        if (!epoch.equals(repairContext.shard().epoch())) {
            end(Outcome.REFUSED);
        } else if (resumeAfter == null) {
            start();
        } else {
            copyPage(resumeAfter);
        }
    }

    /** Guards against reentry, because a search may call back synchronously. */
    private void startSearches() {
        if (isStartingSearches) {
            return;
        }
        isStartingSearches = true;
        while (abortReason == null
                && searchesInProgress < MAX_CONCURRENT_SEARCHES
                && !(pendingScopes.isEmpty() && pendingSpans.isEmpty())) {
            searchesInProgress++;
            startSearch();
        }
        isStartingSearches = false;
        if (searchesInProgress == 0 && !areSearchesFinished) {
            areSearchesFinished = true;
            if (abortReason != null) {
                end(abortReason);
            } else if (failedToRepair) {
                end(Outcome.DIFFERENT);
            } else {
                recheckTrees();
            }
        }
    }

    private void startSearch() {
        if (pendingScopes.isEmpty() && differingLeaves.hasSegments()) {
            new SegmentComparison(
                            repairContext,
                            commonRecords,
                            pendingSpans.remove(),
                            this::onSpanNarrowed,
                            outcome -> {
                                abortReason = outcome;
                                onSpanNarrowed(List.of());
                            })
                    .start();
            return;
        }
        ComparisonScope scope =
                pendingScopes.isEmpty()
                        ? new ComparisonScope(pendingSpans.remove(), null, null)
                        : pendingScopes.remove();
        new DifferingKeySearch(repairContext, commonRecords, scope, this::onKeysFound)
                .findNextBatch();
    }

    private void onSpanNarrowed(List<ComparisonScope> scopes) {
        pendingScopes.addAll(scopes);
        searchesInProgress--;
        startSearches();
    }

    private void onKeysFound(DifferingKeySearch search) {
        if (search.failure() != null) {
            abortReason = search.failure();
            searchesInProgress--;
        } else if (search.currentBatch().isEmpty()) {
            continueSearch(search);
        } else {
            searchesAwaitingRepair.add(search);
            repairFoundKeys();
        }
        startSearches();
    }

    private void continueSearch(DifferingKeySearch search) {
        if (abortReason == null && search.hasMore()) {
            search.findNextBatch();
        } else {
            searchesInProgress--;
        }
    }

    /** Repairs the keys that all searches have found so far, and then resumes those searches. */
    private void repairFoundKeys() {
        if (searchesInRepair.isEmpty() && !searchesAwaitingRepair.isEmpty()) {
            searchesInRepair = List.copyOf(searchesAwaitingRepair);
            searchesAwaitingRepair.clear();
            List<Key> keys =
                    searchesInRepair.stream()
                            .flatMap(search -> search.currentBatch().stream())
                            .toList();
            KeyRepairBatch batch =
                    new KeyRepairBatch(
                            repairContext, commonRecords.peer(), keys, this::onBatchRepaired);
            if (previousBatch != null) {
                batch.continueFrom(previousBatch);
            }
            previousBatch = batch;
            batch.start();
        }
    }

    private void onBatchRepaired(KeyRepairBatch batch) {
        repairedCount += batch.repairedCount();
        alreadyEqualCount += batch.alreadyEqualCount();
        absentKeyCount += batch.absentCount();
        if (absentKeyCount > MAX_ABSENT_KEYS) {
            abortReason = Outcome.INVALID_REPLY;
        }
        failedToRepair |= batch.failedCount() > 0;
        List<DifferingKeySearch> repairedSearches = searchesInRepair;
        searchesInRepair = List.of();
        repairedSearches.forEach(this::continueSearch);
        repairFoundKeys();
        startSearches();
    }

    private void recheckTrees() {
        new TreeComparison(repairContext, commonRecords, () -> true, this::onTreesRechecked)
                .start();
    }

    /**
     * Checks the trees after all keys were repaired. Leaves that still differ in two rechecks are
     * rehashed.
     */
    private void onTreesRechecked(TreeComparison.Result result) {
        if (!(result instanceof TreeComparison.Compared compared)) {
            end(Outcome.VERIFIED);
        } else if (compared.isEqual()) {
            verifiedCommit = compared.commit();
            startedAtNanos = compared.startedAtNanos();
            end(Outcome.VERIFIED);
        } else {
            compared.leaves().intersectWith(differingLeaves);
            differingLeaves = compared.leaves();
            if (differingLeaves.isEmpty()) {
                end(Outcome.VERIFIED);
            } else if (recheckCount++ == 0) {
                repairContext
                        .shard()
                        .environment()
                        .schedule(RECHECK_DELAY_NANOS, this::recheckTrees);
            } else {
                pendingSpans.addAll(differingLeaves.spans());
                rehashNext();
            }
        }
    }

    private void rehashNext() {
        LeafSpan span = pendingSpans.poll();
        if (span == null) {
            end(Outcome.VERIFIED);
            return;
        }
        // Both sides recompute the leaves. Neither is awaited for longer than the timeout.
        ShardContext shard = repairContext.shard();
        Set<NodeId> pending = new TreeSet<>(List.of(shard.self(), commonRecords.peer()));
        Consumer<NodeId> onRehashed =
                node -> {
                    if (pending.remove(node) && pending.isEmpty()) {
                        rehashNext();
                    }
                };
        new PeerCall(shard, commonRecords.peer(), REHASH_TIMEOUT_NANOS)
                .send(
                        id ->
                                new RepairRequest.RehashLeaves(
                                        id, shard.epoch(), commonRecords.partition(), span),
                        _ -> onRehashed.accept(commonRecords.peer()),
                        _ -> onRehashed.accept(commonRecords.peer()));
        shard.environment().schedule(REHASH_TIMEOUT_NANOS, () -> onRehashed.accept(shard.self()));
        repairContext
                .treeRebuilder()
                .rehashLeaves(
                        commonRecords.partition(), span, () -> onRehashed.accept(shard.self()));
    }

    private void end(Outcome outcome) {
        if (outcome == Outcome.INVALID_REPLY) {
            repairContext.shard().recordEvent(Event.REPAIR_REPLY_INVALID);
        }
        // Splitting is skipped during a ring change, which would have to wait: trees cannot be
        // compared while they are rebuilt.
        if (needsLeafSplit && !repairContext.shard().rings().topology().isChanging()) {
            repairContext.treeRebuilder().rebuildPartition(commonRecords.partition());
        }
        listener.accept(
                new Result(
                        outcome, verifiedCommit, startedAtNanos, repairedCount, alreadyEqualCount));
    }
}
