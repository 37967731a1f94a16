package coterie.replication.transport;

import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.HostPort;
import coterie.replication.shard.PeerListener;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.storage.ShardMap;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A node's TCP transport: the event loops that run its shards, the peer port, and the connections
 * to its peers.
 *
 * <p>The node needs the loops' environments, and the transport needs the node as its listener. The
 * transport is therefore created and started separately:
 *
 * <ol>
 *   <li>{@link #create} creates the loops. No port is bound, no connection is opened, and messages
 *       are dropped.
 *   <li>The node is built on {@link #shards()}, each with its environment and mailbox.
 *   <li>{@link #start} binds the port, connects to each member, and passes incoming messages to the
 *       listener.
 *   <li>{@link #setMembers} updates the members at any time.
 * </ol>
 *
 * <p>Thread-safe.
 */
public final class PeerTransport {

    private final Vertx vertx;
    private final PeerSettings settings;
    private final TransportCounters counters = new TransportCounters();
    private final Peers peers;
    private final List<ShardLoop> shards;
    private final NetClient client;
    private volatile List<PeerServer> servers = List.of();
    private volatile @Nullable TransportContext startedContext;
    private volatile boolean closed;

    private PeerTransport(
            Vertx vertx, PeerSettings settings, int shardCount, Consumer<Throwable> onFatalError) {
        this.vertx = vertx;
        this.settings = settings;
        this.peers = new Peers(settings, counters);
        List<ShardLoop> loops = new ArrayList<>();
        for (int i = 0; i < shardCount; i++) {
            loops.add(new ShardLoop(vertx, i, peers, onFatalError));
        }
        this.shards = List.copyOf(loops);
        this.client =
                vertx.createNetClient(
                        new NetClientOptions()
                                .setTcpNoDelay(true)
                                .setTcpKeepAlive(true)
                                .setConnectTimeout(
                                        Math.toIntExact(
                                                settings.limits().handshakeTimeout().toMillis())));
    }

    /**
     * Makes the loops.
     *
     * @param vertx whose event loops are used; it stays the caller's, and is to be closed after the
     *     transport
     * @param settings who this node is and whom it knows
     * @param shardCount how many shards the node has, 1 to {@value ShardMap#MAX_SHARDS}; best no
     *     more than event loops
     * @param onFatalError told of every exception that a task of a shard throws, on the shard's
     *     loop: the shard's state is not to be trusted any more, so it should stop the node
     * @throws IllegalArgumentException where the number of shards is out of range
     */
    public static PeerTransport create(
            Vertx vertx, PeerSettings settings, int shardCount, Consumer<Throwable> onFatalError) {
        if (shardCount < 1 || shardCount > ShardMap.MAX_SHARDS) {
            throw new IllegalArgumentException(
                    shardCount + " shards: 1 to " + ShardMap.MAX_SHARDS + " are allowed");
        }
        return new PeerTransport(vertx, settings, shardCount, onFatalError);
    }

    /** The loops, by the shards' numbers. */
    public List<ShardLoop> shards() {
        return shards;
    }

    /**
     * Binds the port and begins to look for the peers. To be called once.
     *
     * @param listener hears of messages and of peers, on any of the loops; it should not tarry
     * @param incarnations the present incarnations of the storage shards, told to peers in each
     *     handshake
     * @param epoch asked on any thread for the ring that the node goes by
     * @return the port that was bound; fails where it cannot be
     */
    public Future<Integer> start(
            PeerListener listener, Supplier<List<Long>> incarnations, Supplier<Epoch> epoch) {
        peers.setListener(listener);
        Handshake handshake = new Handshake(settings, peers, shards.size(), incarnations, epoch);
        TransportContext context =
                new TransportContext(
                        settings.limits(),
                        peers,
                        handshake,
                        counters,
                        new RejectionLog(),
                        settings.authenticator());
        servers = shards.stream().map(loop -> new PeerServer(vertx, loop, context)).toList();
        Future<HostPort> bind =
                NameLookup.SYSTEM.resolve(settings.bind(), shards.getFirst().context());
        Future<Integer> port = bind.map(HostPort::port);
        for (PeerServer server : servers) {
            port =
                    port.compose(boundPort ->
                            server.listen(new HostPort(bind.result().host(), boundPort)));
        }
        return port.onSuccess(
                        _ -> {
                            startedContext = context;
                            reconcileConnections(context);
                        })
                .onFailure(_ -> close());
    }

    /**
     * From now on these are the members: connections to new ones are opened, and all those to and
     * from others, or to another address than the present one, are closed permanently. What is then
     * sent to others is dropped and counted, and their handshakes are rejected. The listener has
     * heard {@link PeerListener#onDisconnected} of all who are gone when this returns, and hears
     * nothing more of them.
     *
     * <p>From any thread, before the start or after it, but not from within {@link PeerListener}'s
     * methods.
     *
     * @param members the peer addresses of all members, with or without this node's own
     * @param formerMembers all who have been members and are no more; they are told so
     * @throws IllegalArgumentException where a member stands among the former ones, too; then
     *     nothing is changed
     */
    public void setMembers(Map<NodeId, HostPort> members, Set<NodeId> formerMembers) {
        for (NodeId member : members.keySet()) {
            if (formerMembers.contains(member)) {
                throw new IllegalArgumentException(
                        "node " + member + " cannot be a member and a former one");
            }
        }
        peers.setMembers(members, formerMembers);
        TransportContext context = startedContext;
        if (context != null) {
            reconcileConnections(context);
        }
    }

    /**
     * From now on this is the cluster's own id, told in each handshake: whoever knows of another
     * one is rejected. From any thread.
     */
    public void setClusterId(@Nullable ClusterId clusterId) {
        peers.setClusterId(clusterId);
    }

    /** From now on peers that do not support the version are rejected. */
    public void requireVersion(ClusterVersion version) {
        peers.requireVersion(version);
    }

    /** A member may be found at this address, if not where the others say. From any thread. */
    public void setAlternateAddress(NodeId member, HostPort address) {
        Peer peer = peers.get(member);
        if (peer != null) {
            peer.setAlternateAddress(address, false);
        }
    }

    /**
     * Has the listener answer the requests of strangers, from any thread; until then nobody does.
     */
    public void setNonMemberListener(NonMemberListener listener) {
        if (!closed) {
            peers.setNonMemberListener(listener);
        }
    }

    /*
     * Each loop goes by the peers as they are when its turn comes, so it does not matter how many
     * changes there were until then, or in which order they are told.
     */
    private void reconcileConnections(TransportContext context) {
        for (ShardLoop loop : shards) {
            loop.context()
                    .runOnContext(_ -> {
                        if (!closed) {
                            loop.reconcileConnections(
                                    peers.all(),
                                    peer -> new OutgoingConnection(loop, peer, context, client));
                        }
                    });
        }
        servers.forEach(PeerServer::closeRetired);
    }

    /** Every other member and how the transport stands with it, in the order of their names. */
    public List<PeerStatus> peers() {
        return peers.all().stream().map(Peer::status).toList();
    }

    /** What was sent and received until now. */
    public TransportStatistics statistics() {
        return counters.snapshot();
    }

    /**
     * Takes nothing more from peers, writes what waits for them, and closes. The loops go on
     * running the shards' tasks, so that storage can be closed after this; whatever they send is
     * dropped.
     *
     * @return completes when all connections are closed
     */
    public Future<Void> close() {
        closed = true;
        peers.setListener(null);
        peers.setNonMemberListener(null);
        return shutDown(PeerServer::close, ShardLoop::closeConnections);
    }

    private Future<Void> shutDown(
            Function<PeerServer, Future<Void>> closeServer,
            Function<ShardLoop, Future<Void>> closeConnections) {
        List<Future<Void>> closeFutures = new ArrayList<>();
        servers.forEach(server -> closeFutures.add(closeServer.apply(server)));
        shards.forEach(loop -> closeFutures.add(closeConnections.apply(loop)));
        return Future.join(closeFutures).<Void>mapEmpty().eventually(client::close);
    }

    /**
     * Ends as a dying process would: at once no task of a shard runs any more, what is written and
     * has not left is lost, and peers see their connections reset.
     *
     * @return completes when the port is free again
     */
    public Future<Void> abort() {
        closed = true;
        peers.setListener(null);
        peers.setNonMemberListener(null);
        shards.forEach(ShardLoop::stop);
        return shutDown(PeerServer::abort, ShardLoop::abortConnections);
    }
}
