package coterie.replication.strong.transaction;

import coterie.replication.api.StrongRequest;
import coterie.replication.shard.Environment;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.strong.register.Version;
import coterie.replication.strong.transaction.TransactionRecordKey.Stored;
import coterie.ring.Key;
import coterie.storage.version.Content;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * Removes the intents of finished transaction attempts, and then lets their records expire. The
 * coordinator triggers it immediately, the record's proposer after a delay, and a sweep if both
 * have died.
 */
public final class TransactionCleanup {

    /** After so long without a change, a record or an intent counts as left behind. */
    public static final long LEFT_MILLIS = 10_000;

    private static final long TIMEOUT_NANOS = 10_000_000_000L;

    /** So many run at once; a sweep finds the others. */
    private static final int MAX_RUNNING = 1_024;

    private final TransactionEnvironment site;
    private final Map<Key, Environment.Timer> watched = new HashMap<>();
    private int running;

    TransactionCleanup(TransactionEnvironment site) {
        this.site = site;
    }

    /** This node proposes the request. If it writes a record, that is watched until it is clean. */
    public void proposed(StrongRequest request) {
        Key key = request.key();
        if (isRecord(key) && request.action() instanceof StrongRequest.Change change) {
            Environment.Timer before = watched.remove(key);
            if (before != null) {
                before.cancel();
            }
            if (change.value() instanceof Content content
                    && !content.contentType().equals(RegisterState.EXPIRING)) {
                watched.put(
                        key,
                        site.environment()
                                .after(
                                        LEFT_MILLIS * 1_000_000,
                                        () -> {
                                            watched.remove(key);
                                            abandon(key, _ -> true, () -> {});
                                        }));
            }
        }
    }

    private static boolean isRecord(Key key) {
        return key.bucket().equals(TransactionRecord.BUCKET);
    }

    /** Whether a register holds something of a transaction that is not cleaned up. */
    public static boolean isUnfinished(Key key, RegisterState state) {
        return state.intent() != null || (isRecord(key) && !state.mayBeForgotten());
    }

    /** Cleans up such a register; {@code done} runs whether that succeeds or not. */
    public void sweep(Key key, RegisterState state, Runnable done) {
        if (isRecord(key)) {
            abandon(key, _ -> true, done);
        } else {
            run(done, (task, over) -> new IntentResolver(task).remove(key, state, over));
        }
    }

    /**
     * Cleans up after the record's try if it is one of these, and aborts it first if it is open.
     */
    void abandon(Key key, Predicate<Version> tries, Runnable done) {
        run(done, (task, over) -> abandon(new TransactionRecordKey(task, key), tries, over));
    }

    private static void abandon(TransactionRecordKey key, Predicate<Version> tries, Runnable over) {
        key.read(stored -> {
            if (stored == null || !tries.test(stored.record().attempt())) {
                over.run();
            } else if (stored.record().isOpen()) {
                key.abort(
                        stored,
                        aborted -> finish(key, aborted, over),
                        () -> abandon(key, stored.record().attempt()::equals, over));
            } else {
                finish(key, stored, over);
            }
        });
    }

    /** Cleans up after a try that has ended. */
    void finish(Key key, Stored ended) {
        run(() -> {}, (task, over) -> finish(new TransactionRecordKey(task, key), ended, over));
    }

    private static void finish(TransactionRecordKey key, Stored stored, Runnable over) {
        if (stored.record().keys().isEmpty()) {
            over.run();
            return;
        }
        TransactionRecord ended = stored.record();
        new IntentResolver(key.task())
                .removeAll(
                        ended,
                        () ->
                                key.replace(
                                        stored, ended.cleaned(), _ -> over.run(), _ -> over.run()));
    }

    private void run(Runnable done, BiConsumer<DeadlineScope, Runnable> work) {
        if (running == MAX_RUNNING) {
            done.run();
            return;
        }
        running++;
        Runnable ended =
                () -> {
                    running--;
                    done.run();
                };
        DeadlineScope task = new DeadlineScope(site, TIMEOUT_NANOS, _ -> ended.run());
        work.accept(
                task,
                () -> {
                    task.end();
                    ended.run();
                });
    }
}
