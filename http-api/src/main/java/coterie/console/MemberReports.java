package coterie.console;

import com.github.benmanes.caffeine.cache.AsyncLoadingCache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Expiry;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.ReportService;
import coterie.cluster.api.ReportService.Report;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.ring.Epoch;
import coterie.ring.MemberState;
import coterie.ring.NodeId;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Gathers a report from each member, and serves this node's reports to other members. Thread-safe.
 */
public final class MemberReports {

    private static final Duration MIN_CACHE_TIME = Duration.ofMillis(500);
    private static final Duration MAX_CACHE_TIME = Duration.ofSeconds(5);
    private static final int CACHE_TO_BUILD_TIME_RATIO = 10;

    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /** Lenient about unknown fields, because a later version may add fields to a report. */
    private static final JsonMapper JSON =
            JsonMapper.builderWithJackson2Defaults()
                    .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
                    .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
                    .build();

    private final ReportService reports;
    private final ClusterView cluster;
    private final Map<String, AsyncLoadingCache<String, CachedReport>> localReports =
            new ConcurrentHashMap<>();
    private Map<String, BucketProperties> reportedBuckets = Map.of();
    private @Nullable Epoch reportedEpoch;

    /**
     * A kind of report. Its name is part of the protocol between nodes.
     *
     * @param optionalLists the fields that an earlier version omits, which are then read as empty
     */
    public record Topic<T>(
            String name, Class<T> type, Duration timeout, List<String> optionalLists) {

        public Topic(String name, Class<T> type, Duration timeout) {
            this(name, type, timeout, List.of());
        }

        public Topic(String name, Class<T> type) {
            this(name, type, TIMEOUT);
        }

        Topic<T> withOptionalList(String field) {
            return new Topic<>(name, type, timeout, List.of(field));
        }

        T parse(String text) {
            if (optionalLists.isEmpty()) {
                return JSON.readValue(text, type);
            }
            ObjectNode tree = JSON.readValue(text, ObjectNode.class);
            optionalLists.forEach(tree::withArrayProperty);
            return JSON.treeToValue(tree, type);
        }
    }

    /**
     * The response of one member.
     *
     * @param report null unless the state is {@code OK}
     */
    public record MemberResponse<T>(ReplicaState state, @Nullable T report) {

        /** The state as it is spelled in the API. */
        public String stateName() {
            return state.name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    public MemberReports(ReportService reports, ClusterView cluster) {
        this.reports = reports;
        this.cluster = cluster;
        reports.setReporter(this::serveReport);
    }

    /** Registers the producer of this node's report on the topic. The producer must not block. */
    public <T> void register(Topic<T> topic, Supplier<CompletableFuture<T>> producer) {
        localReports.put(
                topic.name(),
                Caffeine.newBuilder()
                        .executor(Runnable::run)
                        .expireAfter(
                                Expiry.<String, CachedReport>creating(
                                        (_, cached) -> cached.cacheTime()))
                        .buildAsync((_, _) -> produce(producer)));
    }

    /**
     * An exception from the producer fails only the report, and not the shard that requested it.
     */
    private static <T> CompletableFuture<CachedReport> produce(
            Supplier<CompletableFuture<T>> producer) {
        long startNanos = System.nanoTime();
        return CompletableFuture.completedFuture(producer)
                .thenCompose(Supplier::get)
                .thenApply(MemberReports::write)
                .exceptionally(_ -> Report.unavailable(ReplicaState.FAILED))
                .thenApply(report -> new CachedReport(report, System.nanoTime() - startNanos));
    }

    private static Report write(Object report) {
        return Report.of(JSON.valueToTree(report).toString());
    }

    /** Returns a report as another member would read it. */
    public static <T> MemberResponse<T> roundTrip(Topic<T> topic, T report) {
        return read(topic, write(report));
    }

    /**
     * A cached report. The longer it took to produce, the longer it is cached, which bounds the
     * load however many consoles are polling.
     */
    private record CachedReport(Report report, long elapsedNanos) {
        Duration cacheTime() {
            return Duration.ofNanos(
                    Math.clamp(
                            CACHE_TO_BUILD_TIME_RATIO * elapsedNanos,
                            MIN_CACHE_TIME.toNanos(),
                            MAX_CACHE_TIME.toNanos()));
        }
    }

    /**
     * A report from before a change of n or of the ring would say that the cluster is already safe
     * again.
     */
    private synchronized void invalidateIfPlacementChanged() {
        ClusterMetadata metadata = cluster.metadata();
        Map<String, BucketProperties> buckets = metadata.buckets();
        Epoch epoch = metadata.membership().epoch();
        if (!buckets.equals(reportedBuckets) || !epoch.equals(reportedEpoch)) {
            localReports.values().forEach(cache -> cache.asMap().clear());
        }
        reportedBuckets = buckets;
        reportedEpoch = epoch;
    }

    private void serveReport(String topic, Consumer<Report> listener) {
        invalidateIfPlacementChanged();
        AsyncLoadingCache<String, CachedReport> cache = localReports.get(topic);
        if (cache == null) {
            listener.accept(Report.unavailable(ReplicaState.FAILED));
        } else {
            var _ = cache.get(topic).thenApply(CachedReport::report).thenAccept(listener);
        }
    }

    /**
     * Requests a report from every member that has not been removed.
     *
     * @param listener is called on a shard's event loop, with a supplier that parses the responses,
     *     so that parsing can run on another thread
     */
    public <T> void gather(
            Topic<T> topic, Consumer<Supplier<SortedMap<NodeId, MemberResponse<T>>>> listener) {
        gather(reports, cluster, topic, listener);
    }

    /** Gathers reports for a caller that serves none. */
    public static <T> void gather(
            ReportService reports,
            ClusterView cluster,
            Topic<T> topic,
            Consumer<Supplier<SortedMap<NodeId, MemberResponse<T>>>> listener) {
        Set<NodeId> members = new HashSet<>(Set.of(cluster.self()));
        cluster.metadata()
                .membership()
                .states()
                .forEach((member, state) -> {
                    if (state != MemberState.REMOVED) {
                        members.add(member);
                    }
                });
        Map<NodeId, Report> received = new ConcurrentHashMap<>();
        AtomicInteger pendingCount = new AtomicInteger(members.size());
        for (NodeId member : members) {
            reports.requestReport(
                    member,
                    topic.name(),
                    topic.timeout().toNanos(),
                    report -> {
                        received.put(member, report);
                        if (pendingCount.decrementAndGet() == 0) {
                            listener.accept(() -> read(topic, received));
                        }
                    });
        }
    }

    private static <T> SortedMap<NodeId, MemberResponse<T>> read(
            Topic<T> topic, Map<NodeId, Report> received) {
        SortedMap<NodeId, MemberResponse<T>> responses = new TreeMap<>();
        received.forEach((member, report) -> responses.put(member, read(topic, report)));
        return responses;
    }

    private static <T> MemberResponse<T> read(Topic<T> topic, Report report) {
        try {
            return new MemberResponse<>(
                    report.state(),
                    report.state() == ReplicaState.OK ? topic.parse(report.text()) : null);
        } catch (JacksonException _) {
            return new MemberResponse<>(ReplicaState.FAILED, null);
        }
    }
}
