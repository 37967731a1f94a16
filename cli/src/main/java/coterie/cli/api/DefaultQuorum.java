package coterie.cli.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.metadata.ClusterVersion;

/**
 * The default quorum of a cluster, or of the cluster that a backup or an export was taken from. It
 * is sloppy until the upgrade to 0.10 is final.
 */
public enum DefaultQuorum {
    SLOPPY,
    STRICT;

    public static DefaultQuorum of(boolean isStrict) {
        return isStrict ? STRICT : SLOPPY;
    }

    /** A node of 0.9 does not know that buckets will become strict. */
    public static DefaultQuorum of(ApiClient node) {
        JsonNode upgrade = node.getJson("/v1/cluster/upgrade");
        return of(
                !upgrade.has("becomingStrict")
                        && !upgrade.path("nodeVersion")
                                .asText()
                                .equals(ClusterVersion.PREVIOUS.label()));
    }

    public BucketProperties properties() {
        return this == STRICT ? BucketProperties.DEFAULT : BucketProperties.SLOPPY_DEFAULT;
    }

    /**
     * Changes a bucket's stored properties as the upgrade would have, had it been in the cluster.
     */
    public JsonNode adopt(JsonNode properties, DefaultQuorum source) {
        boolean becomesStrict =
                this == STRICT
                        && source == SLOPPY
                        && properties.path("quorum").asText().equals("sloppy")
                        && ApiClient.quorumsOverlap(properties);
        return becomesStrict
                ? properties.<ObjectNode>deepCopy().put("quorum", "strict")
                : properties;
    }
}
