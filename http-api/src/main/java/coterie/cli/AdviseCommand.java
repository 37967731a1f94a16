package coterie.cli;

import com.fasterxml.jackson.databind.JsonNode;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "advise",
        description = {
            "Predicts stale reads and p99 for each R and W, from writes that the cluster has sampled.",
            "Names the cheapest setting that is fresh enough."
        },
        footer = "coterie advise --fresh 99.5 --after 10ms",
        mixinStandardHelpOptions = true)
final class AdviseCommand extends DocumentCommand {

    @Option(
            names = "--fresh",
            paramLabel = "PERCENT",
            description = "of the reads shall see the last write (default: 99)")
    private @Nullable String fresh;

    @Option(
            names = "--after",
            paramLabel = "TIME",
            description = "when they begin so long after it was acknowledged (default: 0ms)")
    private @Nullable String after;

    @Option(
            names = "--reads",
            paramLabel = "PERCENT",
            description = "of all requests are reads (default: 50)")
    private @Nullable String reads;

    @Option(names = "--n", paramLabel = "N", description = "replicas of a key (default: 3)")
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
                                advice.path("samples")));
        if (wish.path("n").equals(cheapest.path("r"))
                || wish.path("n").equals(cheapest.path("w"))) {
            console.line("it waits for every replica, so one that is slow or dead holds it up");
        }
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
