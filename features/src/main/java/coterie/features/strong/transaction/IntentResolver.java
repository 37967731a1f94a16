package coterie.features.strong.transaction;

import coterie.cluster.api.StrongOutcome.RawRegister;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.environment.Event;
import coterie.cluster.register.Intent;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.ring.Key;
import coterie.storage.version.Value;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the intents (provisional writes of transactions) that a request encounters. A read looks
 * up the transaction's decision, and a write first removes the intent.
 */
record IntentResolver(DeadlineScope scope) {

    /** Reads the key's state with any intent resolved. Never waits for an open transaction. */
    void read(Key key, Consumer<RawRegister> listener) {
        inspect(key, observed -> resolveForRead(key, observed, listener));
    }

    private void inspect(Key key, Consumer<RawRegister> listener) {
        scope.sendWithRetries(
                key,
                StrongRequest.Inspect.INSPECT,
                outcome -> {
                    if (outcome instanceof RawRegister observed) {
                        listener.accept(observed);
                    } else {
                        // Only a faulty peer returns another outcome,
                        // and that must not crash this shard.
                        scope.retry(() -> inspect(key, listener));
                    }
                });
    }

    /** Like {@link #read}, but starts from a state that was just read. */
    void resolveForRead(Key key, RawRegister observed, Consumer<RawRegister> listener) {
        resolveForRead(key, observed, false, listener);
    }

    /**
     * @param awaitsDecision whether to wait like a writer until this intent's attempt has ended
     */
    void resolveForRead(
            Key key, RawRegister observed, boolean awaitsDecision, Consumer<RawRegister> listener) {
        Intent intent = observed.state().intent();
        if (intent == null) {
            listener.accept(observed);
            return;
        }
        scope.recordEvent(Event.INTENT_ENCOUNTERED);
        Consumer<TransactionRecordStore.@Nullable VersionedRecord> onRecord =
                stored -> {
                    if (stored == null || !stored.coversIntentsOf(intent.attempt())) {
                        confirmOrphaned(key, intent, listener);
                    } else if (stored.record().isOpen()) {
                        listener.accept(withIntentResolved(observed, false));
                    } else {
                        onAttemptEnded(key, observed, stored.record().isCommitted(), listener);
                    }
                };
        TransactionRecordStore recordStore = new TransactionRecordStore(scope, intent.id());
        if (awaitsDecision) {
            scope.recordContention(key);
            recordStore.awaitAttemptEnd(intent.attempt(), onRecord);
        } else {
            recordStore.read(onRecord);
        }
    }

    /**
     * Rereads the key. If the record does not name the intent's attempt, the transaction may have
     * committed and been cleaned up since the first read.
     */
    private void confirmOrphaned(Key key, Intent intent, Consumer<RawRegister> listener) {
        inspect(
                key,
                reread -> {
                    if (reread.state().isHeldBy(intent.attempt())) {
                        onAttemptEnded(key, reread, false, listener);
                    } else {
                        resolveForRead(key, reread, listener);
                    }
                });
    }

    /**
     * Only a register without an intent can expire, so the intent on an expiring value is removed.
     */
    private void onAttemptEnded(
            Key key, RawRegister observed, boolean isCommitted, Consumer<RawRegister> listener) {
        RawRegister resolved = withIntentResolved(observed, isCommitted);
        if (resolved.state().expiresAtMillis() == Value.NEVER) {
            listener.accept(resolved);
        } else {
            Version attempt = Objects.requireNonNull(observed.state().intent()).attempt();
            scope.sendWithRetries(
                    key,
                    new StrongRequest.ResolveIntent(attempt, isCommitted),
                    _ -> read(key, listener));
        }
    }

    private static RawRegister withIntentResolved(RawRegister observed, boolean isCommitted) {
        return new RawRegister(observed.state().withIntentResolved(isCommitted), observed.epoch());
    }

    /**
     * Removes the state's intent once its attempt has ended. Aborts the attempt if it takes too
     * long.
     */
    void remove(Key key, RegisterState state, Runnable onRemoved) {
        Intent intent = Objects.requireNonNull(state.intent());
        scope.recordEvent(Event.INTENT_ENCOUNTERED);
        scope.recordContention(key);
        new TransactionRecordStore(scope, intent.id())
                .awaitAttemptEnd(
                        intent.attempt(), stored -> resolve(key, intent, stored, onRemoved));
    }

    /**
     * Like {@link #remove}, but runs {@code onStillOpen} instead of waiting for an open attempt.
     */
    void removeIfEnded(Key key, RegisterState state, Runnable onRemoved, Runnable onStillOpen) {
        Intent intent = Objects.requireNonNull(state.intent());
        scope.recordEvent(Event.INTENT_ENCOUNTERED);
        scope.recordContention(key);
        new TransactionRecordStore(scope, intent.id())
                .read(stored -> {
                    if (stored != null
                            && stored.coversIntentsOf(intent.attempt())
                            && stored.record().isOpen()) {
                        onStillOpen.run();
                    } else {
                        resolve(key, intent, stored, onRemoved);
                    }
                });
    }

    /**
     * A committed record is kept as long as any of its intents exists, so an intent without a
     * record is discarded.
     */
    private void resolve(
            Key key,
            Intent intent,
            TransactionRecordStore.@Nullable VersionedRecord stored,
            Runnable onRemoved) {
        boolean isCommitted =
                stored != null
                        && stored.coversIntentsOf(intent.attempt())
                        && stored.record().isCommitted();
        scope.sendWithRetries(
                key,
                new StrongRequest.ResolveIntent(intent.attempt(), isCommitted),
                _ -> onRemoved.run());
    }

    /** Removes all intents of an attempt that has ended. */
    void removeAll(TransactionRecord record, Runnable onRemoved) {
        StrongRequest.ResolveIntent resolve =
                new StrongRequest.ResolveIntent(record.attempt(), record.isCommitted());
        DeadlineScope.forEachConcurrently(
                record.keys(),
                (key, onKeyDone) -> scope.sendWithRetries(key, resolve, _ -> onKeyDone.run()),
                onRemoved);
    }
}
