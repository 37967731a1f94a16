package coterie.simulator.command;

import coterie.cli.command.StandardStream;
import coterie.cli.command.Subcommand;
import coterie.cli.command.ToolCommands;
import coterie.config.FileProblem;
import coterie.simulator.command.svg.SequenceChart;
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
import tools.jackson.databind.json.JsonMapper;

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
    private boolean isListing;

    /** Called by picocli. */
    public ProtocolCommand() {}

    @Override
    public Integer call() {
        CommandLine commandLine = Objects.requireNonNull(spec).commandLine();
        Map<String, Map<String, ProtocolDemo>> demosByProtocol = demos();
        if (isListing) {
            if (name != null) {
                demosByProtocol =
                        Map.of(name, pick(commandLine, "protocol", name, demosByProtocol));
            }
            demosByProtocol.forEach((protocol, scenarios) ->
                    commandLine
                            .getOut()
                            .println(protocol + ": " + String.join(", ", scenarios.keySet())));
        } else {
            Map<String, ProtocolDemo> scenarios =
                    pick(commandLine, "protocol", name, demosByProtocol);
            ProtocolDemo demo =
                    scenario == null
                            ? scenarios.values().iterator().next()
                            : pick(commandLine, "scenario", scenario, scenarios);
            SequenceChart chart =
                    new SequenceChart(demo.run().apply(seed == null ? demo.seed() : seed));
            outputs.stream()
                    .filter(file -> !file.equals(StandardStream.DASH))
                    .forEach(file -> write(commandLine, chart, file));
            commandLine
                    .getOut()
                    .print(outputs.contains(StandardStream.DASH) ? json(chart) : chart.text());
        }
        commandLine.getOut().flush();
        return 0;
    }

    private static <T> T pick(
            CommandLine commandLine,
            String kind,
            @Nullable String requested,
            Map<String, T> choices) {
        T choice = choices.get(requested);
        if (choice == null) {
            throw new ParameterException(
                    commandLine,
                    "the "
                            + kind
                            + " is "
                            + (requested == null ? "missing" : "'" + requested + "'")
                            + ", but must be one of "
                            + String.join(", ", choices.keySet()));
        }
        return choice;
    }

    private static void write(CommandLine commandLine, SequenceChart chart, Path file) {
        String lowerCaseName = file.toString().toLowerCase(Locale.ROOT);
        if (!lowerCaseName.endsWith(".svg") && !lowerCaseName.endsWith(".json")) {
            throw new ParameterException(
                    commandLine, "--output is '" + file + "', but must end in .svg or .json");
        }
        try {
            Files.writeString(file, lowerCaseName.endsWith(".svg") ? chart.svg() : json(chart));
        } catch (IOException e) {
            throw new ParameterException(
                    commandLine, "cannot write " + file + ": " + FileProblem.reason(e), e);
        }
    }

    private static String json(SequenceChart chart) {
        return JsonMapper.builderWithJackson2Defaults()
                        .build()
                        .valueToTree(chart.trace())
                        .toPrettyString()
                + "\n";
    }

    /** Returns all demos, keyed by protocol and then by scenario. */
    static Map<String, Map<String, ProtocolDemo>> demos() {
        List<ProtocolDemo> demos = new ArrayList<>(ProtocolDemo.all());
        for (CommitDemo.Protocol protocol : CommitDemo.Protocol.values()) {
            for (CommitDemo.CoordinatorFailure failure : CommitDemo.CoordinatorFailure.values()) {
                demos.add(
                        new ProtocolDemo(
                                protocol.toString(),
                                failure.toString(),
                                1,
                                _ -> CommitDemo.trace(protocol, failure)));
            }
        }
        Map<String, Map<String, ProtocolDemo>> demosByProtocol = new LinkedHashMap<>();
        demos.forEach(demo ->
                demosByProtocol
                        .computeIfAbsent(demo.protocol(), _ -> new LinkedHashMap<>())
                        .put(demo.scenario(), demo));
        return demosByProtocol;
    }
}
