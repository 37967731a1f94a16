package coterie.features.strong.transaction;

import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.environment.Backoff;
import coterie.cluster.environment.Event;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Version;
import coterie.ring.Key;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads and updates the strong key that holds one transaction's record. It changes the record only
 * by compare-and-set.
 */
record TransactionRecordStore(DeadlineScope scope, Key key) {

    /**
     * An attempt that stays open for this long is aborted, because its coordinator may have died.
     */
    private static final long TIMEOUT_NANOS = 1_000_000_000L;

    /** Lengthens the timeout for an attempt with many keys, which it may acquire one by one. */
    private static final long TIMEOUT_PER_KEY_NANOS = 50_000_000;

    private static final Backoff POLL_BACKOFF = new Backoff(1_000_000, 8_000_000);

    /** A record and its version. */
    record VersionedRecord(TransactionRecord record, Version version) {

        /**
         * Whether this record decides the attempt's intents. That is false after the cleanup,
         * because any intent that appears then is a delayed duplicate.
         */
        boolean coversIntentsOf(Version attempt) {
            return record.attempt().equals(attempt) && !record.keys().isEmpty();
        }
    }

    TransactionRecordStore(DeadlineScope scope, String id) {
        this(scope, TransactionRecord.keyOf(id));
    }

    /** Passes the record to the listener, or null if there is none. */
    void read(Consumer<@Nullable VersionedRecord> listener) {
        scope.sendWithRetries(
                key,
                StrongRequest.Read.READ,
                outcome ->
                        listener.accept(
                                outcome instanceof StrongOutcome.Found found
                                        ? new VersionedRecord(
                                                TransactionRecord.decode(found.content()),
                                                found.version())
                                        : null));
    }

    /**
     * Replaces the expected record, or creates the record if {@code expected} is null. The write is
     * never resent, because a delayed duplicate could reopen an attempt that was aborted and
     * purged.
     *
     * @param onFailure receives the outcome if the write is not confirmed
     */
    void replace(
            @Nullable VersionedRecord expected,
            TransactionRecord newRecord,
            Consumer<VersionedRecord> onReplaced,
            Consumer<StrongOutcome> onFailure) {
        Condition condition =
                expected == null
                        ? Condition.Absent.ABSENT
                        : new Condition.Unchanged(expected.version());
        scope.send(
                key,
                new StrongRequest.Change(condition, newRecord.encode()),
                null,
                outcome -> {
                    if (outcome instanceof StrongOutcome.Changed changed) {
                        onReplaced.accept(
                                new VersionedRecord(
                                        newRecord, Objects.requireNonNull(changed.version())));
                    } else if (outcome instanceof Failure) {
                        scope.retry(() -> onFailure.accept(outcome));
                    } else {
                        onFailure.accept(outcome);
                    }
                });
    }

    /**
     * Passes the record to the listener once the attempt is no longer open. Aborts the attempt if
     * that takes too long.
     */
    void awaitAttemptEnd(Version attempt, Consumer<@Nullable VersionedRecord> listener) {
        poll(attempt, scope.remainingNanos(), 0, listener);
    }

    private void poll(
            Version attempt,
            long initialRemainingNanos,
            int polls,
            Consumer<@Nullable VersionedRecord> listener) {
        Runnable pollAgain = () -> poll(attempt, initialRemainingNanos, polls + 1, listener);
        read(stored -> {
            if (stored == null || !stored.coversIntentsOf(attempt) || !stored.record().isOpen()) {
                listener.accept(stored);
            } else if (initialRemainingNanos - scope.remainingNanos()
                    < Math.max(
                            TIMEOUT_NANOS, TIMEOUT_PER_KEY_NANOS * stored.record().keys().size())) {
                scope.runAfterBackoff(POLL_BACKOFF, polls, pollAgain);
            } else {
                abort(stored, aborted -> listener.accept(aborted), pollAgain);
            }
        });
    }

    /** Aborts an open attempt. Runs {@code onFailure} if the abort is not confirmed. */
    void abort(
            VersionedRecord openRecord, Consumer<VersionedRecord> onAborted, Runnable onFailure) {
        scope.recordEvent(Event.TRANSACTION_ABORTED);
        replace(
                openRecord,
                openRecord.record().withStatus(TransactionRecord.Undecided.ABORTED),
                onAborted,
                _ -> onFailure.run());
    }
}
