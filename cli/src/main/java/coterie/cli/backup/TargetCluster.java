package coterie.cli.backup;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ClusterSetup;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.MemberClients;
import coterie.cli.api.Polling;
import coterie.cli.api.ProblemException;
import coterie.document.ClusterDocument;
import coterie.document.ClusterDocument.Member;
import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import java.util.List;
import java.util.Map;

/**
 * The cluster into which a backup is restored.
 *
 * @param members the members that have partitions
 * @param quorum how many of a key's primaries each read and write needs
 */
record TargetCluster(MemberClients clients, String id, List<Member> members, String quorum) {

    /** A restore saturates the cluster, and would rather wait than fail. */
    private static final String TIMEOUT_MILLIS = "30000";

    static TargetCluster connect(MemberClients clients, boolean allowsMissingMembers) {
        // The saved progress is keyed by the id, which changes shortly after the first start.
        ClusterDocument status =
                Polling.until(
                        Polling.LIMIT,
                        clients.anyNode()::status,
                        current -> !hasBootstrapId(current));
        List<Member> members =
                status.members().stream().filter(member -> member.partitions() > 0).toList();
        List<String> missing =
                members.stream().filter(member -> !member.reachable()).map(Member::id).toList();
        if (!missing.isEmpty() && !allowsMissingMembers) {
            throw new ProblemException(
                    "not-restored: these members are unreachable: "
                            + String.join(", ", missing)
                            + "; start them, or use --allow-missing");
        }
        if (!missing.isEmpty()) {
            System.err.println(
                    "coterie: warning: reads of less than a majority can miss restored keys until"
                            + " anti-entropy has repaired these members: "
                            + String.join(", ", missing));
        }
        return new TargetCluster(
                clients, status.cluster(), members, allowsMissingMembers ? "quorum" : "all");
    }

    private static boolean hasBootstrapId(ClusterDocument status) {
        List<NodeId> ids =
                status.members().stream().map(member -> new NodeId(member.id())).toList();
        return ClusterId.of(ids, status.partitions()).value().equals(status.cluster());
    }

    ApiClient api() {
        return clients.anyNode();
    }

    /**
     * The headers of reads and writes. They override the bucket's quorums, so that no restored
     * value exists only as a hint, and a read with any R finds it.
     */
    Map<String, String> headers(KeySpacePath space) {
        return space == KeySpacePath.STRONG
                ? timeoutHeaders()
                : Map.of(
                        ApiClient.TIMEOUT_HEADER,
                        TIMEOUT_MILLIS,
                        "Coterie-Quorum",
                        "strict",
                        "Coterie-R",
                        quorum,
                        "Coterie-W",
                        quorum);
    }

    Map<String, String> timeoutHeaders() {
        return Map.of(ApiClient.TIMEOUT_HEADER, TIMEOUT_MILLIS);
    }

    ClusterSetup setup() {
        return new ClusterSetup(clients, members);
    }
}
