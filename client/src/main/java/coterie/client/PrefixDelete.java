package coterie.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Deletes the keys of a bucket page by page. */
final class PrefixDelete {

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
        deletePage(null);
        return result;
    }

    /** A chain of composed futures would grow with the number of pages. */
    private void deletePage(@Nullable String after) {
        var unused =
                client.send(
                                Request.of(
                                        "DELETE",
                                        target
                                                + (after == null
                                                        ? ""
                                                        : "&after=" + Request.escape(after))))
                        .thenAccept(response -> {
                            JsonNode page = response.successful().json();
                            deleted += page.path("deleted").asLong();
                            String next = page.path("next").textValue();
                            if (next == null || result.isDone()) {
                                result.complete(deleted);
                            } else {
                                deletePage(next);
                            }
                        })
                        .exceptionally(failure -> {
                            result.completeExceptionally(failure);
                            return null;
                        });
    }
}
