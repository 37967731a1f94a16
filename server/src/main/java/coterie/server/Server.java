package coterie.server;

import coterie.advice.WriteSampler;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.membership.DiskRegistry;
import coterie.cluster.membership.JoinCodec;
import coterie.cluster.membership.JoinHandler;
import coterie.cluster.membership.JoinResponse;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.metadata.MemberAddress;
import coterie.cluster.transport.PeerSettings;
import coterie.cluster.transport.PeerTransport;
import coterie.cluster.transport.ShardLoop;
import coterie.cluster.transport.SimulatedNetwork;
import coterie.config.HostNames;
import coterie.config.NodeIdentity;
import coterie.config.Settings;
import coterie.dynamodb.DynamoDb;
import coterie.dynamodb.store.Offloading;
import coterie.http.HttpApi;
import coterie.http.edge.HttpEdge;
import coterie.http.edge.ReadinessGate;
import coterie.node.Node;
import coterie.node.PeerProtocols;
import coterie.replication.rollback.ProcessRun;
import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.server.directory.MetadataLogFile;
import coterie.server.directory.RefusedDirectory;
import coterie.server.directory.RunHistoryFile;
import coterie.server.directory.StartException;
import coterie.server.dynamodb.DynamoEndpoint;
import coterie.server.migration.LegacyPurgeTimes;
import coterie.server.timeline.Timeline;
import coterie.storage.StorageEngine;
import coterie.storage.lmdb.LockedDirectory;
import coterie.telemetry.Meters;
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
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assembles, starts and stops one node.
 *
 * <p>Shards are distributed over the event loops. All work of a shard, including its storage
 * callbacks, runs on the shard's loop. HTTP connections and DynamoDB requests are distributed over
 * all loops, including those without a shard.
 */
public final class Server {

    private static final Logger LOG = LoggerFactory.getLogger(Server.class);
    private static final Duration HANDOVER_TIMEOUT = Duration.ofMillis(500);

    private final NodeIdentity identity;
    private final Settings settings;
    private final TransportInterceptor interceptor;
    private final Vertx vertx;
    private final PeerTransport transport;
    private final ShardStores stores;
    private final MetadataLogService metadataService;
    private final RunHistoryFile runHistory;
    private final Node node;
    private final DynamoDb dynamoDb;
    private final DiskRegistry diskRegistry;
    private final JoinHandler joinHandler;
    private final RemovalWatcher removalWatcher;
    private final HttpListener http;
    private final JvmGcMetrics gcMetrics;
    private final ReadinessGate gate = new ReadinessGate("the node is starting");
    private final Readiness readiness;
    private final Timeline timeline;
    private final ShardWatcher shardWatcher;
    private final boolean isFirstStart;
    private final MemberAddress ownAddress;
    private final NodeSecurity security;
    private final LegacyPurgeTimes legacyPurges;
    private final @Nullable Spans spans;

    private Server(
            NodeIdentity identity,
            Settings settings,
            Storage storage,
            Bootstrap bootstrap,
            boolean isReadmitted,
            HostContext host,
            NodeSecurity security,
            Vertx vertx)
            throws StartException {
        this.security = security;
        this.identity = identity;
        this.settings = settings;
        this.isFirstStart = bootstrap.isFirstStart();
        ClusterId clusterId = bootstrap.clusterId();
        MetadataLogFile.Content storedLog = bootstrap.metadataLog();
        this.ownAddress = AdvertisedAddress.of(identity, storedLog, storage.addressFile());
        long runId =
                ProcessRun.newId(
                        storage.directoryId().value(),
                        new SecureRandom().nextLong(1, Long.MAX_VALUE));
        PeerSettings peerSettings = peerSettings(bootstrap, runId);
        this.vertx = vertx;
        this.transport =
                PeerTransport.create(
                        vertx,
                        peerSettings,
                        PeerProtocols.CODEC,
                        storage.shardCount(),
                        EventLoops.count(vertx),
                        host.onFatalError());
        this.stores =
                new ShardStores(
                        storage,
                        identity.dataDirectory(),
                        transport.shards(),
                        host.version(),
                        withCurrentNotes(advice(host, storage)),
                        security);
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        this.metadataService =
                new MetadataLogService(
                        identity,
                        ownAddress,
                        storage,
                        storedLog,
                        transport,
                        registry,
                        peerSettings);
        this.legacyPurges = LegacyPurgeTimes.read(storage.legacyPurgeFile());
        this.runHistory = openRunHistory(storage, runId, isReadmitted);
        this.interceptor = host.interceptor();
        List<ShardDependencies> shards = createShardDependencies(registry);
        this.node = createNode(shards);
        this.timeline = new Timeline(node, shards, bootstrap.isBootstrapping());
        this.dynamoDb = createDynamoDb();
        this.diskRegistry = metadataService.diskRegistry(settings.strongReplicaCount());
        this.joinHandler = new JoinHandler(clusterId, node, node, metadataService::readSnapshot);
        this.removalWatcher = createRemovalWatcher(shards.getFirst(), storage, bootstrap, host);
        this.shardWatcher = new ShardWatcher(node, stores, gate);
        this.readiness = new Readiness(node, transport, gate, removalWatcher, bootstrap);
        this.gcMetrics = NodeMetrics.registerJvm(registry);
        this.spans = Spans.of(settings.telemetry(), identity.id());
        this.http = createHttpListener(apiDependencies(clusterId, storage, registry));
        registerMetrics(registry);
    }

    private RunHistoryFile openRunHistory(Storage storage, long runId, boolean isReadmitted)
            throws StartException {
        return new RunHistoryFile(
                storage.runHistoryFile(),
                new RunHistoryFile.Start(
                        runId,
                        storage.fileIdentity(),
                        storage.directoryId().value(),
                        isReadmitted,
                        identity.acceptedCopyId()),
                legacyPurges,
                transport.shards().getFirst().mailbox());
    }

    private List<String> advice(HostContext host, Storage storage) {
        List<String> advice = new ArrayList<>(HostNames.warnings(identity));
        settings.storage()
                .shardAdvice(identity.id(), host.cores(), storage.shardCount())
                .ifPresent(advice::add);
        return advice;
    }

    private Supplier<List<String>> withCurrentNotes(List<String> advice) {
        return () ->
                Stream.of(
                                advice.stream(),
                                PurgeBacklog.notes(node, stores.engines()),
                                RefusedDirectory.acceptanceNote(node).stream())
                        .flatMap(notes -> notes)
                        .toList();
    }

    private RemovalWatcher createRemovalWatcher(
            ShardDependencies firstShard, Storage storage, Bootstrap bootstrap, HostContext host) {
        return new RemovalWatcher(
                node,
                transport,
                metadataService.metadataLog(),
                firstShard,
                storage,
                bootstrap.isBootstrapping(),
                gate,
                host.onRemoval());
    }

    private void registerMetrics(PrometheusMeterRegistry registry) {
        NodeMetrics.registerTransport(transport, registry);
        NodeMetrics.registerExpiry(node, registry);
        security.registerMetrics(registry);
    }

    private DynamoDb createDynamoDb() {
        Offloading offloading = new Offloading(EventLoops.serialWorkers(vertx, "dynamodb"));
        List<DynamoDb.EventLoop> loops =
                transport.loops().stream()
                        .map(loop -> new DynamoDb.EventLoop(loop.environment(), loop.mailbox()))
                        .toList();
        return new DynamoDb(node, loops, offloading, settings.echoesTableOptions());
    }

    private HttpListener createHttpListener(HttpApi.Dependencies dependencies) {
        HttpEdge edge = HttpApi.create(vertx, dependencies);
        edge.usage()
                .export(settings.telemetry().meteredBuckets(), new Meters(dependencies.registry()));
        edge.mount(new DynamoEndpoint(dynamoDb::execute, edge, dependencies));
        return new HttpListener(edge, security.httpTlsOptions());
    }

    private HttpApi.Dependencies apiDependencies(
            ClusterId clusterId, Storage storage, PrometheusMeterRegistry registry) {
        WriteSampler sampler = new WriteSampler(node.ordinaryKeys(), node, System::nanoTime);
        return new HttpApi.Dependencies(
                sampler,
                node.strongKeys(),
                node.feeds(),
                node,
                node,
                clusterId,
                new KnownAddresses(identity, ownAddress, node, transport),
                stores,
                node.repair(),
                new NodeBackups(
                        clusterId,
                        node,
                        storage,
                        metadataService,
                        legacyPurges,
                        new LastBackup(storage.lastBackupFile()),
                        gate),
                node.reports(),
                sampler::samples,
                gate,
                registry,
                settings.limits().valueBytes(),
                settings.clients(),
                node.memory(),
                settings.security().access().withHostNames(ownHostNames()),
                spans);
    }

    private List<String> ownHostNames() {
        return Stream.of(identity.http(), identity.peer(), ownAddress.http(), ownAddress.peer())
                .filter(Objects::nonNull)
                .map(HostPort::host)
                .toList();
    }

    /**
     * Starts a node. It accepts requests once {@link #awaitReady} has returned.
     *
     * @param network simulates the node's links from the beginning
     * @throws StartException if the node cannot start, for example because a port is in use
     */
    public static Server start(
            NodeIdentity identity, Settings settings, HostContext host, SimulatedNetwork network)
            throws StartException {
        NodeIdentity resolvedIdentity = EphemeralPort.assign(identity);
        NodeSecurity security = new NodeSecurity(resolvedIdentity, settings.security());
        LockedDirectory directory = LmdbStorage.lock(resolvedIdentity);
        Bootstrap bootstrap;
        Storage storage;
        boolean isReadmitted;
        try {
            RefusedDirectory.convertLegacyRefusal(resolvedIdentity, directory);
            isReadmitted = RefusedDirectory.readmitIfRequested(resolvedIdentity, directory);
            bootstrap =
                    Bootstrap.of(resolvedIdentity, settings, directory, security.authenticator());
            Timeline.logStart(
                    identity.id(),
                    host.version(),
                    identity.dataDirectory(),
                    bootstrap.isFirstStart());
            storage = LmdbStorage.open(directory, bootstrap, resolvedIdentity, settings, host);
        } catch (StartException | RuntimeException e) {
            LmdbStorage.unlock(directory);
            throw e;
        }
        Vertx vertx =
                EventLoops.vertx(Settings.Storage.eventLoops(host.cores(), storage.shardCount()));
        LOG.debug("the sockets use {}", AcceptNotifyingTransport.of(vertx).name());
        Server server = null;
        try {
            server =
                    new Server(
                            resolvedIdentity,
                            settings,
                            storage,
                            bootstrap,
                            isReadmitted,
                            host,
                            security,
                            vertx);
            server.simulate(network);
            server.bind();
            return server;
        } catch (StartException | RuntimeException e) {
            if (server == null) {
                storage.abandon();
                LifecycleSteps.awaitQuietly(vertx.close());
            } else {
                server.kill();
            }
            throw e;
        }
    }

    private void bind() throws StartException {
        timeline.start(metadataService.metadataLog());
        // Must precede any peer message, because a peer may report
        // that this directory is an old copy.
        node.loadDiskId(diskRegistry);

        LifecycleSteps.await(
                http.listen(identity.http(), transport.loops(), EventLoops.count(vertx)),
                "cannot listen for clients at " + identity.http());
        if (!isFirstStart) {
            suggestPeerAddresses();
        }
        LifecycleSteps.await(
                transport.start(
                        removalWatcher, () -> node.topology().epoch(), node.memory().messages()),
                "cannot listen for peers at " + identity.peer());
        node.start();
        transport.loops().stream()
                .skip(transport.shards().size())
                .forEach(loop -> node.detectPausesOf(loop.environment(), loop.mailbox()));
        dynamoDb.start();
        metadataService.start();
        removalWatcher.start();
        security.start(vertx, http, node.metadata());
        transport.setNonMemberListener(this::onJoinRequest);
    }

    /**
     * The addresses in {@code --cluster} and {@code --join} may be newer than those in the
     * metadata.
     */
    private void suggestPeerAddresses() {
        identity.initialMembers().forEach(transport::setAlternateAddress);
        NodeIdentity.Join join = identity.join();
        if (join != null) {
            node.metadata()
                    .membership()
                    .states()
                    .keySet()
                    .forEach(member -> transport.setAlternateAddress(member, join.contact()));
        }
    }

    /** Rejections are logged here too, because nobody may be watching the joining node's log. */
    private void onJoinRequest(byte[] request, String remote, Consumer<byte[]> onResponse) {
        joinHandler.handle(
                request,
                response -> {
                    if (response instanceof JoinResponse.Rejected rejected) {
                        LOG.info("rejected the join of {}: {}", remote, rejected.detail());
                    }
                    onResponse.accept(JoinCodec.encode(response));
                });
    }

    private PeerSettings peerSettings(Bootstrap bootstrap, long runId) {
        MetadataLogFile.Content storedLog = bootstrap.metadataLog();
        return new PeerSettings(
                bootstrap.clusterId(),
                identity.id(),
                identity.peer(),
                ownAddress.peer(),
                ownAddress.http() == null ? identity.http() : ownAddress.http(),
                storedLog.initialMembers(),
                storedLog.initialMembers(),
                runId,
                PeerSettings.Limits.forMaxValueBytes(settings.limits().valueBytes()),
                security.authenticator(),
                settings.defersUpgradeFinalization(),
                bootstrap.isNew());
    }

    private List<ShardDependencies> createShardDependencies(PrometheusMeterRegistry registry) {
        NodeMetrics events = new NodeMetrics(registry);
        List<ShardDependencies> shards = new ArrayList<>();
        List<StorageEngine> engines = stores.engines();
        for (ShardLoop loop : transport.shards()) {
            shards.add(
                    new ShardDependencies(
                            loop.mailbox(),
                            interceptor.wrapOutgoing(
                                    identity.id(), loop.environment(), loop.mailbox()),
                            engines.get(loop.index()),
                            events));
        }

        return shards;
    }

    private Node createNode(List<ShardDependencies> shards) {
        return new Node(
                identity.id(),
                metadataService.currentMetadata(),
                settings.toNodeSettings(shards.size()),
                shards,
                metadataService.metadataLog(),
                runHistory.rollbackInputs());
    }

    /**
     * Waits until the node {@linkplain Readiness may accept requests}, and starts accepting them.
     *
     * @return false if the node turned out not to be a member
     */
    public boolean awaitReady() throws InterruptedException {
        return awaitReady(Set.of());
    }

    /** Like {@link #awaitReady()}, but never treats the given running members as absent. */
    boolean awaitReady(Set<NodeId> running) throws InterruptedException {
        boolean isReady = readiness.await(running, shardWatcher::delaysReadiness);
        if (isReady) {
            timeline.onAccepting(() -> gate.notReadyReason() == null);
        }
        return isReady;
    }

    /** See {@link Readiness#awaitServing}. */
    boolean awaitServing() throws InterruptedException {
        return awaitReady() && readiness.awaitServing();
    }

    /** See {@link PeerTransport#simulate}. */
    void simulate(SimulatedNetwork network) {
        transport.simulate(network);
    }

    ShardWatcher shardWatcher() {
        return shardWatcher;
    }

    public Node node() {
        return node;
    }

    /** Returns the URL for clients. */
    public String url() {
        // No certificate is valid for a wildcard address.
        boolean usesAdvertised =
                settings.security().tls() != null
                        && identity.http().isWildcard()
                        && identity.advertiseHttp() != null;
        return settings.security().scheme()
                + "://"
                + (usesAdvertised ? identity.advertiseHttp() : identity.http());
    }

    /** Gives in-process access to ordinary keys, bypassing the readiness gate. */
    public KeyValueStore store() {
        return node.ordinaryKeys();
    }

    /** Whether the node accepts reads and writes. */
    public boolean isReady() {
        return gate.isOpen();
    }

    /**
     * Shuts down gracefully: tells the peers, rejects new requests, finishes those in flight, and
     * makes all data durable.
     *
     * @return whether the storage was closed cleanly
     */
    public boolean stop() throws InterruptedException {
        timeline.onStopping();
        CountDownLatch drained = new CountDownLatch(1);
        node.beginStop(drained::countDown);
        // Clients are still served while the peers take over this node's work.
        boolean _ = drained.await(HANDOVER_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
        gate.drain();
        http.drain();
        boolean _ = drained.await(HttpListener.RESPONSE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
        AcceptNotifyingTransport.of(vertx).stopAccepting();
        LifecycleSteps.awaitQuietly(http.shutdown(Duration.ofMillis(500)));
        LifecycleSteps.awaitQuietly(transport.close());
        abandonStateFiles();
        try {
            boolean isClean = shardWatcher.stop() && stores.close(LifecycleSteps.TIMEOUT);
            timeline.onStopped(isClean);
            return isClean;
        } finally {
            stopThreads();
        }
    }

    /**
     * Terminates as {@code kill -9} would, without flushing data or closing connections gracefully.
     */
    public void kill() {
        gate.drain();
        AcceptNotifyingTransport.of(vertx).stopAccepting();
        http.abort();
        Future<Void> aborted = transport.abort();
        abandonStateFiles();
        boolean _ = shardWatcher.stop();
        stores.abandon();
        LifecycleSteps.awaitQuietly(aborted);
        stopThreads();
    }

    private void abandonStateFiles() {
        metadataService.abandon();
        runHistory.abandon();
        removalWatcher.abandon();
    }

    private void stopThreads() {
        LifecycleSteps.awaitQuietly(vertx.close());
        gcMetrics.close();
        if (spans != null) {
            spans.close();
        }
    }
}
