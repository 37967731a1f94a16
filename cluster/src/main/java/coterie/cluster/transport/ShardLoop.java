package coterie.cluster.transport;

import coterie.cluster.environment.Environment;
import coterie.cluster.message.Message;
import coterie.cluster.message.MessageCodec;
import coterie.cluster.metadata.HostPort;
import coterie.ring.NodeId;
import coterie.storage.Mailbox;
import coterie.storage.binary.Output;
import io.netty.channel.EventLoop;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The event loop that runs one shard. It has its own connections to the peers, so the shard sends
 * from its own thread. A loop beyond the last shard only serves clients.
 *
 * <p>Tasks go directly to Netty's loop, because they need nothing from the Vert.x context. Netty's
 * timers also have nanosecond resolution and are cancelled in logarithmic time, which matters
 * because a request has two or three of them.
 */
public final class ShardLoop {

    /**
     * The encoding buffer is reused up to this size, so that it need not grow again for each large
     * value.
     */
    static final int MAX_RETAINED_BYTES = 1 << 20;

    private final int index;
    private final MessageCodec codec;
    private final Context context;
    private final EventLoop loop;
    private final Consumer<Throwable> onFatalError;
    private final Map<NodeId, OutgoingConnection> connections = new HashMap<>();
    private final VertxEnvironment environment;
    private final VertxMailbox mailbox = new VertxMailbox(this);
    private Output encodeBuffer = new Output();
    private volatile boolean stopped;

    ShardLoop(
            Vertx vertx,
            MessageCodec codec,
            int index,
            Peers peers,
            Consumer<Throwable> onFatalError) {
        this.codec = codec;
        this.index = index;
        this.context = VertxInternals.newContext(vertx);
        this.loop = VertxInternals.eventLoop(context);
        this.onFatalError = onFatalError;
        this.environment = new VertxEnvironment(this, peers);
    }

    /** The shard's number within its node, from 0. */
    public int index() {
        return index;
    }

    /**
     * The shard's clocks, timers and network. Use it only on this loop, where its timers also fire.
     */
    public Environment environment() {
        return environment;
    }

    /** Lets any thread post tasks to this loop. */
    public Mailbox mailbox() {
        return mailbox;
    }

    /** The Vert.x context of this loop. */
    public Context context() {
        return context;
    }

    /**
     * Permanently closes the connections to retired peers, and creates one for each new peer. Call
     * it on this loop only. The first loop connects immediately, to detect which peers are
     * reachable. The other loops connect at their first message.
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
        connections.values().forEach(OutgoingConnection::disconnectIfReplaced);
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

    /** Thread-safe. */
    void onBlockedPeersChanged() {
        execute(() -> connections.values().forEach(OutgoingConnection::onBlockedPeersChanged));
    }

    /**
     * The peer addresses of all connections, whether or not they are established. Call it on this
     * loop only.
     */
    List<HostPort> connectionAddresses() {
        return connections.values().stream()
                .map(connection -> connection.peer().address())
                .sorted(Comparator.comparing(HostPort::toString))
                .toList();
    }

    /**
     * Returns false if the node is unknown or the message was dropped. Call it on this loop only.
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

    MessageCodec codec() {
        return codec;
    }

    /** Encodes into a buffer that is valid until the next call. Call it on this loop only. */
    Output encode(Message message) {
        Output out = encodeBuffer;
        out.clear();
        codec.encode(message, out);
        if (out.array().length > MAX_RETAINED_BYTES) {
            encodeBuffer = new Output();
        }
        return out;
    }

    /** Queues the task to run on this loop. Thread-safe. */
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

    /** Closes all connections after writing their queued messages. Thread-safe. */
    Future<Void> closeConnections() {
        return closeAll(OutgoingConnection::close);
    }

    /** Resets all connections, as a process crash would. Thread-safe. */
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

    /** Permanently stops running tasks, as if the process had ended. */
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
