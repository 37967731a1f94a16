package coterie.client;

import java.net.http.HttpHeaders;
import java.net.http.HttpResponse;

/** Tells the responses of nodes, which name their cluster, from those of other programs. */
final class ClusterHeader {

    static final String NAME = "Coterie-Cluster";

    private ClusterHeader() {}

    static boolean isFromNode(HttpResponse<?> response, boolean acceptsOlderNodes) {
        return response.headers().firstValue(NAME).isPresent()
                || (acceptsOlderNodes && mayBeFromRelease010(response));
    }

    /** Nodes of 0.10 do not name their cluster. Delete this when their support ends. */
    private static boolean mayBeFromRelease010(HttpResponse<?> response) {
        HttpHeaders headers = response.headers();
        return headers.firstValue("Cache-Control").orElse("").matches("no-store|no-cache")
                && (response.statusCode() == 204
                        || headers.allValues("Cross-Origin-Resource-Policy")
                                .contains("same-origin"));
    }

    static String describeForeign(int status) {
        return "the response with the status "
                + status
                + " does not name a Coterie cluster; check the URL, that the nodes run 0.11"
                + " or later, and that proxies pass on "
                + NAME;
    }
}
