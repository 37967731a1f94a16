package coterie.client;

import coterie.client.internal.DeleteCursor;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Deletes the keys of a bucket page by page. A page is retried only after the node has reported
 * that the attempt ended. A request that timed out could still run later, and delete keys written
 * after this call.
 */
final class PrefixDelete {

    private final Function<Request, CompletableFuture<Response>> send;
    private final DeleteCursor cursor;
    private final CompletableFuture<Long> result = new CompletableFuture<>();

    /** Why keys may have survived, or null. */
    private @Nullable String gap;

    private PrefixDelete(
            Function<Request, CompletableFuture<Response>> send,
            int attempts,
            String path,
            @Nullable String prefix) {
        this.send = send;
        this.cursor = new DeleteCursor(path, prefix, Request::escape, attempts);
    }

    static CompletableFuture<Long> all(
            Function<Request, CompletableFuture<Response>> send, int attempts, String path) {
        return new PrefixDelete(send, attempts, path, null).start();
    }

    static CompletableFuture<Long> byPrefix(
            Function<Request, CompletableFuture<Response>> send,
            int attempts,
            String path,
            String prefix) {
        if (prefix.isEmpty()) {
            throw new IllegalArgumentException(
                    "the prefix is empty; deleteAll() deletes every key");
        }
        return new PrefixDelete(send, attempts, path, KeyText.escape(prefix)).start();
    }

    private CompletableFuture<Long> start() {
        deletePage();
        return Cancellation.write(result);
    }

    /** Uses callbacks, because a chain of composed futures would grow with the number of pages. */
    private void deletePage() {
        CompletableFuture<Response> page = send.apply(Request.of("DELETE", cursor.target()));
        Cancellation.propagate(result, page);
        var _ =
                page.thenAccept(this::onResponse)
                        .exceptionally(failure -> {
                            result.completeExceptionally(failure);
                            return null;
                        });
    }

    private void onResponse(Response response) {
        JsonNode page = response.json();
        if (result.isDone()) {
            return;
        }
        if (CoterieException.isTransient(response.status())
                && page.has("deleted")
                && cursor.recordFailure(page)) {
            Threads.scheduleUnless(result, DeleteCursor.RETRY_PAUSE, this::deletePage);
            return;
        }
        var unusedPage = response.document();
        if (page.has("missingRegions") && !response.wasRequestedWith("Coterie-Quorum", "local")) {
            gap = "the regions " + page.get("missingRegions") + " are unreachable";
        } else if (page.path("partial").asBoolean()) {
            gap = "too few replicas were read";
        }
        if (cursor.advance(page)) {
            deletePage();
        } else if (gap != null) {
            String detail =
                    "keys may remain, because " + gap + "; deleted keys: " + cursor.deletedCount();
            result.completeExceptionally(
                    new CoterieException(response.status(), "partial", detail, true, null));
        } else {
            result.complete(cursor.deletedCount());
        }
    }
}
