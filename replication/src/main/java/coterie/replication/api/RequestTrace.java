package coterie.replication.api;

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

    /** The answer of a step that has none yet. */
    public static final String PENDING = "pending";

    private volatile List<Step> steps = List.of();
    private long originNanos;

    /**
     * A request from one node to another, or to itself.
     *
     * @param atNanos since the request's first step
     * @param nanos until the response arrived
     * @param answer empty if the step is not a request, as for a hedge
     */
    public record Step(
            NodeId from, NodeId to, String what, long atNanos, long nanos, String answer) {}

    public List<Step> steps() {
        return steps;
    }

    /** Adds a step, and returns its number. */
    public int add(NodeId from, NodeId to, String what, String answer, long nowNanos) {
        if (steps.isEmpty()) {
            originNanos = nowNanos;
        }
        int number = steps.size();
        put(number, new Step(from, to, what, nowNanos - originNanos, 0, answer));
        return number;
    }

    public void answered(int number, String answer, long nowNanos) {
        if (number < MAX_STEPS) {
            Step asked = steps.get(number);
            put(
                    number,
                    new Step(
                            asked.from(),
                            asked.to(),
                            asked.what(),
                            asked.atNanos(),
                            nowNanos - originNanos - asked.atNanos(),
                            answer));
        }
    }

    /**
     * Adds the steps of a node that was handed the request. Clocks differ, so they are placed at
     * the hand-over.
     */
    public void addBelow(int number, List<Step> theirs) {
        if (number < MAX_STEPS) {
            long handedNanos = steps.get(number).atNanos();
            theirs.forEach(step ->
                    put(
                            steps.size(),
                            new Step(
                                    step.from(),
                                    step.to(),
                                    step.what(),
                                    handedNanos + step.atNanos(),
                                    step.nanos(),
                                    step.answer())));
        }
    }

    private void put(int number, Step step) {
        List<Step> next = new ArrayList<>(steps);
        if (number < next.size()) {
            next.set(number, step);
        } else if (number < MAX_STEPS) {
            next.add(step);
        }
        steps = List.copyOf(next);
    }
}
