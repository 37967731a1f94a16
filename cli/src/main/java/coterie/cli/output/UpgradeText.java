package coterie.cli.output;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;

/** Describes the response of {@code /v1/cluster/upgrade}. */
public final class UpgradeText {

    private UpgradeText() {}

    public static String of(JsonNode upgrade) {
        String version = upgrade.path("clusterVersion").asText();
        if (upgrade.path("final").asBoolean()) {
            return "the upgrade to " + version + " is final";
        }
        List<String> members =
                upgrade.path("waitingFor").valueStream().map(JsonNode::asText).toList();
        String nextStep =
                members.isEmpty()
                        ? "when you need no rollback, run 'coterie upgrade --finalize'"
                        : "unreachable or not upgraded: " + String.join(", ", members);
        return "the upgrade from %s to %s is not final; %s"
                .formatted(version, upgrade.path("nodeVersion").asText(), nextStep);
    }
}
