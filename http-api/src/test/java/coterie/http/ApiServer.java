package coterie.http;

import com.sun.management.ThreadMXBean;
import coterie.advice.WriteSample;
import coterie.cluster.api.Failure;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.ReportService;
import coterie.cluster.api.StrongKeys;
import coterie.document.CorruptionDocument;
import coterie.http.admin.BackupSource;
import coterie.http.admin.MemberAddresses;
import coterie.http.admin.NodeStatus;
import coterie.http.admin.PreparedBackup;
import coterie.http.edge.AccessPolicy;
import coterie.http.edge.ClientLimits;
import coterie.http.edge.HostCheck;
import coterie.http.edge.HttpEdge;
import coterie.http.edge.ReadinessGate;
import coterie.http.edge.Router.Route;
import coterie.http.edge.RpcApi;
import coterie.http.edge.TrustedProxies;
import coterie.ring.ClusterId;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.ring.await.Await;
import coterie.security.AccessKeys;
import coterie.security.Secrets;
import coterie.storage.CompactionStatus;
import coterie.storage.StorageStatistics;
import coterie.storage.memory.NodeMemory;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.util.concurrent.EventExecutor;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServer;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.net.impl.ConnectionBase;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A test server that runs the HTTP API over a fake store, on a free port. */
public final class ApiServer implements AutoCloseable {
    public static final AccessPolicy OPEN_ACCESS =
            new AccessPolicy(
                    Secrets.NONE,
                    new HostCheck(Set.of(), false),
                    false,
                    new AccessKeys(Secrets.NONE));

    public static final int MAX_VALUE_BYTES = 1_000;

    public static final int SAMPLE_COUNT = 60;

    private static final WriteSample SAMPLE =
            new WriteSample(3, 2, List.of(900L, 2_000L, 9_000L), List.of(50L, 400L, 500L), 2);

    public final FakeStore store;
    public final FakeFeeds feeds = new FakeFeeds();
    public final FakeRepairService repair = new FakeRepairService(this::statistics);
    public final ReadinessGate gate = new ReadinessGate("starting");
    public final PrometheusMeterRegistry registry =
            new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    public final LongAdder bytesRead = new LongAdder();
    public final LongAccumulator largestWriteBytes = new LongAccumulator(Math::max, 0);

    /** Whether the only shard reports a disk failure. */
    public volatile boolean hasDiskFailure;

    public volatile boolean isFull;

    /** If set, thrown when the node's version is read. */
    public volatile @Nullable Error versionFailure;

    /** Runs between the two chunks of a backup. If null, backups fail. */
    public volatile @Nullable Runnable duringBackup;

    /** Aborts a node backup after its first byte, unless it is preferred. */
    public volatile @Nullable String backupAbortCause;

    /** The steps that cluster backups have taken. */
    public final BlockingQueue<String> backupSteps = new LinkedBlockingQueue<>();

    private final Vertx vertx =
            Vertx.vertx(new VertxOptions().setEventLoopPoolSize(4).setPreferNativeTransport(true));
    private final HttpEdge edge;
    private final HttpApi.Dependencies dependencies;
    private final int port;

    public ApiServer(int members) {
        this(members, new FakeStrongKeys());
    }

    public ApiServer(int members, StrongKeys strong) {
        this(members, strong, limits(10 * MAX_VALUE_BYTES), OPEN_ACCESS);
    }

    public ApiServer(ClientLimits limits, AccessPolicy access) {
        this(3, new FakeStrongKeys(), limits, access);
    }

    public static ClientLimits limits(long bytes) {
        return new ClientLimits(
                10_000,
                10_000,
                2,
                bytes,
                100,
                ListRequest.MAX_LIMIT,
                Duration.ofHours(1),
                Duration.ofHours(1),
                TrustedProxies.NONE);
    }

    public ApiServer(int members, StrongKeys strong, ClientLimits limits, AccessPolicy access) {
        this.store = new FakeStore(members);
        gate.open();
        this.dependencies =
                new HttpApi.Dependencies(
                        store,
                        strong,
                        feeds,
                        store,
                        store,
                        ClusterId.of(store.ring().members().stream().map(Member::id).toList(), 8),
                        new FakeAddresses(),
                        new FakeNodeStatus(),
                        repair,
                        new FakeBackupSource(),
                        new LoopbackReportService(),
                        () -> Collections.nCopies(SAMPLE_COUNT, SAMPLE),
                        gate,
                        registry,
                        MAX_VALUE_BYTES,
                        limits,
                        new NodeMemory(limits.bytes()),
                        access,
                        null);
        this.edge = HttpApi.create(vertx, dependencies);
        HttpServer server = edge.createServer(null, this::onConnection);
        this.port =
                Await.result(
                                server.listen(0, "127.0.0.1")
                                        .toCompletionStage()
                                        .toCompletableFuture())
                        .actualPort();
    }

    /** Serves {@code POST /} on later connections. */
    public void mount(BiFunction<HttpEdge, HttpApi.Dependencies, RpcApi> rpc) {
        edge.mount(rpc.apply(edge, dependencies));
    }

    /** Records the total bytes read from the socket, and the size of the largest write. */
    private void onConnection(HttpConnection connection) {
        ((ConnectionBase) connection)
                .channel()
                .pipeline()
                .addFirst(
                        new ChannelDuplexHandler() {
                            @Override
                            public void channelRead(ChannelHandlerContext context, Object message) {
                                bytesRead.add(((ByteBuf) message).readableBytes());
                                context.fireChannelRead(message);
                            }

                            @Override
                            public void write(
                                    ChannelHandlerContext context,
                                    Object message,
                                    ChannelPromise promise) {
                                largestWriteBytes.accumulate(((ByteBuf) message).readableBytes());
                                var _ = context.write(message, promise);
                            }
                        });
    }

    public List<Route> routes() {
        return edge.routes().all();
    }

    /** The heap bytes that the event loops have allocated, as a measure of their work. */
    public long eventLoopAllocatedBytes() {
        ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
        long bytes = 0;
        for (EventExecutor loop : ((VertxInternal) vertx).nettyEventLoopGroup()) {
            bytes +=
                    CompletableFuture.supplyAsync(threads::getCurrentThreadAllocatedBytes, loop)
                            .join();
        }
        return bytes;
    }

    public NodeMemory memory() {
        return dependencies.memory();
    }

    public HttpEdge edge() {
        return edge;
    }

    /** The event loops then read everything that the action has sent in one iteration. */
    public void whileEventLoopsAreBlocked(Runnable action) {
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        try {
            for (EventExecutor loop : ((VertxInternal) vertx).nettyEventLoopGroup()) {
                CompletableFuture<Boolean> blocked = new CompletableFuture<>();
                loop.execute(() -> {
                    blocked.complete(true);
                    resumed.join();
                });
                Await.result(blocked);
            }
            action.run();
            // The kernel handles this handshake after the packets that it has already queued.
            client().close();
        } finally {
            resumed.complete(true);
        }
    }

    public int unsentResponses() {
        return edge.unsentResponses();
    }

    public int port() {
        return port;
    }

    public RawClient client() {
        return new RawClient(port);
    }

    /** Sends one request on a new connection. */
    public RawClient.Response request(String method, String target, String... headers) {
        try (RawClient client = client()) {
            return client.request(method, target, headers);
        }
    }

    public RawClient.Response put(String target, String body, String... headers) {
        return send("PUT", target, body, headers);
    }

    public RawClient.Response send(String method, String target, String body, String... headers) {
        try (RawClient client = client()) {
            return client.request(
                    method,
                    target,
                    body.getBytes(java.nio.charset.StandardCharsets.UTF_8),
                    headers);
        }
    }

    @Override
    public void close() {
        vertx.close().toCompletionStage().toCompletableFuture().join();
    }

    private static final class FakeAddresses implements MemberAddresses {
        @Override
        public @Nullable String http(NodeId member) {
            return member.value().equals("n3")
                    ? null
                    : "127.0.0.1:810" + member.value().substring(1);
        }

        @Override
        public String localZone() {
            return "rack-1";
        }

        @Override
        public String peer(NodeId member) {
            return "127.0.0.1:710" + member.value().substring(1);
        }
    }

    private final class FakeNodeStatus implements NodeStatus {
        @Override
        public boolean hasExpiredCertificate() {
            return false;
        }

        @Override
        public List<String> advice() {
            return List.of();
        }

        private volatile CompactionStatus compaction = CompactionStatus.NONE;

        @Override
        public void startCompaction() {
            compaction = new CompactionStatus(true, 0, 1, 0, 0, null);
        }

        @Override
        public CompactionStatus compaction() {
            return compaction;
        }

        @Override
        public CorruptionDocument corruption() {
            return CorruptionDocument.NONE;
        }

        @Override
        public String version() {
            Error failure = versionFailure;
            if (failure != null) {
                throw failure;
            }
            return "0.1.0";
        }

        @Override
        public Duration uptime() {
            return Duration.ofSeconds(42);
        }

        @Override
        public long diskBytes() {
            return 8192;
        }

        @Override
        public long freeBytes() {
            return 1 << 20;
        }
    }

    private StorageStatistics statistics() {
        return new StorageStatistics(
                7,
                0,
                4096,
                1024,
                0,
                65536,
                1,
                StorageStatistics.SlowReads.NONE,
                2,
                3,
                0,
                0,
                0,
                0,
                0,
                isFull,
                hasDiskFailure,
                null,
                List.of());
    }

    /** Returns this node's report for every member except n3, which is unreachable. */
    public static final class LoopbackReportService implements ReportService {
        private volatile Reporter reporter = (_, _) -> {};

        @Override
        public void requestReport(
                NodeId member, String topic, long timeoutNanos, Consumer<Report> listener) {
            if (member.value().equals("n3")) {
                listener.accept(Report.unavailable(Failure.ReplicaState.UNREACHABLE));
            } else {
                reporter.report(topic, listener);
            }
        }

        @Override
        public void setReporter(Reporter newReporter) {
            reporter = newReporter;
        }
    }

    private final class FakeBackupSource implements BackupSource {
        @Override
        public void backUp(Target target, boolean isPreferred) throws IOException {
            Runnable hook = duringBackup;
            if (hook == null) {
                throw new IOException("the ring is changing");
            }
            AtomicBoolean hasBegun = new AtomicBoolean();
            try (OutputStream out =
                    target.open(() -> hasBegun.get() && !isPreferred ? backupAbortCause : null)) {
                out.write(1);
                out.flush();
                hasBegun.set(true);
                hook.run();
                out.write(2);
            }
        }

        @Override
        public PreparedBackup prepare(String id, boolean isPreferred) {
            return new FakePreparedBackup(
                    id,
                    isPreferred,
                    backupSteps,
                    Objects.requireNonNullElse(duringBackup, () -> {}));
        }

        @Override
        public void recordCompletion() {}

        @Override
        public long lastCompletionSeconds() {
            return 0;
        }

        @Override
        public Buckets buckets() {
            return new Buckets(new TreeSet<>(Set.of("b")), new TreeSet<>(), new TreeSet<>());
        }

        @Override
        public RestoreConstraints restoreConstraints() {
            return new RestoreConstraints("", "", false, 2, 1, 1L, 0);
        }
    }
}
