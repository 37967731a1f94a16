package coterie.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The arguments that select a bucket and a key prefix, and the paged listing of the matching keys.
 */
final class KeyPages {

    private static final int PAGE_KEYS = 1_000;

    private static final JsonMapper MAPPER = JsonMapper.builder().build();

    @Option(
            names = "--prefix",
            paramLabel = "P",
            description = "only keys that start with this prefix")
    private @Nullable String prefix;

    @Parameters(index = "0", paramLabel = "BUCKET", description = "the bucket")
    private String bucket = "";

    KeyPages() {}

    /** All keys of a bucket. */
    KeyPages(String bucket) {
        this.bucket = bucket;
    }

    String bucket() {
        return bucket;
    }

    /**
     * Hands over each page's keys, in the form in which they stand in documents.
     *
     * @param headers of the requests
     */
    void forEach(
            ApiClient client,
            KeySpacePath space,
            Map<String, String> headers,
            Consumer<List<String>> page) {
        forEach(client, space, headers, null, page);
    }

    /** The same behind a key, or from the first where that is null. */
    void forEach(
            ApiClient client,
            KeySpacePath space,
            Map<String, String> headers,
            @Nullable String from,
            Consumer<List<String>> page) {
        String after = from;
        do {
            StringBuilder target =
                    new StringBuilder(space.path(bucket)).append("?limit=").append(PAGE_KEYS);
            if (prefix != null) {
                target.append("&prefix=").append(KeyParameters.encoded(prefix));
            }
            if (after != null) {
                target.append("&after=").append(KeyParameters.encoded(after));
            }
            JsonNode document =
                    parse(
                            client.request("GET", target.toString(), headers, null)
                                    .successful()
                                    .body());
            if (!document.path("keys").isArray()) {
                throw ProblemException.badResponse("the response is not a list of keys", null);
            }
            List<String> keys = new ArrayList<>();
            document.path("keys").forEach(key -> keys.add(key.asText()));
            page.accept(keys);
            after = document.hasNonNull("next") ? document.get("next").asText() : null;
        } while (after != null);
    }

    static JsonNode parse(byte[] json) {
        try {
            return MAPPER.readTree(json);
        } catch (IOException e) {
            throw ProblemException.badResponse("the response is not JSON", e);
        }
    }
}
