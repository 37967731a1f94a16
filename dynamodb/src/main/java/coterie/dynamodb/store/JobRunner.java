package coterie.dynamodb.store;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.StrongOutcome.Found;
import coterie.cluster.register.Condition;
import coterie.dynamodb.table.Table;
import coterie.storage.scan.KeyRange;
import coterie.storage.version.Tombstone;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs backfill and drop jobs in round-robin time slices, within the background budget. Normally
 * one node runs them. Concurrent runners are safe, because every step is conditional or idempotent.
 */
public final class JobRunner {
    private static final long POLL_NANOS = 2 * Loop.SECOND;

    /**
     * Exceeds the lifetime of a cached table description plus a request's timeout, so that no write
     * still uses the old description when a job starts.
     */
    private static final long START_DELAY_NANOS = 10 * Loop.SECOND;

    /** After this long a job saves its position, and the next one runs. */
    private static final long SLICE_NANOS = Loop.SECOND;

    private static final int PAGE_KEYS = 128;

    private final Store store;
    private final Loop loop;
    private final LossRecovery lossRecovery;
    private Map<String, Long> firstSeenNanos = Map.of();
    private boolean hasMadeProgress;

    /**
     * @param store the store of the node's first event loop
     */
    public JobRunner(Store store) {
        this.store = store;
        this.loop = store.loop();
        this.lossRecovery = new LossRecovery(loop, store.catalog());
    }

    public void start() {
        loop.post(this::schedule);
    }

    private void schedule() {
        if (hasMadeProgress) {
            loop.post(this::poll);
        } else {
            loop.scheduleAligned(POLL_NANOS, this::poll);
        }
    }

    private void poll() {
        hasMadeProgress = false;
        if (!loop.node.isServing() || !loop.node.isFirstReachablePrimary(Job.KEY_PREFIX)) {
            schedule();
            return;
        }
        KeyRange jobKeys =
                new KeyRange(
                        Job.KEY_PREFIX.bucket(),
                        loop.node.partitioner().of(Job.KEY_PREFIX),
                        Job.KEY_PREFIX.bytes(),
                        null,
                        null,
                        false);
        Futures.detach(
                lossRecovery
                        .runIfDue()
                        .thenCompose(_ -> listJobs(new RangePages(new Scope(loop), jobKeys, 0)))
                        .thenCompose(this::advanceAll)
                        .whenComplete((_, _) -> schedule()));
    }

    /**
     * Returns the first non-empty page of jobs. Jobs on later pages wait until these have finished.
     */
    private static CompletableFuture<List<RangeOutcome.Entry>> listJobs(RangePages pages) {
        return pages.next(RangeRequest.MAX_LIMIT, PageReader.MAX_BYTES)
                .thenCompose(jobs ->
                        jobs.isEmpty() && pages.remainingRange() != null
                                ? listJobs(pages)
                                : completedFuture(jobs));
    }

    private CompletableFuture<Void> advanceAll(List<RangeOutcome.Entry> jobs) {
        Map<String, Long> updatedFirstSeenNanos = new HashMap<>();
        CompletableFuture<Void> slices = Futures.done();
        for (RangeOutcome.Entry entry : jobs) {
            Found found = requireNonNull(entry.strongValue());
            Job job = Job.decode(found.content());
            long seenAtNanos = firstSeenNanos.getOrDefault(job.runId(), loop.nanos());
            updatedFirstSeenNanos.put(job.runId(), seenAtNanos);
            if (loop.nanos() - seenAtNanos >= START_DELAY_NANOS) {
                slices =
                        slices.thenCompose(
                                        _ -> advance(job, new Condition.Unchanged(found.version())))
                                .thenRun(() -> hasMadeProgress = true)
                                .exceptionally(Futures::logIfUnexpected);
            }
        }
        firstSeenNanos = updatedFirstSeenNanos;
        return slices;
    }

    private CompletableFuture<?> advance(Job job, Condition jobUnchanged) {
        CompletableFuture<?> prepared =
                job.isDrop()
                        ? store.catalog().releaseTableName(new Scope(loop), job.table(), job.id())
                        : Futures.done();
        return prepared.thenCompose(_ -> runSlice(job, loop.nanos()))
                .thenCompose(remainingJob ->
                        save(job, remainingJob.or(job::nextPass).orElse(null), jobUnchanged));
    }

    private CompletableFuture<?> save(Job job, @Nullable Job remainingJob, Condition jobUnchanged) {
        Scope scope = new Scope(loop);
        return remainingJob == null && !job.isDrop()
                ? store.catalog().finishBackfill(scope, job, jobUnchanged)
                : scope.write(
                        job.key(),
                        jobUnchanged,
                        remainingJob == null ? Tombstone.TOMBSTONE : remainingJob.encode());
    }

    /** Processes pages until the slice ends, and returns what is left of the job. */
    private CompletableFuture<Optional<Job>> runSlice(Job job, long startNanos) {
        Scope scope = new Scope(loop);
        RangePages pages =
                new RangePages(scope, job.remainingRange(), loop.node.partitioner().partitions());
        return pages.next(PAGE_KEYS, PageReader.MAX_BYTES)
                .thenCompose(entries ->
                        (job.isDrop()
                                        ? scope.deleteAll(
                                                entries.stream()
                                                        .map(RangeOutcome.Entry::key)
                                                        .toList())
                                        : backfill(scope, job, entries))
                                .thenCompose(_ -> throttle(job, entries)))
                .thenCompose(_ -> {
                    Optional<Job> remainingJob =
                            Optional.ofNullable(pages.remainingRange())
                                    .map(job::withRemainingRange);
                    return remainingJob.isPresent() && loop.nanos() - startNanos < SLICE_NANOS
                            ? runSlice(remainingJob.get(), startNanos)
                            : completedFuture(remainingJob);
                });
    }

    /** A second pass hardly writes, so it is charged only for reading. */
    private CompletableFuture<Void> throttle(Job job, List<RangeOutcome.Entry> entries) {
        return loop.throttle(budget -> {
            long waitNanos = 0;
            for (RangeOutcome.Entry entry : entries) {
                waitNanos =
                        job.isSecondPass()
                                ? budget.spend(entry.sizeBytes())
                                : budget.spendOnWrite(entry.sizeBytes());
            }
            return waitNanos;
        });
    }

    private CompletableFuture<Void> backfill(
            Scope scope, Job job, List<RangeOutcome.Entry> entries) {
        return store.catalog()
                .get(scope, job.table(), null)
                .thenCompose(table -> {
                    if (table.id() != job.id()) {
                        throw Catalog.notFound(job.table());
                    }
                    return Futures.forEach(entries, entry -> backfillItem(scope, table, entry));
                });
    }

    private CompletableFuture<?> backfillItem(Scope scope, Table table, RangeOutcome.Entry entry) {
        StoredItem stored = StoredItem.of(table, entry.strongValue());
        return WritePlan.isOutdated(loop.node, table, stored)
                ? new ItemRepair(store, scope).rewrite(table, entry.key())
                : Futures.done();
    }
}
