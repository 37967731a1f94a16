package coterie.cli.command;

import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/**
 * The commands of the modules {@code benchmarks} and {@code simulator/commands}. The launcher
 * builds and loads these modules only to run one of them, so placeholders list them in the main
 * help.
 */
public final class ToolCommands {

    public static final String BENCH_SUMMARY =
            "Measures the throughput, latency and CPU time of a cluster.";

    public static final String SIMULATE_SUMMARY =
            "Simulates clusters under faults and checks every response.";

    public static final String PROTOCOL_SUMMARY = "Prints a protocol scenario as a sequence chart.";

    private ToolCommands() {}

    /** Adds a placeholder for each tool that is not on the class path. */
    public static void addPlaceholders(CommandLine commands) {
        addIfMissing(commands, "bench", BENCH_SUMMARY);
        addIfMissing(commands, "simulate", SIMULATE_SUMMARY);
        addIfMissing(commands, "protocol", PROTOCOL_SUMMARY);
    }

    private static void addIfMissing(CommandLine commands, String name, String summary) {
        if (commands.getSubcommands().containsKey(name)) {
            return;
        }
        Runnable reject =
                () -> {
                    throw new ParameterException(
                            commands,
                            "'%s' is not in the packages; run ./coterie %s in a source checkout"
                                    .formatted(name, name));
                };
        CommandSpec placeholder = CommandSpec.wrapWithoutInspection(reject);
        placeholder
                .usageMessage()
                .description(summary, "It is not in the packages, and needs a source checkout.");
        placeholder.parser().unmatchedArgumentsAllowed(true);
        commands.addSubcommand(name, placeholder);
    }
}
