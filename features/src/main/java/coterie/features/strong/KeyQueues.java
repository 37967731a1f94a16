package coterie.features.strong;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongOutcome.RawRegister;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.environment.Environment;
import coterie.features.strong.transaction.TransactionCleanup;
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

    /**
     * If a key is not released within this time, its queue checks whether the holding transaction
     * is alive.
     */
    private static final long CHECK_INTERVAL_NANOS = 100_000_000L;

    /**
     * A waiter leaves the queue a tenth of its timeout early, so that it can still report what
     * blocked it.
     */
    private static final int TIMEOUT_MARGIN_DIVISOR = 10;

    private final Environment environment;
    private final TransactionCleanup cleanup;
    private final BiConsumer<StrongRequest, Consumer<StrongOutcome>> proposer;
    private final Map<Key, Queue> queues = new HashMap<>();
    private long nextSequenceNumber;

    KeyQueues(
            Environment environment,
            TransactionCleanup cleanup,
            BiConsumer<StrongRequest, Consumer<StrongOutcome>> proposer) {
        this.environment = environment;
        this.cleanup = cleanup;
        this.proposer = proposer;
    }

    private record Waiter(
            long sequenceNumber,
            StrongRequest request,
            long deadline,
            Consumer<StrongOutcome> listener) {}

    /** Proposes the request now, or after the requests that already wait for its key. */
    void propose(StrongRequest request, Consumer<StrongOutcome> listener) {
        Queue queue = queues.get(request.key());
        boolean mayWait =
                request.action() instanceof StrongRequest.Change
                        || (request.action() instanceof StrongRequest.PlaceIntent intend
                                && intend.mayWait());
        if (!mayWait) {
            proposer.accept(request, listener);
            if (queue != null && request.action() instanceof StrongRequest.ResolveIntent) {
                // Proposes the waiters in the same round, so that no new request overtakes them.
                queue.proposeNextWaiters();
            }
            return;
        }
        long deadline = environment.nanos() + request.timeoutNanos();
        Waiter waiter = new Waiter(nextSequenceNumber++, request, deadline, listener);
        if (queue != null) {
            queue.add(waiter);
            return;
        }
        proposer.accept(
                request,
                outcome -> {
                    if (outcome instanceof RawRegister blockedOutcome) {
                        queues.computeIfAbsent(request.key(), key -> new Queue(key, blockedOutcome))
                                .onBlocked(waiter, blockedOutcome);
                    } else {
                        listener.accept(outcome);
                    }
                });
    }

    private final class Queue {
        private final Key key;
        private final TreeMap<Long, QueueEntry> waiting = new TreeMap<>();
        private RawRegister lastBlockedOutcome;
        private Environment.@Nullable Timer checkTimer;
        private int proposalsInFlight;
        private boolean isCleanupRunning;

        private record QueueEntry(Waiter waiter, Environment.Timer timeout) {}

        Queue(Key key, RawRegister blockedOutcome) {
            this.key = key;
            this.lastBlockedOutcome = blockedOutcome;
        }

        void add(Waiter waiter) {
            long remainingNanos = waiter.deadline() - environment.nanos();
            long nanos =
                    Math.max(
                            0,
                            remainingNanos
                                    - waiter.request().timeoutNanos() / TIMEOUT_MARGIN_DIVISOR);
            Runnable onTimeout =
                    () -> {
                        waiting.remove(waiter.sequenceNumber());
                        waiter.listener().accept(lastBlockedOutcome);
                    };
            waiting.put(
                    waiter.sequenceNumber(),
                    new QueueEntry(waiter, environment.schedule(nanos, onTimeout)));
        }

        /**
         * Queues the waiter. One task per queue waits for the holding transaction, and aborts it if
         * its coordinator has died.
         */
        void onBlocked(Waiter waiter, RawRegister blockedOutcome) {
            lastBlockedOutcome = blockedOutcome;
            add(waiter);
            scheduleCheck();
            if (!isCleanupRunning) {
                isCleanupRunning = true;
                cleanup.cleanUpRegister(
                        key, blockedOutcome.state(), () -> isCleanupRunning = false);
            }
        }

        private void scheduleCheck() {
            cancelCheck();
            checkTimer = environment.schedule(CHECK_INTERVAL_NANOS, this::proposeNextWaiters);
        }

        private void cancelCheck() {
            if (checkTimer != null) {
                checkTimer.cancel();
                checkTimer = null;
            }
        }

        /** Proposes the waiters in order, up to and including the first that places an intent. */
        void proposeNextWaiters() {
            if (proposalsInFlight > 0) {
                scheduleCheck();
                return;
            }
            cancelCheck();
            if (waiting.isEmpty()) {
                queues.remove(key, this);
            }
            boolean acquiresKey = false;
            while (!acquiresKey && !waiting.isEmpty()) {
                QueueEntry next = waiting.pollFirstEntry().getValue();
                next.timeout().cancel();
                Waiter waiter = next.waiter();
                acquiresKey = waiter.request().action() instanceof StrongRequest.PlaceIntent;
                proposalsInFlight++;
                long remainingNanos = Math.max(1, waiter.deadline() - environment.nanos());
                proposer.accept(
                        waiter.request().withTimeout(remainingNanos),
                        outcome -> onOutcome(waiter, outcome));
            }
        }

        private void onOutcome(Waiter waiter, StrongOutcome outcome) {
            proposalsInFlight--;
            if (outcome instanceof RawRegister blockedOutcome) {
                onBlocked(waiter, blockedOutcome);
                return;
            }
            scheduleCheck();
            boolean acquiresKey =
                    waiter.request().action() instanceof StrongRequest.PlaceIntent
                            && outcome instanceof StrongOutcome.Changed;
            if (!acquiresKey) {
                // Deferred, because the proposer is still processing the current round.
                environment.schedule(0, this::proposeNextWaiters);
            }
            waiter.listener().accept(outcome);
        }
    }
}
