package coterie.cluster.api;

import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;

/**
 * The timed record of the peer requests and responses caused by one client request. The shard that
 * owns the key writes it, and any thread may read it.
 */
public final class RequestTrace {

    /** Further steps are left out. */
    public static final int MAX_STEPS = 64;

    /** The response text of a step that is still waiting. */
    public static final String PENDING = "pending";

    private volatile List<Step> steps = List.of();
    private long originNanos;

    /**
     * A request from one node to another, or to itself.
     *
     * @param atNanos the start time, relative to the trace's first step
     * @param nanos the time until the response arrived
     * @param response empty if the step is not a request, such as the decision to hedge a read
     */
    public record Step(
            NodeId from,
            NodeId to,
            String description,
            long atNanos,
            long nanos,
            String response) {}

    public List<Step> steps() {
        return steps;
    }

    /** Adds a step, and returns its index. */
    public int add(NodeId from, NodeId to, String description, String response, long nowNanos) {
        if (steps.isEmpty()) {
            originNanos = nowNanos;
        }
        int stepIndex = steps.size();
        put(stepIndex, new Step(from, to, description, nowNanos - originNanos, 0, response));
        return stepIndex;
    }

    public void recordResponse(int stepIndex, String response, long nowNanos) {
        if (stepIndex < MAX_STEPS) {
            Step step = steps.get(stepIndex);
            put(
                    stepIndex,
                    new Step(
                            step.from(),
                            step.to(),
                            step.description(),
                            step.atNanos(),
                            nowNanos - originNanos - step.atNanos(),
                            response));
        }
    }

    /**
     * Adds the steps of the node to which the request was forwarded. The nodes' clocks differ, so
     * the times are counted from the start of the forwarding step.
     */
    public void addForwardedSteps(int stepIndex, List<Step> remoteSteps) {
        if (stepIndex < MAX_STEPS) {
            long forwardedAtNanos = steps.get(stepIndex).atNanos();
            remoteSteps.forEach(step ->
                    put(
                            steps.size(),
                            new Step(
                                    step.from(),
                                    step.to(),
                                    step.description(),
                                    forwardedAtNanos + step.atNanos(),
                                    step.nanos(),
                                    step.response())));
        }
    }

    private void put(int stepIndex, Step step) {
        List<Step> updatedSteps = new ArrayList<>(steps);
        if (stepIndex < updatedSteps.size()) {
            updatedSteps.set(stepIndex, step);
        } else if (stepIndex < MAX_STEPS) {
            updatedSteps.add(step);
        }
        steps = List.copyOf(updatedSteps);
    }
}
