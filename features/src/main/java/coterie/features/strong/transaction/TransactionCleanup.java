package coterie.features.strong.transaction;

import coterie.cluster.api.StrongRequest;
import coterie.cluster.environment.Environment;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.features.strong.transaction.TransactionRecordStore.VersionedRecord;
import coterie.ring.Key;
import coterie.storage.version.Content;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * Removes the intents (provisional writes) of finished transaction attempts, and then lets their
 * records expire. The coordinator normally starts the cleanup. If it has crashed, the node that
 * proposed the record does so after a delay. If both have crashed, a background sweep does.
 */
public final class TransactionCleanup {

    /** A record or intent that is unchanged for this long counts as abandoned. */
    public static final long ABANDONED_AFTER_MILLIS = 10_000;

    private static final long TIMEOUT_NANOS = 10_000_000_000L;

    /** The limit on concurrent cleanups. A later sweep finds those that were skipped. */
    private static final int MAX_RUNNING = 1_024;

    private final TransactionEnvironment context;
    private final Map<Key, Environment.Timer> cleanupTimers = new HashMap<>();
    private int runningCount;

    TransactionCleanup(TransactionEnvironment context) {
        this.context = context;
    }

    /**
     * Called for each request that this node proposes. A write of a transaction record restarts the
     * record's cleanup timer, or cancels it if the record is cleaned up.
     */
    public void onProposed(StrongRequest request) {
        Key key = request.key();
        if (isRecord(key) && request.action() instanceof StrongRequest.Change change) {
            Environment.Timer previousTimer = cleanupTimers.remove(key);
            if (previousTimer != null) {
                previousTimer.cancel();
            }
            if (change.value() instanceof Content content
                    && !content.contentType().equals(RegisterState.PURGEABLE_CONTENT_TYPE)) {
                cleanupTimers.put(
                        key,
                        context.environment()
                                .schedule(
                                        ABANDONED_AFTER_MILLIS * 1_000_000,
                                        () -> {
                                            cleanupTimers.remove(key);
                                            abortAndCleanUp(key, _ -> true, () -> {});
                                        }));
            }
        }
    }

    public static boolean isRecord(Key key) {
        return key.bucket().equals(TransactionRecord.BUCKET);
    }

    /** Whether a register holds an intent, or a transaction record that has not been cleaned up. */
    public static boolean isUnfinished(Key key, RegisterState state) {
        return state.intent() != null || (isRecord(key) && !state.isPurgeable());
    }

    /** Cleans up an unfinished register. Runs {@code onDone} whether or not that succeeds. */
    public void cleanUpRegister(Key key, RegisterState state, Runnable onDone) {
        if (isRecord(key)) {
            abortAndCleanUp(key, _ -> true, onDone);
        } else {
            runIfBelowLimit(
                    onDone,
                    (scope, onFinished) ->
                            new IntentResolver(scope).remove(key, state, onFinished));
        }
    }

    /**
     * Cleans up the record's attempt if it matches the filter, and aborts it first if it is still
     * open.
     */
    void abortAndCleanUp(Key key, Predicate<Version> attemptFilter, Runnable onDone) {
        runIfBelowLimit(
                onDone,
                (scope, onFinished) ->
                        abortAndCleanUp(
                                new TransactionRecordStore(scope, key), attemptFilter, onFinished));
    }

    private static void abortAndCleanUp(
            TransactionRecordStore recordStore,
            Predicate<Version> attemptFilter,
            Runnable onFinished) {
        recordStore.read(stored -> {
            if (stored == null || !attemptFilter.test(stored.record().attempt())) {
                onFinished.run();
            } else if (stored.record().isOpen()) {
                recordStore.abort(
                        stored,
                        aborted -> cleanUpEndedAttempt(recordStore, aborted, onFinished),
                        () ->
                                abortAndCleanUp(
                                        recordStore,
                                        stored.record().attempt()::equals,
                                        onFinished));
            } else {
                cleanUpEndedAttempt(recordStore, stored, onFinished);
            }
        });
    }

    /** Removes the intents of an attempt that has ended, and then marks its record as purgeable. */
    void cleanUpEndedAttempt(Key key, VersionedRecord stored) {
        runIfBelowLimit(
                () -> {},
                (scope, onFinished) ->
                        cleanUpEndedAttempt(
                                new TransactionRecordStore(scope, key), stored, onFinished));
    }

    private static void cleanUpEndedAttempt(
            TransactionRecordStore recordStore, VersionedRecord stored, Runnable onFinished) {
        if (stored.record().keys().isEmpty()) {
            onFinished.run();
            return;
        }
        TransactionRecord record = stored.record();
        new IntentResolver(recordStore.scope())
                .removeAll(
                        record,
                        () ->
                                recordStore.replace(
                                        stored,
                                        record.withoutKeys(),
                                        _ -> onFinished.run(),
                                        _ -> onFinished.run()));
    }

    private void runIfBelowLimit(Runnable onDone, BiConsumer<DeadlineScope, Runnable> work) {
        if (runningCount == MAX_RUNNING) {
            onDone.run();
            return;
        }
        runningCount++;
        Runnable releaseSlot =
                () -> {
                    runningCount--;
                    onDone.run();
                };
        DeadlineScope scope = new DeadlineScope(context, TIMEOUT_NANOS, _ -> releaseSlot.run());
        work.accept(
                scope,
                () -> {
                    scope.end();
                    releaseSlot.run();
                });
    }
}
