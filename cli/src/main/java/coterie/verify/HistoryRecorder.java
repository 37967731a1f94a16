package coterie.verify;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.client.CoterieException;
import coterie.client.Versioned;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Runs operations on registers, and writes their calls and returns as JSON lines for an outside
 * checker. Thread-safe.
 *
 * <p>A call is written before its request is sent, and a call without a return has an unknown
 * outcome. So the lines of an interrupted run are a valid history too.
 */
public final class HistoryRecorder {

    private final OutputStream out;
    private final long startNanos = System.nanoTime();
    private long operationCount;
    private @Nullable IOException writeFailure;

    /**
     * @param out an unbuffered stream, which the caller closes
     */
    public HistoryRecorder(OutputStream out) {
        this.out = out;
    }

    public synchronized long operationCount() {
        return operationCount;
    }

    /** Returns why the history ends early, or null if it is complete. */
    public synchronized @Nullable IOException writeFailure() {
        return writeFailure;
    }

    Versioned<ChainChecker.Link> read(
            ChainChecker chain, Supplier<CompletableFuture<Versioned<ChainChecker.Link>>> get) {
        long id = appendCall(operation(chain, "read"));
        Versioned<ChainChecker.Link> read = awaitSuccess(id, get);
        append(id, event("ok").put("value", valueOf(read)));
        return read;
    }

    void write(ChainChecker chain, ChainChecker.Link link, Supplier<CompletableFuture<?>> put) {
        change(operation(chain, "write").put("value", link.write()), put);
    }

    /** Each value is written once, so the version of the read stands for its value. */
    void compareAndSet(
            ChainChecker chain,
            Versioned<ChainChecker.Link> read,
            ChainChecker.Link link,
            Supplier<CompletableFuture<?>> put) {
        change(
                operation(chain, "cas").put("expected", valueOf(read)).put("value", link.write()),
                put);
    }

    private void change(ObjectNode call, Supplier<CompletableFuture<?>> put) {
        long id = appendCall(call);
        var _ = awaitSuccess(id, () -> put.get().thenApply(_ -> true));
        append(id, event("ok"));
    }

    /** Records a failure, and throws it again. */
    private <T> T awaitSuccess(long id, Supplier<CompletableFuture<T>> request) {
        try {
            return request.get().join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof CoterieException failure) {
                append(id, event(outcomeOf(failure)).put("code", failure.code()));
            }
            throw e;
        }
    }

    private static String outcomeOf(CoterieException failure) {
        if (failure.mayHaveApplied()) {
            return "unknown";
        }
        return failure.code().equals("precondition-failed") ? "mismatch" : "failed";
    }

    private static int valueOf(Versioned<ChainChecker.Link> read) {
        return read.value().orElse(ChainChecker.Link.NONE).write();
    }

    private static ObjectNode operation(ChainChecker chain, String name) {
        return event("call")
                .put("setting", chain.setting())
                .put("key", chain.key())
                .put("op", name);
    }

    private static ObjectNode event(String name) {
        return JsonNodeFactory.instance.objectNode().put("event", name);
    }

    private synchronized long appendCall(ObjectNode call) {
        append(++operationCount, call);
        return operationCount;
    }

    /** Writes nothing after a failure, because a gap could look like a violation. */
    private synchronized void append(long id, ObjectNode event) {
        if (writeFailure != null) {
            return;
        }
        ObjectNode line = event.objectNode().put("id", id);
        line.put("nanos", System.nanoTime() - startNanos).setAll(event);
        try {
            out.write((line + "\n").getBytes(UTF_8));
        } catch (IOException e) {
            writeFailure = e;
        }
    }
}
