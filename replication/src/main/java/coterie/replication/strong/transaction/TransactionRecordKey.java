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
record TransactionRecordKey(DeadlineScope task, Key key) {

    /** An open try is waited for so long, and then aborted: its coordinator may be dead. */
    private static final long TIMEOUT_NANOS = 1_000_000_000L;

    /** Or so long for each of its keys if that is more, since it may take them one by one. */
    private static final long TIMEOUT_PER_KEY_NANOS = 50_000_000;

    private static final Backoff POLLS = new Backoff(1_000_000, 8_000_000);

    /** A record and its version. */
    record Stored(TransactionRecord record, Version version) {

        /** A record that is clean has no intents, so one that turns up later is a stray copy. */
        boolean isOf(Version attempt) {
            return record.attempt().equals(attempt) && !record.keys().isEmpty();
        }
    }

    TransactionRecordKey(DeadlineScope task, String id) {
        this(task, TransactionRecord.keyOf(id));
    }

    /** Tells the record, or null where there is none. */
    void read(Consumer<@Nullable Stored> listener) {
        task.insist(
                key,
                StrongRequest.Read.READ,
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
            Consumer<StrongOutcome> otherwise) {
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

    /** Tells the record once this try is open no more, and aborts it if that takes too long. */
    void awaitEnd(Version attempt, Consumer<@Nullable Stored> listener) {
        poll(attempt, task.remainingNanos(), 0, listener);
    }

    private void poll(
            Version attempt, long leftAtFirst, int polls, Consumer<@Nullable Stored> listener) {
        Runnable again = () -> poll(attempt, leftAtFirst, polls + 1, listener);
        read(stored -> {
            if (stored == null || !stored.isOf(attempt) || !stored.record().isOpen()) {
                listener.accept(stored);
            } else if (leftAtFirst - task.remainingNanos()
                    < Math.max(
                            TIMEOUT_NANOS, TIMEOUT_PER_KEY_NANOS * stored.record().keys().size())) {
                task.pause(POLLS, polls, again);
            } else {
                abort(stored, aborted -> listener.accept(aborted), again);
            }
        });
    }

    /** Aborts an open try; {@code otherwise} runs where that is not known to have happened. */
    void abort(Stored open, Consumer<Stored> aborted, Runnable otherwise) {
        task.happened(Event.TRANSACTION_ABORTED);
        replace(
                open,
                open.record().with(TransactionRecord.Undecided.ABORTED),
                aborted,
                _ -> otherwise.run());
    }
}
