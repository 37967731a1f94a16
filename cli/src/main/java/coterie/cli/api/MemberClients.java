package coterie.cli.api;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Connects to a particular member. Behind a tunnel or a load balancer, the address that the member
 * announces may be unreachable, or lead to another node. Thread-safe.
 *
 * @param urlClients one client for each URL in {@code --url}
 */
public record MemberClients(ApiClient anyNode, List<ApiClient> urlClients) {

    /**
     * A URL that reaches the same member this many times in a row is assumed not to be
     * load-balanced.
     */
    private static final int IDENTITY_CHECKS = 12;

    private static final Duration CLUSTER_ID_WAIT = Duration.ofSeconds(2);

    /**
     * Returns a client that reaches only this member.
     *
     * @param address the address that the member announces, or empty
     * @throws ProblemException if neither that address nor a given URL leads to the member
     */
    public ApiClient connect(String id, String address) {
        String failure = address + " leads to another node";
        try {
            ApiClient announced = anyNode.forAddress(address);
            if (!isSameCluster(announced, anyNode)) {
                failure = address + " belongs to another cluster";
            } else if (idOf(announced).equals(id)) {
                return announced;
            }
        } catch (RequestException e) {
            failure = String.valueOf(e.getMessage());
        }
        for (ApiClient node : urlClients) {
            if (alwaysReaches(node, id)) {
                return node;
            }
        }
        throw new ProblemException(
                "unreachable: %s (%s); if it is running, add a URL that leads only to %s to --url"
                        .formatted(id, failure, id));
    }

    private boolean alwaysReaches(ApiClient node, String id) {
        try {
            return IntStream.range(0, IDENTITY_CHECKS).allMatch(_ -> idOf(node).equals(id))
                    && isSameCluster(node, anyNode);
        } catch (RequestException _) {
            return false;
        }
    }

    private static String idOf(ApiClient node) {
        return node.getJson("/v1/node").path("id").asString();
    }

    /** The members of a new cluster learn its id one after the other, so ids may differ briefly. */
    private static boolean isSameCluster(ApiClient first, ApiClient second) {
        return Polling.until(CLUSTER_ID_WAIT, () -> first.clusterId().equals(second.clusterId()));
    }
}
