package coterie.cli.options;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.output.StandardOutput;
import coterie.client.BlockingCoterie;
import coterie.http.keys.body.EmbeddedValue;
import coterie.http.protocol.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * The arguments that select a bucket and a key prefix, and the paged listing of the matching keys.
 */
public final class KeyPages {

    private static final int PAGE_KEYS = 1_000;

    @Option(
            names = "--prefix",
            paramLabel = "P",
            description = "only keys that start with this prefix")
    private @Nullable String prefix;

    @Parameters(index = "0", paramLabel = "BUCKET", description = "the bucket")
    private String bucket = "";

    private final CoverageWarning warning = new CoverageWarning("keys may be missing");
    private boolean isPartial;

    public KeyPages() {}

    /** All keys of a bucket. */
    public KeyPages(String bucket) {
        this.bucket = bucket;
    }

    public String bucket() {
        return bucket;
    }

    public CoverageWarning warning() {
        return warning;
    }

    /** Whether any page so far was partial. */
    public boolean isPartial() {
        return isPartial;
    }

    /** Passes each page of keys to the callback, percent-encoded as in the API's responses. */
    public void forEach(
            ApiClient client,
            KeySpacePath space,
            Map<String, String> headers,
            Consumer<List<String>> onPage) {
        forEach(client, space, headers, null, onPage);
    }

    /** Lists the keys after {@code startAfter}, or all keys if it is null. */
    public void forEach(
            ApiClient client,
            KeySpacePath space,
            Map<String, String> headers,
            @Nullable String startAfter,
            Consumer<List<String>> onPage) {
        CompletableFuture<JsonNode> page = requestPage(client, space, headers, startAfter);
        while (page != null) {
            JsonNode document = BlockingCoterie.await(page);
            if (!document.path("keys").isArray()) {
                throw ProblemException.badResponse("the response is not a list of keys", null);
            }
            List<String> keys = new ArrayList<>();
            document.path("keys").forEach(key -> keys.add(key.asString()));
            warning.check(document);
            isPartial |= document.path("partial").asBoolean();
            // The nodes list the next page while the caller works on this one.
            page =
                    document.hasNonNull("next")
                            ? requestPage(client, space, headers, document.get("next").asString())
                            : null;
            onPage.accept(keys);
        }
    }

    private CompletableFuture<JsonNode> requestPage(
            ApiClient client,
            KeySpacePath space,
            Map<String, String> headers,
            @Nullable String after) {
        String target = target(space.path(bucket), PAGE_KEYS, after);
        return CompletableFuture.supplyAsync(
                () -> client.getDespiteOverload(target, headers).json(),
                Thread::startVirtualThread);
    }

    /** The path and query of the first page. */
    public String firstPageTarget(KeySpacePath space) {
        return target(space.path(bucket), PAGE_KEYS, null);
    }

    /** Adds the query of a page to a path. */
    public String target(String path, int limit, @Nullable String after) {
        return path
                + "?limit="
                + limit
                + (prefix == null ? "" : "&prefix=" + KeyParameters.percentEncode(prefix))
                + (after == null ? "" : "&after=" + KeyParameters.percentEncode(after));
    }

    /** Warns if the page of a range read names missing replicas or regions. It skips the values. */
    public void checkCoverage(byte[] page) {
        ObjectNode coverage = JsonNodeFactory.instance.objectNode();
        try (JsonParser parser = Json.parser(page)) {
            parser.nextToken();
            for (String name = parser.nextName(); name != null; name = parser.nextName()) {
                parser.nextToken();
                if (name.equals("missingReplicas") || name.equals("missingRegions")) {
                    while (parser.nextToken() == JsonToken.VALUE_STRING) {
                        coverage.withArrayProperty(name).add(parser.getString());
                    }
                }
                parser.skipChildren();
            }
        }
        warning.check(coverage);
    }

    /**
     * Prints each entry of a page on one line. It copies the bytes, so that no number in a value
     * loses precision.
     *
     * @return the page's {@code next}, or null
     */
    public static @Nullable String printEntries(byte[] page, StandardOutput console) {
        String next = null;
        try (JsonParser parser = Json.parser(page)) {
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                if (token == JsonToken.START_OBJECT
                        && parser.streamReadContext().getParent().inArray()) {
                    // Replacing line breaks is safe,
                    // because JSON allows unescaped ones only between tokens.
                    String entry = new String(EmbeddedValue.readJson(parser, page, false), UTF_8);
                    console.line(entry.replace('\n', ' ').replace('\r', ' '));
                } else if (token == JsonToken.VALUE_STRING && "next".equals(parser.currentName())) {
                    next = parser.getString();
                }
            }
        }
        return next;
    }
}
