package coterie.simulator.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.Main;
import coterie.ring.golden.Golden;
import coterie.simulator.consensus.ProtocolDemo;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

@Tag("ci")
class ProtocolCommandTest {
    private static final Path PAGE =
            Path.of(
                    Objects.requireNonNull(System.getProperty("coterie.root")),
                    "docs/protocols.md");

    @TempDir private Path directory;

    private static String run(int status, String... arguments) {
        StringWriter output = new StringWriter();
        assertThat(
                        Main.commands()
                                .setOut(new PrintWriter(output, true))
                                .setErr(new PrintWriter(output, true))
                                .execute(arguments))
                .as("%s", output)
                .isEqualTo(status);
        return output.toString();
    }

    @Test
    void everyListedScenarioRendersAsTextSvgAndJson() throws Exception {
        Path svg = directory.resolve("a.svg");
        Path json = directory.resolve("a.json");
        List<String> listed = run(0, "protocol", "--list").lines().toList();
        assertThat(listed).hasSize(9);
        for (String line : listed) {
            List<String> names = List.of(line.split("[:,] ", -1));
            for (String scenario : names.subList(1, names.size())) {
                String text =
                        run(
                                0,
                                "protocol",
                                names.getFirst(),
                                "--scenario=" + scenario,
                                "--output=" + svg,
                                "--output=" + json);

                List<String> steps =
                        new ObjectMapper()
                                .readTree(json.toFile())
                                .path("steps")
                                .findValuesAsString("text");
                assertThat(text).containsSubsequence(steps);
                assertThat(
                                DocumentBuilderFactory.newInstance()
                                        .newDocumentBuilder()
                                        .parse(svg.toFile())
                                        .getDocumentElement()
                                        .getTextContent())
                        .containsSubsequence(steps);
            }
        }
    }

    /** The web console's file also serves as the golden transcript of every scenario. */
    @Test
    void consoleTracesMatchGeneratedTraces() throws IOException {
        ObjectMapper json = new ObjectMapper();
        List<String> traces = new ArrayList<>();
        for (Map<String, ProtocolDemo> scenarios : ProtocolCommand.demos().values()) {
            for (ProtocolDemo demo : scenarios.values()) {
                ObjectNode trace =
                        json.createObjectNode()
                                .put("protocol", demo.protocol())
                                .put("scenario", demo.scenario());
                trace.setAll(json.<ObjectNode>valueToTree(demo.run().apply(demo.seed())));
                traces.add(trace.toString().replace("{\"millis\"", "\n  {\"millis\""));
            }
        }
        String generated = "[\n" + String.join(",\n", traces) + "\n]\n";
        Path committedFile =
                PAGE.resolveSibling(
                        "../http-api/src/main/resources/coterie/console/protocols.json");
        if (Boolean.getBoolean(Golden.REWRITE)) {
            Files.writeString(committedFile, generated);
        }

        assertThat(committedFile)
                .as("-D%s=true regenerates the file", Golden.REWRITE)
                .usingCharset(UTF_8)
                .hasContent(generated);
    }

    @Test
    void aChartHasArrowsBetweenLanes() throws IOException {
        Golden.check(
                ProtocolCommandTest.class,
                "charts/basic-paxos.txt",
                run(0, "protocol", "basic-paxos", "--scenario=failed-acceptor"));
    }

    @Test
    void sameSeedGivesSameOutput() {
        assertThat(run(0, "protocol", "gossip", "--seed=2"))
                .isEqualTo(run(0, "protocol", "gossip", "--seed=2"))
                .isNotEqualTo(run(0, "protocol", "gossip"));
    }

    @Test
    void dashAsOutputPrintsJson() throws IOException {
        Path json = directory.resolve("a.json");

        assertThat(run(0, "protocol", "zab", "--output=-", "--output=" + json))
                .isEqualTo(Files.readString(json));
    }

    @Test
    void usageErrorsExplainValidChoices() {
        assertThat(run(2, "protocol")).contains("missing", "raft, zab");
        assertThat(run(2, "protocol", "pbft")).contains("'pbft'", "raft, zab");
        assertThat(run(2, "protocol", "zab", "--scenario=figure-8"))
                .contains("'figure-8'", "failed-leader");
        assertThat(run(2, "protocol", "zab", "--output=" + directory.resolve("a.png")))
                .contains("a.png", ".svg or .json");
        assertThat(run(2, "protocol", "zab", "--output=" + directory.resolve("no/a.svg")))
                .contains("cannot write");
        assertThat(run(2, "simulate", "--seeds=1", "--log=zab")).contains("--log needs --changes");
    }

    @Test
    void documentedChartsMatchGeneratedCharts() throws IOException {
        List<MatchResult> charts =
                Pattern.compile("!\\[(\\S+) (\\S+)]\\((.*)\\)")
                        .matcher(Files.readString(PAGE))
                        .results()
                        .toList();
        assertThat(charts)
                .extracting(chart -> chart.group(1))
                .containsExactlyElementsOf(ProtocolCommand.demos().keySet());
        for (MatchResult chart : charts) {
            Path committedFile = PAGE.resolveSibling(chart.group(3));
            Path generated =
                    Boolean.getBoolean(Golden.REWRITE) ? committedFile : directory.resolve("a.svg");
            run(
                    0,
                    "protocol",
                    chart.group(1),
                    "--scenario=" + chart.group(2),
                    "--output=" + generated);

            assertThat(committedFile)
                    .as("-D%s=true regenerates the file", Golden.REWRITE)
                    .hasSameBinaryContentAs(generated);
        }
    }
}
