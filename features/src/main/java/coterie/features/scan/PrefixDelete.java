package coterie.features.scan;

import static coterie.storage.version.Tombstone.TOMBSTONE;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import coterie.cluster.api.Coverage;
import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListOutcome.Listed;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.StrongKeys;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.register.Condition;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import coterie.storage.update.Change;
import coterie.storage.update.Observation;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Deletes one page of the keys with a prefix. The caller lists the page, and then deletes its keys
 * at its own pace. Thread-safe.
 *
 * <p>Unlike {@code ReadBeforeWrite}, it deletes only what it has read, so a concurrent write
 * survives. It writes nothing if the key is absent or the read fails.
 */
public sealed interface PrefixDelete {

    void list(Consumer<ListOutcome> listener);

    /** Deletes a listed key, without waiting for the replicas that are missing so far. */
    void delete(Key key, Coverage soFar, long timeoutNanos, Consumer<Outcome> listener);

    /** The result for one key. */
    sealed interface Outcome {}

    /** The listed value was deleted, or was already gone. */
    record Done(boolean isDeleted, Coverage coverage) implements Outcome {}

    record Failed(Failure failure, boolean isWrite) implements Outcome {}

    record Rejected(Change.WriteRejection reason) implements Outcome {}

    private static LongSupplier countdown(LongSupplier clock, long nanos) {
        long deadline = clock.getAsLong() + nanos;
        return () -> Math.max(1, deadline - clock.getAsLong());
    }

    /** Reads all available primaries, because a write with a lower N is only on the first. */
    record Ordinary(
            KeyValueStore store,
            ClusterView cluster,
            LongSupplier clock,
            ListRequest page,
            @Nullable ReplicaCount w)
            implements PrefixDelete {

        @Override
        public void list(Consumer<ListOutcome> listener) {
            list(page.prefix().length == 0 && page.after() == null, listener);
        }

        private void list(boolean dropsLostRanges, Consumer<ListOutcome> listener) {
            store.list(
                    page.forDelete(),
                    outcome -> {
                        if (dropsLostRanges
                                && outcome instanceof Failure.QuorumNotMet failure
                                && failure.hasLostData()) {
                            store.dropLostRanges(
                                    page.bucket(),
                                    page.timeoutNanos(),
                                    () -> list(false, listener));
                        } else {
                            listener.accept(ignoringExtraKeys(outcome));
                        }
                    });
        }

        /** A partial listing of all replicas only has too many keys, which does no harm here. */
        private static ListOutcome ignoringExtraKeys(ListOutcome outcome) {
            return outcome instanceof Listed(var keys, var next, Coverage coverage, var _)
                            && coverage.missingReplicas().isEmpty()
                    ? new Listed(keys, next, Coverage.withoutRegions(coverage.missingRegions()))
                    : outcome;
        }

        @Override
        public void delete(Key key, Coverage soFar, long timeoutNanos, Consumer<Outcome> listener) {
            new KeyDelete(key, soFar, countdown(clock, timeoutNanos), listener).start();
        }

        private final class KeyDelete {
            private final Key key;
            private final LongSupplier remainingNanos;
            private final Consumer<Outcome> listener;

            private Coverage coverage;

            KeyDelete(Key key, Coverage soFar, LongSupplier nanos, Consumer<Outcome> listener) {
                this.key = key;
                this.coverage = soFar;
                this.remainingNanos = nanos;
                this.listener = listener;
            }

            void start() {
                BucketProperties bucket = cluster.metadata().bucket(key.bucket());
                PreferenceList list =
                        cluster.preferenceList(
                                cluster.ring().partitioner().of(key),
                                requireNonNullElse(page.n(), bucket.n()),
                                requireNonNullElse(page.kind(), bucket.kind()));

                List<NodeId> available = new ArrayList<>(list.primaries());
                available.removeAll(coverage.missingReplicas());
                ReplicaCount r = page.r();
                int minR =
                        Math.max(
                                requireNonNullElse(r, bucket.r())
                                        .cappedAt(list.n())
                                        .resolve(list.n()),
                                r == null ? bucket.w().overlap(list.n()) : 1);
                if (available.size() <= minR || (r != null && r.isOne())) {
                    readMinimum();
                    return;
                }
                read(
                        new ReplicaCount.Exactly(available.size()),
                        remainingNanos.getAsLong() / 3,
                        this::onAvailableRead);
            }

            private void onAvailableRead(ReadOutcome outcome) {
                if (outcome instanceof ReadOutcome.Read read && !read.isPartial()) {
                    write(read, coverage);
                    return;
                }
                Failure failure =
                        switch (outcome) {
                            case ReadOutcome.Read read -> requireNonNull(read.shortfall());
                            case Failure other -> other;
                        };
                if (failure instanceof Failure.QuorumNotMet notMet) {
                    coverage =
                            notMet.mayHaveLostData()
                                    ? coverage
                                    : coverage.and(Coverage.despite(notMet, false));
                    readMinimum();
                } else {
                    listener.accept(new Failed(failure, false));
                }
            }

            private void readMinimum() {
                read(
                        page.r(),
                        remainingNanos.getAsLong(),
                        outcome -> {
                            switch (outcome) {
                                case ReadOutcome.Read read ->
                                        write(
                                                read,
                                                read.isPartial()
                                                        ? coverage.and(read.coverage())
                                                        : coverage);
                                case Failure.QuorumNotMet failure when failure.mayHaveLostData() ->
                                        deleteLostKey();
                                case Failure failure -> listener.accept(new Failed(failure, false));
                            }
                        });
            }

            private void read(@Nullable ReplicaCount r, long nanos, Consumer<ReadOutcome> next) {
                store.get(
                        new GetRequest(key, null, page.n(), r, page.kind(), nanos).overlapping(),
                        next);
            }

            private void deleteLostKey() {
                store.put(
                        new PutRequest(
                                key,
                                TOMBSTONE,
                                null,
                                page.n(),
                                w,
                                page.kind(),
                                remainingNanos.getAsLong()),
                        outcome -> listener.accept(outcomeOf(outcome, coverage)));
            }

            private void write(ReadOutcome.Read read, Coverage total) {
                if (read.siblings().isAbsent()) {
                    listener.accept(new Done(false, total));
                    return;
                }
                long nanos = remainingNanos.getAsLong();
                store.put(
                        new PutRequest(key, TOMBSTONE, null, page.n(), w, page.kind(), nanos)
                                .withContext(read.siblings().context(), read.latestWriteMillis())
                                .withObserved(
                                        read.isObservable()
                                                ? Observation.withinWrite(read.siblings())
                                                : Observation.NONE),
                        outcome -> listener.accept(outcomeOf(outcome, total)));
            }
        }

        private static Outcome outcomeOf(WriteOutcome outcome, Coverage coverage) {
            return switch (outcome) {
                case WriteOutcome.Written written when written.isPartial() ->
                        new Done(true, coverage.and(Coverage.PARTIAL));
                case WriteOutcome.Written _, WriteOutcome.NotTouched _ -> new Done(true, coverage);
                case WriteOutcome.Rejected rejected -> new Rejected(rejected.reason());
                case Failure failure -> new Failed(failure, true);
            };
        }
    }

    record Strong(StrongKeys keys, LongSupplier clock, ListRequest page) implements PrefixDelete {

        @Override
        public void list(Consumer<ListOutcome> listener) {
            keys.listStrong(page, listener);
        }

        @Override
        public void delete(Key key, Coverage soFar, long timeoutNanos, Consumer<Outcome> listener) {
            LongSupplier nanos = countdown(clock, timeoutNanos);
            keys.execute(
                    new StrongRequest(key, StrongRequest.Read.READ, null, timeoutNanos),
                    read -> {
                        if (read instanceof StrongOutcome.Found found) {
                            Condition unchanged = new Condition.Unchanged(found.version());
                            var delete = new StrongRequest.Change(unchanged, TOMBSTONE);
                            keys.execute(
                                    new StrongRequest(key, delete, null, nanos.getAsLong()),
                                    outcome -> listener.accept(outcomeOf(outcome, true)));
                        } else {
                            listener.accept(outcomeOf(read, false));
                        }
                    });
        }

        private static Outcome outcomeOf(StrongOutcome outcome, boolean isWrite) {
            return outcome instanceof Failure failure
                    ? new Failed(failure, isWrite)
                    : new Done(outcome instanceof StrongOutcome.Changed, Coverage.COMPLETE);
        }
    }
}
