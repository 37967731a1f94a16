package coterie.cli.api;

import coterie.document.ClusterDocument;
import coterie.document.ClusterDocument.Member;
import java.util.List;

/** The regions of a cluster as one node sees them, for the commands that read all keys. */
public record Regions(ClusterDocument cluster) {

    public boolean areSeveral() {
        return cluster.membersByRegion().size() > 1;
    }

    /** The regions that store replicas, of which the node reaches none. */
    public List<String> unreachable() {
        return cluster.membersByRegion().keySet().stream()
                .filter(region -> areSeveral() && isUnreachable(region))
                .toList();
    }

    private boolean isUnreachable(String region) {
        List<Member> owners =
                cluster.members().stream()
                        .filter(member -> member.region().equals(region) && member.partitions() > 0)
                        .toList();
        return !owners.isEmpty() && owners.stream().noneMatch(Member::reachable);
    }

    /**
     * Returns a client that reads ordinary keys from primaries only. Global lists find the latest
     * writes of other regions, but in a network partition only local lists have all of this
     * region's.
     */
    public ApiClient readerOfAllKeys(ApiClient api) {
        return api.withHeader("Coterie-Quorum", unreachable().isEmpty() ? "strict" : "local");
    }
}
