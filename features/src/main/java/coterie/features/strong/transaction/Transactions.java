package coterie.features.strong.transaction;

import coterie.cluster.api.Failure;
import coterie.cluster.api.SnapshotOutcome;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongOutcome.RawRegister;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.api.TransactionRequest.Part;
import coterie.cluster.environment.Event;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Version;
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

    private final TransactionEnvironment context;
    private final Supplier<Version> versionGenerator;
    private final TransactionCleanup cleanup;

    /**
     * @param versionGenerator generates unique versions, which must also differ from those of
     *     single-key writes
     */
    public Transactions(TransactionEnvironment context, Supplier<Version> versionGenerator) {
        this.context = context;
        this.versionGenerator = versionGenerator;
        this.cleanup = new TransactionCleanup(context);
    }

    public static Key recordKeyOf(String id) {
        return TransactionRecord.keyOf(id);
    }

    public TransactionCleanup cleanup() {
        return cleanup;
    }

    /** Executes a transaction, or returns the recorded outcome if its id is already decided. */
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

    /** Reads a consistent snapshot of the keys. */
    public void snapshot(List<Key> keys, long timeoutNanos, Consumer<SnapshotOutcome> listener) {
        new SnapshotRead(context, this, keys, timeoutNanos, listener).start();
    }

    /**
     * Holds the keys briefly with a transaction that writes nothing, under an id that no client can
     * use.
     */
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
     * Continues a single-key request that has encountered an intent. A read with a fencing token
     * waits like a write. Otherwise a transaction with a lower token could commit after the read.
     */
    public void resumeBlockedRequest(
            StrongRequest request, RawRegister unresolved, Consumer<StrongOutcome> listener) {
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
     * Reads a key after waiting for the transaction attempt that holds it to end. Change feeds need
     * this: a commit changes only the transaction record, so a feed that skipped the key would not
     * see the write until the intent is removed.
     */
    public void readAfterDecision(
            StrongRequest read, RawRegister unresolved, Consumer<StrongOutcome> listener) {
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
            case RawRegister unresolved ->
                    new IntentResolver(scope).remove(request.key(), unresolved.state(), resend);
            // Another proposer may still be executing an earlier copy of the request, so reporting
            // "nothing was done" could be wrong.
            case Failure _ when request.isIdempotent() -> scope.retry(resend);
            case StrongOutcome finalOutcome -> onOutcome.accept(finalOutcome);
        }
    }
}
