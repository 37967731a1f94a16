package coterie.http.keys;

import coterie.cluster.metadata.Grant;
import coterie.console.UsageReport.Kind;
import coterie.console.UsageReport.Space;
import coterie.features.strong.lock.LockName;
import coterie.features.strong.lock.LockOutcome;
import coterie.features.strong.lock.LockRequest;
import coterie.http.edge.AdmissionControl;
import coterie.http.edge.BodyReader;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.ReadinessGate;
import coterie.http.edge.RequestFilter;
import coterie.http.keys.body.LockBody;
import coterie.http.protocol.PercentEncoding;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.protocol.RequestTarget;
import coterie.http.usage.RequestMeter;
import coterie.http.usage.Use;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Handles {@code /v1/locks/{name}}: locks that expire unless they are renewed. */
public final class LockRoutes {

    static final int MAX_BODY_BYTES = 4_096;

    private static final String PREFIX = "/v1/locks/";

    /** The maximum duration of a request, including its wait for the lock. */
    private static final long MAX_REQUEST_NANOS =
            TimeUnit.MILLISECONDS.toNanos(HeaderValues.MAX_TIMEOUT_MS);

    private final LockLoop locks;
    private final RequestMeter meter;
    private final AdmissionControl admission;
    private final ReadinessGate gate;

    public LockRoutes(
            LockLoop locks, RequestMeter meter, AdmissionControl admission, ReadinessGate gate) {
        this.locks = locks;
        this.meter = meter;
        this.admission = admission;
        this.gate = gate;
    }

    public void show(HttpExchange exchange, RequestTarget target) {
        LockName name = parseNameAndAuthorize(exchange, target, Grant.Role.READ);
        target.parseAllowedParameters(Set.of());
        submit(exchange, new LockRequest.Inspect(name), MAX_REQUEST_NANOS);
    }

    public void acquire(HttpExchange exchange, RequestTarget target) {
        LockName name = parseNameAndAuthorize(exchange, target, Grant.Role.WRITE);
        target.parseAllowedParameters(Set.of());
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                body -> {
                    LockRequest.Acquire request = LockBody.parseAcquire(name, body);
                    submit(exchange, request, MAX_REQUEST_NANOS - request.maxWait().toNanos());
                });
    }

    public void renew(HttpExchange exchange, RequestTarget target) {
        LockName name = parseNameAndAuthorize(exchange, target, Grant.Role.WRITE);
        target.parseAllowedParameters(Set.of());
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                body ->
                        submit(
                                exchange,
                                new LockRequest.Renew(name, LockBody.parseToken(body)),
                                MAX_REQUEST_NANOS));
    }

    public void release(HttpExchange exchange, RequestTarget target) {
        LockName name = parseNameAndAuthorize(exchange, target, Grant.Role.WRITE);
        String text = target.parseAllowedParameters(Set.of("token")).text("token", "");
        submit(
                exchange,
                new LockRequest.Release(name, LockBody.parseToken(text)),
                MAX_REQUEST_NANOS);
    }

    private static LockName parseNameAndAuthorize(
            HttpExchange exchange, RequestTarget target, Grant.Role role) {
        StrongKeyHeaders.rejectOrdinaryKeyHeaders(exchange.headers());
        String path = target.path();
        byte[] name =
                PercentEncoding.decodeTarget(path, PREFIX.length(), path.length(), "the lock");
        try {
            LockName lock = new LockName(new String(name, StandardCharsets.UTF_8));
            RequestFilter.requireRole(exchange, role, LockName.scopeOf(lock.value()));
            return lock;
        } catch (IllegalArgumentException e) {
            throw RequestRejectedException.badRequest(String.valueOf(e.getMessage()));
        }
    }

    private void submit(HttpExchange exchange, LockRequest request, long maxNanos) {
        long timeoutNanos = Math.min(HeaderValues.timeoutNanos(exchange.headers()), maxNanos);
        LockName name = request.name();
        exchange.telemetry()
                .setUse(Use.named(Space.LOCK, "", Kind.WAIT, name.key(), name::value, 0));
        // A request for which there is no room to wait may still acquire a free lock.
        Problem waitRejection =
                request instanceof LockRequest.Acquire acquire && acquire.maxWait().isPositive()
                        ? exchange.client().waitRejection()
                        : null;
        LockRequest admitted =
                waitRejection != null && request instanceof LockRequest.Acquire acquire
                        ? new LockRequest.Acquire(
                                name, acquire.owner(), acquire.ttl(), Duration.ZERO)
                        : request;
        AtomicBoolean hasDisconnected = new AtomicBoolean();
        exchange.request().response().closeHandler(_ -> hasDisconnected.set(true));
        admission.admit(
                exchange,
                timeoutNanos,
                null,
                remainingNanos ->
                        locks.request(
                                admitted,
                                remainingNanos,
                                () -> !hasDisconnected.get() && gate.isOpen(),
                                outcome ->
                                        exchange.runOnEventLoop(() ->
                                                respond(
                                                        exchange,
                                                        request,
                                                        outcome,
                                                        waitRejection))));
    }

    private void respond(
            HttpExchange exchange,
            LockRequest request,
            LockOutcome outcome,
            @Nullable Problem waitRejection) {
        if (exchange.isDone()) {
            releaseIfAcquired(request, outcome);
            exchange.abandon();
            return;
        }
        Problem denial =
                request instanceof LockRequest.Acquire && !(outcome instanceof LockOutcome.Failed)
                        ? exchange.recheckAccess()
                        : null;
        if (denial != null) {
            releaseIfAcquired(request, outcome);
            exchange.sendProblem(denial);
            return;
        }
        String lock = "lock '" + request.name() + "'";
        switch (outcome) {
            case LockOutcome.Held lease -> exchange.sendJson(200, document(lease));
            case LockOutcome.Holder holder -> {
                Map<String, Object> document = new LinkedHashMap<>();
                document.put("owner", holder.owner());
                document.put("token", holder.token());
                document.put("ttl", LockBody.formatDuration(holder.ttl()));
                exchange.sendJson(200, document);
            }
            case LockOutcome.Free _ -> exchange.sendProblem(Problem.notFound(lock + " is free"));
            case LockOutcome.Released _ -> exchange.end(204);
            case LockOutcome.Locked _ when waitRejection != null ->
                    exchange.sendProblem(waitRejection);
            case LockOutcome.Locked locked ->
                    exchange.sendProblem(
                            Problem.of(
                                            ProblemCode.LOCKED,
                                            lock + " is held by '" + locked.owner() + "'")
                                    .with("owner", locked.owner()));
            case LockOutcome.Lost _ ->
                    exchange.sendProblem(
                            Problem.of(
                                    ProblemCode.LOST,
                                    "the fencing token no longer holds "
                                            + lock
                                            + ", and the lock is free"));
            case LockOutcome.UnknownToken unknown ->
                    exchange.sendProblem(
                            unknownToken(
                                    request.name().value(),
                                    unknown.token(),
                                    unknown.newestToken()));
            case LockOutcome.Abandoned _ ->
                    exchange.sendProblem(
                            Problem.notReady(
                                    "the node is stopping and cannot wait for a lock; use another node"));
            case LockOutcome.Failed failed -> {
                boolean isWrite = !(request instanceof LockRequest.Inspect);
                if (isWrite) {
                    meter.recordWriteFailure(failed.failure());
                }
                exchange.sendProblem(FailureMapper.problem(failed.failure(), isWrite));
            }
        }
    }

    private static Map<String, Object> document(LockOutcome.Held lease) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("token", lease.token());
        document.put("ttl", LockBody.formatDuration(lease.ttl()));
        return document;
    }

    /**
     * Releases a lock whose client will not receive the response. It would otherwise stay held
     * until it expires.
     */
    private void releaseIfAcquired(LockRequest request, LockOutcome outcome) {
        if (request instanceof LockRequest.Acquire && outcome instanceof LockOutcome.Held lease) {
            LockRequest release = new LockRequest.Release(request.name(), lease.token());
            locks.request(release, MAX_REQUEST_NANOS, () -> true, _ -> {});
        }
    }

    /**
     * The problem for a token that the lock never issued.
     *
     * @param newest the lock's newest token, or 0 if it has no record
     */
    static Problem unknownToken(String name, long token, long newest) {
        String lock = "lock '" + name + "'";
        String reason =
                newest == 0
                        ? lock + " has never been acquired, or has long been unused"
                        : "the newest token of " + lock + " is " + newest;
        return Problem.badRequest("token is " + token + ", but " + reason);
    }
}
