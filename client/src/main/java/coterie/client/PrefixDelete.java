package coterie.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the keys of a bucket page by page. A page is repeated only after its node has reported
 * its end. A request that timed out could still run later, and delete keys written after this call.
 */
final class PrefixDelete {

    /** What a node's {@code Retry-After} says. */
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

    private final Coterie client;
    private final String target;
    private final CompletableFuture<Long> result = new CompletableFuture<>();
    private long deleted;

    private PrefixDelete(Coterie client, String target) {
        this.client = client;
        this.target = target;
    }

    static CompletableFuture<Long> all(Coterie client, String path) {
        return new PrefixDelete(client, path + "?all=true").start();
    }

    static CompletableFuture<Long> byPrefix(Coterie client, String path, String prefix) {
        if (prefix.isEmpty()) {
            throw new IllegalArgumentException(
                    "the prefix is empty; deleteAll() deletes every key");
        }
        return new PrefixDelete(
                        client, path + "?prefix=" + Request.escape(DocumentCodec.key(prefix)))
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
                client.send(request)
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
                && failures < client.attempts()) {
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
