package coterie.http.keys;

import coterie.cluster.api.Failure;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.membership.ClusterView;
import coterie.console.UsageReport.Kind;
import coterie.console.UsageReport.Space;
import coterie.http.edge.AdmissionControl;
import coterie.http.edge.BodyReader;
import coterie.http.edge.Expiry;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.Offload;
import coterie.http.keys.body.ContentReader;
import coterie.http.keys.body.ContextTokens;
import coterie.http.keys.body.MapUpdateBody;
import coterie.http.keys.body.RenderedMapCache;
import coterie.http.keys.body.RestoreBody;
import coterie.http.protocol.KeyPath;
import coterie.http.protocol.Problem;
import coterie.http.protocol.QueryParameters;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.protocol.RequestTarget;
import coterie.http.usage.Use;
import coterie.node.admission.Work;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import io.vertx.core.http.HttpHeaders;
import java.util.Objects;
import java.util.Set;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Handles {@code /v1/kv/{bucket}/{key}}: reads, writes and deletes of ordinary keys. */
public final class KeyRoutes {

    private static final Set<String> READ_PARAMETERS = Set.of("replica", Watches.WAIT);

    private static final CharSequence PREFER = HttpHeaders.createOptimized("Prefer");

    /** The preference of RFC 7240, in a list of any others. */
    private static final Pattern REPRESENTATION =
            Pattern.compile("(?i)(^|,)\\s*return\\s*=\\s*(\"?)representation\\2\\s*($|[,;])");

    private final KeyOperations keyOperations;
    private final ClusterView cluster;
    private final AdmissionControl admission;
    private final Watches watches;
    private final WatchReads<ReadOutcome> watchReads = new WatchReads<>();
    private final ContentReader contentReader;
    private final RenderedMapCache renderedMaps;

    public KeyRoutes(
            KeyOperations keyOperations,
            AdmissionControl admission,
            Watches watches,
            ContentReader contentReader,
            RenderedMapCache renderedMaps) {
        this.watches = watches;
        this.keyOperations = keyOperations;
        this.cluster = keyOperations.cluster();
        this.admission = admission;
        this.contentReader = contentReader;
        this.renderedMaps = renderedMaps;
    }

    public void get(HttpExchange exchange, RequestTarget target) {
        Key key = KeyPath.key(target.path());
        RequestHeaders options =
                keyOperations.parseOptions(exchange, key.bucket(), RequestKind.READ);
        ContextTokens.ClientContext context = decodeContext(key, options);
        QueryParameters parameters = target.parseAllowedParameters(READ_PARAMETERS);
        String replica = parameters.text("replica");
        long waitNanos = Watches.waitNanos(parameters);
        if (waitNanos > 0 && replica != null) {
            throw RequestRejectedException.badRequest("wait cannot be combined with replica");
        }
        exchange.telemetry()
                .setUse(
                        replica == null
                                ? keyOperations.use(
                                        key, waitNanos > 0 ? Kind.WAIT : Kind.READ, options)
                                : Use.of(Space.ORDINARY, key, Kind.READ, 0));
        if (waitNanos > 0) {
            watch(exchange, key, context, options, waitNanos);
            return;
        }
        if (replica != null) {
            if (options.isSession()) {
                throw RequestHeaders.sessionNotSupported("?replica=");
            }
            RequestHeaders.rejectQuorumHeaders(
                    exchange.headers(), "?replica=, which reads one copy");
            if (context != null) {
                throw RequestRejectedException.badRequest(
                        RequestHeaders.CONTEXT + " cannot be combined with replica");
            }
            keyOperations
                    .store()
                    .readReplica(
                            key,
                            member(replica),
                            options.timeoutNanos(),
                            outcome -> respondOnLoop(exchange, key, options, outcome));
            return;
        }
        admission.admit(
                exchange,
                options.timeoutNanos(),
                null,
                timeoutNanos ->
                        keyOperations.get(
                                key,
                                context,
                                options,
                                timeoutNanos,
                                exchange.telemetry()
                                        .startTrace(key, options.n(), options.kind(), false),
                                outcome -> respondOnLoop(exchange, key, options, outcome)));
    }

    private void watch(
            HttpExchange exchange,
            Key key,
            ContextTokens.@Nullable ClientContext context,
            RequestHeaders options,
            long waitNanos) {
        watches.watch(
                exchange,
                watchReads,
                new WatchReads.Query(key, options, options.timeoutNanos()),
                waitNanos,
                (timeoutNanos, listener) ->
                        keyOperations.get(key, context, options, timeoutNanos, null, listener),
                outcome -> prepare(exchange, key, options, outcome));
    }

    private void respondOnLoop(
            HttpExchange exchange, Key key, RequestHeaders options, ReadOutcome outcome) {
        long bytes = outcome instanceof ReadOutcome.Read read ? read.siblings().heapBytes() : 0;
        exchange.runOnEventLoop(bytes, () -> respond(exchange, key, options, outcome));
    }

    private NodeId member(String name) {
        for (Member member : cluster.ring().members()) {
            if (member.id().value().equals(name)) {
                return member.id();
            }
        }
        throw new RequestRejectedException(
                Problem.notFound("there is no member '" + name + "' in this cluster"));
    }

    private void respond(
            HttpExchange exchange, Key key, RequestHeaders options, ReadOutcome outcome) {
        if (exchange.isDone()) {
            exchange.abandon();
            return;
        }
        if (!(outcome instanceof ReadOutcome.Read read)) {
            prepare(exchange, key, options, outcome).send().run();
            return;
        }
        exchange.telemetry().setSiblingCount(KeyResult.countSiblings(read.siblings()));
        exchange.telemetry()
                .addWork(
                        read.siblings().values().size()
                                + Work.ofBytes(read.siblings().heapBytes()));
        Siblings rendered = renderedMaps.find(key, read.siblings());
        Siblings source = rendered != null ? rendered : read.siblings();
        Supplier<Runnable> work =
                () ->
                        rendered != null
                                ? prepare(exchange, key, read, rendered).send()
                                : prepare(exchange, key, options, read).send();
        if (source.heapBytes() >= Offload.MIN_BYTES
                && !ReadResponseWriter.isVerbatim(exchange, source)) {
            Offload.render(exchange, read.siblings().heapBytes(), work, Runnable::run);
        } else {
            work.get().run();
        }
    }

    private PreparedResponse prepare(
            HttpExchange exchange, Key key, ReadOutcome.Read read, Siblings clientView) {
        return ReadResponseWriter.prepare(
                exchange, key, read, clientView, cluster.metadata().strong().isInUse());
    }

    private PreparedResponse prepare(
            HttpExchange exchange, Key key, RequestHeaders options, ReadOutcome outcome) {
        return switch (outcome) {
            case ReadOutcome.Read read ->
                    prepare(exchange, key, read, renderedMaps.clientView(key, read.siblings()));
            case Failure failure ->
                    new PreparedResponse(
                            false,
                            () ->
                                    exchange.sendProblem(
                                            keyOperations.problem(key, options, failure, false)));
        };
    }

    public void put(HttpExchange exchange, RequestTarget target) {
        Key key = KeyPath.key(target.path());
        target.parseAllowedParameters(Set.of());
        RequestHeaders options = parseWriteOptions(keyOperations, exchange, key);
        ContextTokens.ClientContext context = decodeContext(key, options);
        Expiry expiry = Expiry.of(exchange.headers());
        contentReader.read(
                exchange,
                (content, body) ->
                        write(
                                exchange,
                                key,
                                new KeyWrite.Store(
                                        content.expiringAt(expiry.resolve(cluster, key.bucket()))),
                                context,
                                options.keepingExpiry(expiry.keeps(cluster)),
                                body));
    }

    /** Updates a map. */
    public void post(HttpExchange exchange, RequestTarget target) {
        Key key = KeyPath.key(target.path());
        boolean isForced = target.parseAllowedParameters(Set.of("force")).flag("force");
        RequestHeaders options = parseWriteOptions(keyOperations, exchange, key);
        ContextTokens.ClientContext context = decodeContext(key, options);
        String requestId = StrongKeyHeaders.requestId(exchange.headers());
        Expiry expiry = Expiry.of(exchange.headers());
        RequestHeaders readOptions =
                prefersRepresentation(exchange)
                        ? keyOperations.parseOptions(exchange, key.bucket(), RequestKind.READ)
                        : null;
        Offload.readAndParse(
                exchange,
                MapUpdateBody.maxBytes(contentReader.maxValueBytes()),
                json ->
                        keyOperations.parseMapUpdate(
                                key,
                                json,
                                requestId,
                                contentReader.maxValueBytes(),
                                expiry,
                                isForced),
                (update, body) ->
                        write(
                                exchange,
                                key,
                                update,
                                context,
                                options,
                                body,
                                (outcome, remainingNanos) -> {
                                    if (readOptions != null
                                            && outcome instanceof WriteOutcome.Written written) {
                                        readUpdatedMap(
                                                exchange,
                                                key,
                                                written,
                                                readOptions,
                                                remainingNanos);
                                    } else {
                                        respond(exchange, key, update, options, outcome);
                                    }
                                }));
    }

    private static boolean prefersRepresentation(HttpExchange exchange) {
        String preferences = HeaderValues.joinedValues(exchange, PREFER);
        return preferences != null && REPRESENTATION.matcher(preferences).find();
    }

    /** With the update's context, the read includes the update even if R + W is at most N. */
    private void readUpdatedMap(
            HttpExchange exchange,
            Key key,
            WriteOutcome.Written written,
            RequestHeaders options,
            long timeoutNanos) {
        exchange.onWriteStored();
        // A removal that has read too few replicas stays partial, however complete this read is.
        KeyResult.written(key, null)
                .withPartialRead(written.partialRead(), false)
                .headers()
                .forEach(header -> exchange.header(header.getKey(), header.getValue()));
        keyOperations.get(
                key,
                new ContextTokens.ClientContext(written.context(), null, written.observed()),
                options,
                timeoutNanos,
                null,
                outcome -> respondOnLoop(exchange, key, options, outcome));
    }

    /** Replaces all values of a key, whatever the limits on siblings and maps. */
    public void restore(HttpExchange exchange, RequestTarget target) {
        Key key = KeyPath.key(target.path());
        target.parseAllowedParameters(Set.of());
        RequestHeaders options = parseWriteOptions(keyOperations, exchange, key);
        ContextTokens.ClientContext context = decodeContext(key, options);
        int maxValueBytes = contentReader.maxValueBytes();
        Offload.readAndParse(
                exchange,
                RestoreBody.maxBodyBytes(maxValueBytes),
                json ->
                        RestoreBody.parse(
                                json,
                                maxValueBytes,
                                expiry ->
                                        expiry.equals(Expiry.BUCKET_DEFAULT)
                                                ? Value.NEVER
                                                : expiry.resolve(cluster, key.bucket())),
                (restore, body) -> write(exchange, key, restore, context, options, body));
    }

    /** Changes a value's expiry. */
    public void touch(HttpExchange exchange, RequestTarget target) {
        Key key = KeyPath.key(target.path());
        target.parseAllowedParameters(Set.of());
        // Unlike other writes, a touch rejects an invalid R.
        var _ = keyOperations.parseOptions(exchange, key.bucket(), RequestKind.READ);
        RequestHeaders options = parseWriteOptions(keyOperations, exchange, key);
        ContextTokens.ClientContext context = decodeContext(key, options);
        KeyWrite touch =
                new KeyWrite.Touch(
                        Expiry.ofTouch(exchange.headers()).resolve(cluster, key.bucket()));
        Expiry.requireEmptyBodyThenRun(
                exchange, () -> write(exchange, key, touch, context, options, null));
    }

    public void delete(HttpExchange exchange, RequestTarget target) {
        Key key = KeyPath.key(target.path());
        target.parseAllowedParameters(Set.of());
        RequestHeaders options = parseWriteOptions(keyOperations, exchange, key);
        write(exchange, key, KeyWrite.Store.DELETE, decodeContext(key, options), options, null);
    }

    private void write(
            HttpExchange exchange,
            Key key,
            KeyWrite action,
            ContextTokens.@Nullable ClientContext context,
            RequestHeaders options,
            @Nullable BodyReader body) {
        write(
                exchange,
                key,
                action,
                context,
                options,
                body,
                (outcome, _) -> respond(exchange, key, action, options, outcome));
    }

    /**
     * @param next receives the outcome and the remaining time, on the event loop
     */
    private void write(
            HttpExchange exchange,
            Key key,
            KeyWrite action,
            ContextTokens.@Nullable ClientContext context,
            RequestHeaders options,
            @Nullable BodyReader body,
            ObjLongConsumer<WriteOutcome> next) {
        long deadline = System.nanoTime() + options.timeoutNanos();
        exchange.telemetry().setUse(keyOperations.use(key, action, options));
        admission.admit(
                exchange,
                options.timeoutNanos(),
                body,
                timeoutNanos ->
                        keyOperations.put(
                                key,
                                action,
                                context,
                                options,
                                timeoutNanos,
                                exchange.telemetry()
                                        .startTrace(key, options.n(), options.kind(), false),
                                outcome -> {
                                    BodyReader.releaseIfAny(body);
                                    exchange.runOnEventLoop(() ->
                                            next.accept(
                                                    outcome,
                                                    Math.max(1, deadline - System.nanoTime())));
                                }));
    }

    private void respond(
            HttpExchange exchange,
            Key key,
            KeyWrite action,
            RequestHeaders options,
            WriteOutcome outcome) {
        if (exchange.isDone()) {
            exchange.abandon();
            return;
        }
        KeyResult result = keyOperations.result(key, action, options, outcome);
        if (outcome instanceof WriteOutcome.Written written) {
            result.headers().forEach(header -> exchange.header(header.getKey(), header.getValue()));
            ReadResponseWriter.addReceiptHeaders(exchange, written.receipt());
            exchange.telemetry().setSiblingCount(written.siblingCount());
            exchange.telemetry().addWork(written.siblingCount());
            exchange.end(204);
        } else if (outcome instanceof WriteOutcome.NotTouched(ReadOutcome.Read read)
                && read.siblings().isAbsent()) {
            respond(exchange, key, options, read);
        } else {
            exchange.sendProblem(Objects.requireNonNull(result.problem()));
        }
    }

    static ContextTokens.@Nullable ClientContext decodeContext(Key key, RequestHeaders options) {
        return ContextTokens.decodeOptional(key, options.context(), RequestHeaders.CONTEXT);
    }

    static RequestHeaders parseWriteOptions(
            KeyOperations keyOperations, HttpExchange exchange, Key key) {
        RequestHeaders options =
                keyOperations.parseOptions(exchange, key.bucket(), RequestKind.WRITE);
        boolean hasIfMatch = exchange.headers().contains(HttpHeaders.IF_MATCH);
        if (hasIfMatch || exchange.headers().contains(HttpHeaders.IF_NONE_MATCH)) {
            String name = hasIfMatch ? "If-Match" : "If-None-Match";
            throw RequestRejectedException.badRequest(
                    name
                            + " is '"
                            + exchange.headers().get(name)
                            + "', but only strong keys, under /v1/strong, support conditional writes");
        }
        return options;
    }
}
