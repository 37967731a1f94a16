package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse;

/** Tells the responses of nodes, which name their cluster, from those of other programs. */
final class ClusterHeader {

    static final String NAME = "Coterie-Cluster";

    private ClusterHeader() {}

    static boolean isIn(HttpResponse<?> response) {
        return response.headers().firstValue(NAME).isPresent();
    }

    /**
     * Nodes of 0.10 do not name their cluster, so their response to {@code /health/live} identifies
     * them. Delete this when their support ends.
     */
    static boolean isLivenessOfRelease010(HttpResponse<InputStream> response) throws IOException {
        return response.headers().allValues("Cross-Origin-Resource-Policy").contains("same-origin")
                && new String(response.body().readAllBytes(), UTF_8)
                        .strip()
                        .equals("{\"status\":\"live\"}");
    }

    static boolean hasCacheRuleOfNode(HttpResponse<?> response) {
        return response.headers()
                .firstValue("Cache-Control")
                .orElse("")
                .matches("no-store|no-cache");
    }

    static String describeForeign(int status) {
        return "the response with the status "
                + status
                + " does not name a Coterie cluster; check the URL, that the nodes run 0.11"
                + " or later, and that proxies pass on "
                + NAME;
    }
}
