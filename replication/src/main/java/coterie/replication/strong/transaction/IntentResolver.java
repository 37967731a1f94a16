package coterie.replication.strong.transaction;

import coterie.replication.api.StrongOutcome.Unresolved;
import coterie.replication.api.StrongRequest;
import coterie.replication.shard.Event;
import coterie.replication.strong.register.Intent;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.strong.register.Version;
import coterie.ring.Key;
import coterie.storage.version.Value;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the intents that a request encounters. A reader looks up the transaction's decision, and
 * a writer has the intent removed.
 */
record IntentResolver(DeadlineScope task) {

    /** Tells the key's state at one moment, without an intent. It waits for nobody. */
    void read(Key key, Consumer<Unresolved> listener) {
        inspect(key, seen -> interpret(key, seen, listener));
    }

    private void inspect(Key key, Consumer<Unresolved> listener) {
        task.insist(
                key,
                StrongRequest.Inspect.INSPECT,
                outcome -> {
                    if (outcome instanceof Unresolved seen) {
                        listener.accept(seen);
                    } else {
                        // Only a faulty peer says anything else, and it is not to end this shard.
                        task.retry(() -> inspect(key, listener));
                    }
                });
    }

    /** The same, where the register was just read. */
    void interpret(Key key, Unresolved seen, Consumer<Unresolved> listener) {
        interpret(key, seen, false, listener);
    }

    /**
     * @param awaitsDecision whether to wait like a writer until this intent's attempt has ended
     */
    void interpret(
            Key key, Unresolved seen, boolean awaitsDecision, Consumer<Unresolved> listener) {
        Intent intent = seen.state().intent();
        if (intent == null) {
            listener.accept(seen);
            return;
        }
        task.happened(Event.INTENT_MET);
        Consumer<TransactionRecordKey.@Nullable Stored> onRecord =
                stored -> {
                    if (stored == null || !stored.isOf(intent.attempt())) {
                        confirmVoid(key, intent, listener);
                    } else if (stored.record().isOpen()) {
                        listener.accept(resolved(seen, false));
                    } else {
                        ended(key, seen, stored.record().isCommitted(), listener);
                    }
                };
        TransactionRecordKey record = new TransactionRecordKey(task, intent.id());
        if (awaitsDecision) {
            task.waitsAt(key);
            record.awaitEnd(intent.attempt(), onRecord);
        } else {
            record.read(onRecord);
        }
    }

    /**
     * A record that does not name the try may have been committed and forgotten since the key was
     * read.
     */
    private void confirmVoid(Key key, Intent intent, Consumer<Unresolved> listener) {
        inspect(
                key,
                again -> {
                    if (again.state().isHeldBy(intent.attempt())) {
                        ended(key, again, false, listener);
                    } else {
                        interpret(key, again, listener);
                    }
                });
    }

    /**
     * Only a register without an intent can expire, so the intent on an expiring value is removed.
     */
    private void ended(
            Key key, Unresolved seen, boolean isCommitted, Consumer<Unresolved> listener) {
        Unresolved resolved = resolved(seen, isCommitted);
        if (resolved.state().expiresAtMillis() == Value.NEVER) {
            listener.accept(resolved);
        } else {
            Version attempt = Objects.requireNonNull(seen.state().intent()).attempt();
            task.insist(
                    key, new StrongRequest.Resolve(attempt, isCommitted), _ -> read(key, listener));
        }
    }

    private static Unresolved resolved(Unresolved seen, boolean isCommitted) {
        return new Unresolved(seen.state().resolved(isCommitted), seen.epoch());
    }

    /** Removes the state's intent once its try has ended, or was aborted for taking too long. */
    void remove(Key key, RegisterState held, Runnable removed) {
        Intent intent = Objects.requireNonNull(held.intent());
        task.happened(Event.INTENT_MET);
        task.waitsAt(key);
        new TransactionRecordKey(task, intent.id())
                .awaitEnd(intent.attempt(), stored -> resolve(key, intent, stored, removed));
    }

    /** The same without waiting; {@code taken} runs where its try is still open. */
    void removeIfEnded(Key key, RegisterState held, Runnable removed, Runnable taken) {
        Intent intent = Objects.requireNonNull(held.intent());
        task.happened(Event.INTENT_MET);
        task.waitsAt(key);
        new TransactionRecordKey(task, intent.id())
                .read(stored -> {
                    if (stored != null
                            && stored.isOf(intent.attempt())
                            && stored.record().isOpen()) {
                        taken.run();
                    } else {
                        resolve(key, intent, stored, removed);
                    }
                });
    }

    /**
     * A committed record stays as long as one of its intents does, so an intent without one is
     * void.
     */
    private void resolve(
            Key key,
            Intent intent,
            TransactionRecordKey.@Nullable Stored stored,
            Runnable removed) {
        boolean isCommitted =
                stored != null && stored.isOf(intent.attempt()) && stored.record().isCommitted();
        task.insist(
                key, new StrongRequest.Resolve(intent.attempt(), isCommitted), _ -> removed.run());
    }

    /** Removes all intents of a try that has ended. */
    void removeAll(TransactionRecord ended, Runnable removed) {
        StrongRequest.Resolve resolve =
                new StrongRequest.Resolve(ended.attempt(), ended.isCommitted());
        DeadlineScope.forEach(
                ended.keys(), (key, over) -> task.insist(key, resolve, _ -> over.run()), removed);
    }
}
