package coterie.http.edge;

import coterie.storage.memory.Quota;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Parses large bodies and renders large responses on worker threads, because a megabyte of JSON
 * occupies an event loop for tens of milliseconds. Smaller ones stay on the loop. The work may read
 * the request, but must not change the exchange. Its result is delivered on the exchange's event
 * loop.
 */
public final class Offload {
    /** The smallest work that moves to a worker. */
    public static final int MIN_BYTES = 64 << 10;

    /**
     * Base64 adds a third, and the finished document is copied once. The {@link WorkQueue} bounds
     * that memory for smaller documents, so only the largest reserve it.
     */
    private static final int RENDERED_COPIES = 3;

    private Offload() {}

    /**
     * Reads a body and parses it. It counts against the client's quota until the callback releases
     * its reader.
     */
    public static <T> void readAndParse(
            HttpExchange exchange,
            int limitBytes,
            Function<byte[], T> parser,
            BiConsumer<T, BodyReader> onParsed) {
        BodyReader.readAndRetain(
                exchange,
                limitBytes,
                (bytes, body) ->
                        parse(
                                exchange,
                                body,
                                bytes.length,
                                () -> parser.apply(bytes),
                                parsed -> onParsed.accept(parsed, body)));
    }

    /**
     * Parses a body. Must be called on the event loop.
     *
     * @param body released if the work or the callback throws
     */
    public static <T> void parse(
            HttpExchange exchange,
            BodyReader body,
            long bytes,
            Supplier<T> work,
            Consumer<T> onParsed) {
        run(
                exchange,
                bytes,
                0,
                work,
                result -> {
                    try {
                        body.dropBytes();
                        exchange.requireAccess();
                        onParsed.accept(result.get());
                    } catch (RuntimeException | Error e) {
                        body.release();
                        throw e;
                    }
                });
    }

    /** Renders the response to a read of this many bytes. Any thread may call it. */
    public static <T> void render(
            HttpExchange exchange, long bytes, Supplier<T> work, Consumer<T> send) {
        render(exchange, bytes, bytes, work, send);
    }

    /**
     * Renders the response to a read, unless the client has disconnected or the response quota is
     * exceeded. Any thread may call it.
     *
     * @param heldBytes what counts against that quota meanwhile; less than {@code bytes} if other
     *     requests share the values
     */
    public static <T> void render(
            HttpExchange exchange, long bytes, long heldBytes, Supplier<T> work, Consumer<T> send) {
        long reservedBytes =
                heldBytes + (bytes < WorkQueue.MAX_RUNNING_BYTES ? 0 : RENDERED_COPIES * bytes);
        exchange.runOnEventLoop(
                reservedBytes,
                () -> {
                    if (exchange.isDone()) {
                        exchange.abandon();
                        return;
                    }
                    if (bytes >= MIN_BYTES) {
                        exchange.requireResponseCapacity();
                    }
                    run(
                            exchange,
                            bytes,
                            reservedBytes,
                            work,
                            result -> {
                                if (exchange.isDone()) {
                                    exchange.abandon();
                                } else {
                                    send.accept(result.get());
                                }
                            });
                });
    }

    /**
     * Runs the work. Must be called on the event loop.
     *
     * @param heldBytes counted against the response quota meanwhile
     * @param onDone always called; its argument returns the result, or throws what the work threw
     */
    public static <T> void run(
            HttpExchange exchange,
            long bytes,
            long heldBytes,
            Supplier<T> work,
            Consumer<Supplier<T>> onDone) {
        if (bytes < MIN_BYTES) {
            onDone.accept(work);
            return;
        }
        Quota quota = exchange.sender().quotas().bytesOut();
        quota.forceAcquire(heldBytes);
        WorkQueue.of(exchange.context())
                .submit(
                        bytes,
                        () -> {
                            Supplier<T> result = attempt(work);
                            return () -> {
                                quota.release(heldBytes);
                                exchange.runGuarded(() -> onDone.accept(result));
                            };
                        });
    }

    private static <T> Supplier<T> attempt(Supplier<T> work) {
        try {
            T result = work.get();
            return () -> result;
        } catch (RuntimeException | Error e) {
            return () -> {
                throw e;
            };
        }
    }
}
