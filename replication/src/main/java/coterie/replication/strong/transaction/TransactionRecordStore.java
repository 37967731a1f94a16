package coterie.replication.strong.transaction;

import coterie.replication.api.Failure;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.shard.Backoff;
import coterie.replication.shard.Event;
import coterie.replication.strong.register.Condition;
import coterie.replication.strong.register.Version;
import coterie.ring.Key;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads and updates the strong key that holds one transaction's record. It changes the record only
 * by compare-and-set.
 */
record TransactionRecordStore(DeadlineScope scope, Key key) {

    /** An open try is waited for so long, and then aborted: its coordinator may be dead. */
    private static final long TIMEOUT_NANOS = 1_000_000_000L;

    /** Or so long for each of its keys if that is more, since it may take them one by one. */
    private static final long TIMEOUT_PER_KEY_NANOS = 50_000_000;

    private static final Backoff POLL_BACKOFF = new Backoff(1_000_000, 8_000_000);

    /** A record and its version. */
    record VersionedRecord(TransactionRecord record, Version version) {

        /** A record that is clean has no intents, so one that turns up later is a stray copy. */
        boolean coversIntentsOf(Version attempt) {
            return record.attempt().equals(attempt) && !record.keys().isEmpty();
        }
    }

    TransactionRecordStore(DeadlineScope scope, String id) {
        this(scope, TransactionRecord.keyOf(id));
    }

    /** Tells the record, or null where there is none. */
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
     * Puts a record in the place of the one before, or of none. It is sent once, since a late copy
     * could open a try that was aborted and forgotten.
     *
     * @param onFailure hears why it is not known to stand there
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

    /** Tells the record once this try is open no more, and aborts it if that takes too long. */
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

    /** Aborts an open try; {@code onFailure} runs where that is not known to have happened. */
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
