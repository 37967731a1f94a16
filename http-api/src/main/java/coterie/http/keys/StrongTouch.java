package coterie.http.keys;

import coterie.replication.api.Failure;
import coterie.replication.api.StrongKeys;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.strong.register.Condition;
import java.util.function.BiConsumer;

/**
 * Changes the expiry of a strong key: it reads the value, and writes it again if it is unchanged.
 *
 * @param condition the client's own
 * @param deadline by {@link System#nanoTime}
 * @param listener receives the last request and its outcome, on any thread
 */
record StrongTouch(
        StrongKeys keys,
        StrongRequest read,
        Condition condition,
        long expiresAtMillis,
        long deadline,
        BiConsumer<StrongRequest, StrongOutcome> listener) {
    void attempt() {
        keys.strong(
                read.within(remainingNanos()),
                outcome -> {
                    if (!(outcome instanceof StrongOutcome.Found found)) {
                        listener.accept(read, outcome);
                    } else if (condition instanceof Condition.Unchanged wanted
                            && !wanted.equals(Condition.Unchanged.ANY)
                            && !wanted.since().equals(found.version())) {
                        listener.accept(read, new StrongOutcome.ConditionFailed(found.version()));
                    } else {
                        write(found);
                    }
                });
    }

    private void write(StrongOutcome.Found found) {
        StrongRequest.Change change =
                new StrongRequest.Change(
                        new Condition.Unchanged(found.version()),
                        found.content().expiringAt(expiresAtMillis));
        StrongRequest write =
                new StrongRequest(read.key(), change, read.fence(), remainingNanos(), read.trace());
        keys.strong(
                write,
                outcome -> {
                    if (!(outcome instanceof StrongOutcome.ConditionFailed)) {
                        listener.accept(write, outcome);
                    } else if (deadline - System.nanoTime() > 0) {
                        attempt();
                    } else {
                        listener.accept(write, new Failure.Contended(read.key()));
                    }
                });
    }

    private long remainingNanos() {
        return Math.max(1, deadline - System.nanoTime());
    }
}
