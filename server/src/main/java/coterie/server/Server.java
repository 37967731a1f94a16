package coterie.server;

import coterie.advice.WriteSampler;
import coterie.config.NodeIdentity;
import coterie.config.Settings;
import coterie.dynamodb.DynamoDb;
import coterie.http.HttpApi;
import coterie.http.edge.HttpEdge;
import coterie.http.edge.ReadinessGate;
import coterie.replication.Node;
import coterie.replication.api.KeyValueStore;
import coterie.replication.api.StrongKeys;
import coterie.replication.membership.DiskRegistry;
import coterie.replication.membership.JoinCodec;
import coterie.replication.membership.JoinHandler;
import coterie.replication.membership.JoinResponse;
import coterie.replication.membership.metadata.MemberAddress;
import coterie.replication.shard.ShardParts;
import coterie.replication.transport.PeerSettings;
import coterie.replication.transport.PeerTransport;
import coterie.replication.transport.ShardLoop;
import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.server.dynamodb.DynamoEndpoint;
import coterie.storage.Mailbox;
import coterie.storage.StorageEngine;
import coterie.storage.lmdb.LockedDirectory;
import coterie.telemetry.Spans;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assembles, starts and stops one node.
 *
 * <p>Shards are distributed over the event loops. All work of a shard, including its storage
 * callbacks, runs on the shard's loop. HTTP connections are distributed over the same loops, so a
 * request often arrives on the loop of its shard.
 */
public final class Server {

    private static final Logger LOG = LoggerFactory.getLogger(Server.class);

    private final NodeIdentity identity;
    private final Settings settings;
    private final TransportInterceptor wires;
    private final Vertx vertx;
    private final PeerTransport transport;
    private final ShardStores stores;
    private final MetadataLogService metadataLog;
    private final LivesFile lives;
    private final Node node;
    private final DynamoDb dynamoDb;
    private final DiskRegistry disks;
    private final JoinHandler admission;
    private final RemovalWatcher farewells;
    private final HttpListener http;
    private final JvmGcMetrics collections;
    private final ReadinessGate gate = new ReadinessGate("the node is starting");
    private final Readiness readiness;
    private final boolean isFirst;
    private final NodeSecurity security;
    private final PurgeWatermark collected;
    private final @Nullable Spans spans;

    private Server(
            NodeIdentity identity,
            Settings settings,
            Storage storage,
            Bootstrap beginning,
            HostContext host,
            NodeSecurity security,
            Vertx vertx)
            throws StartException {
        this.security = security;
        this.identity = identity;
        this.settings = settings;
        this.isFirst = beginning.isFirst();
        ClusterId clusterId = beginning.cluster();
        MetadataLogFile.Content found = beginning.metadataLog();
        MemberAddress own = AdvertisedAddress.of(identity, found, storage.address());
        long life = new SecureRandom().nextLong(1, Long.MAX_VALUE);
        this.vertx = vertx;
        this.transport =
                PeerTransport.create(
                        vertx,
                        peerSettings(clusterId, found, own, life),
                        storage.shards(),
                        host.broken());
        this.stores = new ShardStores(storage, identity.data(), transport.shards(), host.version());
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        this.metadataLog =
                new MetadataLogService(
                        identity,
                        own,
                        storage,
                        found,
                        transport,
                        registry,
                        settings.holdsUpgrade());
        this.collected =
                new PurgeWatermark(
                        storage.collected(),
                        settings.tombstonesMinAge(),
                        transport.shards().getFirst());
        this.lives = new LivesFile(storage, life, transport.shards().getFirst().mailbox());
        this.wires = host.wires();
        List<ShardParts> shards = shardParts(registry);
        this.node = node(shards);
        this.dynamoDb = new DynamoDb(node, shards, settings.echoesTableOptions());
        this.disks = metadataLog.diskRegistry(settings.strongCopies());
        this.admission = new JoinHandler(clusterId, node, node, metadataLog::present);
        this.farewells =
                new RemovalWatcher(
                        node,
                        transport,
                        metadataLog.metadataLog(),
                        beginning.bootstraps(),
                        gate,
                        host.farewell());
        this.readiness = new Readiness(node, transport, gate, farewells, beginning.bootstraps());
        NodeMetrics.show(transport, registry);
        NodeMetrics.showExpiry(node, registry);
        this.collections = NodeMetrics.showProcess(registry);
        security.show(registry);
        this.spans = Spans.of(settings.telemetry(), identity.id());
        this.http = listener(apiParts(clusterId, storage, registry));
    }

    private HttpListener listener(HttpApi.Parts parts) {
        HttpEdge edge = HttpApi.create(vertx, parts);
        edge.mount(new DynamoEndpoint(dynamoDb::execute, edge, parts));
        return new HttpListener(edge, security.forClients());
    }

    private HttpApi.Parts apiParts(
            ClusterId clusterId, Storage storage, PrometheusMeterRegistry registry) {
        RepairView repair =
                new RepairView(
                        node,
                        stores.engines(),
                        transport.shards().stream().<Mailbox>map(ShardLoop::mailbox).toList());
        WriteSampler sampler = new WriteSampler(node.ordinaryKeys(), node, System::nanoTime);
        return new HttpApi.Parts(
                sampler,
                node.strongKeys(),
                node.feeds(),
                node,
                node,
                clusterId,
                new KnownAddresses(identity, node, transport),
                stores,
                repair,
                new NodeBackups(clusterId, node, storage, metadataLog, repair, collected, gate),
                node.reports(),
                sampler::samples,
                gate,
                registry,
                settings.limits().valueBytes(),
                settings.clients(),
                settings.security().access(),
                spans);
    }

    /**
     * Starts a node. It takes requests once {@link #awaitReady} has returned.
     *
     * @throws StartException where a port is taken, or whatever else is in the way
     */
    public static Server start(NodeIdentity identity, Settings settings, HostContext host)
            throws StartException {
        NodeIdentity served = EphemeralPort.in(identity);
        NodeSecurity security = new NodeSecurity(served, settings.security());
        LockedDirectory directory = LmdbStorage.claim(served);
        Bootstrap beginning;
        Storage storage;
        try {
            beginning = Bootstrap.of(served, settings, directory, security.guard());
            storage = LmdbStorage.open(directory, beginning, served, settings, host);
        } catch (StartException | RuntimeException e) {
            LmdbStorage.giveBack(directory);
            throw e;
        }
        Vertx vertx = EventLoops.vertx(Math.max(1, Math.min(storage.shards(), host.cores())));
        Server server = null;
        try {
            server = new Server(served, settings, storage, beginning, host, security, vertx);
            server.bind();
            return server;
        } catch (StartException | RuntimeException e) {
            if (server == null) {
                storage.abandon();
                LifecycleSteps.quietly(vertx.close());
            } else {
                server.kill();
            }
            throw e;
        }
    }

    private void bind() throws StartException {
        // Before any peer is heard, since one may tell that this directory is an old copy.
        node.findDisk(disks);
        List<ShardLoop> loops = transport.shards();
        int httpServers = Math.min(loops.size(), EventLoops.count(vertx));
        LifecycleSteps.await(
                http.listen(identity.http(), loops, httpServers),
                "cannot listen for clients at " + identity.http());
        LifecycleSteps.await(
                transport.start(
                        wires.hearing(identity.id(), farewells),
                        stores::incarnations,
                        () -> node.topology().epoch()),
                "cannot listen for peers at " + identity.peer());
        if (!isFirst) {
            lookForMembers();
        }
        node.start();
        dynamoDb.start();
        metadataLog.start();
        farewells.start();
        security.start(vertx, http, node.agreed());
        transport.answerStrangersBy(this::answer);
    }

    /** What an operator says now of where members are may be newer than what was agreed on. */
    private void lookForMembers() {
        identity.cluster().forEach(transport::mayBeAt);
        NodeIdentity.Join join = identity.join();
        if (join != null) {
            node.agreed()
                    .membership()
                    .states()
                    .keySet()
                    .forEach(member -> transport.mayBeAt(member, join.contact()));
        }
    }

    /** Whoever is rejected may be on a machine that nobody looks at, so it is said here, too. */
    private void answer(byte[] request, String remote, Consumer<byte[]> answer) {
        admission.asked(
                request,
                said -> {
                    if (said instanceof JoinResponse.Refused rejected) {
                        LOG.info("rejected the join of {}: {}", remote, rejected.detail());
                    }
                    answer.accept(JoinCodec.encode(said));
                });
    }

    private PeerSettings peerSettings(
            ClusterId clusterId, MetadataLogFile.Content found, MemberAddress own, long life) {
        return new PeerSettings(
                clusterId,
                identity.id(),
                identity.peer(),
                own.peer(),
                own.http() == null ? identity.http() : own.http(),
                found.initialMembers(),
                found.initialMembers(),
                life,
                PeerSettings.Limits.forValuesOf(settings.limits().valueBytes()),
                security.guard(),
                settings.holdsUpgrade());
    }

    private List<ShardParts> shardParts(PrometheusMeterRegistry registry) {
        NodeMetrics events = new NodeMetrics(registry, collected);
        List<ShardParts> parts = new ArrayList<>();
        List<StorageEngine> engines = stores.engines();
        for (ShardLoop loop : transport.shards()) {
            parts.add(
                    new ShardParts(
                            loop.mailbox(),
                            wires.speaking(identity.id(), loop.environment(), loop.mailbox()),
                            engines.get(loop.index()),
                            events));
        }

        return parts;
    }

    private Node node(List<ShardParts> parts) {
        return new Node(
                identity.id(),
                metadataLog.state(),
                settings.forNode(parts.size()),
                parts,
                metadataLog.metadataLog(),
                lives.memory());
    }

    /**
     * Waits until the node can serve, see {@link Readiness}, and takes requests from then on.
     *
     * @return whether it does; it does not where it turned out to be no member
     */
    public boolean awaitReady() throws InterruptedException {
        return awaitReady(Set.of());
    }

    /** The same, without taking any of these running members to be absent. */
    boolean awaitReady(Set<NodeId> running) throws InterruptedException {
        return readiness.await(running);
    }

    /** Who the node is. */
    public NodeId id() {
        return identity.id();
    }

    /** Where clients find it. */
    public String url() {
        return settings.security().scheme() + "://" + identity.http();
    }

    /** What clients may ask of it, for those in the same process; none of it passes the gate. */
    public KeyValueStore store() {
        return node.ordinaryKeys();
    }

    /** The same for strong keys. */
    public StrongKeys strongKeys() {
        return node.strongKeys();
    }

    /** Whether it takes requests for values. */
    public boolean isReady() {
        return gate.isOpen();
    }

    /**
     * Rejects new requests, lets those that run end, makes all durable and goes.
     *
     * @return whether the storage was closed cleanly
     */
    public boolean stop() throws InterruptedException {
        gate.drain();
        http.drain();
        LifecycleSteps.quietly(http.shutdown(Duration.ofMillis(500)));
        LifecycleSteps.quietly(transport.close());
        metadataLog.abandon();
        lives.abandon();
        collected.abandon();
        boolean clean = stores.close(LifecycleSteps.TIMEOUT);
        endThreads();
        return clean;
    }

    /** Ends as {@code kill -9} would: nothing is flushed, no connection is closed in order. */
    public void kill() {
        gate.drain();
        http.abort();
        Future<Void> aborted = transport.abort();
        metadataLog.abandon();
        lives.abandon();
        collected.abandon();
        stores.abandon();
        LifecycleSteps.quietly(aborted);
        endThreads();
    }

    private void endThreads() {
        LifecycleSteps.quietly(vertx.close());
        collections.close();
        if (spans != null) {
            spans.close();
        }
    }
}
