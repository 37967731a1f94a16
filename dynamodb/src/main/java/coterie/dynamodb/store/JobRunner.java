package coterie.dynamodb.store;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import coterie.dynamodb.table.Table;
import coterie.replication.api.RangeOutcome;
import coterie.replication.api.RangeRequest;
import coterie.replication.api.StrongOutcome.Found;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.strong.register.Condition;
import coterie.storage.KeyRange;
import coterie.storage.version.Tombstone;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Advances the jobs in turn, within the background budget. One node runs them, but two do no harm:
 * every step is conditional or repeatable.
 */
public final class JobRunner {
    private static final long POLL_NANOS = 2 * Loop.SECOND;

    /**
     * Longer than a cached description and a request's timeout, so that no write still uses the old
     * description.
     */
    private static final long SETTLE_NANOS = 10 * Loop.SECOND;

    /** After this long a job saves its position, and the next one runs. */
    private static final long SLICE_NANOS = Loop.SECOND;

    private static final int PAGE_KEYS = 128;

    private final Store store;
    private final Loop loop;
    private Map<String, Long> firstSeenNanos = Map.of();
    private boolean hasAdvanced;

    /** The store must be that of the first loop. */
    public JobRunner(Store store) {
        this.store = store;
        this.loop = store.loop();
    }

    public void start() {
        loop.post(this::schedule);
    }

    private void schedule() {
        if (hasAdvanced) {
            loop.post(this::poll);
        } else {
            loop.environment().onBeat(POLL_NANOS, this::poll);
        }
    }

    private void poll() {
        hasAdvanced = false;
        if (!loop.cluster.supports(ClusterVersion.V0_3) || !loop.cluster.isFirstPrimary(Job.ALL)) {
            schedule();
            return;
        }
        KeyRange all =
                new KeyRange(
                        Job.ALL.bucket(),
                        loop.cluster.partitioner().of(Job.ALL),
                        Job.ALL.bytes(),
                        null,
                        null,
                        false);
        Futures.detach(
                list(new RangePages(new Scope(loop), all, 0))
                        .thenCompose(this::advanceAll)
                        .whenComplete((_, _) -> schedule()));
    }

    /** The first page that has jobs. Any others wait until these have ended. */
    private static CompletableFuture<List<RangeOutcome.Entry>> list(RangePages pages) {
        return pages.next(RangeRequest.MAX_LIMIT, PageReader.MAX_BYTES)
                .thenCompose(jobs ->
                        jobs.isEmpty() && pages.rest() != null
                                ? list(pages)
                                : completedFuture(jobs));
    }

    private CompletableFuture<Void> advanceAll(List<RangeOutcome.Entry> jobs) {
        Map<String, Long> seen = new HashMap<>();
        CompletableFuture<Void> turns = Futures.done();
        for (RangeOutcome.Entry entry : jobs) {
            Found found = requireNonNull(entry.strong());
            Job job = Job.decode(found.content());
            long since = firstSeenNanos.getOrDefault(job.identity(), loop.nanos());
            seen.put(job.identity(), since);
            if (loop.nanos() - since >= SETTLE_NANOS) {
                turns =
                        turns.thenCompose(
                                        _ -> advance(job, new Condition.Unchanged(found.version())))
                                .thenRun(() -> hasAdvanced = true)
                                .exceptionally(Futures::tolerate);
            }
        }
        firstSeenNanos = seen;
        return turns;
    }

    private CompletableFuture<?> advance(Job job, Condition isCurrent) {
        CompletableFuture<?> prepared =
                job.isDrop()
                        ? store.catalog().freeName(new Scope(loop), job.table(), job.id())
                        : Futures.done();
        return prepared.thenCompose(_ -> walk(job, loop.nanos()))
                .thenCompose(rest -> save(job, rest.orElse(null), isCurrent));
    }

    private CompletableFuture<?> save(Job job, @Nullable Job rest, Condition isCurrent) {
        Scope scope = new Scope(loop);
        return rest == null && !job.isDrop()
                ? store.catalog().finish(scope, job, isCurrent)
                : scope.write(
                        job.key(), isCurrent, rest == null ? Tombstone.TOMBSTONE : rest.encode());
    }

    /** Processes pages until the slice ends, and returns what is left of the job. */
    private CompletableFuture<Optional<Job>> walk(Job job, long startNanos) {
        Scope scope = new Scope(loop);
        RangePages pages =
                new RangePages(scope, job.rest(), loop.cluster.partitioner().partitions());
        return pages.next(PAGE_KEYS, PageReader.MAX_BYTES)
                .thenCompose(entries ->
                        (job.isDrop()
                                        ? scope.deleteAll(
                                                entries.stream()
                                                        .map(RangeOutcome.Entry::key)
                                                        .toList())
                                        : refit(scope, job, entries))
                                .thenCompose(_ -> pay(entries)))
                .thenCompose(_ -> {
                    Optional<Job> rest = Optional.ofNullable(pages.rest()).map(job::at);
                    return rest.isPresent() && loop.nanos() - startNanos < SLICE_NANOS
                            ? walk(rest.get(), startNanos)
                            : completedFuture(rest);
                });
    }

    private CompletableFuture<Void> pay(List<RangeOutcome.Entry> entries) {
        long waitNanos = 0;
        for (RangeOutcome.Entry entry : entries) {
            waitNanos = loop.cluster.backgroundBudget().spendOnWrite(entry.sizeBytes());
        }
        return loop.delay(waitNanos);
    }

    private CompletableFuture<Void> refit(Scope scope, Job job, List<RangeOutcome.Entry> entries) {
        return store.catalog()
                .get(scope, job.table(), null)
                .thenCompose(table -> {
                    if (table.id() != job.id()) {
                        throw Catalog.notFound(job.table());
                    }
                    return scope.awaitClock(table.timeToLiveAttribute() != null)
                            .thenCompose(_ ->
                                    Futures.forEach(
                                            entries, entry -> refitItem(scope, table, entry)));
                });
    }

    private CompletableFuture<?> refitItem(Scope scope, Table table, RangeOutcome.Entry entry) {
        StoredItem stored = StoredItem.of(entry.strong());
        boolean fits =
                new WritePlan(loop, table, entry.key(), stored, stored.item())
                        .keepsEntriesAndExpiry();
        return fits
                ? Futures.done()
                : store.write(
                        scope,
                        new Mutation(
                                table,
                                entry.key(),
                                Mutation.Kind.READ_AND_WRITE,
                                UnaryOperator.identity()));
    }
}
