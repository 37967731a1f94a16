package coterie.cli.output;

import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/** Describes the response of {@code /v1/cluster/upgrade}. */
public final class UpgradeText {

    private UpgradeText() {}

    public static String of(JsonNode upgrade) {
        String version = upgrade.path("clusterVersion").asString();
        if (upgrade.path("final").asBoolean()) {
            return "the upgrade to " + version + " is final";
        }
        List<String> members =
                upgrade.path("waitingFor").valueStream().map(JsonNode::asString).toList();
        if (version.equals(upgrade.path("nodeVersion").asString())) {
            return "the upgrade to %s becomes final once all hints and repairs are done%s"
                    .formatted(
                            version,
                            members.isEmpty()
                                    ? ""
                                    : "; unreachable: " + String.join(", ", members));
        }
        String nextStep =
                members.isEmpty()
                        ? "when you need no rollback, run 'coterie upgrade --finalize'"
                        : "unreachable or not upgraded: " + String.join(", ", members);
        return "the upgrade from %s to %s is not final; %s"
                .formatted(version, upgrade.path("nodeVersion").asString(), nextStep);
    }

    /** Says which buckets the upgrade makes strict, and how to avoid that. */
    public static List<String> changedBuckets(JsonNode upgrade) {
        if (!upgrade.has("becomingStrict")) {
            return List.of();
        }
        List<String> lines = new ArrayList<>();
        lines.add("the upgrade changes the quorum of these buckets from sloppy to strict:");
        lines.add("  all buckets without properties");
        upgrade.path("becomingStrict").forEach(bucket -> lines.add("  " + bucket.asString()));
        lines.add(
                "to keep fallbacks in a bucket, run 'coterie bucket NAME --quorum sloppy' afterwards");
        lines.add(
                "to keep its requests within their region, run 'coterie bucket NAME --quorum local'"
                        + " beforehand, with the old release");
        return List.copyOf(lines);
    }
}
