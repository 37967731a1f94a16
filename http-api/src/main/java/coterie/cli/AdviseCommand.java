package coterie.cli;

import com.fasterxml.jackson.databind.JsonNode;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "advise",
        description = {
            "Predicts stale reads and p99 latency for each R and W.",
            "It uses writes that the cluster has sampled, and names the fastest setting that is fresh enough."
        },
        footer = "coterie advise --fresh 99.5 --after 10ms",
        mixinStandardHelpOptions = true)
final class AdviseCommand extends DocumentCommand {

    @Option(
            names = "--fresh",
            paramLabel = "PERCENT",
            description = "the percentage of reads that must see the latest write (default: 99)")
    private @Nullable String fresh;

    @Option(
            names = "--after",
            paramLabel = "TIME",
            description =
                    "the time between a write's acknowledgement and those reads (default: 0ms)")
    private @Nullable String after;

    @Option(
            names = "--reads",
            paramLabel = "PERCENT",
            description = "the percentage of requests that are reads (default: 50)")
    private @Nullable String reads;

    @Option(
            names = "--n",
            paramLabel = "N",
            description = "the number of replicas of a key (default: 3)")
    private @Nullable String n;

    AdviseCommand() {
        super("/v1/advice");
    }

    @Override
    String query() {
        return "?"
                + parameter("fresh", fresh)
                + parameter("after", after)
                + parameter("reads", reads)
                + parameter("n", n);
    }

    private static String parameter(String name, @Nullable String value) {
        return value == null ? "" : name + "=" + KeyParameters.encoded(value) + "&";
    }

    @Override
    void print(JsonNode advice, Console console) {
        JsonNode cheapest = advice.path("cheapest");
        if (!cheapest.isObject()) {
            console.line(
                    "no advice yet: "
                            + advice.path("samples")
                            + " writes to several replicas were sampled in the last 15 minutes, and "
                            + advice.path("samplesNeeded")
                            + " are needed");
            return;
        }
        JsonNode wish = advice.path("wish");
        console.line(
                ("R=%s W=%s is the cheapest of N=%s with %s %% of the reads fresh %s ms after a write,"
                                        + " by %s sampled writes")
                                .formatted(
                                        cheapest.path("r"),
                                        cheapest.path("w"),
                                        wish.path("n"),
                                        wish.path("freshPercent")
                                                .decimalValue()
                                                .stripTrailingZeros()
                                                .toPlainString(),
                                        wish.path("afterMillis"),
                                        advice.path("samples"))
                        + (advice.hasNonNull("warning")
                                ? "; but " + advice.get("warning").asText()
                                : ""));
        console.line("");
        Table table =
                new Table(
                        "R",
                        "W",
                        "STALE %",
                        "READ P99 MS",
                        "WRITE P99 MS",
                        "STALE % AT ONCE: PREDICTED, SAMPLED");
        for (JsonNode setting : advice.path("settings")) {
            JsonNode check = setting.path("check");
            table.row(
                    setting.path("r").asText(),
                    setting.path("w").asText(),
                    setting.path("stalePercent").asText(),
                    setting.path("readP99Millis").asText(),
                    setting.path("writeP99Millis").asText(),
                    check.isObject()
                            ? check.path("predictedPercent") + ", " + check.path("sampledPercent")
                            : "-");
        }
        table.lines().forEach(console::line);
    }
}
