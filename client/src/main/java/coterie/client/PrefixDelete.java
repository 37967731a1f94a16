package coterie.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the keys of a bucket page by page. A page is repeated only after its node has reported
 * its end. A request that timed out could still run later, and delete keys written after this call.
 */
final class PrefixDelete {

    /** What a node's {@code Retry-After} says. */
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

    private final Function<Request, CompletableFuture<Response>> send;
    private final int attempts;
    private final String target;
    private final CompletableFuture<Long> result = new CompletableFuture<>();
    private long deleted;

    private PrefixDelete(
            Function<Request, CompletableFuture<Response>> send, int attempts, String target) {
        this.send = send;
        this.attempts = attempts;
        this.target = target;
    }

    static CompletableFuture<Long> all(
            Function<Request, CompletableFuture<Response>> send, int attempts, String path) {
        return new PrefixDelete(send, attempts, path + "?all=true").start();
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
        return new PrefixDelete(
                        send,
                        attempts,
                        path + "?prefix=" + Request.escape(DocumentCodec.key(prefix)))
                .start();
    }

    private CompletableFuture<Long> start() {
        deletePage(null, 0);
        return result;
    }

    /**
     * A chain of composed futures would grow with the number of pages.
     *
     * @param failures how many attempts in a row have failed without deleting a key
     */
    private void deletePage(@Nullable String after, int failures) {
        Request request =
                Request.of(
                        "DELETE",
                        target + (after == null ? "" : "&after=" + Request.escape(after)));
        var unused =
                send.apply(request)
                        .thenAccept(response -> received(response, after, failures))
                        .exceptionally(failure -> {
                            result.completeExceptionally(failure);
                            return null;
                        });
    }

    private void received(Response response, @Nullable String after, int failuresBefore) {
        JsonNode page = response.json();
        deleted += page.path("deleted").asLong();
        int failures = page.path("deleted").asLong() > 0 ? 0 : failuresBefore + 1;
        if (result.isDone()) {
            return;
        }
        if (CoterieException.isTransient(response.status())
                && page.has("deleted")
                && failures < attempts) {
            var unused = Threads.after(RETRY_PAUSE, () -> deletePage(after, failures));
            return;
        }
        response.successful();
        String next = page.path("next").textValue();
        if (next == null) {
            result.complete(deleted);
        } else {
            deletePage(next, 0);
        }
    }
}
