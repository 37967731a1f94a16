package coterie.replication.transaction;

import coterie.replication.api.Failure;
import coterie.replication.api.RegisterOutcome;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.register.Condition;
import coterie.replication.register.Version;
import coterie.replication.shard.Event;
import coterie.ring.Key;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The strong key that holds one transaction's record, which is only ever changed by
 * compare-and-set.
 */
record RecordKey(Task task, Key key) {

    /** An open try is waited for so long, and then aborted: its coordinator may be dead. */
    static final long PATIENCE_NANOS = 1_000_000_000L;

    private static final long FIRST_PAUSE_NANOS = 1_000_000;
    private static final long LONGEST_PAUSE_NANOS = 8_000_000;

    /** A record with the version under which it stands. */
    record Stored(TransactionRecord record, Version version) {

        boolean isOf(Version attempt) {
            return record.attempt().equals(attempt);
        }
    }

    RecordKey(Task task, String id) {
        this(task, TransactionRecord.keyOf(id));
    }

    /** Tells the record, or null where there is none. */
    void read(Consumer<@Nullable Stored> listener) {
        task.insist(
                key,
                null,
                outcome ->
                        listener.accept(
                                outcome instanceof StrongOutcome.Found found
                                        ? new Stored(
                                                TransactionRecord.decode(found.content()),
                                                found.version())
                                        : null));
    }

    /**
     * Puts a record in the place of the one before, or of none. It is sent once, since a late copy
     * could open a try that was aborted and forgotten.
     *
     * @param otherwise hears why it is not known to stand there
     */
    void replace(
            @Nullable Stored before,
            TransactionRecord next,
            Consumer<Stored> replaced,
            Consumer<RegisterOutcome> otherwise) {
        Condition condition =
                before == null
                        ? Condition.Absent.ABSENT
                        : new Condition.Unchanged(before.version());
        task.ask(
                key,
                new StrongRequest.Change(condition, next.encode()),
                null,
                outcome -> {
                    if (outcome instanceof StrongOutcome.Changed changed) {
                        replaced.accept(
                                new Stored(next, Objects.requireNonNull(changed.version())));
                    } else if (outcome instanceof Failure) {
                        task.retry(() -> otherwise.accept(outcome));
                    } else {
                        otherwise.accept(outcome);
                    }
                });
    }

    /** Tells the record once this try is open no more, and aborts the try after so long. */
    void awaitEnd(Version attempt, long patienceNanos, Consumer<@Nullable Stored> listener) {
        poll(attempt, task.remainingNanos() - patienceNanos, FIRST_PAUSE_NANOS, listener);
    }

    private void poll(
            Version attempt,
            long abortBelowNanos,
            long pauseNanos,
            Consumer<@Nullable Stored> listener) {
        Runnable again =
                () ->
                        poll(
                                attempt,
                                abortBelowNanos,
                                Math.min(2 * pauseNanos, LONGEST_PAUSE_NANOS),
                                listener);
        read(stored -> {
            if (stored == null || !stored.isOf(attempt) || !stored.record().isOpen()) {
                listener.accept(stored);
            } else if (task.remainingNanos() > abortBelowNanos) {
                task.pause(pauseNanos, again);
            } else {
                task.happened(Event.TRANSACTION_ABORTED);
                replace(
                        stored,
                        stored.record().with(TransactionRecord.Undecided.ABORTED),
                        listener::accept,
                        _ -> again.run());
            }
        });
    }
}
