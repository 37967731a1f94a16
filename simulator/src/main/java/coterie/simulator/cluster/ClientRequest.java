package coterie.simulator.cluster;

import coterie.replication.api.Failure;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.RangeOutcome;
import coterie.ring.NodeId;
import coterie.ring.Topology;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * A client's request to one process. It checks that the process responds exactly once and in time,
 * unless the process dies.
 */
final class ClientRequest {

    /** How much later than its time-out a request may be answered. */
    private static final long GRACE_NANOS = Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final SimulatedProcess process;
    private final String what;
    private final long sinceNanos;
    private final long timeoutNanos;
    private final Topology rings;
    private boolean answered;

    ClientRequest(
            SimulatedCluster cluster, SimulatedProcess process, String what, long timeoutNanos) {
        this.cluster = cluster;
        this.process = process;
        this.what = what;
        this.sinceNanos = cluster.schedule().now();
        this.timeoutNanos = timeoutNanos;
        this.rings = cluster.topology();
        process.unanswered().add(this);
        cluster.schedule().note("ask " + process.self(), what);
    }

    /** A listener that checks, and hands the first answer on. */
    <T> Consumer<T> answer(Consumer<T> listener) {
        return outcome -> {
            cluster.schedule().note("answer to " + what, describe(outcome));
            cluster.findings()
                    .require(
                            !answered,
                            Rule.ANSWERED_ONCE,
                            this + " was answered again: " + outcome);
            cluster.findings()
                    .require(
                            process.isAlive(),
                            Rule.ANSWERED_ONCE,
                            this + " was answered by a dead process");
            cluster.findings()
                    .require(
                            !isLate(), Rule.ANSWERED_ONCE, this + " was answered late: " + outcome);
            process.unanswered().remove(this);
            if (!answered) {
                answered = true;
                cluster.answered(outcome instanceof Failure);
                listener.accept(outcome);
            }
        };
    }

    /** Runs the task if the process dies before it has answered. */
    void ifNeverAnswered(Runnable task) {
        process.onDeath(() -> {
            if (!answered) {
                task.run();
            }
        });
    }

    /** The time runs from when the node takes the request, which it cannot while it stalls. */
    boolean isLate() {
        long taken = Math.max(sinceNanos, process.stalledUntilNanos());
        long timeLeft = process.machine().clock().realNanos(timeoutNanos);
        return cluster.schedule().now() > taken + timeLeft + GRACE_NANOS;
    }

    /** In words that are the same in every run. */
    static String describe(Object outcome) {
        if (outcome instanceof RangeOutcome.Page page) {
            return page.entries() + " up to " + Arrays.toString(page.next());
        }
        return outcome instanceof ListOutcome.Listed listed
                ? "keys " + listed.keys().stream().map(Arrays::toString).toList()
                : outcome.toString();
    }

    /** Whom the client has asked. */
    NodeId node() {
        return process.self();
    }

    /** The newest rings when it began. */
    Topology rings() {
        return rings;
    }

    long sinceNanos() {
        return sinceNanos;
    }

    @Override
    public String toString() {
        return what + " at " + process.self() + " since " + sinceNanos / Scenario.MILLIS + " ms";
    }
}
