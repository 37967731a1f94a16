package coterie.http.edge;

import coterie.text.Quantities;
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

    /** Up to here a body's memory is taken at once as announced; beyond, as it arrives. */
    private static final int TRUSTED_BYTES = 2 * 1024;

    /** So much of the body must come within each {@code connections.slow-timeout}. */
    static final int MIN_PROGRESS_BYTES = 4_096;

    private static final byte[] EMPTY = {};

    private final HttpExchange exchange;
    private final int limitBytes;
    private final Consumer<byte[]> whole;

    private byte[] bytes = EMPTY;
    private int length;
    private long announcedBytes;
    private boolean over;
    private @Nullable Future<?> slowTimer;

    /**
     * @param whole takes the body. Its bytes count against the budget until {@link #release}
     */
    BodyReader(HttpExchange exchange, int limitBytes, Consumer<byte[]> whole) {
        this.exchange = exchange;
        this.limitBytes = limitBytes;
        this.whole = whole;
    }

    /**
     * Collects a small body.
     *
     * @param whole takes it, and may throw {@link RequestRejectedException}
     */
    public static void read(HttpExchange exchange, int limitBytes, Consumer<byte[]> whole) {
        hold(
                exchange,
                limitBytes,
                (body, reader) -> {
                    reader.release();
                    whole.accept(body);
                });
    }

    /**
     * Collects a body that counts against the budget until it is released.
     *
     * @param whole takes it with its reader; where it throws, the body is released
     */
    public static void hold(
            HttpExchange exchange, int limitBytes, BiConsumer<byte[], BodyReader> whole) {
        // The consumer needs the reader itself, to give the body's bytes back to the budget.
        BodyReader[] reader = new BodyReader[1];
        // A body for which there is never room is too large, and not worth sending again.
        long room = exchange.client().share().bytesIn().limit();
        reader[0] =
                new BodyReader(
                        exchange,
                        (int) Math.min(limitBytes, room),
                        body -> {
                            try {
                                exchange.requireAccess();
                                whole.accept(body, reader[0]);
                            } catch (RuntimeException | Error e) {
                                reader[0].release();
                                throw e;
                            }
                        });
        reader[0].start();
    }

    public static Problem tooLarge(String what, int limitBytes) {
        return Problem.of(
                        ProblemCode.VALUE_TOO_LARGE,
                        what + " exceeds the value size limit of " + limitBytes + " bytes")
                .with("limit", limitBytes);
    }

    void start() {
        HttpServerRequest request = exchange.request();
        String announced = request.getHeader(HttpHeaders.CONTENT_LENGTH);
        announcedBytes = announced == null ? 0 : Long.parseLong(announced.strip());
        if (announcedBytes > limitBytes) {
            exchange.problem(tooLarge("the body of " + announcedBytes + " bytes", limitBytes));
            return;
        }
        if (announcedBytes > 0 && !grow((int) Math.min(announcedBytes, TRUSTED_BYTES))) {
            return;
        }
        exchange.framing().sendContinue();
        request.handler(chunk -> exchange.attempt(() -> chunk(chunk)));
        request.endHandler(_ -> exchange.attempt(this::end));
        request.exceptionHandler(failure -> giveUp(malformed(failure)));
        watch();
    }

    /** What is wrong with the body itself, or null where the client has gone. */
    private static @Nullable Problem malformed(Throwable failure) {
        return failure instanceof NumberFormatException || failure instanceof DecoderException
                ? Problem.badRequest(
                        "the body has invalid chunked encoding (RFC 9112, §7.1): "
                                + failure.getMessage())
                : null;
    }

    private void watch() {
        int before = length;
        long millis = exchange.client().slowTimeout().toMillis();
        Runnable look =
                () -> {
                    if (length - before >= MIN_PROGRESS_BYTES) {
                        watch();
                        return;
                    }
                    giveUp(
                            Problem.badRequest(
                                    "the body stopped after "
                                            + length
                                            + " bytes: "
                                            + MIN_PROGRESS_BYTES
                                            + " more must arrive within "
                                            + Quantities.timeText(millis)));
                    exchange.framing().hangUp();
                };
        slowTimer =
                exchange.context()
                        .nettyEventLoop()
                        .schedule(() -> exchange.attempt(look), millis, TimeUnit.MILLISECONDS);
    }

    private void chunk(Buffer chunk) {
        if (over) {
            return;
        }
        int total = length + chunk.length();
        if (total > limitBytes) {
            giveUp(tooLarge("the body", limitBytes));
            return;
        }
        // A body that fills its memory exactly needs no last copy.
        int maxBytes = total <= announcedBytes ? (int) announcedBytes : limitBytes;
        if (total > bytes.length && !grow(Math.max(total, Math.min(maxBytes, 2 * bytes.length)))) {
            return;
        }
        chunk.getBytes(bytes, length);
        length = total;
    }

    private boolean grow(int capacity) {
        Problem rejection = tryGrow(capacity);
        if (rejection != null) {
            giveUp(rejection);
        }
        return rejection == null;
    }

    private @Nullable Problem tryGrow(int capacity) {
        Problem rejection = exchange.client().share().bytesIn().tryTake(capacity - bytes.length);
        if (rejection == null) {
            bytes = Arrays.copyOf(bytes, capacity);
        }
        return rejection;
    }

    private void end() {
        if (over) {
            return;
        }
        if (exchange.isOver()) {
            giveUp(null); // a part of it could not be taken in
            return;
        }
        over = true;
        stopWatching();
        whole.accept(length == bytes.length ? bytes : Arrays.copyOf(bytes, length));
    }

    /**
     * Inflates the complete body. The result has the same size limit, and replaces the body in the
     * budget.
     *
     * @throws RequestRejectedException if it is corrupt or too large
     */
    public byte[] gunzip(byte[] body) {
        try (InputStream in = new BoundedGzipStream(body)) {
            int total = 0;
            for (int next = in.read(); next >= 0; next = in.read()) {
                if (total == limitBytes) {
                    throw new RequestRejectedException(tooLarge("the inflated body", limitBytes));
                }
                Problem rejection = tryGrow(Math.min(limitBytes, 2 * bytes.length));
                if (rejection != null) {
                    throw new RequestRejectedException(rejection);
                }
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

    private void giveUp(@Nullable Problem problem) {
        if (over) {
            return;
        }
        over = true;
        stopWatching();
        release();
        if (problem != null) {
            exchange.problem(problem);
        } else {
            exchange.abandon();
        }
    }

    /** The body's bytes are no longer needed, or will be freed by others: they count no more. */
    public void release() {
        exchange.client().share().bytesIn().giveBack(bytes.length);
        bytes = EMPTY;
    }

    /** The same, where there may have been no body. */
    public static void releaseIfAny(@Nullable BodyReader body) {
        if (body != null) {
            body.release();
        }
    }

    private void stopWatching() {
        if (slowTimer != null) {
            slowTimer.cancel(false);
        }
    }
}
