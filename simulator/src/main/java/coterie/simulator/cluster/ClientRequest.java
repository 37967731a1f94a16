package coterie.simulator.cluster;

import coterie.cluster.api.Failure;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.RangeOutcome;
import coterie.ring.NodeId;
import coterie.ring.Topology;
import coterie.simulator.check.Rule;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * A client's request to one process. It checks that the process responds exactly once and in time,
 * unless the process dies.
 */
public final class ClientRequest {

    /** How long after its timeout a response is still on time. */
    private static final long GRACE_NANOS = Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final SimulatedProcess process;
    private final String description;
    private final long startNanos;
    private final long timeoutNanos;
    private final Topology topologyAtStart;
    private boolean hasResponse;

    public ClientRequest(
            SimulatedCluster cluster,
            SimulatedProcess process,
            String description,
            long timeoutNanos) {
        this.cluster = cluster;
        this.process = process;
        this.description = description;
        this.startNanos = cluster.scheduler().now();
        this.timeoutNanos = timeoutNanos;
        this.topologyAtStart = cluster.topology();
        process.pendingRequests().add(this);
        cluster.scheduler().trace("request to " + process.self(), description);
    }

    /** Wraps the listener so that every response is checked, and only the first is passed on. */
    public <T> Consumer<T> withResponseChecks(Consumer<T> listener) {
        return outcome -> {
            cluster.scheduler().trace("response to " + description, describe(outcome));
            cluster.violations()
                    .require(
                            !hasResponse,
                            Rule.ANSWERED_ONCE,
                            this + " got a second response: " + outcome);
            cluster.violations()
                    .require(
                            process.isAlive(),
                            Rule.ANSWERED_ONCE,
                            this + " got a response from a dead process");
            cluster.violations()
                    .require(
                            !isLate(),
                            Rule.ANSWERED_ONCE,
                            this + " got a late response: " + outcome);
            process.pendingRequests().remove(this);
            if (!hasResponse) {
                hasResponse = true;
                cluster.recordResponse(outcome instanceof Failure);
                listener.accept(outcome);
            }
        };
    }

    /** Runs the task if the process dies before it has responded. */
    void onDeathWithoutResponse(Runnable task) {
        process.onDeath(() -> {
            if (!hasResponse) {
                task.run();
            }
        });
    }

    /** The timeout starts when the node accepts the request, which a stalled process cannot do. */
    public boolean isLate() {
        long acceptedNanos = Math.max(startNanos, process.stalledUntilNanos());
        long realTimeoutNanos = process.machine().clock().toRealNanos(timeoutNanos);
        return cluster.scheduler().now() > acceptedNanos + realTimeoutNanos + GRACE_NANOS;
    }

    /** Describes the outcome deterministically, without the identity hash codes of arrays. */
    static String describe(Object outcome) {
        if (outcome instanceof RangeOutcome.Page page) {
            return page.entries() + " up to " + Arrays.toString(page.next());
        }
        return outcome instanceof ListOutcome.Listed listed
                ? "keys " + listed.keys().stream().map(Arrays::toString).toList()
                : outcome.toString();
    }

    /** The node to which the client sent the request. */
    public NodeId node() {
        return process.self();
    }

    /** The cluster's latest topology when the request started. */
    public Topology topologyAtStart() {
        return topologyAtStart;
    }

    public long startNanos() {
        return startNanos;
    }

    @Override
    public String toString() {
        return description
                + " at "
                + process.self()
                + " since "
                + startNanos / Scenario.MILLIS
                + " ms";
    }
}
