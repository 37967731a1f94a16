package coterie.benchmarks.load;

import coterie.benchmarks.load.workload.ClientOperation;
import coterie.benchmarks.load.workload.PayloadGenerator;
import coterie.benchmarks.load.workload.ServerResponse;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/** Sends operations through a {@link StoreDriver}, and reports their outcomes as HTTP statuses. */
final class DriverRequests {
    private static final ServerResponse WRITTEN = new ServerResponse(204, 0, null, null);
    private static final ServerResponse NOT_FOUND = new ServerResponse(404, 0, null, null);

    private DriverRequests() {}

    /** The result never completes exceptionally: a failure is a 503 that names the exception. */
    static CompletableFuture<ServerResponse> send(
            StoreDriver driver, int node, ClientOperation operation, PayloadGenerator values) {
        ByteBuffer key = ByteBuffer.allocate(PayloadGenerator.KEY_BYTES);
        PayloadGenerator.putKey(operation.key(), key);
        CompletionStage<ServerResponse> response =
                switch (operation.kind()) {
                    case READ ->
                            driver.read(node, key.array()).thenApply(DriverRequests::readResponse);
                    case WRITE -> {
                        ByteBuffer value = ByteBuffer.allocate(values.length());
                        values.putNext(value);
                        yield driver.write(node, key.array(), value.array())
                                .thenApply(_ -> WRITTEN);
                    }
                };
        return response.exceptionally(DriverRequests::failureResponse).toCompletableFuture();
    }

    private static ServerResponse readResponse(int length) {
        return length == StoreDriver.ABSENT
                ? NOT_FOUND
                : new ServerResponse(200, length, null, null);
    }

    private static ServerResponse failureResponse(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : null;
        return new ServerResponse(
                503, 0, null, (cause == null ? failure : cause).getClass().getSimpleName());
    }
}
