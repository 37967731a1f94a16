package coterie.replication.strong;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.message.Reply;
import coterie.replication.message.Request;
import coterie.replication.shard.Calls;
import coterie.replication.shard.Operation;
import coterie.replication.shard.ShardContext;
import coterie.ring.NodeId;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** One question to one node for which no client waits. */
final class Call<R extends Reply> extends Operation implements Calls.Asker<R> {

    private static final long PATIENCE_NANOS = 10_000_000_000L;

    private final Consumer<@Nullable Reply> listener;

    /**
     * @param listener hears the reply or the refusal, or null where none comes
     */
    Call(ShardContext shard, Consumer<@Nullable Reply> listener) {
        super(shard, PATIENCE_NANOS);
        this.listener = listener;
    }

    void start(NodeId to, LongFunction<? extends Request<R>> question) {
        armDeadline();
        boolean isInReach = to.equals(shard().self()) || shard().isInReach(to);
        if (!isInReach || !ask(to, question, this)) {
            after(0, this::expired);
        }
    }

    @Override
    public void answered(NodeId from, R reply) {
        finish(reply);
    }

    @Override
    public void refused(NodeId from, Reply.Refused refused) {
        boolean _ = shard().isToCome(from, refused);
        finish(refused);
    }

    @Override
    public void failed(NodeId to, ReplicaState state) {
        finish(null);
    }

    @Override
    protected void expired() {
        finish(null);
    }

    private void finish(@Nullable Reply reply) {
        end();
        listener.accept(reply);
    }
}
