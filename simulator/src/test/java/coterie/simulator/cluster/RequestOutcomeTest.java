package coterie.simulator.cluster;

import static coterie.simulator.cluster.Scenario.MILLIS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest.Purpose;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.ring.golden.Golden;
import coterie.simulator.cluster.OutageTrial.Row;
import coterie.simulator.cluster.OutageTrial.Setting;
import coterie.simulator.cluster.OutageTrial.Situation;
import coterie.simulator.cluster.SteadyLoad.Sample;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;

/** Pins what each request does in each situation, so that a worse outcome is never an accident. */
class RequestOutcomeTest {

    private static final String TABLE = "request-outcomes.txt";

    private static final String LEGEND =
            """
            What each request does at N = 3 and 2. RequestOutcomeTest generates this table, and fails if a cell changes.
            Users rely on every cell: one that gets an error or a longer wait breaks their programs.

            Rows     The bucket's quorum, r and w, and a request with a timeout of 5 s. "local" equals "strict".
                     A single request goes to a healthy primary of a key that has the faulty nodes as primaries.
                     Without a healthy primary it goes to a fallback, where even an "ok" read finds only hints.
                     "first read" is the Coterie-Overlap read of an absent key, with which a client begins a write.
                     "batch" is what POST /v1/batch starts on one healthy node: a read, an overwrite, a delete and a map
                     update in every partition. Its cell has the worst outcome and the longest wait.
                     A listing goes to that node too. "export page" and "delete page" are the listings of an export and
                     of a prefix delete. "export read" is an export's Coterie-Overlap GET, judged by Coterie-Partial.
            Columns  down     for 20 s, which is longer than a ring lease. All nodes are voters.
                     frozen   for 1 s, with its connections open.
                     new n    n was raised by one while the node was down. It was one of the earlier replicas.
                     held     the cluster is held at the previous version.
            Cells    ok, partial, or the code of the error. The response takes at most 0.1 s, unless a mark follows:
                     + up to 1 s, ++ up to 3 s, +++ longer.
            """;

    /** From best to worst. */
    private static final List<String> OUTCOMES =
            List.of("ok", "partial", "not-ready", "quorum-not-met");

    @Test
    @DisabledIfSystemProperty(named = Golden.REWRITE, matches = "true")
    void requestsToThreeNodesDoWhatTheTableSays() {
        assertThat(getClass().getResourceAsStream("/" + TABLE))
                .asString(UTF_8)
                .contains(section(3, 3));
    }

    @Test
    @Tag("ci")
    void everyRequestDoesWhatTheTableSays() throws IOException {
        StringBuilder table = new StringBuilder(LEGEND);
        for (int nodes = 3; nodes <= 5; nodes++) {
            table.append('\n').append(section(nodes, 3));
        }
        for (int nodes = 3; nodes <= 4; nodes++) {
            table.append('\n').append(section(nodes, 2));
        }
        Golden.check(getClass(), TABLE, table.toString());
    }

    private static String section(int nodes, int n) {
        Map<Row, List<String>> cells = new LinkedHashMap<>();
        for (Situation situation : Situation.values()) {
            new OutageTrial(nodes, n, situation)
                    .run(rows(n))
                    .forEach((row, samples) ->
                            cells.computeIfAbsent(row, _ -> new ArrayList<>())
                                    .add(cell(row, samples)));
        }
        StringBuilder text = new StringBuilder();
        text.append(
                line(
                        nodes + " nodes, N = " + n,
                        Stream.of(Situation.values()).map(s -> s.title).toList()));
        cells.forEach((row, values) -> {
            Setting setting = row.setting();
            if (setting.kind() == Quorum.Kind.LOCAL) {
                Setting strict = new Setting(Quorum.Kind.STRICT, setting.r(), setting.w());
                assertThat(values)
                        .as("%s on %s nodes", row, nodes)
                        .isEqualTo(
                                cells.get(new Row(strict, row.name(), row.types(), row.purpose())));
            } else {
                String kind = setting.kind().name().toLowerCase(Locale.ROOT);
                text.append(
                        line(
                                "%s r%s w%s %s"
                                        .formatted(kind, setting.r(), setting.w(), row.name()),
                                values));
            }
        });
        return text.toString();
    }

    private static List<Row> rows(int n) {
        List<Setting> settings = new ArrayList<>();
        for (Quorum.Kind kind :
                List.of(Quorum.Kind.SLOPPY, Quorum.Kind.STRICT, Quorum.Kind.LOCAL)) {
            for (int r = 1; r <= n; r++) {
                for (int w = 1; w <= n; w++) {
                    settings.add(new Setting(kind, r, w));
                }
            }
        }
        settings.add(new Setting(Quorum.Kind.SESSION, 2, 2));
        return settings.stream().flatMap(RequestOutcomeTest::rowsOf).toList();
    }

    private static Stream<Row> rowsOf(Setting setting) {
        return Stream.of(
                new Row(setting, "read", List.of(SteadyLoad.Type.GET)),
                new Row(setting, "first read", List.of(SteadyLoad.Type.OVERLAPPING_GET)),
                new Row(setting, "put", List.of(SteadyLoad.Type.PUT)),
                new Row(setting, "overwrite", List.of(SteadyLoad.Type.OVERWRITE)),
                new Row(setting, "delete", List.of(SteadyLoad.Type.DELETE)),
                new Row(setting, "map update", List.of(SteadyLoad.Type.INCREMENT)),
                new Row(setting, "map removal", List.of(SteadyLoad.Type.MAP_REMOVE)),
                Row.batch(setting),
                new Row(setting, "listing", List.of(SteadyLoad.Type.LIST)),
                new Row(setting, "range read", List.of(SteadyLoad.Type.RANGE)),
                new Row(setting, "export page", List.of(SteadyLoad.Type.LIST), Purpose.EXPORT),
                new Row(
                        setting,
                        "export read",
                        List.of(SteadyLoad.Type.OVERLAPPING_GET),
                        Purpose.EXPORT),
                new Row(setting, "delete page", List.of(SteadyLoad.Type.LIST), Purpose.DELETE));
    }

    private static String line(String label, List<String> cells) {
        String columns = cells.stream().map("%-19s"::formatted).collect(Collectors.joining());
        return "%-27s%s".formatted(label, columns).stripTrailing() + "\n";
    }

    private static String cell(Row row, List<Sample> samples) {
        int worst =
                samples.stream()
                        .mapToInt(sample -> OUTCOMES.indexOf(outcome(row, sample)))
                        .max()
                        .orElseThrow();
        long nanos = samples.stream().mapToLong(Sample::latencyNanos).max().orElseThrow();
        long marks = Stream.of(100, 1_000, 3_000).filter(limit -> nanos > limit * MILLIS).count();
        return OUTCOMES.get(worst) + (marks > 0 ? " " : "") + "+".repeat((int) marks);
    }

    /** The codes are those of the HTTP API, which reports a session's missing lease as a quorum. */
    private static String outcome(Row row, Sample sample) {
        return switch (sample.outcome()) {
            case ReadOutcome.Read read
                    when row.purpose() == Purpose.EXPORT && read.lacksOnlyMajority() ->
                    "ok";
            case ListOutcome.Listed page -> page.isPartial() ? "partial" : "ok";
            case RangeOutcome.Page page -> page.coverage().isPartial() ? "partial" : "ok";
            case ReadOutcome.Read read -> read.isPartial() ? "partial" : "ok";
            case WriteOutcome.Written written -> written.isPartial() ? "partial" : "ok";
            case Failure.QuorumNotMet _ -> "quorum-not-met";
            case Failure.NoLease _ when sample.request().kind() == Quorum.Kind.SESSION ->
                    "quorum-not-met";
            case Failure.NoLease _, Failure.NotReady _ -> "not-ready";
            case null, default -> throw new AssertionError("unexpected outcome: " + sample);
        };
    }
}
