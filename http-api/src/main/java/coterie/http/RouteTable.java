package coterie.http;

import static coterie.http.edge.ApiOperation.ADMIN;
import static coterie.http.edge.ApiOperation.BUCKET_GET;
import static coterie.http.edge.ApiOperation.BUCKET_PUT;
import static coterie.http.edge.ApiOperation.LIST;
import static coterie.http.edge.ApiOperation.LOCK;
import static coterie.http.edge.ApiOperation.LOCK_GET;
import static coterie.http.edge.ApiOperation.OTHER;
import static coterie.http.edge.ApiOperation.SNAPSHOT;
import static coterie.http.edge.ApiOperation.STATUS;
import static coterie.http.edge.ApiOperation.STRONG_DELETE;
import static coterie.http.edge.ApiOperation.STRONG_GET;
import static coterie.http.edge.ApiOperation.STRONG_PUT;
import static coterie.http.edge.ApiOperation.TRANSACTION;
import static coterie.http.edge.RouterBuilder.Served.on;
import static coterie.http.edge.RouterBuilder.Served.reads;
import static io.vertx.core.http.HttpMethod.DELETE;
import static io.vertx.core.http.HttpMethod.GET;
import static io.vertx.core.http.HttpMethod.PATCH;
import static io.vertx.core.http.HttpMethod.POST;
import static io.vertx.core.http.HttpMethod.PUT;

import coterie.console.MemberReports;
import coterie.http.admin.BackupRoutes;
import coterie.http.admin.BucketRoutes;
import coterie.http.admin.ChangeProgress;
import coterie.http.admin.ClusterRoutes;
import coterie.http.admin.ConsoleRoutes;
import coterie.http.admin.LocalReports;
import coterie.http.admin.MemberRoutes;
import coterie.http.admin.MetadataProposer;
import coterie.http.admin.NodeRoutes;
import coterie.http.admin.RepairRoutes;
import coterie.http.admin.ReportRoutes;
import coterie.http.admin.StrongGauges;
import coterie.http.admin.TokenRoutes;
import coterie.http.edge.AdmissionControl;
import coterie.http.edge.ApiOperation;
import coterie.http.edge.Expiry;
import coterie.http.edge.HttpEdge;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.ReadinessGate;
import coterie.http.edge.RequestMeter;
import coterie.http.edge.RouterBuilder;
import coterie.http.keys.BatchRoute;
import coterie.http.keys.ChangesRoute;
import coterie.http.keys.ContentReader;
import coterie.http.keys.KeyOperations;
import coterie.http.keys.KeyRoutes;
import coterie.http.keys.ListRoute;
import coterie.http.keys.LockRoutes;
import coterie.http.keys.PrefixDeleteRoute;
import coterie.http.keys.StrongAdmission;
import coterie.http.keys.StrongRoutes;
import coterie.http.keys.TransactionRoutes;
import coterie.http.keys.Watches;
import coterie.replication.api.StrongRequest;
import coterie.replication.strong.lock.FencingTokenValidator;
import coterie.replication.transport.LockLoop;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Declares all routes, each with its endpoint and required permission. Routes are matched in order
 * of declaration, with key routes first.
 */
final class RouteTable {

    private final Vertx vertx;
    private final HttpApi.Parts parts;
    private final RequestMeter meter;
    private final RouterBuilder routes;
    private final AdmissionControl admission;
    private final ListRoute list;
    private final KeyOperations operations;
    private final PrefixDeleteRoute prefixes;
    private final MetadataProposer proposals;
    private final Watches watches;

    RouteTable(Vertx vertx, HttpApi.Parts parts, HttpEdge edge) {
        this.vertx = vertx;
        this.parts = parts;
        this.meter = edge.meter();
        this.routes = edge.routes();
        this.admission = edge.admission();
        this.list =
                new ListRoute(
                        parts.store(), parts.cluster(), admission, parts.limits().listingKeys());
        this.operations = new KeyOperations(parts.store(), parts.cluster(), meter);
        this.prefixes =
                new PrefixDeleteRoute(operations, parts.strong(), list, admission, parts.gate());
        this.watches = new Watches(parts.feeds(), parts.cluster(), admission, parts.gate());
        this.proposals = new MetadataProposer(parts.cluster(), parts.changes());
    }

    void register() {
        values();
        strongKeys();
        cluster();
        node();
    }

    private void values() {
        KeyRoutes keys =
                new KeyRoutes(
                        operations, admission, watches, new ContentReader(parts.maxValueBytes()));
        routes.at(
                "/v1/kv/{bucket}/{key}",
                reads(ApiOperation.GET, whileOpen(keys::get)),
                on(PUT, ApiOperation.PUT, withExpiry(keys::put)),
                on(POST, ApiOperation.UPDATE, whileOpen(keys::post)),
                on(PATCH, ApiOperation.PUT, withExpiry(keys::touch)),
                on(DELETE, ApiOperation.DELETE, whileOpen(keys::delete)));
        routes.at("/v1/siblings/{bucket}/{key}", on(GET, ApiOperation.GET, whileOpen(keys::get)));
        routes.at(
                "/v1/kv/{bucket}",
                reads(LIST, whileOpen(list::list)),
                on(DELETE, ApiOperation.PREFIX_DELETE, whileOpen(prefixes::deleteOrdinary)));
        BatchRoute batches =
                new BatchRoute(operations, admission, parts.gate(), parts.maxValueBytes());
        routes.at("/v1/batch", on(POST, ApiOperation.BATCH, whileOpen(bare(batches::post))));
        ChangesRoute changes = new ChangesRoute(watches, parts.meters());
        routes.at("/v1/changes/{bucket}", on(GET, ApiOperation.CHANGES, whileOpen(changes::get)));
    }

    private void strongKeys() {
        int valueBytes = Math.min(parts.maxValueBytes(), StrongRequest.MAX_VALUE_BYTES);
        StrongAdmission fenced =
                new StrongAdmission(admission, new FencingTokenValidator(parts.strong()));
        StrongRoutes strong =
                new StrongRoutes(
                        parts.strong(),
                        parts.cluster(),
                        list,
                        meter,
                        fenced,
                        watches,
                        new ContentReader(valueBytes));
        routes.at(
                "/v1/strong/{bucket}/{key}",
                reads(STRONG_GET, whileOpen(strong::get)),
                on(PUT, STRONG_PUT, withExpiry(strong::put)),
                on(PATCH, STRONG_PUT, withExpiry(strong::touch)),
                on(DELETE, STRONG_DELETE, whileOpen(strong::delete)));
        routes.at(
                "/v1/strong/{bucket}",
                reads(LIST, whileOpen(strong::list)),
                on(DELETE, ApiOperation.PREFIX_DELETE, whileOpen(prefixes::deleteStrong)));

        TransactionRoutes several =
                new TransactionRoutes(parts.strong(), parts.cluster(), meter, fenced, valueBytes);
        routes.at("/v1/transactions/{id}", on(PUT, TRANSACTION, whileOpen(several::transact)));
        routes.at("/v1/snapshot", on(POST, SNAPSHOT, whileOpen(several::snapshot)));

        LockRoutes locks =
                new LockRoutes(new LockLoop(vertx, parts.strong()), meter, admission, parts.gate());
        routes.at(
                "/v1/locks/{name}",
                on(GET, LOCK_GET, whileOpen(locks::show)),
                on(POST, LOCK, whileOpen(locks::take)),
                on(PUT, LOCK, whileOpen(locks::renew)),
                on(DELETE, LOCK, whileOpen(locks::release)));
    }

    private void cluster() {
        BucketRoutes buckets = new BucketRoutes(parts.cluster(), proposals);
        routes.at(
                "/v1/buckets/{bucket}",
                reads(BUCKET_GET, buckets::get),
                on(PUT, BUCKET_PUT, whileOpen(buckets::put)),
                on(DELETE, ApiOperation.BUCKET_DELETE, whileOpen(buckets::delete)));

        ChangeProgress progress = new ChangeProgress(parts.cluster(), System::nanoTime);
        progress.show(parts.meters());
        ClusterRoutes cluster =
                new ClusterRoutes(
                        parts.cluster(),
                        parts.changes(),
                        parts.clusterId(),
                        parts.addresses(),
                        progress);
        routes.at("/v1/cluster", reads(STATUS, bare(cluster::status)));
        routes.at("/v1/cluster/ring", reads(STATUS, bare(cluster::ring)));
        routes.at("/v1/cluster/preference-list", reads(STATUS, cluster::preferenceList));

        MemberRoutes members = new MemberRoutes(parts.cluster(), proposals, parts.status());
        routes.at("/v1/cluster/members/{id}", on(PATCH, ADMIN, whileOpen(members::patch)));
        routes.at("/v1/cluster/members/{id}/leave", on(POST, ADMIN, whileOpen(members::leave)));
        routes.at("/v1/cluster/members/{id}/remove", on(POST, ADMIN, whileOpen(members::remove)));
        routes.at("/v1/cluster/members/{id}/replace", on(POST, ADMIN, whileOpen(members::replace)));
        routes.at("/v1/cluster/members/{id}/trust", on(POST, ADMIN, members::trust));
        routes.at("/v1/cluster/cancel", on(POST, ADMIN, whileOpen(members::cancel)));
        routes.at("/v1/cluster/accept-loss", on(POST, ADMIN, whileOpen(members::acceptLoss)));

        TokenRoutes tokens = new TokenRoutes(parts.cluster(), proposals, parts.access());
        routes.at("/v1/caller", on(GET, STATUS, bare(TokenRoutes::caller)));
        routes.at("/v1/caller/access-key", on(GET, STATUS, bare(tokens::accessKey)));
        routes.at("/v1/tokens", on(GET, ADMIN, bare(tokens::list)));
        routes.at(
                "/v1/tokens/{id}",
                on(PUT, ADMIN, whileOpen(tokens::create)),
                on(DELETE, ADMIN, whileOpen(tokens::revoke)));
        routes.at("/v1/tokens/{id}/rotate", on(POST, ADMIN, whileOpen(tokens::rotate)));
        routes.at("/v1/tokens/{id}/previous", on(DELETE, ADMIN, whileOpen(tokens::revokePrevious)));
    }

    private void node() {
        RepairRoutes repair = new RepairRoutes(parts.cluster(), parts.repair(), parts.meters());
        repair.show(parts.meters());
        routes.at(
                "/v1/anti-entropy",
                reads(STATUS, bare(repair::antiEntropy)),
                on(POST, ADMIN, bare(repair::startRound)));
        routes.at("/v1/hints", reads(STATUS, bare(repair::hints)));

        BackupRoutes backups = new BackupRoutes(parts.backups(), parts.meters());
        routes.at("/v1/node/backup", on(GET, ADMIN, whileOpen(bare(backups::backup))));
        routes.at("/v1/node/buckets", on(GET, ADMIN, whileOpen(bare(backups::buckets))));
        routes.at("/v1/node/horizon", on(GET, STATUS, whileOpen(bare(backups::horizon))));

        NodeRoutes node =
                new NodeRoutes(
                        parts.cluster().self(),
                        parts.status(),
                        repair,
                        new StrongGauges(parts.cluster(), parts.strong()),
                        parts.gate(),
                        meter,
                        parts.registry());
        routes.at("/v1/node", reads(STATUS, bare(node::node)));
        routes.at(
                "/v1/node/compaction",
                reads(STATUS, bare(node::compaction)),
                on(POST, ADMIN, whileOpen(bare(node::startCompaction))));
        routes.at("/metrics", reads(STATUS, bare(node::metrics)));
        routes.at("/health/live", reads(OTHER, bare(node::live)));
        routes.at("/health/ready", reads(OTHER, bare(node::ready)));

        byte[] openApi = openApi();
        routes.at(
                "/openapi.json",
                reads(OTHER, bare(exchange -> exchange.end(200, HttpExchange.JSON_TYPE, openApi))));
        console(repair);
    }

    private void console(RepairRoutes repair) {
        MemberReports members = new MemberReports(parts.reports(), parts.cluster());
        new LocalReports(
                        vertx,
                        parts.cluster(),
                        parts.status(),
                        parts.repair(),
                        parts.strong(),
                        parts.backups(),
                        parts.samples(),
                        parts.gate(),
                        meter,
                        repair)
                .offerTo(members);
        ReportRoutes reports =
                new ReportRoutes(
                        parts.cluster(), members, vertx.createSharedWorkerExecutor("reports", 1));
        routes.at("/v1/cluster/safety", on(GET, STATUS, bare(reports::safety)));
        routes.at("/v1/cluster/load", on(GET, STATUS, bare(reports::load)));
        routes.at("/v1/cluster/storage", on(GET, STATUS, bare(reports::storage)));
        routes.at("/v1/buckets", on(GET, STATUS, bare(reports::buckets)));
        routes.at("/v1/advice", on(GET, STATUS, reports::advice));
        routes.at("/", reads(OTHER, ConsoleRoutes::file));
        routes.at("/console/{id}", reads(OTHER, ConsoleRoutes::file));
    }

    private RouterBuilder.Endpoint whileOpen(RouterBuilder.Endpoint endpoint) {
        return withExpiry((exchange, target) -> {
            Expiry.reject(exchange.headers());
            endpoint.serve(exchange, target);
        });
    }

    /** As {@link #whileOpen}, for an endpoint that reads the expiry headers. */
    private RouterBuilder.Endpoint withExpiry(RouterBuilder.Endpoint endpoint) {
        ReadinessGate gate = parts.gate();
        return (exchange, target) -> {
            gate.requireOpen(exchange);
            endpoint.serve(exchange, target);
        };
    }

    /** An endpoint that knows no query parameters. */
    private static RouterBuilder.Endpoint bare(Consumer<HttpExchange> endpoint) {
        return (exchange, target) -> {
            target.parameters(Set.of());
            endpoint.accept(exchange);
        };
    }

    private static byte[] openApi() {
        try (InputStream in = RouteTable.class.getResourceAsStream("openapi.json")) {
            return Objects.requireNonNull(in, "openapi.json is missing from the build")
                    .readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
