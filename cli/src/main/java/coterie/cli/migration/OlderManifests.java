package coterie.cli.migration;

import coterie.cli.api.ApiClient;
import coterie.cluster.bucket.BucketProperties;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.BooleanNode;
import tools.jackson.databind.node.ObjectNode;

/** Adds the fields that the {@code backup.json} of an earlier release lacks. */
public final class OlderManifests {

    /** Says that the gaps include the buckets that have fewer than n − w + 1 replicas. */
    public static final String CHECKS_QUORUMS = "checksQuorums";

    private OlderManifests() {}

    /** Changes the manifest in place. Invalid fields are left for the caller to reject. */
    public static void normalise(ObjectNode manifest) {
        // Version 0.4.0 stored no access tokens, no fencing floor, and no backup with gaps.
        if (!manifest.hasNonNull("safeguards")) {
            manifest.putObject("safeguards").put("fencingFloor", 0).putArray("tokens");
        }
        if (!manifest.hasNonNull("gaps")) {
            manifest.putArray("gaps");
        }
        // The other fields are new in 0.10.
        manifest.putIfAbsent("strictByDefault", BooleanNode.FALSE);
        if (manifest.get("safeguards") instanceof ObjectNode safeguards) {
            safeguards.putIfAbsent("rootToken", BooleanNode.FALSE);
        }
        if (!manifest.has(CHECKS_QUORUMS) && manifest.get("gaps") instanceof ArrayNode gaps) {
            addQuorumGap(manifest, gaps);
        }
    }

    /**
     * Up to 0.9.0, one replica of each key made a backup complete. The manifest has no ring, so any
     * w missing members may have been the ones that acknowledged a write.
     */
    private static void addQuorumGap(JsonNode manifest, ArrayNode gaps) {
        List<String> missing =
                manifest.path("missingMembers").valueStream().map(JsonNode::asString).toList();
        Map<String, JsonNode> buckets = new LinkedHashMap<>();
        manifest.path("buckets").forEachEntry(buckets::put);
        buckets.put("all without properties", gaps.objectNode());
        buckets.values().removeIf(bucket -> w(bucket) > missing.size());
        if (!buckets.isEmpty()) {
            gaps.add(
                    "buckets may lack acknowledged writes that only the missing members %s store (%s)"
                            .formatted(missing, String.join("; ", buckets.keySet())));
        }
    }

    private static int w(JsonNode bucket) {
        int n = bucket.path("n").asInt(BucketProperties.DEFAULT.n());
        return bucket.has("w")
                ? ApiClient.quorumSize(bucket.path("w"), n)
                : BucketProperties.DEFAULT.w().resolve(n);
    }
}
