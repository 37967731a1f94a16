package coterie.replication.strong;

import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongOutcome.Unresolved;
import coterie.replication.api.StrongRequest;
import coterie.replication.shard.Environment;
import coterie.replication.strong.transaction.TransactionCleanup;
import coterie.ring.Key;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * FIFO queues of the writes that wait for keys held by transactions. If each waiter retried by
 * itself, new requests would overtake old ones until those time out.
 *
 * <p>The queues are at the key's proposer, and affect only when a request is proposed. The requests
 * in flight bound their length.
 */
final class KeyQueues {

    /** After this long without its holder's release, a queue checks whether the holder is alive. */
    private static final long CHECK_NANOS = 100_000_000L;

    /** A waiter leaves the queue with this share of its time left, to report why it waited. */
    private static final int LAST_SHARE = 10;

    private final Environment environment;
    private final TransactionCleanup cleanup;
    private final BiConsumer<StrongRequest, Consumer<StrongOutcome>> proposer;
    private final Map<Key, Queue> queues = new HashMap<>();
    private long arrivals;

    KeyQueues(
            Environment environment,
            TransactionCleanup cleanup,
            BiConsumer<StrongRequest, Consumer<StrongOutcome>> proposer) {
        this.environment = environment;
        this.cleanup = cleanup;
        this.proposer = proposer;
    }

    private record Waiter(
            long arrival, StrongRequest request, long deadline, Consumer<StrongOutcome> listener) {}

    /** Proposes the request now, or after those that already wait for its key. */
    void propose(StrongRequest request, Consumer<StrongOutcome> listener) {
        Queue queue = queues.get(request.key());
        boolean mayWait =
                request.action() instanceof StrongRequest.Change
                        || (request.action() instanceof StrongRequest.Intend intend
                                && intend.mayWait());
        if (!mayWait) {
            proposer.accept(request, listener);
            if (queue != null && request.action() instanceof StrongRequest.Resolve) {
                queue.advance(); // in the same round, so that no request can overtake
            }
            return;
        }
        long deadline = environment.nanos() + request.timeoutNanos();
        Waiter waiter = new Waiter(arrivals++, request, deadline, listener);
        if (queue != null) {
            queue.add(waiter);
            return;
        }
        proposer.accept(
                request,
                outcome -> {
                    if (outcome instanceof Unresolved held) {
                        queues.computeIfAbsent(request.key(), key -> new Queue(key, held))
                                .blocked(waiter, held);
                    } else {
                        listener.accept(outcome);
                    }
                });
    }

    private final class Queue {
        private final Key key;
        private final TreeMap<Long, Parked> waiting = new TreeMap<>();
        private Unresolved lastHolder;
        private Environment.@Nullable Timer check;
        private int proposed;
        private boolean isRemovingHolder;

        private record Parked(Waiter waiter, Environment.Timer timeout) {}

        Queue(Key key, Unresolved holder) {
            this.key = key;
            this.lastHolder = holder;
        }

        void add(Waiter waiter) {
            long left = waiter.deadline() - environment.nanos();
            long nanos = Math.max(0, left - waiter.request().timeoutNanos() / LAST_SHARE);
            Runnable leave =
                    () -> {
                        waiting.remove(waiter.arrival());
                        waiter.listener().accept(lastHolder);
                    };
            waiting.put(waiter.arrival(), new Parked(waiter, environment.after(nanos, leave)));
        }

        /** One task for the whole queue waits for the holder, and aborts it if it has died. */
        void blocked(Waiter waiter, Unresolved holder) {
            lastHolder = holder;
            add(waiter);
            checkLater();
            if (!isRemovingHolder) {
                isRemovingHolder = true;
                cleanup.sweep(key, holder.state(), () -> isRemovingHolder = false);
            }
        }

        private void checkLater() {
            cancelCheck();
            check = environment.after(CHECK_NANOS, this::advance);
        }

        private void cancelCheck() {
            if (check != null) {
                check.cancel();
                check = null;
            }
        }

        /** Proposes the waiters up to the first that will hold the key. */
        void advance() {
            if (proposed > 0) {
                checkLater();
                return;
            }
            cancelCheck();
            if (waiting.isEmpty()) {
                queues.remove(key, this);
            }
            boolean holds = false;
            while (!holds && !waiting.isEmpty()) {
                Parked next = waiting.pollFirstEntry().getValue();
                next.timeout().cancel();
                Waiter waiter = next.waiter();
                holds = waiter.request().action() instanceof StrongRequest.Intend;
                proposed++;
                long left = Math.max(1, waiter.deadline() - environment.nanos());
                proposer.accept(
                        waiter.request().within(left), outcome -> answered(waiter, outcome));
            }
        }

        private void answered(Waiter waiter, StrongOutcome outcome) {
            proposed--;
            if (outcome instanceof Unresolved holder) {
                blocked(waiter, holder);
                return;
            }
            checkLater();
            boolean holds =
                    waiter.request().action() instanceof StrongRequest.Intend
                            && outcome instanceof StrongOutcome.Changed;
            if (!holds) {
                // The proposer is in the middle of a step.
                environment.after(0, this::advance);
            }
            waiter.listener().accept(outcome);
        }
    }
}
