package coterie.cli.transfer;

import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.UnreachableException;
import coterie.cli.options.KeyPages;
import coterie.cli.records.StrongKeyExport;
import coterie.http.protocol.PercentEncoding;
import coterie.http.protocol.ProblemCode;
import coterie.ring.Key;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Lists the strong keys of a bucket, and reads them one by one. */
record StrongExport(ApiClient api, KeyPages pages, Map<String, String> headers, ExportOutput out) {

    /**
     * Only the value that is being written is held in memory; the other responses wait at the node.
     */
    private static final int CONCURRENT_READS = 8;

    void run() {
        try (ExecutorService readers = Executors.newFixedThreadPool(CONCURRENT_READS)) {
            pages.forEach(
                    api,
                    KeySpacePath.STRONG,
                    headers,
                    out.after(),
                    keys -> {
                        copy(keys.stream().map(this::decode).toList(), readers);
                        out.onPage().accept(keys.isEmpty() ? null : keys.getLast());
                    });
        }
    }

    private Key decode(String listed) {
        return Key.of(pages.bucket(), PercentEncoding.decode(listed));
    }

    private void copy(List<Key> keys, ExecutorService readers) {
        Queue<Future<Supplier<ApiClient.ApiResponse>>> inFlight = new ArrayDeque<>();
        int requested = 0;
        for (Key key : keys) {
            while (requested < keys.size() && inFlight.size() < CONCURRENT_READS) {
                Key next = keys.get(requested++);
                inFlight.add(readers.submit(() -> startRead(next)));
            }
            ApiClient.ApiResponse response = awaitResponse(key, inFlight.remove());
            if (response.status() == ProblemCode.OVERLOADED.status()) {
                // This export's unread responses may be what exceeds the node's limit, so
                // discard them first.
                for (; !inFlight.isEmpty(); requested--) {
                    var _ = awaitResponse(key, inFlight.remove());
                }
                response = api.getDespiteOverload(path(key), headers);
            }
            write(key, response);
        }
    }

    private Supplier<ApiClient.ApiResponse> startRead(Key key) {
        api.requireProxyPreservesKeyPath(key.bucket(), key.bytes());
        return api.startRequest("GET", path(key), headers, null);
    }

    private static String path(Key key) {
        return KeySpacePath.STRONG.path(key.bucket(), key.bytes());
    }

    private ApiClient.ApiResponse awaitResponse(
            Key key, Future<Supplier<ApiClient.ApiResponse>> inFlight) {
        Supplier<ApiClient.ApiResponse> response = result(inFlight);
        try {
            return response.get();
        } catch (UnreachableException _) {
            // The node drops a response that stays unread because the output is consumed
            // slowly. Read again.
            return startRead(key).get();
        }
    }

    /** A key that has been deleted meanwhile has no line. */
    private void write(Key key, ApiClient.ApiResponse response) {
        if (response.isNotFoundFor(key)) {
            out.onDeleted().accept(key);
            return;
        }
        if (response.requireSuccessOrNotFound().status() == 404) {
            throw ApiClient.pathChangedError(key);
        }
        byte[] document = StrongKeyExport.toExportLine(key.bucket(), key.bytes(), response);
        byte[] line = Arrays.copyOf(document, document.length + 1);
        line[document.length] = '\n';
        out.lines().accept(line);
    }

    private static <T extends @Nullable Object> T result(Future<T> future) {
        try {
            return future.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RuntimeException cause) {
                throw cause;
            }
            throw new IllegalStateException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
