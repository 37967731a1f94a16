package coterie.replication.strong.transaction;

import coterie.replication.api.Failure;
import coterie.replication.api.SnapshotOutcome;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongOutcome.Unresolved;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.TransactionOutcome;
import coterie.replication.api.TransactionRequest;
import coterie.replication.api.TransactionRequest.Part;
import coterie.replication.shard.Event;
import coterie.replication.strong.register.Condition;
import coterie.replication.strong.register.Version;
import coterie.ring.Key;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The entry point for transactions, snapshot reads, and single-key requests that have encountered
 * an intent.
 */
public final class Transactions {

    /**
     * What all snapshots of a shard may hold together, since a short request can ask for megabytes.
     */
    private static final long MAX_SNAPSHOT_BYTES = 2L * SnapshotOutcome.MAX_BYTES;

    private final TransactionEnvironment site;
    private final Supplier<Version> versions;
    private final TransactionCleanup cleanup;
    private long snapshotBytes;

    /**
     * @param versions gives none twice, and none that a write has
     */
    public Transactions(TransactionEnvironment site, Supplier<Version> versions) {
        this.site = site;
        this.versions = versions;
        this.cleanup = new TransactionCleanup(site);
    }

    /** The key under which the id's record stands. */
    public static Key recordOf(String id) {
        return TransactionRecord.keyOf(id);
    }

    /** What removes the leftovers of transactions. */
    public TransactionCleanup cleanup() {
        return cleanup;
    }

    /** Carries out a transaction, or tells the outcome that its id has. */
    public void transact(TransactionRequest request, Consumer<TransactionOutcome> listener) {
        new TransactionCoordinator(
                        site,
                        cleanup,
                        versions,
                        request,
                        (_, commit) -> commit.run(),
                        listener.andThen(this::count))
                .start();
    }

    private void count(TransactionOutcome outcome) {
        site.events()
                .happened(
                        switch (outcome) {
                            case TransactionOutcome.Committed _ -> Event.TRANSACTION_COMMITTED;
                            case TransactionOutcome.Refused _, StrongOutcome.IdInUse _ ->
                                    Event.TRANSACTION_REFUSED;
                            case Failure _ -> Event.TRANSACTION_UNDECIDED;
                        });
    }

    /** Reads the keys at one moment. */
    public void snapshot(List<Key> keys, long timeoutNanos, Consumer<SnapshotOutcome> listener) {
        new SnapshotRead(site, this, keys, timeoutNanos, listener).start();
    }

    /** Counts more or fewer bytes as held by snapshots; false where they are too many then. */
    boolean countSnapshotBytes(long more) {
        snapshotBytes += more;
        return snapshotBytes <= MAX_SNAPSHOT_BYTES;
    }

    /** Holds the keys for a moment, under an id that no client can name. */
    void hold(
            List<Key> keys,
            long timeoutNanos,
            BiConsumer<DeadlineScope, Runnable> whileHeld,
            Consumer<TransactionOutcome> listener) {
        List<Part> parts =
                keys.stream().map(key -> new Part(key, Condition.Always.ALWAYS, null)).toList();
        TransactionRequest request =
                new TransactionRequest("snapshot " + versions.get(), parts, null, timeoutNanos);
        new TransactionCoordinator(site, cleanup, versions, request, whileHeld, listener).start();
    }

    /**
     * Goes on with a client's request to one key, at which an intent was seen. A read with a token
     * waits like a write, or a transaction with a lower token could commit behind it.
     */
    public void resume(StrongRequest request, Unresolved seen, Consumer<StrongOutcome> listener) {
        DeadlineScope task = new DeadlineScope(site, request.timeoutNanos(), listener::accept);
        Consumer<StrongOutcome> answer =
                outcome -> {
                    task.end();
                    listener.accept(outcome);
                };
        if (request.isRead() && request.fence() == null) {
            new IntentResolver(task)
                    .interpret(
                            request.key(),
                            seen,
                            now -> answer.accept(StrongOutcome.of(now.state())));
        } else {
            proceed(task, request, seen, answer);
        }
    }

    /**
     * Reads a key once the attempt whose intent was seen has ended. A commit changes only the
     * record, so a change feed that passed an open intent would miss it until the intent's removal.
     */
    public void readDecided(StrongRequest read, Unresolved seen, Consumer<StrongOutcome> listener) {
        DeadlineScope task = new DeadlineScope(site, read.timeoutNanos(), listener::accept);
        new IntentResolver(task)
                .interpret(
                        read.key(),
                        seen,
                        true,
                        now -> {
                            task.end();
                            listener.accept(StrongOutcome.of(now.state()));
                        });
    }

    private static void proceed(
            DeadlineScope task,
            StrongRequest request,
            StrongOutcome outcome,
            Consumer<StrongOutcome> answer) {
        Runnable again = () -> task.ask(request, next -> proceed(task, request, next, answer));
        switch (outcome) {
            case Unresolved seen ->
                    new IntentResolver(task).remove(request.key(), seen.state(), again);
            // An earlier sending may be with another proposer, so "nothing was done" could be
            // wrong.
            case Failure _ when request.isRepeatable() -> task.retry(again);
            case StrongOutcome ended -> answer.accept(ended);
        }
    }
}
