package coterie.cluster.transport;

import coterie.cluster.environment.PeerListener;
import coterie.cluster.message.MessageCodec;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.DirectoryId;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.metadata.MemberDirectories;
import coterie.cluster.transport.status.PeerStatus;
import coterie.cluster.transport.status.TransportStatistics;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.storage.ShardMap;
import coterie.storage.memory.Quota;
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
import java.util.stream.IntStream;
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
    private final List<ShardLoop> loops;
    private final List<ShardLoop> shards;
    private final NetClient client;
    private volatile List<PeerServer> servers = List.of();
    private volatile @Nullable TransportContext startedContext;
    private volatile boolean closed;

    private PeerTransport(
            Vertx vertx,
            PeerSettings settings,
            MessageCodec codec,
            int shardCount,
            int loopCount,
            Consumer<Throwable> onFatalError) {
        this.vertx = vertx;
        this.settings = settings;
        this.peers = new Peers(settings, counters);
        this.loops =
                IntStream.range(0, Math.max(shardCount, loopCount))
                        .mapToObj(index -> new ShardLoop(vertx, codec, index, peers, onFatalError))
                        .toList();
        this.shards = loops.subList(0, shardCount);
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
     * Creates the transport and its event loops.
     *
     * @param vertx provides the event loops; the caller must close it after the transport
     * @param shardCount 1 to {@value ShardMap#MAX_SHARDS}, and preferably no more than Vert.x has
     *     event loops
     * @param onFatalError receives any exception from a shard's task, on the shard's loop. It
     *     should stop the node, because the shard's state can no longer be trusted.
     * @throws IllegalArgumentException if the number of shards is out of range
     */
    public static PeerTransport create(
            Vertx vertx,
            PeerSettings settings,
            MessageCodec codec,
            int shardCount,
            Consumer<Throwable> onFatalError) {
        return create(vertx, settings, codec, shardCount, shardCount, onFatalError);
    }

    /** Also creates loops without a shard or connections, until there are {@code loopCount}. */
    public static PeerTransport create(
            Vertx vertx,
            PeerSettings settings,
            MessageCodec codec,
            int shardCount,
            int loopCount,
            Consumer<Throwable> onFatalError) {
        if (shardCount < 1 || shardCount > ShardMap.MAX_SHARDS) {
            throw new IllegalArgumentException(
                    shardCount + " shards: 1 to " + ShardMap.MAX_SHARDS + " are allowed");
        }
        return new PeerTransport(vertx, settings, codec, shardCount, loopCount, onFatalError);
    }

    /** The loops of the shards, followed by those that only serve clients. */
    public List<ShardLoop> loops() {
        return loops;
    }

    /** The event loops, indexed by shard. */
    public List<ShardLoop> shards() {
        return shards;
    }

    /**
     * Binds the port, and starts connecting to the peers. Call it only once.
     *
     * @param listener receives messages and connection events on any of the loops, and must not
     *     block
     * @param epoch supplies the node's ring epoch; called from any thread
     * @param memory counts the messages that are queued or being received
     * @return the bound port, or a failure if binding fails
     */
    public Future<Integer> start(PeerListener listener, Supplier<Epoch> epoch, Quota memory) {
        peers.setListener(listener);
        Handshake handshake = new Handshake(settings, peers, shards.size(), epoch);
        TransportContext context =
                new TransportContext(
                        settings.limits(),
                        peers,
                        handshake,
                        counters,
                        new RejectionLog(),
                        settings.authenticator(),
                        memory);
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
     * Replaces the set of members. Connects to new members, and permanently closes the connections
     * of non-members and of outdated addresses. Later messages to non-members are dropped and
     * counted, and their handshakes are rejected. When this method returns, the listener has been
     * notified that each removed peer is disconnected, and gets no further events for it.
     *
     * <p>May be called from any thread, before or after {@link #start}, but not from a {@link
     * PeerListener} method.
     *
     * @param members the peer addresses of all members, optionally including this node
     * @param formerMembers the nodes that have left or were removed; their handshakes are rejected
     *     with that reason
     * @throws IllegalArgumentException if a node is in both arguments, in which case nothing
     *     changes
     */
    public void setMembers(Map<NodeId, HostPort> members, Set<NodeId> formerMembers) {
        for (NodeId member : members.keySet()) {
            if (formerMembers.contains(member)) {
                throw new IllegalArgumentException(
                        "node " + member + " cannot be both a current and a former member");
            }
        }
        peers.setMembers(members, formerMembers);
        TransportContext context = startedContext;
        if (context != null) {
            reconcileConnections(context);
        }
    }

    /**
     * Sets the cluster's unique id, which each handshake announces. Peers with a different id are
     * rejected.
     */
    public void setClusterId(@Nullable ClusterId clusterId) {
        peers.setClusterId(clusterId);
    }

    /**
     * Sets this node's data directory, which each handshake announces, and those of the members.
     * Replaced directories are disconnected and rejected.
     */
    public void setDirectories(DirectoryId own, MemberDirectories registered) {
        peers.setDirectories(own, registered);
        TransportContext context = startedContext;
        if (context != null) {
            reconcileConnections(context);
        }
    }

    /** From now on peers that do not support the version are rejected. */
    public void requireVersion(ClusterVersion version) {
        peers.requireVersion(version);
    }

    /**
     * Sets an address to try if the member is unreachable at its address in the cluster metadata.
     */
    public void setAlternateAddress(NodeId member, HostPort address) {
        peers.suggestAddress(member, address);
    }

    /** Call it again whenever the set of blocked peers changes. */
    public void simulate(SimulatedNetwork network) {
        peers.setNetwork(network);
        shards.forEach(ShardLoop::onBlockedPeersChanged);
    }

    /** Sets the handler for requests from non-members. Until then, such requests are rejected. */
    public void setNonMemberListener(NonMemberListener listener) {
        if (!closed) {
            peers.setNonMemberListener(listener);
        }
    }

    /*
     * Each loop reads the current peers when its task runs, so the number and order of earlier
     * changes do not matter.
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

    /** The connection status of every other member, sorted by name. */
    public List<PeerStatus> peers() {
        return peers.all().stream().map(Peer::status).toList();
    }

    public TransportStatistics statistics() {
        return counters.snapshot();
    }

    /**
     * Stops receiving, writes the queued messages, and closes all connections. The loops keep
     * running the shards' tasks, so that storage can be closed afterwards, but further messages are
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
     * Simulates a process crash: shard tasks stop immediately, unsent data is lost, and peers see
     * their connections reset.
     *
     * @return completes when the port is free again
     */
    public Future<Void> abort() {
        closed = true;
        peers.setListener(null);
        peers.setNonMemberListener(null);
        loops.forEach(ShardLoop::stop);
        return shutDown(PeerServer::abort, ShardLoop::abortConnections);
    }
}
