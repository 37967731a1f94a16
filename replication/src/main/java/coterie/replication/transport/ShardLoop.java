package coterie.replication.transport;

import coterie.replication.membership.metadata.HostPort;
import coterie.replication.shard.Environment;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.MessageCodec;
import coterie.ring.NodeId;
import coterie.storage.Mailbox;
import coterie.storage.binary.Output;
import io.netty.channel.EventLoop;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The event loop that runs one shard. It has its own connections to the peers, so the shard sends
 * from its own thread.
 *
 * <p>Tasks go directly to Netty's loop, because the roles need nothing from the Vert.x context.
 * Netty's timers also have nanosecond resolution and are cancelled in logarithmic time, which
 * matters because a request has two or three of them.
 */
public final class ShardLoop {

    /**
     * The memory for encoding is kept up to this, so that large values do not grow it each time.
     */
    private static final int MAX_RETAINED_BYTES = 1 << 20;

    private final int index;
    private final ContextInternal context;
    private final EventLoop loop;
    private final Consumer<Throwable> onFatalError;
    private final Map<NodeId, OutgoingConnection> connections = new HashMap<>();
    private final VertxEnvironment environment;
    private final VertxMailbox mailbox = new VertxMailbox(this);
    private Output encodeBuffer = new Output();
    private volatile boolean stopped;

    ShardLoop(Vertx vertx, int index, Peers peers, Consumer<Throwable> onFatalError) {
        this.index = index;
        this.context = ((VertxInternal) vertx).createEventLoopContext();
        this.loop = context.nettyEventLoop();
        this.onFatalError = onFatalError;
        this.environment = new VertxEnvironment(this, peers);
    }

    /** The shard's number within its node, from 0. */
    public int index() {
        return index;
    }

    /**
     * What the shard's roles know of the world. Its timers fire on this loop, and it is to be used
     * on it alone.
     */
    public Environment environment() {
        return environment;
    }

    /** The way onto this loop, for any thread. */
    public Mailbox mailbox() {
        return mailbox;
    }

    /** The same loop for whatever else of Vert.x shall run there. */
    public Context context() {
        return context;
    }

    /**
     * Closes the connections to those that are no peers any more, permanently, and makes one to
     * each peer that has none; on this loop only. The first loop opens its own at once, to know who
     * is there, the others when they have something to say.
     */
    void reconcileConnections(List<Peer> peers, Function<Peer, OutgoingConnection> connect) {
        connections
                .values()
                .removeIf(connection -> {
                    boolean isRetired = connection.peer().isRetired();
                    if (isRetired) {
                        var _ = connection.close();
                    }
                    return isRetired;
                });
        for (Peer peer : peers) {
            if (!peer.isRetired() && !connections.containsKey(peer.id())) {
                OutgoingConnection connection = connect.apply(peer);
                connections.put(peer.id(), connection);
                peer.addRetryTask(() -> execute(connection::retry));
                if (index == 0) {
                    connection.open();
                }
            }
        }
    }

    /** To whom it has connections, standing or not; on this loop only. */
    List<HostPort> connectionAddresses() {
        return connections.values().stream()
                .map(connection -> connection.peer().address())
                .sorted(Comparator.comparing(HostPort::toString))
                .toList();
    }

    /**
     * Sends to another node; on this loop only. Returns false where nobody knows that node, or the
     * message was dropped.
     */
    boolean send(NodeId to, Message message) {
        assert loop.inEventLoop() : "a shard sends on its own loop only";
        OutgoingConnection connection = connections.get(to);
        return connection != null && connection.send(message);
    }

    /** See {@link Outbox#isCongested}; on this loop only. */
    boolean isCongested(NodeId peer) {
        OutgoingConnection connection = connections.get(peer);
        return connection != null && connection.isCongested();
    }

    /** A message's bytes, good until the next call; on this loop only. */
    Output encode(Message message) {
        Output out = encodeBuffer;
        out.clear();
        MessageCodec.encode(message, out);
        if (out.array().length > MAX_RETAINED_BYTES) {
            encodeBuffer = new Output();
        }
        return out;
    }

    /** Runs the task on this loop on a later turn; from any thread. */
    void execute(Runnable task) {
        if (!stopped) {
            loop.execute(() -> run(task));
        }
    }

    /** Runs the task on this loop after the delay. */
    Environment.Timer schedule(long delayNanos, Runnable task) {
        var scheduled = loop.schedule(() -> run(task), delayNanos, TimeUnit.NANOSECONDS);
        return () -> scheduled.cancel(false);
    }

    /** Closes all connections once what waits is written; from any thread. */
    Future<Void> closeConnections() {
        return closeAll(OutgoingConnection::close);
    }

    /** Closes all connections as a dying process would; from any thread. */
    Future<Void> abortConnections() {
        return closeAll(OutgoingConnection::abort);
    }

    private Future<Void> closeAll(Function<OutgoingConnection, Future<Void>> close) {
        Promise<Void> done = Promise.promise();
        context.runOnContext(_ ->
                Future.join(connections.values().stream().map(close).toList())
                        .<Void>mapEmpty()
                        .onComplete(done));
        return done.future();
    }

    /** From now on no task runs any more, as if the process had ended. */
    void stop() {
        stopped = true;
    }

    private void run(Runnable task) {
        if (stopped) {
            return;
        }
        try {
            task.run();
        } catch (Throwable failure) {
            onFatalError.accept(failure);
        }
    }
}
