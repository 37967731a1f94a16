package coterie.http.edge;

import coterie.http.protocol.BoundedGzipStream;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestRejectedException;
import coterie.storage.memory.HeapCost;
import coterie.text.Quantities;
import coterie.vertx.VertxInternals;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.DecoderException;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Buffers a request body up to a size limit. A body whose declared or actual size exceeds the limit
 * is rejected, and an incomplete body is discarded. The consumer receives only complete bodies.
 */
public final class BodyReader {

    /**
     * Content-Length reserves up to this much of the quota, and the rest is taken as data arrives.
     */
    private static final int MAX_ADVANCE_BYTES = 2 * 1024;

    /**
     * The minimum number of body bytes that must arrive within each {@code
     * connections.slow-timeout}.
     */
    static final int MIN_PROGRESS_BYTES = 4_096;

    /** A large document, the text that the parser extracts from it, and the decoded values. */
    private static final int PARSED_COPIES = 3;

    private static final String BODY_LIMIT = "this route's body size limit of";
    private static final byte[] EMPTY = {};

    private final HttpExchange exchange;
    private final int limitBytes;
    private final boolean isParsed;
    private final BiConsumer<byte[], BodyReader> onBody;

    private byte[] bytes = EMPTY;
    private int length;
    private int capacityBytes;
    private long reservedBytes;
    private long declaredBytes;
    private boolean isDone;
    private @Nullable Future<?> progressTimer;

    /**
     * @param onBody receives the complete body, which counts against the client's quota until
     *     {@link #release}
     */
    private BodyReader(
            HttpExchange exchange,
            int limitBytes,
            boolean isParsed,
            BiConsumer<byte[], BodyReader> onBody) {
        this.isParsed = isParsed;
        this.exchange = exchange;
        // A body that exceeds the entire quota could exhaust the heap by itself.
        this.limitBytes = (int) Math.min(limitBytes, exchange.sender().quotas().bytesIn().limit());
        this.onBody = onBody;
    }

    /**
     * Reads a small body, and releases its quota immediately.
     *
     * @param onBody receives the complete body, and may throw {@link RequestRejectedException}
     */
    public static void read(HttpExchange exchange, int limitBytes, Consumer<byte[]> onBody) {
        readAndRetain(
                exchange,
                limitBytes,
                (body, reader) -> {
                    reader.release();
                    onBody.accept(body);
                });
    }

    /**
     * Reads a body that counts against the client's quota until it is released.
     *
     * @param onBody receives the complete body and its reader; if it throws, the body is released
     */
    public static void readAndRetain(
            HttpExchange exchange, int limitBytes, BiConsumer<byte[], BodyReader> onBody) {
        new BodyReader(exchange, limitBytes, true, onBody).start();
    }

    /** Like {@link #readAndRetain}, but reserves only the body itself. */
    public static void readUnparsed(
            HttpExchange exchange, int limitBytes, BiConsumer<byte[], BodyReader> onBody) {
        new BodyReader(exchange, limitBytes, false, onBody).start();
    }

    /**
     * Names the limit that an input exceeds.
     *
     * @param kind what the limit applies to, such as {@code value}
     */
    public static Problem tooLarge(String subject, String kind, int limitBytes) {
        return Problem.of(
                        ProblemCode.VALUE_TOO_LARGE,
                        subject
                                + " exceeds the "
                                + kind
                                + " size limit of "
                                + limitBytes
                                + " bytes")
                .with("limit", limitBytes);
    }

    private Problem bodyTooLarge(String subject) {
        String limit =
                limitBytes == exchange.sender().quotas().bytesIn().limit()
                        ? "this client's share of limits.bytes, which is"
                        : switch (exchange.telemetry().operation()) {
                            case PUT, STRONG_PUT ->
                                    isParsed ? BODY_LIMIT : "the value size limit of";
                            case UPDATE -> "the update size limit of";
                            case BATCH -> "the batch size limit of";
                            default -> BODY_LIMIT;
                        };
        return Problem.of(
                        ProblemCode.VALUE_TOO_LARGE,
                        subject + " exceeds " + limit + " " + limitBytes + " bytes")
                .with("limit", limitBytes);
    }

    private void start() {
        HttpServerRequest request = exchange.request();
        String contentLength = request.getHeader(HttpHeaders.CONTENT_LENGTH);
        declaredBytes = contentLength == null ? 0 : Long.parseLong(contentLength.strip());
        if (declaredBytes > limitBytes) {
            exchange.sendProblem(bodyTooLarge("the body of " + declaredBytes + " bytes"));
            return;
        }
        if (declaredBytes > 0 && !reserve((int) Math.min(declaredBytes, MAX_ADVANCE_BYTES))) {
            return;
        }
        exchange.framing().sendContinue();
        request.handler(chunk -> exchange.runGuarded(() -> onChunk(chunk)));
        request.endHandler(_ -> exchange.runGuarded(this::onEnd));
        request.exceptionHandler(failure -> abort(malformed(failure)));
        scheduleProgressCheck();
    }

    /**
     * The problem for a malformed body, or null if the failure means that the client disconnected.
     */
    private static @Nullable Problem malformed(Throwable failure) {
        return failure instanceof NumberFormatException || failure instanceof DecoderException
                ? Problem.badRequest(
                        "the body has invalid chunked encoding (RFC 9112, §7.1): "
                                + failure.getMessage())
                : null;
    }

    private void scheduleProgressCheck() {
        int previousLength = length;
        long millis = exchange.client().slowTimeout().toMillis();
        Runnable checkProgress =
                () -> {
                    if (length - previousLength >= MIN_PROGRESS_BYTES) {
                        scheduleProgressCheck();
                        return;
                    }
                    abort(
                            Problem.badRequest(
                                    "the body stopped after "
                                            + length
                                            + " bytes: "
                                            + MIN_PROGRESS_BYTES
                                            + " more must arrive within "
                                            + Quantities.formatDuration(millis)));
                    exchange.framing().disconnect();
                };
        progressTimer =
                exchange.eventLoop()
                        .schedule(
                                () -> exchange.runGuarded(checkProgress),
                                millis,
                                TimeUnit.MILLISECONDS);
    }

    private void onChunk(Buffer chunk) {
        if (isDone) {
            return;
        }
        int total = length + chunk.length();
        if (total > limitBytes) {
            abort(bodyTooLarge("the body"));
            return;
        }
        // Capping the buffer at the declared length avoids a final copy.
        int maxBytes = total <= declaredBytes ? (int) declaredBytes : limitBytes;
        if (total > capacityBytes
                && !reserve(Math.max(total, Math.min(maxBytes, 2 * capacityBytes)))) {
            return;
        }
        // Vert.x has already copied the chunk, into an array that it does not use again.
        ByteBuf source = VertxInternals.unwrap(chunk);
        if (length == 0
                && total == declaredBytes
                && source.hasArray()
                && source.array().length == total) {
            bytes = source.array();
        } else {
            bytes = total > bytes.length ? Arrays.copyOf(bytes, capacityBytes) : bytes;
            chunk.getBytes(bytes, length);
        }
        length = total;
    }

    private boolean reserve(int capacity) {
        Problem rejection = tryReserve(capacity);
        if (rejection != null) {
            abort(rejection);
        }
        return rejection == null;
    }

    private @Nullable Problem tryReserve(int capacity) {
        long costBytes =
                HeapCost.ofArray(capacity)
                        * (isParsed && capacity >= Offload.MIN_BYTES ? PARSED_COPIES : 1);
        Problem rejection =
                ClientQuotas.rejection(
                        exchange.sender()
                                .quotas()
                                .bytesIn()
                                .reserve(costBytes - reservedBytes, reservedBytes));
        if (rejection == null) {
            capacityBytes = capacity;
            reservedBytes = costBytes;
        }
        return rejection;
    }

    private void onEnd() {
        if (isDone) {
            return;
        }
        if (exchange.isDone()) {
            abort(null); // handling an earlier chunk failed
            return;
        }
        isDone = true;
        cancelProgressCheck();
        try {
            exchange.requireAccess();
            onBody.accept(length == bytes.length ? bytes : Arrays.copyOf(bytes, length), this);
        } catch (RuntimeException | Error e) {
            release();
            throw e;
        }
    }

    /**
     * Inflates the complete body. The result has the same size limit, and replaces the body in the
     * quota.
     *
     * @throws RequestRejectedException if it is corrupt or too large
     */
    public byte[] gunzip(byte[] body) {
        try (InputStream in = new BoundedGzipStream(body)) {
            int total = 0;
            for (int next = in.read(); next >= 0; next = in.read()) {
                if (total == limitBytes) {
                    throw new RequestRejectedException(bodyTooLarge("the inflated body"));
                }
                Problem rejection = tryReserve(Math.min(limitBytes, 2 * capacityBytes));
                if (rejection != null) {
                    throw new RequestRejectedException(rejection);
                }
                bytes = Arrays.copyOf(bytes, capacityBytes);
                bytes[total++] = (byte) next;
                total += in.readNBytes(bytes, total, bytes.length - total);
            }
            return Arrays.copyOf(bytes, total);
        } catch (IOException e) {
            throw RequestRejectedException.badRequest(
                    "the body is not valid gzip: "
                            + Objects.requireNonNullElse(e.getMessage(), "it is truncated"));
        }
    }

    private void abort(@Nullable Problem problem) {
        if (isDone) {
            return;
        }
        isDone = true;
        cancelProgressCheck();
        release();
        if (problem != null) {
            exchange.sendProblem(problem);
        } else {
            exchange.abandon();
        }
    }

    /** Stops counting the body against the client's quota. */
    public void release() {
        exchange.sender().quotas().bytesIn().release(reservedBytes);
        reservedBytes = 0;
        capacityBytes = 0;
        bytes = EMPTY;
    }

    /** Lets the body be collected once it is parsed. What it was parsed into still counts. */
    void dropBytes() {
        bytes = EMPTY;
    }

    public static void releaseIfAny(@Nullable BodyReader body) {
        if (body != null) {
            body.release();
        }
    }

    private void cancelProgressCheck() {
        if (progressTimer != null) {
            progressTimer.cancel(false);
        }
    }
}
