package coterie.http;

import coterie.advice.WriteSample;
import coterie.cluster.api.ChangeFeeds;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.ReportService;
import coterie.cluster.api.StrongKeys;
import coterie.cluster.membership.ClusterChanges;
import coterie.cluster.membership.ClusterView;
import coterie.http.admin.BackupRoutes;
import coterie.http.admin.BackupSource;
import coterie.http.admin.MemberAddresses;
import coterie.http.admin.NodeStatus;
import coterie.http.edge.AccessPolicy;
import coterie.http.edge.ClientLimits;
import coterie.http.edge.ClusterHeader;
import coterie.http.edge.Expiry;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpEdge;
import coterie.http.edge.ReadinessGate;
import coterie.http.keys.RequestHeaders;
import coterie.http.keys.StrongKeyHeaders;
import coterie.node.status.RepairService;
import coterie.ring.ClusterId;
import coterie.storage.memory.NodeMemory;
import coterie.telemetry.Meters;
import coterie.telemetry.Spans;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Assembles the HTTP API from the {@link HttpEdge} and the {@link RouteTable}. */
public final class HttpApi {

    private static final List<CharSequence> HEADERS =
            List.of(
                    ClusterHeader.NAME,
                    RequestHeaders.N,
                    RequestHeaders.R,
                    RequestHeaders.W,
                    RequestHeaders.QUORUM,
                    RequestHeaders.CONTEXT,
                    HeaderValues.TIMEOUT_MS,
                    RequestHeaders.CONSISTENCY,
                    RequestHeaders.OVERWRITE,
                    RequestHeaders.ATTEMPT,
                    RequestHeaders.OVERLAP,
                    BackupRoutes.PREFER_HEADER,
                    RequestHeaders.SESSION,
                    StrongKeyHeaders.REQUEST_ID,
                    StrongKeyHeaders.FENCING_TOKEN,
                    Expiry.TTL,
                    Expiry.EXPIRES);

    private HttpApi() {}

    /**
     * The node components on which the routes depend.
     *
     * @param store the ordinary keys
     * @param strong the strong keys
     * @param samples the writes that were sampled for advice
     * @param maxValueBytes the maximum size of a value
     * @param spans the trace exporter, or null
     */
    public record Dependencies(
            KeyValueStore store,
            StrongKeys strong,
            ChangeFeeds feeds,
            ClusterView cluster,
            ClusterChanges changes,
            ClusterId clusterId,
            MemberAddresses addresses,
            NodeStatus status,
            RepairService repair,
            BackupSource backups,
            ReportService reports,
            Supplier<List<WriteSample>> samples,
            ReadinessGate gate,
            PrometheusMeterRegistry registry,
            int maxValueBytes,
            ClientLimits limits,
            NodeMemory memory,
            AccessPolicy access,
            @Nullable Spans spans) {

        Meters meters() {
            return new Meters(registry);
        }
    }

    /** Returns an edge that serves every route. */
    public static HttpEdge create(Vertx vertx, Dependencies dependencies) {
        HttpEdge edge =
                new HttpEdge(
                        vertx,
                        dependencies.cluster(),
                        dependencies.clusterId(),
                        dependencies.limits(),
                        dependencies.memory(),
                        dependencies.maxValueBytes(),
                        dependencies.access(),
                        HEADERS,
                        dependencies.meters(),
                        dependencies.spans());
        new RouteTable(vertx, dependencies, edge).register();
        return edge;
    }
}
