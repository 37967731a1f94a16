package coterie.replication.shard;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.RequestTrace;
import coterie.replication.transport.message.PeerReply;
import coterie.ring.NodeId;
import coterie.ring.Target;
import java.util.List;
import java.util.Locale;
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

    default void asked(Target target, String what) {}

    default void heard(NodeId node, ReplicaState state) {}

    /** Something was done about the node that has no answer, such as a hint. */
    default void noted(NodeId node, String what) {}

    /** The node that was handed the request has taken these steps. */
    default void explained(NodeId node, List<RequestTrace.Step> steps) {}

    static Tracer of(ShardContext shard, @Nullable RequestTrace trace) {
        return trace == null ? NONE : new Writing(shard, trace, new TreeMap<>());
    }

    /** Has a forwarded request's trace sent back ahead of its outcome. */
    static <T> Consumer<T> sendingBack(
            ShardContext shard,
            @Nullable RequestTrace trace,
            NodeId to,
            long id,
            Consumer<T> answer) {
        return trace == null
                ? answer
                : outcome -> {
                    shard.reply(to, new PeerReply.TraceSteps(id, shard.epoch(), trace.steps()));
                    answer.accept(outcome);
                };
    }

    /** The tracer of a traced request. It keeps the index of each node's open step. */
    record Writing(ShardContext shard, RequestTrace trace, Map<NodeId, Integer> open)
            implements Tracer {

        @Override
        public void asked(Target target, String what) {
            String words = target.isPrimary() ? what : what + " for " + target.place();
            open.put(
                    target.node(),
                    trace.add(
                            shard.self(),
                            target.node(),
                            words,
                            RequestTrace.PENDING,
                            shard.environment().nanos()));
        }

        @Override
        public void heard(NodeId node, ReplicaState state) {
            Integer step = open.remove(node);
            if (step != null) {
                trace.answered(
                        step,
                        state.name().toLowerCase(Locale.ROOT).replace('_', '-'),
                        shard.environment().nanos());
            }
        }

        @Override
        public void noted(NodeId node, String what) {
            trace.add(shard.self(), node, what, "", shard.environment().nanos());
        }

        @Override
        public void explained(NodeId node, List<RequestTrace.Step> steps) {
            Integer step = open.get(node);
            if (step != null) {
                trace.addBelow(step, steps);
            }
        }
    }
}
