package coterie.cli.migration;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import coterie.cli.api.ApiClient;

/** Converts the bucket properties in backups and exports from before cluster version 0.10. */
public final class OlderBuckets {

    private OlderBuckets() {}

    /**
     * Makes a sloppy bucket with R + W > N strict, as a migration of its cluster would have.
     *
     * @param isStrictByDefault whether a sloppy quorum was a choice in the source, and so stays
     */
    public static JsonNode convert(JsonNode properties, boolean isStrictByDefault) {
        boolean becomesStrict =
                !isStrictByDefault
                        && properties.path("quorum").asText().equals("sloppy")
                        && ApiClient.quorumsOverlap(properties);
        return becomesStrict
                ? properties.<ObjectNode>deepCopy().put("quorum", "strict")
                : properties;
    }
}
