package coterie.cli.migration;

import coterie.cli.api.ApiClient;
import tools.jackson.databind.JsonNode;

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
                        && properties.path("quorum").asString().equals("sloppy")
                        && ApiClient.quorumsOverlap(properties);
        return becomesStrict
                ? properties.asObject().deepCopy().put("quorum", "strict")
                : properties;
    }
}
