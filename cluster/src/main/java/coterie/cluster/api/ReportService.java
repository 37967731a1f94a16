package coterie.cluster.api;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.ring.NodeId;
import java.util.function.Consumer;

/**
 * Fetches the members' status reports, so that any node can show the whole cluster. Thread-safe.
 */
public interface ReportService {

    /** A longer report counts as failed, because it would exceed the lowest frame size limit. */
    int MAX_BYTES = 1 << 19;

    /**
     * A member's reply.
     *
     * @param state the result, which is also {@code FAILED} if the member's version does not
     *     support reports or this topic
     * @param text empty unless the state is {@code OK}
     */
    record Report(ReplicaState state, String text) {

        public static Report of(String text) {
            return new Report(ReplicaState.OK, text);
        }

        public static Report unavailable(ReplicaState state) {
            return new Report(state, "");
        }
    }

    /** Writes this node's reports. It returns at once, and calls the listener on any thread. */
    @FunctionalInterface
    interface Reporter {
        void report(String topic, Consumer<Report> listener);
    }

    /**
     * Requests a report from a member, which may be this node. The listener is called once, on any
     * thread.
     */
    void requestReport(NodeId member, String topic, long timeoutNanos, Consumer<Report> listener);

    /** Until a reporter is set, the node has nothing to report. */
    void setReporter(Reporter reporter);
}
