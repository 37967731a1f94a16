package coterie.http.edge;

import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Limits how many requests start in each iteration of an event loop. The others wait for a later
 * iteration, and a request that has waited for an eighth of its timeout is shed.
 *
 * <p>An event loop reads from each of its connections in turn. Without a limit, a thousand
 * concurrent client requests would delay every peer message, on every hop. Each request would take
 * as long as all of them together, and an overloaded node would work at full speed on responses for
 * clients that had already given up. With the limit, started requests finish sooner, and late ones
 * are rejected before any work is done for them. A lightly loaded loop iterates quickly, so no
 * request waits there, however slow the replicas are.
 *
 * <p>The requests of a batch are admitted in groups. A group starts or is shed as a whole, so that
 * its requests can share their messages, and it counts as that many requests.
 *
 * <p>One change can wake thousands of watches. They wait in a queue of their own, which takes turns
 * with the other, so that they neither are shed for their number nor displace other requests.
 *
 * <p>Confined to its event loop.
 */
final class LoadShedder {

    /** Starting this many requests makes an iteration take a few milliseconds. */
    static final int MAX_STARTS_PER_ITERATION = 64;

    /**
     * A request waits for at most its timeout divided by this. The rest is needed for other sockets
     * and event loops, which are equally busy. Waiting also makes a write's context stale, which
     * creates siblings.
     */
    static final int MAX_WAIT_DIVISOR = 8;

    static final int MAX_WAITING = 8192;

    private final Executor endOfIteration;
    private final Executor nextIteration;
    private final LongSupplier nanoClock;
    private final Queue<WaitingRequest> waiting = new ArrayDeque<>();
    private final Queue<WaitingRequest> waitingWatches = new ArrayDeque<>();
    private int startedCount;
    private boolean isResetScheduled;

    /** How many watches may start before the next of the other requests. */
    private int watchTurns;

    private record WaitingRequest(
            int count,
            long enqueuedNanos,
            long timeoutNanos,
            LongConsumer onAdmitted,
            Runnable onShed) {}

    /**
     * @param endOfIteration runs a task on the event loop after this iteration's input has been
     *     handled
     * @param nextIteration runs a task on the event loop after its next poll for input
     */
    LoadShedder(Executor endOfIteration, Executor nextIteration, LongSupplier nanoClock) {
        this.endOfIteration = endOfIteration;
        this.nextIteration = nextIteration;
        this.nanoClock = nanoClock;
    }

    static LoadShedder of(EventLoop loop, LongSupplier nanoClock) {
        Executor nextIteration =
                task -> {
                    var _ = loop.schedule(task, 1, TimeUnit.NANOSECONDS);
                };
        return new LoadShedder(loop, nextIteration, nanoClock);
    }

    /** Runs the task after the event loop has polled for input again. */
    void afterNextPoll(Runnable task) {
        endOfIteration.execute(() -> nextIteration.execute(task));
    }

    /**
     * Starts a group of requests, now or in a later iteration, or sheds it.
     *
     * @param count the size of the group, at most {@link #MAX_STARTS_PER_ITERATION}
     * @param timeoutNanos the timeout of the requests, counted from now
     * @param onAdmitted receives the remaining timeout
     */
    void admit(int count, long timeoutNanos, LongConsumer onAdmitted, Runnable onShed) {
        admit(waiting, MAX_WAITING, count, timeoutNanos, onAdmitted, onShed);
    }

    /**
     * Admits a read of a watch.
     *
     * @param watchers how many watches the node has, each with at most one such read. The queue has
     *     further room for those whose clients have disconnected
     */
    void admitWatch(long watchers, long timeoutNanos, LongConsumer onAdmitted, Runnable onShed) {
        admit(waitingWatches, watchers + MAX_WAITING, 1, timeoutNanos, onAdmitted, onShed);
    }

    private void admit(
            Queue<WaitingRequest> queue,
            long maxWaiting,
            int count,
            long timeoutNanos,
            LongConsumer onAdmitted,
            Runnable onShed) {
        if (startedCount < MAX_STARTS_PER_ITERATION && !hasWaiting()) {
            startedCount += count;
            if (!isResetScheduled) {
                isResetScheduled = true;
                endOfIteration.execute(this::onIterationEnd);
            }
            onAdmitted.accept(timeoutNanos);
        } else if (queue.size() < maxWaiting) {
            queue.add(
                    new WaitingRequest(
                            count, nanoClock.getAsLong(), timeoutNanos, onAdmitted, onShed));
        } else {
            onShed.run();
        }
    }

    private boolean hasWaiting() {
        return !waiting.isEmpty() || !waitingWatches.isEmpty();
    }

    private void onIterationEnd() {
        isResetScheduled = false;
        startedCount = 0;
        if (hasWaiting()) {
            isResetScheduled = true;
            nextIteration.execute(this::admitWaiting);
        }
    }

    private void admitWaiting() {
        try {
            long now = nanoClock.getAsLong();
            while (startedCount < MAX_STARTS_PER_ITERATION && hasWaiting()) {
                boolean isWatchNext =
                        waiting.isEmpty() || (watchTurns > 0 && !waitingWatches.isEmpty());
                WaitingRequest next = (isWatchNext ? waitingWatches : waiting).remove();
                long waitedNanos = now - next.enqueuedNanos;
                if (waitedNanos > next.timeoutNanos / MAX_WAIT_DIVISOR) {
                    next.onShed.run();
                } else {
                    startedCount += next.count;
                    watchTurns = isWatchNext ? Math.max(0, watchTurns - 1) : next.count;
                    next.onAdmitted.accept(next.timeoutNanos - waitedNanos);
                }
            }
        } finally {
            onIterationEnd();
        }
    }
}
