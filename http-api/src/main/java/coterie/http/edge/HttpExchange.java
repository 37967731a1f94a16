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
 * it through {@link #onLoop}. Responding to a client that has disconnected has no effect.
 *
 * <p>Every step towards the response runs in {@link #attempt}, so an exception fails only this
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
    public static final int PIECE_BYTES = 256 * 1024;

    /** Counted in the place of a status where the client has gone before an answer. */
    private static final int CLIENT_GONE = 0;

    static final CharSequence PROBLEM_TYPE = HttpHeaders.createOptimized(Problem.CONTENT_TYPE);
    public static final CharSequence JSON_TYPE = HttpHeaders.createOptimized(Json.CONTENT_TYPE);

    private static final CharSequence NO_STORE = HttpHeaders.createOptimized("no-store");
    private static final CharSequence NO_CACHE = HttpHeaders.createOptimized("no-cache");
    private static final DateHeader DATE = new DateHeader(System::currentTimeMillis);

    private final HttpServerRequest request;
    private final HttpServerResponse response;
    private final ContextInternal context;
    private final RequestMeter meter;
    private final RequestTelemetry report;
    private final ClientConnection client;
    private final Framing framing;
    private final boolean head;
    private BiConsumer<HttpExchange, Problem> errorFormat = HttpExchange::sendProblemDocument;
    private @Nullable Runnable afterWaiting;
    private @Nullable GrantedAccess access;
    private boolean hasPlace;
    private boolean finished;
    private boolean hasTag;
    private long leavingBytes;

    HttpExchange(
            HttpServerRequest request, ApiOperation operation, RequestTelemetry.Sinks audience) {
        this.request = request;
        this.response = request.response();
        this.context = ((HttpServerRequestInternal) request).context();
        this.meter = audience.meter();
        this.client = ClientConnection.beginning(request);
        this.framing = new Framing(request, context);
        this.report = new RequestTelemetry(audience, request, operation);
        this.head = request.method().equals(HttpMethod.HEAD);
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
        return head;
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

    public Framing framing() {
        return framing;
    }

    public RequestTelemetry report() {
        return report;
    }

    /**
     * Counts the request among those in flight until it is answered.
     *
     * @throws RequestRejectedException where they are too many
     */
    void takePlace() {
        Problem rejection = client.share().requests().tryTake(1);
        if (rejection != null) {
            throw new RequestRejectedException(rejection);
        }
        hasPlace = true;
    }

    void grant(GrantedAccess granted) {
        access = granted;
    }

    /** Runs a check of the caller now, and again if the cluster's credentials change. */
    void authorize(Consumer<Credential> check) {
        check.accept(report.caller());
        if (access != null) {
            access.add(check);
        }
    }

    /** Why the caller may no longer make this request, or null if it still may. */
    public @Nullable Problem lostAccess() {
        Problem loss = access == null ? null : access.loss();
        if (loss != null) {
            report.lostAccess();
        }
        return loss;
    }

    /**
     * Throws {@link RequestRejectedException} if the caller has {@linkplain #lostAccess lost
     * access}.
     */
    public void requireAccess() {
        Problem loss = lostAccess();
        if (loss != null) {
            throw new RequestRejectedException(loss);
        }
    }

    /** Throws {@link RequestRejectedException} while unsent responses exceed their limit. */
    public void requireRoomForResponse() {
        Problem rejection = client.share().bytesOut().tryTake(0);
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
    public void becomeWatcher(Runnable cleanUp) {
        Problem rejection = client.share().watchers().tryTake(1);
        if (rejection != null) {
            throw new RequestRejectedException(rejection);
        }
        if (hasPlace) {
            hasPlace = false;
            client.share().requests().giveBack(1);
        }
        afterWaiting = cleanUp;
        response.closeHandler(_ -> abandon());
    }

    /**
     * Goes on with a request that was paused. Its body flows only after this turn, once it has a
     * reader.
     */
    void resume(Runnable task) {
        onLoop(() -> {
            if (isOver()) {
                abandon();
            } else {
                request.resume();
                task.run();
            }
        });
    }

    /** Has a worker do what would hold the loop up, and goes on with its result. */
    public <T> void afterBlocking(Callable<T> work, Consumer<T> next) {
        context.executeBlocking(work, false)
                .onComplete(
                        result -> onLoop(() -> next.accept(result)),
                        failure -> onLoop(() -> failed(failure)));
    }

    /**
     * Attempts the task on the connection's event loop, behind what waits there, so that messages
     * to replicas leave first.
     */
    public void onLoop(Runnable task) {
        context.nettyEventLoop().execute(() -> attempt(task));
    }

    /**
     * The same for a task that answers with so many bytes. Many may wait for one turn, so large
     * ones count as answers meanwhile, and are rejected beyond their limit.
     */
    public void onLoop(long bytes, Runnable task) {
        if (bytes < PIECE_BYTES) {
            onLoop(task);
            return;
        }
        Quota answers = client.share().bytesOut();
        Problem rejection = answers.tryTake(0);
        if (rejection != null) {
            onLoop(() -> problem(rejection));
            return;
        }
        answers.take(bytes);
        onLoop(() -> {
            answers.giveBack(bytes);
            task.run();
        });
    }

    /**
     * Runs a step towards the answer, on the connection's event loop. One that rejects the request,
     * or that the node fails on, becomes the answer itself.
     */
    public void attempt(Runnable task) {
        try {
            task.run();
        } catch (Throwable failure) {
            failed(failure);
        }
    }

    /** The request is rejected, or the node itself failed on it. */
    public void failed(Throwable failure) {
        if (failure instanceof RequestRejectedException rejected) {
            problem(rejected.problem());
            return;
        }
        report.failed(failure);
        if (!isOver() && !response.headWritten()) {
            response.headers().clear(); // they spoke of another answer
        }
        problem(Problem.internal());
    }

    /** Whether an answer was given, or nobody is there to read one. */
    public boolean isOver() {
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
    public HttpExchange tag(String tag) {
        hasTag = true;
        return header(HttpHeaders.ETAG, tag);
    }

    /** Answers with a status alone. */
    public void end(int status) {
        if (!isOver()) {
            head(status);
            leaves(response.end(), 0);
        }
        finished(status);
    }

    /** Answers with a body, or for HEAD with its length. The bytes are handed over. */
    public void end(int status, CharSequence contentType, byte[] body) {
        Problem rejection = status < 400 ? rejectionOfRead(body.length) : null;
        if (rejection != null) {
            response.headers().clear();
            problem(rejection);
            return;
        }
        respond(status, contentType, body);
        finished(status);
    }

    /** Only a read can be rejected this late, because a write must report what it has done. */
    private @Nullable Problem rejectionOfRead(int bytes) {
        if (!method().equals(HttpMethod.GET) && report.operation() != ApiOperation.SNAPSHOT) {
            return null;
        }
        Problem loss = lostAccess();
        return loss != null || bytes <= SMALL_RESPONSE_BYTES
                ? loss
                : client.share().bytesOut().tryTake(0);
    }

    private void respond(int status, CharSequence contentType, byte[] body) {
        if (!isOver()) {
            head(status);
            response.headers().set(HttpHeaders.CONTENT_TYPE, contentType);
            response.headers().set(HttpHeaders.CONTENT_LENGTH, Integer.toString(body.length));
            leaves(head ? response.end() : send(body), head ? 0 : body.length);
        }
    }

    /** What every answer says. */
    public void head(int status) {
        report.answers(status, response.headers());
        if (status != 204) {
            BrowserGuard.restrict(response.headers());
        }
        response.setStatusCode(status);
        response.headers()
                .set(HttpHeaders.DATE, DATE.now())
                .set(HttpHeaders.CACHE_CONTROL, hasTag && status < 400 ? NO_CACHE : NO_STORE);
    }

    private Future<Void> send(byte[] body) {
        int from = 0;
        for (; body.length - from > PIECE_BYTES; from += PIECE_BYTES) {
            var _ = response.write(piece(body, from, PIECE_BYTES));
        }
        return response.end(piece(body, from, body.length - from));
    }

    static Buffer piece(byte[] body, int from, int length) {
        return BufferInternal.buffer(Unpooled.wrappedBuffer(body, from, length));
    }

    private void leaves(Future<Void> answer, long bytes) {
        if (!answer.isComplete()) {
            meter.leaves();
            leavingBytes = bytes;
            client.share().bytesOut().take(bytes);
            answer.onComplete(this);
            if (framing.isMultiplexed()) {
                client.awaitReceipt(answer, 1 + bytes / PIECE_BYTES);
            }
        }
    }

    /** The last byte of the answer has left, or never will. */
    @Override
    public void complete(@Nullable Void nothing, @Nullable Throwable failure) {
        meter.left();
        client.share().bytesOut().giveBack(leavingBytes);
    }

    /** Nobody is there to read an answer. */
    public void abandon() {
        finished(CLIENT_GONE);
    }

    /** Counts the request as answered, once. */
    public void finished(int status) {
        if (!finished) {
            finished = true;
            if (hasPlace) {
                client.share().requests().giveBack(1);
            }
            if (afterWaiting != null) {
                client.share().watchers().giveBack(1);
                afterWaiting.run();
            }
            client.answered();
            report.ended(status);
        }
    }

    /** Answers with a JSON document. */
    public void json(int status, Object document) {
        end(status, JSON_TYPE, Json.bytes(document));
    }

    /** Answers with a problem. */
    public void problem(Problem problem) {
        if (isOver()) {
            abandon();
            return;
        }
        if (response.headWritten()) {
            endStream(problem);
            return;
        }
        meter.rejected(problem.code());
        problem.headers().forEach(this::header);
        framing.reject(
                problem.code() == ProblemCode.VALUE_TOO_LARGE,
                () -> errorFormat.accept(this, problem));
    }

    void formatErrorsWith(BiConsumer<HttpExchange, Problem> format) {
        errorFormat = format;
    }

    private void sendProblemDocument(Problem problem) {
        if (isEventStream() && ServerSentEvents.isTransient(problem)) {
            response.headers().remove(HttpHeaders.RETRY_AFTER);
            respond(
                    200,
                    ServerSentEvents.CONTENT_TYPE,
                    ServerSentEvents.problem(
                            problem, request.getHeader(ServerSentEvents.LAST_EVENT_ID)));
        } else {
            respond(problem.code().status(), PROBLEM_TYPE, problem.toJson());
        }
        finished(problem.code().status());
    }

    /** Whether the client has requested Server-Sent Events from a route that has them. */
    public boolean isEventStream() {
        return report.operation() == ApiOperation.CHANGES
                && ServerSentEvents.areAccepted(headers());
    }

    /** Other streams have no way to say why they end, and a stalled client would not read it. */
    private void endStream(Problem problem) {
        if (!isEventStream() || response.writeQueueFull()) {
            framing.hangUp();
            abandon();
            return;
        }
        meter.rejected(problem.code());
        byte[] event = ServerSentEvents.problem(problem, null);
        leaves(endParts(event), event.length);
        finished(200);
    }

    /** Sends the last part of a body of unknown length. */
    Future<Void> endParts(byte[] part) {
        Future<Void> sent = response.end(piece(part, 0, part.length));
        if (request.version() == HttpVersion.HTTP_1_0) {
            // Without chunks, only the end of the connection marks the end of the body.
            sent.onComplete(_ -> framing.hangUp());
        }
        return sent;
    }
}
