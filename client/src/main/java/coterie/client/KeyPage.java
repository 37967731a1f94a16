package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.URLDecoder;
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

/**
 * One page of a key listing, in byte order.
 *
 * @param next the value to pass as {@code after} for the next page, or null on the last page
 */
public record KeyPage(List<String> keys, @Nullable String next) {

    /** Marks a partial page. A third component would break callers' record patterns. */
    private static final class PartialKeys extends ArrayList<String> {
        private static final long serialVersionUID = 1L;
    }

    /**
     * Whether too few replicas responded, so that the page may lack keys or include deleted ones. A
     * client that sends {@code Coterie-R} fails instead if fewer than that respond.
     */
    public boolean isPartial() {
        return keys instanceof PartialKeys;
    }

    /**
     * @param fetchPage reads the page after the given key, or the first page if the key is null
     */
    static Stream<String> stream(Function<@Nullable String, KeyPage> fetchPage) {
        Iterator<String> keys =
                new Iterator<>() {
                    private Iterator<String> page = Collections.emptyIterator();
                    private @Nullable String after;
                    private boolean isLast;

                    @Override
                    public boolean hasNext() {
                        while (!page.hasNext() && !isLast) {
                            KeyPage nextPage = fetchPage.apply(after);
                            page = nextPage.keys().iterator();
                            after = nextPage.next();
                            isLast = after == null;
                        }
                        return page.hasNext();
                    }

                    @Override
                    public String next() {
                        var unused = hasNext();
                        return page.next();
                    }
                };
        return StreamSupport.stream(
                Spliterators.spliteratorUnknownSize(keys, Spliterator.ORDERED), false);
    }

    static CompletableFuture<KeyPage> read(
            Function<Request, CompletableFuture<Response>> send,
            String path,
            String prefix,
            @Nullable String after) {
        String query =
                "?prefix="
                        + Request.escape(DocumentCodec.escapeKey(prefix))
                        + (after == null ? "" : "&after=" + Request.escape(after));
        return Cancellation.map(
                send.apply(Request.of("GET", path + query)),
                response -> {
                    JsonNode page = response.successful().json();
                    List<String> keys =
                            page.path("partial").asBoolean()
                                    ? new PartialKeys()
                                    : new ArrayList<>();
                    page.path("keys")
                            .forEach(key ->
                                    keys.add(
                                            URLDecoder.decode(
                                                    key.asText().replace("+", "%2B"), UTF_8)));
                    return new KeyPage(keys, page.path("next").textValue());
                });
    }
}
