package coterie.server.migration;

import tools.jackson.databind.node.ObjectNode;

/** Reads the manifests of the backups that older releases wrote. */
public final class OldManifests {
    private OldManifests() {}

    /** Adds the fields that older releases did not write. */
    public static void addMissingFields(ObjectNode stored) {
        stored.objectNode()
                .put("pause", "")
                .put("clusterMillis", 0)
                .put("mayVote", true)
                .put("purgeTimeMillis", stored.path("takenAtMillis").asLong(0))
                .properties()
                .forEach(field -> stored.putIfAbsent(field.getKey(), field.getValue()));
    }
}
