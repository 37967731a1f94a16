package coterie.http.edge;

import coterie.cluster.api.RequestTrace;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.Credential;
import coterie.cluster.status.Health;
import coterie.console.UsageReport.Kind;
import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.Json;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestExplanation;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.usage.RejectedUse;
import coterie.http.usage.RequestMeter;
import coterie.http.usage.UsageMeter;
import coterie.http.usage.Use;
import coterie.node.admission.Lane;
import coterie.node.admission.Work;
import coterie.ring.Key;
import coterie.telemetry.Logging;
import coterie.telemetry.Spans;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * Records the telemetry of one request: metrics, log entries, traces, and an explanation if the
 * client requests one.
 */
public final class RequestTelemetry {

    private static final Logger LOG = LoggerFactory.getLogger(RequestTelemetry.class);
    private static final Logger AUDIT = LoggerFactory.getLogger(Logging.AUDIT);

    /** How long a blocked log may delay an administrative change. */
    private static final Duration AUDIT_TIMEOUT = Duration.ofSeconds(1);

    private static final CharSequence REQUEST_ID_HEADER =
            HttpHeaders.createOptimized("X-Request-Id");
    static final CharSequence EXPLAIN = HttpHeaders.createOptimized("Coterie-Explain");
    private static final Pattern LOGGABLE_ID = Pattern.compile("[!-~]{1,128}");

    /** The telemetry sinks that all requests share. */
    record Sinks(
            RequestMeter meter,
            UsageMeter usage,
            ClusterView cluster,
            ClusterHeader clusterHeader,
            @Nullable Spans spans) {}

    private final Sinks sinks;
    private final HttpServerRequest request;
    private final ClientQuotas.Sender sender;
    private ApiOperation operation;
    private final long startedNanos = System.nanoTime();
    private final Spans.@Nullable ActiveSpan span;
    private @Nullable Credential caller;
    private boolean hasLostAccess;
    private @Nullable String id;
    private volatile @Nullable String auditedAction;
    private @Nullable RequestTrace trace;
    private @Nullable RequestExplanation explanation;
    private List<Use> uses = List.of();
    private @Nullable String namedBucket;
    private long responseBytes;
    private long addedWork;
    private int siblingCount;
    private boolean isThrottled;

    RequestTelemetry(
            Sinks sinks,
            HttpServerRequest request,
            ClientQuotas.Sender sender,
            ApiOperation operation) {
        this.sinks = sinks;
        this.request = request;
        this.sender = sender;
        this.operation = operation;
        Spans spans = sinks.spans();
        this.span =
                spans == null || operation == ApiOperation.OTHER
                        ? null
                        : spans.begin(operation.label(), request::getHeader);
        sinks.meter().recordStart();
    }

    public ApiOperation operation() {
        return operation;
    }

    /** Counts the request as a watch from now on. */
    public void markAsWatch() {
        operation = ApiOperation.WATCH;
    }

    public boolean isWatch() {
        return operation == ApiOperation.WATCH;
    }

    public void setCaller(Credential credential) {
        caller = credential;
    }

    /** Says what the request asks for. Call it before admission, so that a shed request counts. */
    public void setUse(@Nullable Use use) {
        uses = use == null ? List.of() : List.of(use);
    }

    /** For a request with several keys, each of which counts as an operation. */
    public void setUses(List<Use> all) {
        uses = all;
    }

    /** Lets the request wait in the queue of the first bucket or table that its body names. */
    public void setBucketOf(byte[] unparsedJson) {
        namedBucket = FirstBucket.of(unparsedJson);
    }

    public void setSiblingCount(int count) {
        siblingCount = count;
    }

    /** Counts {@link Work} that the sizes of the request and its response do not show. */
    public void addWork(long work) {
        addedWork += work;
    }

    /** The {@link Work} that the request is known to have caused so far. */
    long work() {
        long bytes = responseBytes;
        for (int i = 0; i < uses.size(); i++) {
            bytes += uses.get(i).writtenBytes();
        }
        return (long) Work.REQUEST * Math.max(1, uses.size()) + Work.ofBytes(bytes) + addedWork;
    }

    /** Like {@link #work}, for a request that may take another turn. */
    long takeWork() {
        long work = work();
        addedWork = 0;
        return work;
    }

    /** Whose share of the node the request uses. */
    String callerOrAddress() {
        return caller == null || caller.name().equals(Credential.ANONYMOUS)
                ? sender.address()
                : caller.name();
    }

    /** The first bucket that the request uses, or an empty name. */
    String bucket() {
        return namedBucket != null ? namedBucket : uses.isEmpty() ? "" : uses.getFirst().bucket();
    }

    Lane lane() {
        return switch (uses.isEmpty() ? Kind.READ : uses.getFirst().kind()) {
            case READ -> Lane.READ;
            case WRITE -> Lane.WRITE;
            case SCAN -> Lane.SCAN;
            case WAIT -> Lane.WAIT;
        };
    }

    /** For an API that reports overload without the status 429. */
    public void markThrottled() {
        isThrottled = true;
        sinks.meter().recordThrottled();
    }

    void setResponseBytes(long bytes) {
        responseBytes = bytes;
    }

    /** Counts one operation: the whole request, or a part of it. */
    void recordUse(Use use, int status, long nanos, long readBytes, int siblings) {
        if (isOverloaded(status) || (caller != null && UsageMeter.isCounted(status))) {
            boolean hasFailed = isThrottled || use.hasFailed() || UsageMeter.isFailure(status);
            sinks.usage()
                    .record(
                            use,
                            caller == null ? "" : caller.name(),
                            new UsageMeter.Outcome(hasFailed, nanos, readBytes, siblings));
        }
    }

    private boolean isOverloaded(int status) {
        return isThrottled || status == ProblemCode.OVERLOADED.status();
    }

    /** Audits a request whose path does not show what it changes. Callable on any thread. */
    public void auditAs(String action, String subject) {
        auditedAction = action + " " + subject.replaceAll("[^!-~]", "?");
    }

    /**
     * Records that the caller lost access during the request. The request may already have changed
     * something, so it is audited despite its 401.
     */
    void markAccessLost() {
        hasLostAccess = true;
    }

    public long elapsedNanos() {
        return System.nanoTime() - startedNanos;
    }

    public Credential caller() {
        return Objects.requireNonNull(caller);
    }

    /**
     * Creates a trace of the request's steps on the replicas. Returns null if neither an
     * explanation nor a span needs one.
     *
     * @param n the N of the request, or null for the key's default
     * @param kind the request's kind of quorum, or null for the bucket's
     */
    public @Nullable RequestTrace startTrace(
            Key key, @Nullable Integer n, Quorum.@Nullable Kind kind, boolean isStrong) {
        String explain = request.getHeader(EXPLAIN);
        if ("true".equalsIgnoreCase(explain)) {
            explanation = new RequestExplanation(key, n, kind, isStrong);
        } else if (explain != null && !explain.equalsIgnoreCase("false")) {
            throw RequestRejectedException.badRequest(
                    EXPLAIN + " is '" + explain + "', but must be true or false");
        }
        if (span != null) {
            span.startStepTiming(key.bucket());
        }
        trace = span == null && explanation == null ? null : new RequestTrace();
        return trace;
    }

    private List<RequestTrace.Step> steps() {
        return trace == null ? List.of() : trace.steps();
    }

    /**
     * Adds the diagnostic headers: the node's health, the requested explanation, and the request id
     * if the client sent one or it appears in a log or trace.
     */
    void addResponseHeaders(int status, MultiMap headers) {
        sinks.clusterHeader().addTo(headers);
        Health health = sinks.cluster().healthOf(sinks.cluster().self());
        if (health != Health.HEALTHY) {
            headers.set("Coterie-Health", Json.enumLabel(health));
        }
        if (explanation != null) {
            headers.set("Coterie-Explanation", explanation.toJson(sinks.cluster(), steps()));
        }
        if (id != null
                || span != null
                || isAudited(status)
                || LOG.isDebugEnabled()
                || request.headers().contains(REQUEST_ID_HEADER)) {
            headers.set(REQUEST_ID_HEADER, id());
        }
    }

    /** The request id. It is generated lazily, because most requests are not logged. */
    public String id() {
        if (id == null) {
            String clientId = request.getHeader(REQUEST_ID_HEADER);
            if (clientId != null && LOGGABLE_ID.matcher(clientId).matches()) {
                id = clientId;
            } else {
                id =
                        span != null
                                ? span.traceId()
                                : HexFormat.of()
                                        .toHexDigits(ThreadLocalRandom.current().nextLong());
            }
        }
        return id;
    }

    /**
     * Audits a command before it is proposed, because the node may crash before it knows the
     * outcome.
     */
    public void auditProposal(Command command, Runnable onLogged) {
        log(() -> AUDIT.info("proposes {}", command));
        var _ = Logging.whenFlushed(AUDIT_TIMEOUT).thenRun(onLogged);
    }

    /** Audits a destructive request before it has any effect, in case the node crashes. */
    public void auditStart(Runnable onLogged) {
        log(() -> AUDIT.info("begins {}", action()));
        var _ = Logging.whenFlushed(AUDIT_TIMEOUT).thenRun(onLogged);
    }

    void logFailure(Throwable failure) {
        log(() -> LOG.error("{} {} failed", request.method(), request.uri(), failure));
    }

    void recordEnd(int status) {
        long nanos = elapsedNanos();
        sinks.meter().recordResponse(request.method(), operation, status, nanos);
        if (uses.isEmpty() && isOverloaded(status)) {
            setUse(RejectedUse.of(operation, request, caller != null));
        }
        for (int i = 0; i < uses.size(); i++) {
            recordUse(uses.get(i), status, nanos, responseBytes / uses.size(), siblingCount);
        }
        if (span != null) {
            span.end(request.method().name(), status, steps());
        }
        if (isAudited(status)) {
            log(() -> AUDIT.info("{} {}", action(), status));
        } else if (LOG.isDebugEnabled()) {
            log(() ->
                    LOG.debug(
                            "{} {} {} in {} us",
                            request.method(),
                            request.uri(),
                            status,
                            nanos / 1_000));
        }
    }

    private String action() {
        return Objects.requireNonNullElse(auditedAction, request.method() + " " + request.uri());
    }

    /** Unauthenticated requests are not audited, because anyone could then fill the disk. */
    private boolean isAudited(int status) {
        return (operation.isAudited() || auditedAction != null)
                && caller != null
                && (hasLostAccess || status != ProblemCode.UNAUTHORIZED.status());
    }

    private void log(Runnable line) {
        MDC.setContextMap(
                Map.of(
                        "request",
                        id(),
                        "node",
                        sinks.cluster().self().value(),
                        "caller",
                        caller == null ? "-" : caller.name(),
                        "from",
                        sender.isForwarded()
                                ? sender.address()
                                : String.valueOf(request.remoteAddress())));
        try {
            line.run();
        } finally {
            MDC.clear();
        }
    }
}
