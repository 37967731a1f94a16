package coterie.cli.data;

import coterie.cli.api.ApiClient;
import coterie.cli.api.RequestException;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.StrongOptions;
import coterie.http.protocol.Json;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** The options of a write of strong keys that has an id, which makes it safe to resend. */
final class RepeatableWrite {

    static final int MAX_ATTEMPTS = 3;

    @Option(
            names = "--id",
            paramLabel = "ID",
            description =
                    "a unique id; retries with the same id take effect once for 10 minutes (default: random)")
    private @Nullable String id;

    @Mixin
    private final StrongOptions.FencingOption fencingToken = new StrongOptions.FencingOption();

    @Option(
            names = "--timeout-ms",
            paramLabel = "MS",
            description = "the timeout of each attempt in milliseconds: 1 to 60000 (default: 5000)")
    private @Nullable String timeoutMs;

    String id() {
        id = id == null ? UUID.randomUUID().toString() : id;
        return id;
    }

    /** Sends a JSON body, and returns that of the response. */
    JsonNode send(
            ApiClient api, String method, String target, Map<String, String> own, byte[] body) {
        Map<String, String> headers = new HashMap<>(own);
        headers.put("Content-Type", Json.CONTENT_TYPE);
        fencingToken.addTo(headers);
        ClientOptions.Consistency.putIfNotNull(headers, "Coterie-Timeout-Ms", timeoutMs);
        try {
            return api.request(method, target, headers, body).json();
        } catch (RequestException e) {
            // After a 429 or 5xx response, an earlier attempt may still have taken effect.
            throw e.isNonRetryable()
                    ? e
                    : e.withSuffix(
                            "\nThe outcome is unknown. Run this again within 10 minutes with --id "
                                    + id());
        }
    }
}
