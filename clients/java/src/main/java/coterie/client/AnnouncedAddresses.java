package coterie.client;

import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.URL;
import java.util.Collections;
import java.util.List;
import tools.jackson.databind.JsonNode;

/** Tells the URLs of members from those of tunnels, proxies and load balancers. */
final class AnnouncedAddresses {

    private AnnouncedAddresses() {}

    /**
     * Whether a URL has a member's announced host and port. Other spellings of the host count only
     * for the member that has responded, because looking up unknown names can be slow. This blocks.
     *
     * @param cluster the document of {@code /v1/cluster}
     */
    static boolean includeAny(JsonNode cluster, List<String> urls) {
        for (JsonNode member : cluster.path("members")) {
            boolean hasResponded = member.path("id").equals(cluster.path("self"));
            String announced = "http://" + member.path("http").asString();
            if (urls.stream().anyMatch(url -> isSameAddress(url, announced, hasResponded))) {
                return true;
            }
        }
        return false;
    }

    private static boolean isSameAddress(String first, String second, boolean mayLookUp) {
        try {
            URL one = URI.create(HttpClients.unescapeZone(first)).toURL();
            URL other = URI.create(second).toURL();
            return portOf(one) == portOf(other)
                    && (one.getHost().equalsIgnoreCase(other.getHost())
                            || (mayLookUp && !Collections.disjoint(lookUp(one), lookUp(other))));
        } catch (IOException | IllegalArgumentException _) {
            return false;
        }
    }

    private static int portOf(URL url) {
        return url.getPort() < 0 ? url.getDefaultPort() : url.getPort();
    }

    private static List<InetAddress> lookUp(URL url) throws IOException {
        return List.of(InetAddress.getAllByName(url.getHost()));
    }
}
