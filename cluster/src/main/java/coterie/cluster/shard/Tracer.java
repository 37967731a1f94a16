package coterie.cluster.shard;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.RequestTrace;
import coterie.cluster.message.PeerReply;
import coterie.ring.NodeId;
import coterie.ring.Target;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes one operation's steps to a {@link RequestTrace}. It does nothing if the request is not
 * traced.
 */
public interface Tracer {

    Tracer NONE = new Tracer() {};

    default void recordRequest(Target target, String action) {}

    default void recordReply(NodeId node, ReplicaState state) {}

    /** Records a step that expects no reply, such as storing a hint for the node. */
    default void recordAction(NodeId node, String action) {}

    /** Records the steps of the node to which the request was forwarded. */
    default void recordRemoteSteps(NodeId node, List<RequestTrace.Step> steps) {}

    static Tracer of(ShardContext shard, @Nullable RequestTrace trace) {
        return trace == null ? NONE : new ActiveTracer(shard, trace, new TreeMap<>());
    }

    /**
     * Wraps a forwarded request's listener, so that the trace is sent to the forwarding node before
     * the outcome.
     */
    static <T> Consumer<T> withTraceReply(
            ShardContext shard,
            @Nullable RequestTrace trace,
            NodeId to,
            long id,
            Consumer<T> listener) {
        return trace == null
                ? listener
                : outcome -> {
                    shard.reply(to, new PeerReply.TraceSteps(id, shard.epoch(), trace.steps()));
                    listener.accept(outcome);
                };
    }

    /** The tracer of a traced request. It keeps the index of each node's open step. */
    record ActiveTracer(ShardContext shard, RequestTrace trace, Map<NodeId, Integer> openSteps)
            implements Tracer {

        @Override
        public void recordRequest(Target target, String action) {
            String description =
                    target.isPrimary() ? action : action + " for " + target.intendedPrimary();
            openSteps.put(
                    target.node(),
                    trace.add(
                            shard.self(),
                            target.node(),
                            description,
                            RequestTrace.PENDING,
                            shard.environment().nanos()));
        }

        @Override
        public void recordReply(NodeId node, ReplicaState state) {
            Integer step = openSteps.remove(node);
            if (step != null) {
                trace.recordResponse(step, state.apiName(), shard.environment().nanos());
            }
        }

        @Override
        public void recordAction(NodeId node, String action) {
            trace.add(shard.self(), node, action, "", shard.environment().nanos());
        }

        @Override
        public void recordRemoteSteps(NodeId node, List<RequestTrace.Step> steps) {
            Integer step = openSteps.get(node);
            if (step != null) {
                trace.addForwardedSteps(step, steps);
            }
        }
    }
}
