package coterie.cli.monitor;

import coterie.advice.AvailabilityForecast;
import coterie.advice.AvailabilityForecast.Impact;
import coterie.advice.AvailabilityForecast.Keys;
import coterie.cli.options.KeyParameters;
import coterie.cli.output.StandardOutput;
import coterie.cli.output.TextTable;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The members that {@code status} counts as down, and what it then prints. */
final class OutageOptions {

    static final String PATH = "/v1/cluster/availability";

    @Option(
            names = "--without",
            paramLabel = "ID",
            split = ",",
            description =
                    "print only which requests would fail without these members, and exit with 1 if any would")
    private @Nullable List<String> members;

    @Option(
            names = "--without-zone",
            paramLabel = "ZONE",
            description = "the same for all members of a zone")
    private @Nullable String zone;

    @Option(
            names = "--without-region",
            paramLabel = "REGION",
            description = "the same for all members of a region")
    private @Nullable String region;

    boolean isGiven() {
        return members != null || zone != null || region != null;
    }

    /** An empty list that stands alone is sent as an empty name, which the node rejects. */
    String target() {
        String ids = members == null ? "" : String.join(",", members);
        boolean hasIds = members != null && !members.isEmpty();
        boolean isAlone = zone == null && region == null;
        return PATH
                + "?"
                + parameter("without", (hasIds || isAlone) ? ids : null)
                + parameter("zone", zone)
                + parameter("region", region);
    }

    static String parameter(String name, @Nullable String value) {
        return value == null ? "" : name + "=" + KeyParameters.percentEncode(value) + "&";
    }

    static void print(AvailabilityForecast forecast, StandardOutput console) {
        List<String> alsoDown =
                forecast.down().stream().filter(id -> !forecast.without().contains(id)).toList();
        console.line(
                "without %s%s: %s of %s voters run"
                        .formatted(
                                String.join(", ", forecast.without()),
                                alsoDown.isEmpty()
                                        ? ""
                                        : " (already down: " + String.join(", ", alsoDown) + ")",
                                forecast.runningVoters(),
                                forecast.voters()));
        new TextTable<>(forecast.keys())
                .column(
                        "BUCKET",
                        keys -> keys.bucket() == null ? "(" + keys.scope() + ")" : keys.bucket())
                .column("N", Keys::n)
                .column("R", Keys::r)
                .column("W", Keys::w)
                .column("QUORUM", Keys::quorum)
                .column("READS FAIL", keys -> Figures.plain(keys.reads().stoppedPercent()) + "%")
                .column("WRITES FAIL", keys -> Figures.plain(keys.writes().stoppedPercent()) + "%")
                .column("BECAUSE", OutageOptions::reasons)
                .lines()
                .forEach(console::line);
    }

    private static @Nullable String reasons(Keys keys) {
        String reasons =
                Stream.of(keys.reads(), keys.writes())
                        .map(Impact::reason)
                        .filter(Objects::nonNull)
                        .distinct()
                        .collect(Collectors.joining("; "));
        return reasons.isEmpty() ? null : reasons;
    }
}
