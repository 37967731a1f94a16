package coterie.http.keys;

import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongKeys;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.register.Condition;
import coterie.storage.memory.Reservation;
import java.util.function.BiConsumer;

/**
 * Changes the expiry of a strong key: it reads the value, and writes it again if it is unchanged.
 *
 * @param memory counts the value while it is being written
 * @param condition the client's If-Match condition
 * @param deadlineNanos a {@link System#nanoTime} value
 * @param listener receives the last request and its outcome, on any thread
 */
record StrongKeyExpiryUpdate(
        StrongKeys keys,
        Reservation memory,
        StrongRequest readRequest,
        Condition condition,
        long expiresAtMillis,
        long deadlineNanos,
        BiConsumer<StrongRequest, StrongOutcome> listener) {
    void attempt() {
        keys.execute(
                readRequest.withTimeout(remainingNanos()),
                outcome -> {
                    if (!(outcome instanceof StrongOutcome.Found found)) {
                        listener.accept(readRequest, outcome);
                    } else if (condition instanceof Condition.Unchanged expected
                            && !expected.equals(Condition.Unchanged.ANY)
                            && !expected.version().equals(found.version())) {
                        listener.accept(
                                readRequest, new StrongOutcome.ConditionFailed(found.version()));
                    } else if (memory.tryAdd(found.content().heapBytes())) {
                        write(found);
                    } else {
                        listener.accept(readRequest, Failure.Overloaded.OVERLOADED);
                    }
                });
    }

    private void write(StrongOutcome.Found found) {
        StrongRequest.Change change =
                new StrongRequest.Change(
                        new Condition.Unchanged(found.version()),
                        found.content().expiringAt(expiresAtMillis));
        StrongRequest write =
                new StrongRequest(
                        readRequest.key(),
                        change,
                        readRequest.fencingToken(),
                        remainingNanos(),
                        readRequest.trace());
        keys.execute(
                write,
                outcome -> {
                    memory.releaseAll();
                    if (!(outcome instanceof StrongOutcome.ConditionFailed)) {
                        listener.accept(write, outcome);
                    } else if (deadlineNanos - System.nanoTime() > 0) {
                        attempt();
                    } else {
                        listener.accept(write, new Failure.Contended(readRequest.key()));
                    }
                });
    }

    private long remainingNanos() {
        return Math.max(1, deadlineNanos - System.nanoTime());
    }
}
