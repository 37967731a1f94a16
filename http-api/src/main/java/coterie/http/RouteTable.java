package coterie.http;

import static coterie.http.edge.Router.MethodBinding.on;
import static coterie.http.edge.Router.MethodBinding.onGetOrHead;
import static coterie.http.protocol.ApiOperation.ADMIN;
import static coterie.http.protocol.ApiOperation.BACKUP;
import static coterie.http.protocol.ApiOperation.BUCKET_GET;
import static coterie.http.protocol.ApiOperation.BUCKET_PUT;
import static coterie.http.protocol.ApiOperation.LIST;
import static coterie.http.protocol.ApiOperation.LOCK;
import static coterie.http.protocol.ApiOperation.LOCK_GET;
import static coterie.http.protocol.ApiOperation.OTHER;
import static coterie.http.protocol.ApiOperation.SNAPSHOT;
import static coterie.http.protocol.ApiOperation.STATUS;
import static coterie.http.protocol.ApiOperation.STRONG_DELETE;
import static coterie.http.protocol.ApiOperation.STRONG_GET;
import static coterie.http.protocol.ApiOperation.STRONG_PUT;
import static coterie.http.protocol.ApiOperation.TRANSACTION;
import static io.vertx.core.http.HttpMethod.DELETE;
import static io.vertx.core.http.HttpMethod.GET;
import static io.vertx.core.http.HttpMethod.PATCH;
import static io.vertx.core.http.HttpMethod.POST;
import static io.vertx.core.http.HttpMethod.PUT;

import coterie.cluster.api.StrongRequest;
import coterie.console.MemberReports;
import coterie.features.strong.lock.FencingTokenValidator;
import coterie.http.admin.BackupRoutes;
import coterie.http.admin.BucketRoutes;
import coterie.http.admin.ChangeProgress;
import coterie.http.admin.ClusterRoutes;
import coterie.http.admin.ConsoleRoutes;
import coterie.http.admin.FencingFloorRoutes;
import coterie.http.admin.LocalReports;
import coterie.http.admin.MemberRoutes;
import coterie.http.admin.MetadataProposer;
import coterie.http.admin.NodeGauges;
import coterie.http.admin.NodeRoutes;
import coterie.http.admin.QuorumRoutes;
import coterie.http.admin.ReportRoutes;
import coterie.http.admin.TokenRestoreRoute;
import coterie.http.admin.TokenRoutes;
import coterie.http.admin.UpgradeRoutes;
import coterie.http.edge.AdmissionControl;
import coterie.http.edge.HttpEdge;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.ReadinessGate;
import coterie.http.edge.Router;
import coterie.http.keys.BatchRoute;
import coterie.http.keys.ChangesRoute;
import coterie.http.keys.ExportRoute;
import coterie.http.keys.ImportRoute;
import coterie.http.keys.KeyOperations;
import coterie.http.keys.KeyRoutes;
import coterie.http.keys.ListRoute;
import coterie.http.keys.LockLoop;
import coterie.http.keys.LockRoutes;
import coterie.http.keys.OnceAccess;
import coterie.http.keys.PrefixDeleteRoute;
import coterie.http.keys.StrongKeyAdmission;
import coterie.http.keys.StrongKeyRoutes;
import coterie.http.keys.TransactionRoutes;
import coterie.http.keys.Watches;
import coterie.http.keys.body.ContentReader;
import coterie.http.keys.body.RenderedMapCache;
import coterie.http.protocol.ApiOperation;
import coterie.http.usage.RequestMeter;
import coterie.http.usage.UsageMeter;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Declares all routes, each with its endpoint and required permission. Routes are matched in order
 * of declaration, with key routes first.
 */
final class RouteTable {

    private final Vertx vertx;
    private final HttpApi.Dependencies dependencies;
    private final RequestMeter meter;
    private final UsageMeter usage;
    private final Router routes;
    private final AdmissionControl admission;
    private final ListRoute listRoute;
    private final KeyOperations operations;
    private final PrefixDeleteRoute prefixDeletes;
    private final MetadataProposer proposer;
    private final Watches watches;
    private final RoutingHeaders routing;

    RouteTable(Vertx vertx, HttpApi.Dependencies dependencies, HttpEdge edge) {
        this.vertx = vertx;
        this.dependencies = dependencies;
        this.routing = new RoutingHeaders(dependencies.cluster(), dependencies.clusterId());
        this.meter = edge.meter();
        this.usage = edge.usage();
        this.routes = edge.routes();
        this.admission = edge.admission();
        this.listRoute =
                new ListRoute(
                        dependencies.store(),
                        dependencies.cluster(),
                        admission,
                        dependencies.limits().listingKeys());
        this.operations = new KeyOperations(dependencies.store(), dependencies.cluster(), meter);
        this.prefixDeletes =
                new PrefixDeleteRoute(
                        operations,
                        dependencies.strong(),
                        listRoute,
                        admission,
                        dependencies.gate());
        this.watches =
                new Watches(
                        dependencies.feeds(),
                        dependencies.cluster(),
                        admission,
                        dependencies.gate());
        this.proposer = new MetadataProposer(dependencies.cluster(), dependencies.changes());
    }

    void register() {
        registerOrdinaryKeyRoutes();
        registerStrongKeyRoutes();
        registerLockRoutes();
        registerClusterRoutes();
        registerTokenRoutes();
        registerNodeRoutes();
        registerBackupRoutes();
    }

    private void registerOrdinaryKeyRoutes() {
        RenderedMapCache renderedMaps = new RenderedMapCache(dependencies.memory().renderedMaps());
        KeyRoutes keys =
                new KeyRoutes(
                        operations,
                        admission,
                        watches,
                        new ContentReader(dependencies.maxValueBytes()),
                        renderedMaps);
        routes.at(
                "/v1/kv/{bucket}/{key}",
                onGetOrHead(ApiOperation.GET, whenReady(keys::get)),
                on(PUT, ApiOperation.PUT, whenReady(keys::put)),
                on(POST, ApiOperation.UPDATE, whenReady(keys::post)),
                on(PATCH, ApiOperation.PUT, whenReady(keys::touch)),
                on(DELETE, ApiOperation.DELETE, whenReady(keys::delete)));
        // Generated clients need a separate operation for a JSON body, and so a separate path.
        routes.at("/v1/kv-json/{bucket}/{key}", on(PUT, ApiOperation.PUT, whenReady(keys::put)));
        routes.at(
                "/v1/kv-restore/{bucket}/{key}",
                on(
                        PUT,
                        ApiOperation.RESTORE,
                        whenReady(keys::restore).withOptionsOf(ApiOperation.DELETE)));
        ImportRoute imports = new ImportRoute(operations, admission, dependencies.maxValueBytes());
        routes.at(
                "/v1/kv-import/{bucket}/{key}",
                on(
                        PUT,
                        ApiOperation.PUT,
                        whenReady(imports::put).withOptionsOf(ApiOperation.DELETE)));
        routes.at("/v1/siblings/{bucket}/{key}", on(GET, ApiOperation.GET, whenReady(keys::get)));
        routes.at(
                "/v1/kv/{bucket}",
                onGetOrHead(LIST, whenReady(listRoute::list)),
                on(DELETE, ApiOperation.PREFIX_DELETE, whenReady(prefixDeletes::deleteOrdinary)));
        ExportRoute exports =
                new ExportRoute(operations, listRoute, admission, dependencies.gate());
        routes.at("/v1/kv-export/{bucket}", on(GET, LIST, whenReady(exports::get)));
        BatchRoute batches =
                new BatchRoute(
                        operations,
                        admission,
                        dependencies.gate(),
                        renderedMaps,
                        dependencies.maxValueBytes());
        routes.at(
                "/v1/batch",
                on(POST, ApiOperation.BATCH, whenReady(withoutQueryParameters(batches::post))));
        ChangesRoute changes = new ChangesRoute(watches, dependencies.meters());
        routes.at("/v1/changes/{bucket}", on(GET, ApiOperation.CHANGES, whenReady(changes::get)));
    }

    private void registerStrongKeyRoutes() {
        int maxValueBytes = Math.min(dependencies.maxValueBytes(), StrongRequest.MAX_VALUE_BYTES);
        StrongKeyAdmission strongAdmission =
                new StrongKeyAdmission(admission, new FencingTokenValidator(dependencies.strong()));
        OnceAccess once = new OnceAccess(dependencies.strong(), dependencies.cluster());
        Function<ContentReader, StrongKeyRoutes> withReader =
                reader ->
                        new StrongKeyRoutes(
                                dependencies.strong(),
                                dependencies.cluster(),
                                listRoute,
                                meter,
                                strongAdmission,
                                once,
                                watches,
                                reader);
        StrongKeyRoutes strong = withReader.apply(new ContentReader(maxValueBytes));
        StrongKeyRoutes restores = withReader.apply(ContentReader.forStrongRestore(maxValueBytes));
        routes.at(
                "/v1/strong/{bucket}/{key}",
                onGetOrHead(STRONG_GET, whenReady(strong::get)),
                on(PUT, STRONG_PUT, whenReady(strong::put)),
                on(POST, STRONG_PUT, whenReady(strong::increment)),
                on(PATCH, STRONG_PUT, whenReady(strong::touch)),
                on(DELETE, STRONG_DELETE, whenReady(strong::delete)));
        routes.at("/v1/strong-json/{bucket}/{key}", on(PUT, STRONG_PUT, whenReady(strong::put)));
        routes.at(
                "/v1/strong-restore/{bucket}/{key}",
                on(PUT, ApiOperation.RESTORE, whenReady(restores::put).withOptionsOf(STRONG_PUT)));
        routes.at(
                "/v1/strong/{bucket}",
                onGetOrHead(LIST, whenReady(strong::list)),
                on(DELETE, ApiOperation.PREFIX_DELETE, whenReady(prefixDeletes::deleteStrong)));

        TransactionRoutes transactions =
                new TransactionRoutes(
                        dependencies.cluster(), meter, strongAdmission, once, maxValueBytes);
        routes.at("/v1/transactions/{id}", on(PUT, TRANSACTION, whenReady(transactions::transact)));
        routes.at("/v1/snapshot", on(POST, SNAPSHOT, whenReady(transactions::snapshot)));
    }

    private void registerLockRoutes() {
        LockRoutes locks =
                new LockRoutes(
                        new LockLoop(
                                vertx, dependencies.strong(), dependencies.cluster()::metadata),
                        meter,
                        admission,
                        dependencies.gate());
        routes.at(
                "/v1/locks/{name}",
                on(GET, LOCK_GET, whenReady(locks::show)),
                on(POST, LOCK, whenReady(locks::acquire)),
                on(PUT, LOCK, whenReady(locks::renew)),
                on(DELETE, LOCK, whenReady(locks::release)));
        FencingFloorRoutes floor = new FencingFloorRoutes(dependencies.cluster(), proposer);
        routes.at(
                "/v1/cluster/fencing-floor",
                on(GET, STATUS, withoutQueryParameters(floor::get)),
                on(POST, ADMIN, whenReady(withoutQueryParameters(floor::raise))));
    }

    private void registerClusterRoutes() {
        BucketRoutes buckets = new BucketRoutes(dependencies.cluster(), proposer);
        routes.at(
                "/v1/buckets/{bucket}",
                onGetOrHead(BUCKET_GET, routing.inSameCluster(buckets::get)),
                on(PUT, BUCKET_PUT, whenReady(buckets::put)),
                on(PATCH, BUCKET_PUT, whenReady(buckets::patch)),
                on(DELETE, ApiOperation.BUCKET_DELETE, whenReady(buckets::delete)));

        ChangeProgress progress = new ChangeProgress(dependencies.cluster(), System::nanoTime);
        progress.registerMetrics(dependencies.meters());
        ClusterRoutes cluster =
                new ClusterRoutes(
                        dependencies.cluster(),
                        dependencies.changes(),
                        dependencies.clusterId(),
                        dependencies.addresses(),
                        progress);
        routes.at(
                "/v1/cluster",
                onGetOrHead(
                        STATUS, routing.inSameCluster(withoutQueryParameters(cluster::status))));
        routes.at("/v1/cluster/ring", onGetOrHead(STATUS, routing.inSameCluster(cluster::ring)));
        routes.at("/v1/cluster/preference-list", onGetOrHead(STATUS, cluster::preferenceList));

        MemberRoutes members =
                new MemberRoutes(dependencies.cluster(), proposer, dependencies.repair());
        routes.at("/v1/cluster/members/{id}", on(PATCH, ADMIN, forMembership(members::patch)));
        routes.at("/v1/cluster/members/{id}/leave", on(POST, ADMIN, forMembership(members::leave)));
        routes.at(
                "/v1/cluster/members/{id}/remove", on(POST, ADMIN, forMembership(members::remove)));
        routes.at(
                "/v1/cluster/members/{id}/replace",
                on(POST, ADMIN, forMembership(members::replace)));
        routes.at("/v1/cluster/members/{id}/trust", on(POST, ADMIN, members::trustCopiedDirectory));
        routes.at("/v1/cluster/cancel", on(POST, ADMIN, forMembership(members::cancel)));
        routes.at("/v1/cluster/continue", on(POST, ADMIN, forMembership(members::continueWithout)));
        routes.at("/v1/cluster/accept-loss", on(POST, ADMIN, forMembership(members::acceptLoss)));
        UpgradeRoutes upgrade =
                new UpgradeRoutes(
                        dependencies.cluster(),
                        dependencies.changes(),
                        proposer,
                        dependencies.gate());
        routes.at(
                "/v1/cluster/upgrade",
                on(GET, STATUS, withoutQueryParameters(upgrade::get)),
                on(POST, ADMIN, routing.inSameCluster(withoutQueryParameters(upgrade::makeFinal))));
    }

    private void registerTokenRoutes() {
        TokenRoutes tokens =
                new TokenRoutes(dependencies.cluster(), proposer, dependencies.access());
        routes.at("/v1/caller", on(GET, STATUS, withoutQueryParameters(TokenRoutes::caller)));
        routes.at(
                "/v1/caller/access-key",
                on(GET, STATUS, withoutQueryParameters(tokens::accessKey)));
        TokenRestoreRoute restore =
                new TokenRestoreRoute(dependencies.cluster(), proposer, dependencies.access());
        routes.at(
                "/v1/tokens",
                on(GET, ADMIN, withoutQueryParameters(tokens::list)),
                on(POST, ADMIN, whenReady(withoutQueryParameters(restore::post))));
        routes.at(
                "/v1/tokens/{id}",
                on(PUT, ADMIN, whenReady(tokens::create)),
                on(DELETE, ADMIN, whenReady(tokens::revoke)));
        routes.at("/v1/tokens/{id}/rotate", on(POST, ADMIN, whenReady(tokens::rotate)));
        routes.at("/v1/tokens/{id}/previous", on(DELETE, ADMIN, whenReady(tokens::revokePrevious)));
    }

    private void registerNodeRoutes() {
        NodeGauges gauges =
                new NodeGauges(
                        dependencies.cluster(),
                        dependencies.changes(),
                        dependencies.status(),
                        dependencies.strong(),
                        dependencies.gate(),
                        dependencies.registry());
        NodeRoutes node =
                new NodeRoutes(
                        dependencies.cluster(),
                        dependencies.status(),
                        dependencies.repair(),
                        dependencies.strong(),
                        dependencies.backups(),
                        dependencies.gate(),
                        meter,
                        gauges);
        routes.at(
                "/v1/anti-entropy",
                onGetOrHead(STATUS, withoutQueryParameters(node::antiEntropy)),
                on(POST, ADMIN, withoutQueryParameters(node::startRound)));
        routes.at("/v1/hints", onGetOrHead(STATUS, withoutQueryParameters(node::hints)));
        routes.at("/v1/node", onGetOrHead(STATUS, withoutQueryParameters(node::node)));
        routes.at(
                "/v1/node/compaction",
                onGetOrHead(STATUS, withoutQueryParameters(node::compaction)),
                on(POST, ADMIN, whenReady(withoutQueryParameters(node::startCompaction))));
        routes.at(
                "/v1/node/scrub",
                onGetOrHead(STATUS, withoutQueryParameters(node::scrub)),
                on(POST, ADMIN, whenReady(withoutQueryParameters(node::startScrub))));
        routes.at("/metrics", onGetOrHead(STATUS, withoutQueryParameters(node::metrics)));
        routes.at("/health/live", onGetOrHead(OTHER, withoutQueryParameters(node::live)));
        Router.Endpoint ready =
                (exchange, target) -> node.ready(exchange, target, routing::describeNode);
        routes.at("/health/ready", onGetOrHead(OTHER, routing.inSameCluster(ready)));

        byte[] openApi = openApi();
        routes.at(
                "/openapi.json",
                onGetOrHead(
                        OTHER,
                        withoutQueryParameters(
                                exchange -> exchange.end(200, HttpExchange.JSON_TYPE, openApi))));
        registerConsoleRoutes();
    }

    private void registerBackupRoutes() {
        BackupRoutes backups = new BackupRoutes(dependencies.backups(), dependencies.meters());
        routes.at(
                "/v1/node/backup",
                on(GET, BACKUP, whenReady(withoutQueryParameters(backups::backup))));
        routes.at(
                "/v1/node/backup/completed",
                on(POST, BACKUP, whenReady(withoutQueryParameters(backups::complete))));
        routes.at(
                "/v1/node/backups/{id}",
                on(GET, BACKUP, whenReady(backups::download)),
                on(DELETE, BACKUP, backups::cancel));
        routes.at("/v1/node/backups/{id}/prepare", on(POST, BACKUP, whenReady(backups::prepare)));
        routes.at("/v1/node/backups/{id}/pause", on(POST, BACKUP, whenReady(backups::pause)));
        routes.at("/v1/node/backups/{id}/resume", on(POST, BACKUP, backups::resume));
        routes.at("/v1/node/backups/{id}/failure", on(GET, BACKUP, backups::failure));
        routes.at(
                "/v1/node/buckets",
                on(GET, ADMIN, whenReady(withoutQueryParameters(backups::buckets))));
        routes.at(
                "/v1/node/horizon",
                on(GET, STATUS, whenReady(withoutQueryParameters(backups::restoreConstraints))));
    }

    private void registerConsoleRoutes() {
        MemberReports members = new MemberReports(dependencies.reports(), dependencies.cluster());
        new LocalReports(
                        vertx,
                        dependencies.cluster(),
                        dependencies.changes(),
                        dependencies.status(),
                        dependencies.repair(),
                        dependencies.strong(),
                        dependencies.backups(),
                        dependencies.samples(),
                        dependencies.gate(),
                        meter,
                        usage,
                        admission)
                .registerWith(members);
        ReportRoutes reports =
                new ReportRoutes(
                        dependencies.cluster(),
                        members,
                        vertx.createSharedWorkerExecutor("reports", 1));
        Consumer<HttpExchange> safety =
                exchange -> {
                    // Members that wait for a migration send no reports, so the verdict would call
                    // them down.
                    if (dependencies.cluster().metadata().needsMigration()) {
                        dependencies.gate().requireOpen(exchange);
                    }
                    reports.safety(exchange);
                };
        routes.at("/v1/cluster/safety", on(GET, STATUS, withoutQueryParameters(safety)));
        routes.at("/v1/cluster/load", on(GET, STATUS, withoutQueryParameters(reports::load)));
        routes.at("/v1/cluster/usage", on(GET, STATUS, withoutQueryParameters(reports::usage)));
        routes.at("/v1/cluster/storage", on(GET, STATUS, withoutQueryParameters(reports::storage)));
        routes.at("/v1/buckets", on(GET, STATUS, withoutQueryParameters(reports::buckets)));
        QuorumRoutes quorums =
                new QuorumRoutes(dependencies.cluster(), dependencies.changes(), reports);
        routes.at(
                "/v1/cluster/staleness",
                on(GET, STATUS, withoutQueryParameters(quorums::staleness)));
        routes.at("/v1/cluster/availability", on(GET, STATUS, quorums::availability));
        routes.at("/v1/advice", on(GET, STATUS, quorums::advice));
        routes.at("/", onGetOrHead(OTHER, ConsoleRoutes::file));
        routes.at("/console/{id}", onGetOrHead(OTHER, ConsoleRoutes::file));
    }

    /** Like {@link #whenReady}, but also while a migration waits for members or a ring change. */
    private Router.Endpoint forMembership(Router.Endpoint endpoint) {
        return routing.inSameCluster((exchange, target) -> {
            dependencies.gate().requireOpenForMembership(exchange);
            endpoint.serve(exchange, target);
        });
    }

    private Router.Endpoint whenReady(Router.Endpoint endpoint) {
        ReadinessGate gate = dependencies.gate();
        return routing.inSameCluster((exchange, target) -> {
            gate.requireOpen(exchange);
            endpoint.serve(exchange, target);
        });
    }

    /** Wraps an endpoint that accepts no query parameters. */
    private static Router.Endpoint withoutQueryParameters(Consumer<HttpExchange> endpoint) {
        return (exchange, target) -> {
            target.parseAllowedParameters(Set.of());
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
