package coterie.http.keys;

import coterie.http.edge.AdmissionControl;
import coterie.http.edge.BodyReader;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.PercentEncoding;
import coterie.http.edge.Problem;
import coterie.http.edge.ProblemCode;
import coterie.http.edge.ReadinessGate;
import coterie.http.edge.RequestFilter;
import coterie.http.edge.RequestMeter;
import coterie.http.edge.RequestRejectedException;
import coterie.http.edge.RequestTarget;
import coterie.replication.membership.metadata.Grant;
import coterie.replication.strong.lock.LockName;
import coterie.replication.strong.lock.LockOutcome;
import coterie.replication.strong.lock.LockRequest;
import coterie.replication.transport.LockLoop;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Handles {@code /v1/locks/{name}}: locks that expire unless they are renewed. */
public final class LockRoutes {

    /** The most bytes of a body. */
    static final int MAX_BODY_BYTES = 4_096;

    private static final String PREFIX = "/v1/locks/";

    /** No request may take longer, however long it waits for the lock. */
    private static final long MAX_NANOS =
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
        LockName name = name(exchange, target, Grant.Role.READ);
        target.parameters(Set.of());
        ask(exchange, new LockRequest.Show(name), MAX_NANOS);
    }

    public void take(HttpExchange exchange, RequestTarget target) {
        LockName name = name(exchange, target, Grant.Role.WRITE);
        target.parameters(Set.of());
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                body -> {
                    LockRequest.Take take = LockBody.take(name, body);
                    ask(exchange, take, MAX_NANOS - take.maxWait().toNanos());
                });
    }

    public void renew(HttpExchange exchange, RequestTarget target) {
        LockName name = name(exchange, target, Grant.Role.WRITE);
        target.parameters(Set.of());
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                body ->
                        ask(
                                exchange,
                                new LockRequest.Renew(name, LockBody.token(body)),
                                MAX_NANOS));
    }

    public void release(HttpExchange exchange, RequestTarget target) {
        LockName name = name(exchange, target, Grant.Role.WRITE);
        byte[] token = target.parameters(Set.of("token")).getOrDefault("token", new byte[0]);
        String text = new String(token, StandardCharsets.UTF_8);
        ask(exchange, new LockRequest.Release(name, LockBody.token(text)), MAX_NANOS);
    }

    private static LockName name(HttpExchange exchange, RequestTarget target, Grant.Role role) {
        StrongHeaders.rejectOthers(exchange.headers());
        String path = target.path();
        byte[] name =
                PercentEncoding.decodeTarget(path, PREFIX.length(), path.length(), "the lock");
        try {
            LockName lock = new LockName(new String(name, StandardCharsets.UTF_8));
            RequestFilter.require(exchange, role, LockName.scopeOf(lock.value()));
            return lock;
        } catch (IllegalArgumentException e) {
            throw RequestRejectedException.badRequest(String.valueOf(e.getMessage()));
        }
    }

    private void ask(HttpExchange exchange, LockRequest request, long maxNanos) {
        long timeoutNanos = Math.min(HeaderValues.timeoutNanos(exchange.headers()), maxNanos);
        AtomicBoolean hasGone = new AtomicBoolean();
        exchange.request().response().closeHandler(_ -> hasGone.set(true));
        admission.enter(
                exchange,
                timeoutNanos,
                null,
                leftNanos ->
                        locks.request(
                                request,
                                leftNanos,
                                () -> !hasGone.get() && gate.isOpen(),
                                outcome ->
                                        exchange.onLoop(() -> answer(exchange, request, outcome))));
    }

    private void answer(HttpExchange exchange, LockRequest request, LockOutcome outcome) {
        if (exchange.isOver()) {
            giveBack(request, outcome);
            exchange.abandon();
            return;
        }
        Problem loss =
                request instanceof LockRequest.Take && !(outcome instanceof LockOutcome.Failed)
                        ? exchange.lostAccess()
                        : null;
        if (loss != null) {
            giveBack(request, outcome);
            exchange.problem(loss);
            return;
        }
        String lock = "lock '" + request.name() + "'";
        switch (outcome) {
            case LockOutcome.Held held -> {
                Map<String, Object> document = new LinkedHashMap<>();
                document.put("token", held.token());
                document.put("ttl", LockBody.text(held.ttl()));
                exchange.json(200, document);
            }
            case LockOutcome.Holder holder -> {
                Map<String, Object> document = new LinkedHashMap<>();
                document.put("owner", holder.owner());
                document.put("token", holder.token());
                document.put("ttl", LockBody.text(holder.ttl()));
                exchange.json(200, document);
            }
            case LockOutcome.Free _ -> exchange.problem(Problem.notFound(lock + " is free"));
            case LockOutcome.Released _ -> exchange.end(204);
            case LockOutcome.Locked locked ->
                    exchange.problem(
                            Problem.of(
                                            ProblemCode.LOCKED,
                                            lock + " is held by '" + locked.owner() + "'")
                                    .with("owner", locked.owner()));
            case LockOutcome.Lost _ ->
                    exchange.problem(
                            Problem.of(
                                    ProblemCode.LOST,
                                    "the fencing token no longer holds "
                                            + lock
                                            + ", and the lock is free"));
            case LockOutcome.UnknownToken unknown ->
                    exchange.problem(
                            unknownToken(
                                    request.name().value(), unknown.token(), unknown.newest()));
            case LockOutcome.Abandoned _ ->
                    exchange.problem(
                            Problem.notReady(
                                    "the node is stopping and cannot wait for a lock; use another node"));
            case LockOutcome.Failed failed -> {
                boolean isWrite = !(request instanceof LockRequest.Show);
                if (isWrite) {
                    meter.writeFailed(failed.failure());
                }
                exchange.problem(FailureMapper.problem(failed.failure(), isWrite));
            }
        }
    }

    /** Whoever asked for the lock has gone: it would be held for nobody until it runs out. */
    private void giveBack(LockRequest request, LockOutcome outcome) {
        if (request instanceof LockRequest.Take && outcome instanceof LockOutcome.Held held) {
            LockRequest release = new LockRequest.Release(request.name(), held.token());
            locks.request(release, MAX_NANOS, () -> true, _ -> {});
        }
    }

    /** Of a token that the lock has never given; its newest is 0 where nobody has taken it. */
    static Problem unknownToken(String name, long token, long newest) {
        String lock = "lock '" + name + "'";
        String given =
                newest == 0
                        ? lock + " has never been acquired"
                        : "the newest token of " + lock + " is " + newest;
        return Problem.badRequest("token is " + token + ", but " + given);
    }
}
