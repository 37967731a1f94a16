package coterie.cli;

import com.fasterxml.jackson.databind.JsonNode;
import picocli.CommandLine.Command;

@Command(
        name = "buckets",
        description = {
            "Lists the buckets and their properties.",
            "A bucket exists once it has keys or properties. Its ordinary keys and its strong keys"
                    + " are listed separately."
        },
        footer = "coterie buckets",
        mixinStandardHelpOptions = true)
final class BucketsCommand extends DocumentCommand {

    BucketsCommand() {
        super("/v1/buckets");
    }

    @Override
    void print(JsonNode document, Console console) {
        Table table = new Table("BUCKET", "KIND", "N", "R", "W", "QUORUM", "CONFLICT");
        for (JsonNode bucket : document.path("buckets")) {
            JsonNode properties = bucket.path("properties");
            table.row(
                    bucket.path("name").asText(),
                    bucket.path("strong").asBoolean() ? "strong" : "ordinary",
                    properties.path("n").asText("-"),
                    properties.path("r").asText("-"),
                    properties.path("w").asText("-"),
                    properties.path("quorum").asText("-"),
                    properties.path("conflict").asText("-"));
        }
        table.lines().forEach(console::line);
        if (!document.path("complete").asBoolean()) {
            System.err.println(
                    "coterie: warning: the list may be incomplete, because a member did not report"
                            + " all its buckets");
        }
    }
}
