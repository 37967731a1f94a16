package coterie.http.edge;

import coterie.replication.membership.metadata.Credential;
import io.netty.buffer.Unpooled;
import io.vertx.core.Completable;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.buffer.BufferInternal;
import io.vertx.core.internal.http.HttpServerRequestInternal;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One HTTP request and its response.
 *
 * <p>An exchange is confined to its connection's event loop. Callbacks from other threads return to
 * it through {@link #runOnEventLoop}. Responding to a client that has disconnected has no effect.
 *
 * <p>Every step towards the response runs in {@link #runGuarded}, so an exception fails only this
 * request, with {@code 500}. By contrast, an exception in a shard's own work indicates corrupt
 * state, and stops the node.
 */
public final class HttpExchange implements Completable<Void> {

    /** Shorter answers are never rejected: the rejection would take as much. */
    static final int SMALL_RESPONSE_BYTES = 1_024;

    /**
     * Longer bodies leave in pieces of this size, each of which is a sign of life where a client
     * takes minutes for them all.
     */
    public static final int CHUNK_BYTES = 256 * 1024;

    /** Counted in the place of a status where the client has gone before an answer. */
    private static final int CLIENT_DISCONNECTED = 0;

    static final CharSequence PROBLEM_TYPE = HttpHeaders.createOptimized(Problem.CONTENT_TYPE);
    public static final CharSequence JSON_TYPE = HttpHeaders.createOptimized(Json.CONTENT_TYPE);

    private static final CharSequence NO_STORE = HttpHeaders.createOptimized("no-store");
    private static final CharSequence NO_CACHE = HttpHeaders.createOptimized("no-cache");
    private static final DateHeader DATE = new DateHeader(System::currentTimeMillis);

    private final HttpServerRequest request;
    private final HttpServerResponse response;
    private final ContextInternal context;
    private final RequestMeter meter;
    private final RequestTelemetry telemetry;
    private final ClientConnection client;
    private final BodyFraming framing;
    private final boolean isHead;
    private BiConsumer<HttpExchange, Problem> errorWriter = HttpExchange::sendProblemDocument;
    private @Nullable Runnable watcherCleanUp;
    private @Nullable GrantedAccess access;
    private boolean hasRequestSlot;
    private boolean finished;
    private boolean hasEntityTag;
    private long unsentBytes;

    HttpExchange(HttpServerRequest request, ApiOperation operation, RequestTelemetry.Sinks sinks) {
        this.request = request;
        this.response = request.response();
        this.context = ((HttpServerRequestInternal) request).context();
        this.meter = sinks.meter();
        this.client = ClientConnection.forNewRequest(request);
        this.framing = new BodyFraming(request, context);
        this.telemetry = new RequestTelemetry(sinks, request, operation);
        this.isHead = request.method().equals(HttpMethod.HEAD);
    }

    public HttpServerRequest request() {
        return request;
    }

    public MultiMap headers() {
        return request.headers();
    }

    HttpMethod method() {
        return request.method();
    }

    boolean isHead() {
        return isHead;
    }

    public ContextInternal context() {
        return context;
    }

    public ClientConnection client() {
        return client;
    }

    RequestMeter meter() {
        return meter;
    }

    public BodyFraming framing() {
        return framing;
    }

    public RequestTelemetry telemetry() {
        return telemetry;
    }

    /**
     * Counts the request among those in flight until it is answered.
     *
     * @throws RequestRejectedException where they are too many
     */
    void acquireRequestSlot() {
        Problem rejection = client.quotas().requests().acquireOrGetRejection(1);
        if (rejection != null) {
            throw new RequestRejectedException(rejection);
        }
        hasRequestSlot = true;
    }

    void setGrantedAccess(GrantedAccess granted) {
        access = granted;
    }

    /** Runs a check of the caller now, and again if the cluster's credentials change. */
    void authorize(Consumer<Credential> check) {
        check.accept(telemetry.caller());
        if (access != null) {
            access.add(check);
        }
    }

    /** Why the caller may no longer make this request, or null if it still may. */
    public @Nullable Problem recheckAccess() {
        Problem denial = access == null ? null : access.recheck();
        if (denial != null) {
            telemetry.markAccessLost();
        }
        return denial;
    }

    /**
     * Throws {@link RequestRejectedException} if the caller has {@linkplain #recheckAccess lost
     * access}.
     */
    public void requireAccess() {
        Problem denial = recheckAccess();
        if (denial != null) {
            throw new RequestRejectedException(denial);
        }
    }

    /** Throws {@link RequestRejectedException} while unsent responses exceed their limit. */
    public void requireResponseCapacity() {
        Problem rejection = client.quotas().bytesOut().acquireOrGetRejection(0);
        if (rejection != null) {
            throw new RequestRejectedException(rejection);
        }
    }

    /**
     * Counts the request among the watchers instead of the requests, until it ends.
     *
     * @param cleanUp runs once, when the request has its response or its client has gone
     * @throws RequestRejectedException if there are too many watchers
     */
    public void moveToWatcherQuota(Runnable cleanUp) {
        Problem rejection = client.quotas().watchers().acquireOrGetRejection(1);
        if (rejection != null) {
            throw new RequestRejectedException(rejection);
        }
        if (hasRequestSlot) {
            hasRequestSlot = false;
            client.quotas().requests().release(1);
        }
        watcherCleanUp = cleanUp;
        response.closeHandler(_ -> abandon());
    }

    /**
     * Goes on with a request that was paused. Its body flows only after this turn, once it has a
     * reader.
     */
    void resume(Runnable task) {
        runOnEventLoop(() -> {
            if (isDone()) {
                abandon();
            } else {
                request.resume();
                task.run();
            }
        });
    }

    /** Has a worker do what would hold the loop up, and goes on with its result. */
    public <T> void runBlocking(Callable<T> work, Consumer<T> onResult) {
        context.executeBlocking(work, false)
                .onComplete(
                        result -> runOnEventLoop(() -> onResult.accept(result)),
                        failure -> runOnEventLoop(() -> handleFailure(failure)));
    }

    /**
     * Attempts the task on the connection's event loop, behind what waits there, so that messages
     * to replicas leave first.
     */
    public void runOnEventLoop(Runnable task) {
        context.nettyEventLoop().execute(() -> runGuarded(task));
    }

    /**
     * The same for a task that answers with so many bytes. Many may wait for one turn, so large
     * ones count as answers meanwhile, and are rejected beyond their limit.
     */
    public void runOnEventLoop(long bytes, Runnable task) {
        if (bytes < CHUNK_BYTES) {
            runOnEventLoop(task);
            return;
        }
        Quota responseQuota = client.quotas().bytesOut();
        Problem rejection = responseQuota.acquireOrGetRejection(0);
        if (rejection != null) {
            runOnEventLoop(() -> sendProblem(rejection));
            return;
        }
        responseQuota.forceAcquire(bytes);
        runOnEventLoop(() -> {
            responseQuota.release(bytes);
            task.run();
        });
    }

    /**
     * Runs a step towards the answer, on the connection's event loop. One that rejects the request,
     * or that the node fails on, becomes the answer itself.
     */
    public void runGuarded(Runnable task) {
        try {
            task.run();
        } catch (Throwable failure) {
            handleFailure(failure);
        }
    }

    /** The request is rejected, or the node itself failed on it. */
    public void handleFailure(Throwable failure) {
        if (failure instanceof RequestRejectedException rejected) {
            sendProblem(rejected.problem());
            return;
        }
        telemetry.logFailure(failure);
        if (!isDone() && !response.headWritten()) {
            response.headers().clear(); // they spoke of another answer
        }
        sendProblem(Problem.internal());
    }

    /** Whether an answer was given, or nobody is there to read one. */
    public boolean isDone() {
        return response.ended() || response.closed();
    }

    public HttpExchange header(CharSequence name, CharSequence value) {
        response.headers().set(name, value);
        return this;
    }

    /**
     * Names the representation that is to be sent. A cache may keep it, and has to ask with this
     * tag each time, so that what it serves is as fresh and rests on as many replicas as was asked
     * for. Nothing else is kept by anybody.
     */
    public HttpExchange entityTag(String tag) {
        hasEntityTag = true;
        return header(HttpHeaders.ETAG, tag);
    }

    /** Answers with a status alone. */
    public void end(int status) {
        if (!isDone()) {
            prepareHeaders(status);
            trackUnsent(response.end(), 0);
        }
        markFinished(status);
    }

    /** Answers with a body, or for HEAD with its length. The bytes are handed over. */
    public void end(int status, CharSequence contentType, byte[] body) {
        Problem rejection = status < 400 ? checkReadResponse(body.length) : null;
        if (rejection != null) {
            response.headers().clear();
            sendProblem(rejection);
            return;
        }
        respond(status, contentType, body);
        markFinished(status);
    }

    /** Only a read can be rejected this late, because a write must report what it has done. */
    private @Nullable Problem checkReadResponse(int bytes) {
        if (!method().equals(HttpMethod.GET) && telemetry.operation() != ApiOperation.SNAPSHOT) {
            return null;
        }
        Problem denial = recheckAccess();
        return denial != null || bytes <= SMALL_RESPONSE_BYTES
                ? denial
                : client.quotas().bytesOut().acquireOrGetRejection(0);
    }

    private void respond(int status, CharSequence contentType, byte[] body) {
        if (!isDone()) {
            prepareHeaders(status);
            response.headers().set(HttpHeaders.CONTENT_TYPE, contentType);
            response.headers().set(HttpHeaders.CONTENT_LENGTH, Integer.toString(body.length));
            trackUnsent(isHead ? response.end() : send(body), isHead ? 0 : body.length);
        }
    }

    /** What every answer says. */
    public void prepareHeaders(int status) {
        telemetry.addResponseHeaders(status, response.headers());
        if (status != 204) {
            BrowserGuard.addSecurityHeaders(response.headers());
        }
        response.setStatusCode(status);
        response.headers()
                .set(HttpHeaders.DATE, DATE.now())
                .set(HttpHeaders.CACHE_CONTROL, hasEntityTag && status < 400 ? NO_CACHE : NO_STORE);
    }

    private Future<Void> send(byte[] body) {
        int from = 0;
        for (; body.length - from > CHUNK_BYTES; from += CHUNK_BYTES) {
            var _ = response.write(wrap(body, from, CHUNK_BYTES));
        }
        return response.end(wrap(body, from, body.length - from));
    }

    static Buffer wrap(byte[] body, int from, int length) {
        return BufferInternal.buffer(Unpooled.wrappedBuffer(body, from, length));
    }

    private void trackUnsent(Future<Void> sent, long bytes) {
        if (!sent.isComplete()) {
            meter.recordResponseQueued();
            unsentBytes = bytes;
            client.quotas().bytesOut().forceAcquire(bytes);
            sent.onComplete(this);
            if (framing.isMultiplexed()) {
                client.startSendTimeout(sent, 1 + bytes / CHUNK_BYTES);
            }
        }
    }

    /** The last byte of the answer has left, or never will. */
    @Override
    public void complete(@Nullable Void unused, @Nullable Throwable failure) {
        meter.recordResponseSent();
        client.quotas().bytesOut().release(unsentBytes);
    }

    /** Nobody is there to read an answer. */
    public void abandon() {
        markFinished(CLIENT_DISCONNECTED);
    }

    /** Counts the request as answered, once. */
    public void markFinished(int status) {
        if (!finished) {
            finished = true;
            if (hasRequestSlot) {
                client.quotas().requests().release(1);
            }
            if (watcherCleanUp != null) {
                client.quotas().watchers().release(1);
                watcherCleanUp.run();
            }
            client.onResponded();
            telemetry.recordEnd(status);
        }
    }

    /** Answers with a JSON document. */
    public void sendJson(int status, Object document) {
        end(status, JSON_TYPE, Json.bytes(document));
    }

    /** Answers with a problem. */
    public void sendProblem(Problem problem) {
        if (isDone()) {
            abandon();
            return;
        }
        if (response.headWritten()) {
            endStream(problem);
            return;
        }
        meter.recordRejection(problem.code());
        problem.headers().forEach(this::header);
        framing.reject(
                problem.code() == ProblemCode.VALUE_TOO_LARGE,
                () -> errorWriter.accept(this, problem));
    }

    void formatErrorsWith(BiConsumer<HttpExchange, Problem> format) {
        errorWriter = format;
    }

    private void sendProblemDocument(Problem problem) {
        if (isEventStream() && ServerSentEvents.isTransient(problem)) {
            response.headers().remove(HttpHeaders.RETRY_AFTER);
            respond(
                    200,
                    ServerSentEvents.CONTENT_TYPE,
                    ServerSentEvents.problemEvent(
                            problem, request.getHeader(ServerSentEvents.LAST_EVENT_ID)));
        } else {
            respond(problem.code().status(), PROBLEM_TYPE, problem.toJson());
        }
        markFinished(problem.code().status());
    }

    /** Whether the client has requested Server-Sent Events from a route that has them. */
    public boolean isEventStream() {
        return telemetry.operation() == ApiOperation.CHANGES
                && ServerSentEvents.isAcceptedByClient(headers());
    }

    /** Other streams have no way to say why they end, and a stalled client would not read it. */
    private void endStream(Problem problem) {
        if (!isEventStream() || response.writeQueueFull()) {
            framing.disconnect();
            abandon();
            return;
        }
        meter.recordRejection(problem.code());
        byte[] event = ServerSentEvents.problemEvent(problem, null);
        trackUnsent(sendLastPart(event), event.length);
        markFinished(200);
    }

    /** Sends the last part of a body of unknown length. */
    Future<Void> sendLastPart(byte[] part) {
        Future<Void> sent = response.end(wrap(part, 0, part.length));
        if (request.version() == HttpVersion.HTTP_1_0) {
            // Without chunks, only the end of the connection marks the end of the body.
            sent.onComplete(_ -> framing.disconnect());
        }
        return sent;
    }
}
