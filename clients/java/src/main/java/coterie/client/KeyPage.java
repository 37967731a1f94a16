package coterie.client;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * One page of a key listing, in byte order. A page that is not the last can be short or empty.
 *
 * @param next the key to pass as {@code after} for the next page, or null on the last page
 * @param isPartial whether too few replicas responded, so that the page may lack keys or include
 *     deleted ones. The listing fails instead with a strict or local quorum and R + W &gt; N, which
 *     is the default, or if fewer respond than a {@code Coterie-R} that the client sends
 * @param missingRegions the regions that were unreachable. The page lacks their recent writes and
 *     deletes
 */
public record KeyPage(
        List<String> keys, @Nullable String next, boolean isPartial, List<String> missingRegions) {

    /** A stream has no place for this, and the user has chosen availability over completeness. */
    private boolean warnIfIncomplete() {
        if (!isPartial() && missingRegions().isEmpty()) {
            return false;
        }
        System.getLogger("coterie.client")
                .log(
                        System.Logger.Level.WARNING,
                        "a listing may lack keys or include deleted ones: "
                                + (missingRegions().isEmpty()
                                        ? "too few replicas responded"
                                        : "the regions " + missingRegions() + " are unreachable"));
        return true;
    }

    /**
     * @param fetchPage reads the page after the given key, or the first page if the key is null
     * @param await waits for a page
     */
    static Stream<String> stream(
            Function<@Nullable String, CompletableFuture<KeyPage>> fetchPage,
            Function<CompletableFuture<KeyPage>, KeyPage> await) {
        CompletableFuture<Void> closed = new CompletableFuture<>();
        Iterator<String> keys =
                new Iterator<>() {
                    private Iterator<String> page = Collections.emptyIterator();
                    private @Nullable String after;
                    private boolean isLast;
                    private boolean hasWarned;

                    @Override
                    public boolean hasNext() {
                        while (!page.hasNext() && !isLast) {
                            CompletableFuture<KeyPage> pending = fetchPage.apply(after);
                            Cancellation.propagate(closed, pending);
                            KeyPage nextPage = await.apply(pending);
                            hasWarned = hasWarned || nextPage.warnIfIncomplete();
                            page = nextPage.keys().iterator();
                            after = nextPage.next();
                            isLast = after == null;
                        }
                        return page.hasNext();
                    }

                    @Override
                    public String next() {
                        var _ = hasNext();
                        return page.next();
                    }
                };
        return StreamSupport.stream(
                        Spliterators.spliteratorUnknownSize(keys, Spliterator.ORDERED), false)
                .onClose(() -> closed.complete(null));
    }

    static CompletableFuture<KeyPage> read(
            Function<Request, CompletableFuture<Response>> send,
            String path,
            String prefix,
            @Nullable String after) {
        String query =
                "?prefix="
                        + Request.escape(KeyText.escape(prefix))
                        + (after == null ? "" : "&after=" + Request.escape(KeyText.escape(after)));
        return Cancellation.map(
                send.apply(Request.of("GET", path + query)),
                response -> {
                    JsonNode page = response.document();
                    List<String> keys = new ArrayList<>();
                    page.path("keys").forEach(key -> keys.add(KeyText.unescape(key.asString())));
                    List<String> missingRegions = new ArrayList<>();
                    page.path("missingRegions")
                            .forEach(region -> missingRegions.add(region.asString()));
                    String next = page.path("next").stringValue(null);
                    return new KeyPage(
                            keys,
                            next == null ? null : KeyText.unescape(next),
                            page.path("partial").asBoolean(),
                            missingRegions);
                });
    }
}
