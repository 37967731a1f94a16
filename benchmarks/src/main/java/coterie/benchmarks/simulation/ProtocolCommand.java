package coterie.benchmarks.simulation;

import com.fasterxml.jackson.databind.ObjectMapper;
import coterie.benchmarks.charts.SequenceChart;
import coterie.cli.command.StandardStream;
import coterie.cli.command.Subcommand;
import coterie.cli.command.ToolCommands;
import coterie.config.FileProblem;
import coterie.simulator.commit.CommitDemo;
import coterie.simulator.consensus.ProtocolDemo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The {@code ./coterie protocol} command, which shows a scenario of a protocol step by step. */
@Command(
        name = "protocol",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            ToolCommands.PROTOCOL_SUMMARY,
            "Heartbeats and a node's messages to itself are omitted."
        },
        footer = "coterie protocol raft --scenario failed-leader")
public final class ProtocolCommand implements Subcommand {
    @Spec private @Nullable CommandSpec spec;

    @Parameters(arity = "0..1", paramLabel = "NAME", description = "The protocol; see --list.")
    private @Nullable String name;

    @Option(
            names = "--scenario",
            paramLabel = "NAME",
            description = "The scenario. Default: the first in the list.")
    private @Nullable String scenario;

    @Option(
            names = "--seed",
            paramLabel = "NUMBER",
            description =
                    "The seed for timeouts, peers and message loss. Default: one that illustrates the scenario.")
    private @Nullable Long seed;

    @Option(
            names = "--output",
            paramLabel = "FILE",
            description =
                    "Also write the chart to FILE.svg or FILE.json; may be repeated. With -,"
                            + " print the JSON instead of the text.")
    private List<Path> outputs = List.of();

    @Option(names = "--list", description = "List all protocols and their scenarios.")
    private boolean lists;

    /** Made by the command line. */
    public ProtocolCommand() {}

    @Override
    public Integer call() {
        CommandLine line = Objects.requireNonNull(spec).commandLine();
        Map<String, Map<String, ProtocolDemo>> all = scripts();
        if (lists) {
            if (name != null) {
                all = Map.of(name, pick(line, "protocol", name, all));
            }
            all.forEach((protocol, scenarios) ->
                    line.getOut().println(protocol + ": " + String.join(", ", scenarios.keySet())));
        } else {
            Map<String, ProtocolDemo> scenarios = pick(line, "protocol", name, all);
            ProtocolDemo script =
                    scenario == null
                            ? scenarios.values().iterator().next()
                            : pick(line, "scenario", scenario, scenarios);
            SequenceChart chart =
                    new SequenceChart(script.run().apply(seed == null ? script.seed() : seed));
            outputs.stream()
                    .filter(file -> !file.equals(StandardStream.NAME))
                    .forEach(file -> write(line, chart, file));
            line.getOut().print(outputs.contains(StandardStream.NAME) ? json(chart) : chart.text());
        }
        line.getOut().flush();
        return 0;
    }

    private static <T> T pick(
            CommandLine line, String what, @Nullable String given, Map<String, T> known) {
        T found = known.get(given);
        if (found == null) {
            throw new ParameterException(
                    line,
                    "the "
                            + what
                            + " is "
                            + (given == null ? "missing" : "'" + given + "'")
                            + ", but must be one of "
                            + String.join(", ", known.keySet()));
        }
        return found;
    }

    private static void write(CommandLine line, SequenceChart chart, Path file) {
        String lower = file.toString().toLowerCase(Locale.ROOT);
        if (!lower.endsWith(".svg") && !lower.endsWith(".json")) {
            throw new ParameterException(
                    line, "--output is '" + file + "', but must end in .svg or .json");
        }
        try {
            Files.writeString(file, lower.endsWith(".svg") ? chart.svg() : json(chart));
        } catch (IOException e) {
            throw new ParameterException(
                    line, "cannot write " + file + ": " + FileProblem.reason(e), e);
        }
    }

    private static String json(SequenceChart chart) {
        return new ObjectMapper().valueToTree(chart.play()).toPrettyString() + "\n";
    }

    /** By protocol and scenario. */
    static Map<String, Map<String, ProtocolDemo>> scripts() {
        List<ProtocolDemo> scripts = new ArrayList<>(ProtocolDemo.all());
        for (CommitDemo.Protocol protocol : CommitDemo.Protocol.values()) {
            for (CommitDemo.CoordinatorFailure trouble : CommitDemo.CoordinatorFailure.values()) {
                scripts.add(
                        new ProtocolDemo(
                                protocol.toString(),
                                trouble.toString(),
                                1,
                                _ -> CommitDemo.play(protocol, trouble)));
            }
        }
        Map<String, Map<String, ProtocolDemo>> all = new LinkedHashMap<>();
        scripts.forEach(script ->
                all.computeIfAbsent(script.protocol(), _ -> new LinkedHashMap<>())
                        .put(script.scenario(), script));
        return all;
    }
}
