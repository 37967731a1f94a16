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

    private final TransactionEnvironment context;
    private final Supplier<Version> versionGenerator;
    private final TransactionCleanup cleanup;
    private long snapshotBytes;

    /**
     * @param versionGenerator gives none twice, and none that a write has
     */
    public Transactions(TransactionEnvironment context, Supplier<Version> versionGenerator) {
        this.context = context;
        this.versionGenerator = versionGenerator;
        this.cleanup = new TransactionCleanup(context);
    }

    /** The key under which the id's record stands. */
    public static Key recordKeyOf(String id) {
        return TransactionRecord.keyOf(id);
    }

    /** What removes the leftovers of transactions. */
    public TransactionCleanup cleanup() {
        return cleanup;
    }

    /** Carries out a transaction, or tells the outcome that its id has. */
    public void transact(TransactionRequest request, Consumer<TransactionOutcome> listener) {
        new TransactionCoordinator(
                        context,
                        cleanup,
                        versionGenerator,
                        request,
                        (_, commit) -> commit.run(),
                        listener.andThen(this::recordOutcome))
                .start();
    }

    private void recordOutcome(TransactionOutcome outcome) {
        context.events()
                .recordEvent(
                        switch (outcome) {
                            case TransactionOutcome.Committed _ -> Event.TRANSACTION_COMMITTED;
                            case TransactionOutcome.Rejected _, StrongOutcome.IdInUse _ ->
                                    Event.TRANSACTION_REFUSED;
                            case Failure _ -> Event.TRANSACTION_UNDECIDED;
                        });
    }

    /** Reads the keys at one moment. */
    public void snapshot(List<Key> keys, long timeoutNanos, Consumer<SnapshotOutcome> listener) {
        new SnapshotRead(context, this, keys, timeoutNanos, listener).start();
    }

    /** Counts more or fewer bytes as held by snapshots; false where they are too many then. */
    boolean addSnapshotBytes(long deltaBytes) {
        snapshotBytes += deltaBytes;
        return snapshotBytes <= MAX_SNAPSHOT_BYTES;
    }

    /** Holds the keys for a moment, under an id that no client can name. */
    void holdKeys(
            List<Key> keys,
            long timeoutNanos,
            BiConsumer<DeadlineScope, Runnable> onAllKeysHeld,
            Consumer<TransactionOutcome> listener) {
        List<Part> parts =
                keys.stream().map(key -> new Part(key, Condition.Always.ALWAYS, null)).toList();
        TransactionRequest request =
                new TransactionRequest(
                        "snapshot " + versionGenerator.get(), parts, null, timeoutNanos);
        new TransactionCoordinator(
                        context, cleanup, versionGenerator, request, onAllKeysHeld, listener)
                .start();
    }

    /**
     * Goes on with a client's request to one key, at which an intent was seen. A read with a token
     * waits like a write, or a transaction with a lower token could commit behind it.
     */
    public void resumeBlockedRequest(
            StrongRequest request, Unresolved unresolved, Consumer<StrongOutcome> listener) {
        DeadlineScope scope = new DeadlineScope(context, request.timeoutNanos(), listener::accept);
        Consumer<StrongOutcome> onOutcome =
                outcome -> {
                    scope.end();
                    listener.accept(outcome);
                };
        if (request.isRead() && request.fencingToken() == null) {
            new IntentResolver(scope)
                    .resolveForRead(
                            request.key(),
                            unresolved,
                            resolved -> onOutcome.accept(StrongOutcome.of(resolved.state())));
        } else {
            retryUntilUnblocked(scope, request, unresolved, onOutcome);
        }
    }

    /**
     * Reads a key once the attempt whose intent was seen has ended. A commit changes only the
     * record, so a change feed that passed an open intent would miss it until the intent's removal.
     */
    public void readAfterDecision(
            StrongRequest read, Unresolved unresolved, Consumer<StrongOutcome> listener) {
        DeadlineScope scope = new DeadlineScope(context, read.timeoutNanos(), listener::accept);
        new IntentResolver(scope)
                .resolveForRead(
                        read.key(),
                        unresolved,
                        true,
                        resolved -> {
                            scope.end();
                            listener.accept(StrongOutcome.of(resolved.state()));
                        });
    }

    private static void retryUntilUnblocked(
            DeadlineScope scope,
            StrongRequest request,
            StrongOutcome outcome,
            Consumer<StrongOutcome> onOutcome) {
        Runnable resend =
                () ->
                        scope.send(
                                request,
                                nextOutcome ->
                                        retryUntilUnblocked(
                                                scope, request, nextOutcome, onOutcome));
        switch (outcome) {
            case Unresolved unresolved ->
                    new IntentResolver(scope).remove(request.key(), unresolved.state(), resend);
            // An earlier sending may be with another proposer, so "nothing was done" could be
            // wrong.
            case Failure _ when request.isIdempotent() -> scope.retry(resend);
            case StrongOutcome finalOutcome -> onOutcome.accept(finalOutcome);
        }
    }
}
