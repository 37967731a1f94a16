package coterie.cli.admin;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.output.StandardOutput;
import coterie.cli.output.UpgradeText;
import coterie.cluster.metadata.ClusterVersion;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

@Command(
        name = "upgrade",
        description = {
            "Shows the state of a rolling upgrade, or makes it final.",
            "While a member runs with upgrade.hold, new features wait and nodes can be rolled back."
        },
        footer = "coterie upgrade --finalize",
        mixinStandardHelpOptions = true)
public final class UpgradeCommand implements Subcommand {

    private static final String PATH = "/v1/cluster/upgrade";

    /** The most that a node allows, because it first waits for hints and repairs. */
    private static final String TIMEOUT_MILLIS = "60000";

    @Mixin private final ClientOptions client = new ClientOptions();

    @Option(
            names = {"--finalize", "--finalise"},
            description =
                    "enable the new features, and PERMANENTLY exclude the old version; every"
                            + " member must be reachable and upgraded")
    private boolean makesFinal;

    @Override
    public Integer call() {
        ApiClient api = client.client();
        JsonNode upgrade = api.getJson(PATH);
        // Once the upgrade is final, the node no longer knows which buckets it has changed.
        List<String> changedBuckets = UpgradeText.changedBuckets(upgrade);
        if (makesFinal) {
            // A node that is not upgraded yet would report its own version as final.
            String nodeVersion = upgrade.path("nodeVersion").asString();
            if (!nodeVersion.equals(ClusterVersion.LATEST.label())) {
                throw new ProblemException(
                        "coterie: the node has version %s and this command %s; upgrade both first"
                                .formatted(nodeVersion, ClusterVersion.LATEST.label()));
            }
            upgrade =
                    api.bulkRequest("POST", PATH, Map.of(ApiClient.TIMEOUT_HEADER, TIMEOUT_MILLIS))
                            .requireSuccess()
                            .as(JsonNode.class);
        }
        try (StandardOutput console = new StandardOutput()) {
            console.line(UpgradeText.of(upgrade));
            changedBuckets.forEach(console::line);
        }
        return 0;
    }
}
