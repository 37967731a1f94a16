package coterie.features.imports;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ImportOutcome;
import coterie.cluster.api.ImportRequest;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PartialRead;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.environment.Backoff;
import coterie.cluster.environment.Environment;
import coterie.replication.quorum.ResendRules;
import coterie.storage.update.Change;
import coterie.storage.update.EarlierAttempt;
import coterie.storage.update.Observation;
import coterie.storage.update.SiblingLimits;
import coterie.storage.version.Attempt;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Imports one key: it reads the key, and unless that already has the values, replaces what it has
 * read in one commit. A crash therefore leaves either the old values or the new ones.
 *
 * <p>Two imports of the same data may run at once, at different replicas. So each reads the key
 * once more, and writes again if it finds its values twice. Used on the mailbox of the key's shard.
 */
public final class KeyImport {

    static final int MAX_WRITES = 10;

    private static final Backoff PAUSES = new Backoff(5_000_000, 500_000_000);

    private final KeyValueStore store;
    private final Environment environment;
    private final SiblingLimits limits;
    private final Predicate<Siblings> isResendUnsafe;
    private final ImportRequest request;
    private final ImportedValues values;
    private final Consumer<ImportOutcome> listener;
    private final long deadline;

    /** The request's attempt, until a write has used it. */
    private @Nullable Attempt attempt;

    private WriteOutcome.@Nullable Written written;
    private int writeCount;

    /**
     * @param isResendUnsafe see {@link ResendRules#isUnsafe}
     */
    public KeyImport(
            KeyValueStore store,
            Environment environment,
            SiblingLimits limits,
            Predicate<Siblings> isResendUnsafe,
            ImportRequest request,
            Consumer<ImportOutcome> listener) {
        this.store = store;
        this.environment = environment;
        this.limits = limits;
        this.isResendUnsafe = isResendUnsafe;
        this.request = request;
        this.values = new ImportedValues(request.values());
        this.listener = listener;
        this.deadline = environment.nanos() + request.timeoutNanos();
        this.attempt = request.options().attempt();
    }

    public void start() {
        WriteOptions options = request.options();
        read(
                options.r(),
                options.kind(),
                outcome -> {
                    switch (outcome) {
                        case ReadOutcome.Read read -> onRead(read);
                        case Failure.QuorumNotMet failure
                                when failure.hasLostData() && values.hasValue() ->
                                writeIfLost(failure);
                        case Failure failure -> finish(failure);
                    }
                });
    }

    private void read(
            @Nullable ReplicaCount r, Quorum.@Nullable Kind kind, Consumer<ReadOutcome> next) {
        store.get(
                new GetRequest(
                                request.key(),
                                request.context(),
                                request.options().n(),
                                r,
                                kind,
                                remainingNanos())
                        .overlapping(),
                next);
    }

    private void onRead(ReadOutcome.Read read) {
        Siblings found = read.siblings();
        ImportedValues.Match match = values.compareWith(found);
        // An earlier attempt may still arrive, and only a write can cancel it.
        boolean isResend = attempt != null && attempt.isResend();
        if (attempt != null && attempt.isCancelledIn(found.context())) {
            finish(new WriteOutcome.Rejected(Change.Cancelled.CANCELLED));
        } else if (hasTakenEffect(found) || (match == ImportedValues.Match.SAME && !isResend)) {
            listener.accept(new ImportOutcome.Unchanged(read));
        } else if (match == ImportedValues.Match.OTHER
                && request.keepsExisting()
                && !found.isAbsent()) {
            listener.accept(new ImportOutcome.Kept());
        } else if (isResend && valueToPut(found) == null && isResendUnsafe.test(found)) {
            finish(ResendRules.UNSAFE);
        } else {
            write(read);
        }
    }

    /** Only an attempt that stores the values leaves a cancellation: see {@link #toPut}. */
    private boolean hasTakenEffect(Siblings found) {
        return attempt != null && new Attempt(attempt.id(), 1).isCancelledIn(found.context());
    }

    /** A lost key can be imported, but only if no primary can still have a value. */
    private void writeIfLost(Failure failure) {
        read(
                ReplicaCount.Symbolic.ALL,
                Quorum.Kind.STRICT,
                outcome -> {
                    if (outcome instanceof Failure.QuorumNotMet all
                            && all.hasLostData()
                            && all.replicas().stream()
                                    .map(Failure.ReplicaReport::state)
                                    .allMatch(state ->
                                            state == ReplicaState.DATA_LOST
                                                    || state == ReplicaState.OK)) {
                        // Replicas reject a numbered attempt, since it may be older than the loss.
                        attempt = null;
                        write(null);
                    } else {
                        finish(failure);
                    }
                });
    }

    /**
     * @param read what to replace, or null for a lost key
     */
    private void write(ReadOutcome.@Nullable Read read) {
        Change.WriteRejection excess = request.mayExceedLimits() ? null : values.excessOver(limits);
        if (excess != null) {
            finish(new WriteOutcome.Rejected(excess));
            return;
        }
        writeCount++;
        // The listener must not keep the values that were read, which no memory limit counts now.
        PartialRead partialRead = read == null ? null : read.partialRead();
        store.put(toPut(read), outcome -> onWritten(outcome.after(partialRead)));
    }

    /**
     * Returns null if the key needs a restore. A put is better, because it can go to a fallback,
     * and recognises its earlier attempts, even if the key has become a map since.
     */
    private @Nullable Value valueToPut(Siblings found) {
        Value single = values.singleValue();
        if (single == null || values.excessOver(limits) != null) {
            return null;
        }
        boolean wouldReplaceMap =
                single instanceof Content
                        && found.hasMapEntries()
                        && (attempt == null
                                || EarlierAttempt.of(attempt.describing(single, false), found)
                                        == EarlierAttempt.NONE);
        return wouldReplaceMap ? null : single;
    }

    private PutRequest toPut(ReadOutcome.@Nullable Read read) {
        Siblings found = read == null ? Siblings.NONE : read.siblings();
        CausalContext context = found.context();
        WriteOptions options = request.options().withOverwrite(false).withAttempt(attempt);
        Value single = valueToPut(found);
        KeyWrite action;
        if (single != null) {
            action = new KeyWrite.Store(single);
            options =
                    read != null && read.isObservable()
                            ? options.withObserved(Observation.withinWrite(found))
                            : options;
        } else {
            action = request.values();
            options = options.withAttempt(null);
            if (attempt != null) {
                // A restore has no tag. It cancels its own attempt too, by which a resend finds it.
                Attempt next =
                        new Attempt(
                                attempt.id(),
                                Math.clamp(attempt.number() + 1L, 2, Integer.MAX_VALUE));
                context = context.join(next.cancellationFor(context));
            }
        }
        return new PutRequest(
                request.key(),
                action,
                read == null ? null : context,
                read == null ? null : read.latestWriteMillis(),
                options,
                remainingNanos(),
                null);
    }

    private void onWritten(WriteOutcome outcome) {
        if (outcome instanceof WriteOutcome.Written stored) {
            written = stored;
            attempt = null;
            ifDuplicated(_ -> afterPause(() -> ifDuplicated(this::write)));
        } else if (written == null
                && outcome instanceof WriteOutcome.Rejected(var reason)
                && isConflict(reason)) {
            afterPause(this::start);
        } else {
            finish(outcome);
        }
    }

    /** Whether the write was rejected because of a change since the read. */
    private static boolean isConflict(Change.WriteRejection reason) {
        return reason instanceof Change.TooManySiblings
                || reason instanceof Change.WrongType
                || reason instanceof Change.CounterChanged;
    }

    private void ifDuplicated(Consumer<ReadOutcome.Read> next) {
        read(
                request.options().r(),
                request.options().kind(),
                outcome -> {
                    if (outcome instanceof ReadOutcome.Read read
                            && values.compareWith(read.siblings())
                                    == ImportedValues.Match.DUPLICATED) {
                        next.accept(read);
                    } else {
                        finish(null);
                    }
                });
    }

    /** The pause is random, because the other import may be doing the same. */
    private void afterPause(Runnable next) {
        long nanos = PAUSES.jitteredDelayNanos(writeCount, environment.random());
        if (writeCount < MAX_WRITES && nanos < remainingNanos()) {
            environment.schedule(nanos, next);
        } else {
            finish(null);
        }
    }

    /** Once the values are stored, a failure to merge their duplicates does not undo that. */
    private void finish(@Nullable WriteOutcome failure) {
        WriteOutcome outcome = written == null ? failure : written;
        listener.accept(
                outcome == null
                        ? new ImportOutcome.Contended()
                        : new ImportOutcome.Attempted(outcome));
    }

    private long remainingNanos() {
        return Math.max(1, deadline - environment.nanos());
    }
}
