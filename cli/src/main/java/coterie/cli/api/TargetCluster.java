package coterie.cli.api;

import coterie.document.ClusterDocument;
import coterie.document.ClusterDocument.Member;
import coterie.features.strong.lock.FencingFloor;
import coterie.http.protocol.Json;
import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;

/** The cluster that receives a backup or an export. */
public record TargetCluster(MemberClients clients, String id, List<Member> members) {
    public static final String FLOOR_PATH = "/v1/cluster/fencing-floor";

    /** A restore saturates the cluster, and would rather wait than fail. */
    public static final Map<String, String> TIMEOUT = Map.of(ApiClient.TIMEOUT_HEADER, "30000");

    /** Waits for a new cluster's own id, because others may have had its bootstrap id too. */
    public static TargetCluster connect(MemberClients clients) {
        ClusterDocument status =
                Polling.until(
                        Polling.LIMIT,
                        clients.anyNode()::status,
                        current -> !hasBootstrapId(current));
        return new TargetCluster(clients, status.cluster(), status.members());
    }

    private static boolean hasBootstrapId(ClusterDocument status) {
        List<NodeId> ids =
                status.members().stream().map(member -> new NodeId(member.id())).toList();
        return ClusterId.of(ids, status.partitions()).value().equals(status.cluster());
    }

    public ApiClient api() {
        return clients.anyNode();
    }

    public List<Member> membersWithPartitions() {
        return members.stream().filter(member -> member.partitions() > 0).toList();
    }

    public static long fencingFloorOf(ApiClient node) {
        return node.getJson(FLOOR_PATH).path("floor").asLong();
    }

    /**
     * Makes new fencing tokens exceed those of the source, or warns.
     *
     * @param copiedAtMillis when the source had this floor
     */
    public void raiseFencingFloor(long sourceFloor, long copiedAtMillis) {
        long floor = FencingFloor.at(System.currentTimeMillis(), sourceFloor, copiedAtMillis);
        try {
            var _ = post(FLOOR_PATH, Map.of("floor", floor));
            awaitOnEachMember(node -> fencingFloorOf(node) >= floor);
        } catch (ProblemException e) {
            if (!e.hasCode("forbidden")) {
                throw e;
            }
            System.err.println(
                    "coterie: warning: locks may repeat the old cluster's fencing tokens, because"
                            + " raising them needs the role admin:*");
        }
    }

    /** Retries for a while, because a new cluster needs a moment to make its version final. */
    public JsonNode post(String path, Object body) {
        return Polling.until(
                        Polling.LIMIT,
                        () -> api().request("POST", path, TIMEOUT, Json.bytes(body)),
                        response -> !response.isProblem("not-ready"))
                .json();
    }

    /**
     * Waits a limited time until each member meets a condition. Skips those that cannot be reached
     * directly, as behind a load balancer.
     */
    public void awaitOnEachMember(Predicate<ApiClient> condition) {
        for (Member member : members.stream().filter(Member::reachable).toList()) {
            try {
                ApiClient node =
                        clients.connect(member.id(), Objects.requireNonNullElse(member.http(), ""));
                var _ = Polling.until(Polling.LIMIT, () -> condition.test(node));
            } catch (RequestException _) {
                // Anti-entropy repairs the few writes that such a member may get wrong.
            }
        }
    }
}
