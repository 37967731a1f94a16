package coterie.replication.repair;

import coterie.replication.repair.LeafComparison.ComparisonScope;
import coterie.ring.Key;
import coterie.storage.scan.Scan;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the keys that differ under a range of Merkle tree leaves, in bounded batches. Each batch is
 * compared twice, with a pause between, and a key counts only if it differs both times. This
 * ignores writes that have reached one replica and are in flight to the other.
 */
final class DifferingKeySearch {

    private final RepairContext repairContext;
    private final CommonRecords commonRecords;
    private final ComparisonScope scope;
    private final Consumer<DifferingKeySearch> listener;
    private @Nullable Key position;
    private boolean isExhausted;
    private List<Key> currentBatch = List.of();
    private RepairSession.@Nullable Outcome failure;

    /**
     * @param listener is called after each batch, and on failure
     */
    DifferingKeySearch(
            RepairContext repairContext,
            CommonRecords commonRecords,
            ComparisonScope scope,
            Consumer<DifferingKeySearch> listener) {
        this.repairContext = repairContext;
        this.commonRecords = commonRecords;
        this.scope = scope;
        this.position = scope.after();
        this.listener = listener;
    }

    /** The keys of the latest batch, in storage order. */
    List<Key> currentBatch() {
        return currentBatch;
    }

    /** Why the search was aborted, or null if it was not. */
    RepairSession.@Nullable Outcome failure() {
        return failure;
    }

    boolean hasMore() {
        return !isExhausted;
    }

    void findNextBatch() {
        compare(scope.upTo(), this::onFirstComparison);
    }

    private void compare(@Nullable Key upTo, Consumer<LeafComparison.Result> onResult) {
        ComparisonScope batch = new ComparisonScope(scope.leaves(), position, upTo);
        new LeafComparison(repairContext, commonRecords, batch, onResult).start();
    }

    private void onFirstComparison(LeafComparison.Result result) {
        switch (result) {
            case LeafComparison.Aborted aborted -> abort(aborted.outcome());
            case LeafComparison.Compared first -> {
                if (first.differingKeys().isEmpty()) {
                    completeBatch(List.of(), first.resumeAfter());
                } else {
                    repairContext
                            .shard()
                            .environment()
                            .schedule(
                                    RepairSession.RECHECK_DELAY_NANOS,
                                    () ->
                                            compare(
                                                    first.differingKeys().getLast(),
                                                    second -> onSecondComparison(first, second)));
                }
            }
        }
    }

    private void onSecondComparison(LeafComparison.Compared first, LeafComparison.Result result) {
        switch (result) {
            case LeafComparison.Aborted aborted -> abort(aborted.outcome());
            case LeafComparison.Compared second -> {
                Set<Key> stillDiffering = new TreeSet<>(Scan.ORDER);
                stillDiffering.addAll(second.differingKeys());
                Key secondResumeAfter = second.resumeAfter();
                Key lastDiffering = first.differingKeys().getLast();
                boolean stoppedEarly =
                        secondResumeAfter != null
                                && Scan.ORDER.compare(secondResumeAfter, lastDiffering) < 0;
                Key resumeAfter = stoppedEarly ? secondResumeAfter : first.resumeAfter();
                List<Key> confirmed =
                        first.differingKeys().stream().filter(stillDiffering::contains).toList();
                completeBatch(confirmed, resumeAfter);
            }
        }
    }

    private void completeBatch(List<Key> batch, @Nullable Key resumeAfter) {
        currentBatch = batch;
        position = resumeAfter;
        isExhausted = scope.endsBy(resumeAfter);
        listener.accept(this);
    }

    private void abort(RepairSession.Outcome outcome) {
        failure = outcome;
        listener.accept(this);
    }
}
