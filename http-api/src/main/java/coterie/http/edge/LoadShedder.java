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
 * <p>Confined to its event loop.
 */
final class LoadShedder {

    /** How many requests begin in a turn of the loop, which then takes some milliseconds. */
    static final int PER_TURN = 64;

    /**
     * The part of its time that a request waits, at most. What is left must do for the way through
     * the sockets and loops that are as busy, and a write's context ages while it waits, so that it
     * makes a sibling.
     */
    static final int WAITING_PART = 8;

    /** How many requests wait at most. */
    static final int MAX_WAITING = 8192;

    private final Executor endOfTurn;
    private final Executor nextTurn;
    private final LongSupplier nanos;
    private final Queue<Waiting> waiting = new ArrayDeque<>();
    private int begun;
    private boolean turnEnds;

    private record Waiting(long since, long timeoutNanos, LongConsumer begin, Runnable shed) {}

    /**
     * @param endOfTurn runs a task on the loop once what was read in this turn is dealt with
     * @param nextTurn runs a task on the loop after it has looked for something to read again
     */
    LoadShedder(Executor endOfTurn, Executor nextTurn, LongSupplier nanos) {
        this.endOfTurn = endOfTurn;
        this.nextTurn = nextTurn;
        this.nanos = nanos;
    }

    static LoadShedder of(EventLoop loop) {
        Executor nextTurn =
                task -> {
                    var _ = loop.schedule(task, 1, TimeUnit.NANOSECONDS);
                };
        return new LoadShedder(loop, nextTurn, System::nanoTime);
    }

    /**
     * Lets a request begin, now or in a later turn, or sheds it.
     *
     * @param timeoutNanos how much time it has from now on
     * @param begin takes what is left of that
     */
    void enter(long timeoutNanos, LongConsumer begin, Runnable shed) {
        if (begun < PER_TURN && waiting.isEmpty()) {
            begun++;
            if (!turnEnds) {
                turnEnds = true;
                endOfTurn.execute(this::turnEnds);
            }
            begin.accept(timeoutNanos);
        } else if (waiting.size() < MAX_WAITING) {
            waiting.add(new Waiting(nanos.getAsLong(), timeoutNanos, begin, shed));
        } else {
            shed.run();
        }
    }

    private void turnEnds() {
        turnEnds = false;
        begun = 0;
        if (!waiting.isEmpty()) {
            turnEnds = true;
            nextTurn.execute(this::letIn);
        }
    }

    private void letIn() {
        try {
            long now = nanos.getAsLong();
            while (begun < PER_TURN && !waiting.isEmpty()) {
                Waiting next = waiting.remove();
                long waited = now - next.since;
                if (waited > next.timeoutNanos / WAITING_PART) {
                    next.shed.run();
                } else {
                    begun++;
                    next.begin.accept(next.timeoutNanos - waited);
                }
            }
        } finally {
            turnEnds();
        }
    }
}
