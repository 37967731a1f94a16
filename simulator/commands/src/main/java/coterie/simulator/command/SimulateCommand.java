package coterie.simulator.command;

import coterie.cli.command.Subcommand;
import coterie.cli.command.ToolCommands;
import coterie.cluster.testkit.Seeds;
import coterie.simulator.check.Violation;
import coterie.simulator.cluster.PlantedFault;
import coterie.simulator.cluster.Scenario;
import coterie.simulator.commit.CommitDemo;
import coterie.simulator.consensus.LogProtocol;
import coterie.simulator.run.Simulation;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The {@code ./coterie simulate} command, which runs the cluster simulation over a range of seeds.
 */
@Command(
        name = "simulate",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            ToolCommands.SIMULATE_SUMMARY,
            "It covers reads, writes, deletes and listings of ordinary keys in one region, with repair and"
                    + " ring changes. Strong keys, maps, expiry, feeds and regions are simulated by tests:"
                    + " docs/internals/simulator.md says how to replay them.",
            "The same seed and options always produce the same run.",
            "A violated rule is printed with its seed, and the exit status is 1."
        },
        footer = "coterie simulate --seeds 1..100")
public final class SimulateCommand implements Subcommand {

    private static final int MAX_NODES = 9;
    private static final int MAX_SHARDS = 16;

    @Spec private @Nullable CommandSpec spec;

    @Option(
            names = "--seeds",
            paramLabel = "A..B",
            converter = SeedsConverter.class,
            description = "An inclusive range of seeds, or one seed. Required without --protocol.")
    private @Nullable Seeds seeds;

    @Option(
            names = "--shards",
            paramLabel = "COUNT",
            description = "Storage shards of each node. Default: 1, 2 or 4, chosen by the seed.")
    private int shards;

    @Option(
            names = "--nodes",
            paramLabel = "COUNT",
            description = "The number of nodes. Default: 3 to 6, chosen by the seed.")
    private int nodes;

    @Option(
            names = "--changes",
            paramLabel = "COUNT",
            description =
                    "The number of consecutive ring changes; the seed then chooses nodes and"
                            + " shards. Default: none.")
    private int changes;

    @Option(
            names = "--log",
            paramLabel = "NAME",
            description =
                    "The consensus protocol for those changes: ${COMPLETION-CANDIDATES}. Default:"
                            + " paxos.")
    private LogProtocol log = LogProtocol.PAXOS;

    @Option(
            names = "--fault",
            defaultValue = "NONE",
            description =
                    "Plant this fault in every node, to see it detected: ${COMPLETION-CANDIDATES}."
                            + " Default: ${DEFAULT-VALUE}.")
    private PlantedFault fault = PlantedFault.NONE;

    @Option(names = "--trace", description = "Print every event with its time in seconds.")
    private boolean trace;

    @Option(
            names = "--every",
            paramLabel = "COUNT",
            defaultValue = "100",
            description = "Print a progress line after this many seeds. Default: ${DEFAULT-VALUE}.")
    private int progressInterval = 100;

    @Option(
            names = "--protocol",
            paramLabel = "NAME",
            description =
                    "Instead of seeds, print the transcript of one atomic commit:"
                            + " ${COMPLETION-CANDIDATES}.")
    private CommitDemo.@Nullable Protocol protocol;

    @Option(
            names = "--scenario",
            paramLabel = "NAME",
            description =
                    "What happens after the votes: ${COMPLETION-CANDIDATES}. Default: healthy.")
    private CommitDemo.@Nullable CoordinatorFailure coordinatorFailure;

    /** Called by picocli. */
    public SimulateCommand() {}

    @Override
    public Integer call() throws InterruptedException {
        CommandSpec command = Objects.requireNonNull(spec);
        if (protocol != null) {
            return printCommitDemo(command.commandLine(), protocol);
        }
        Seeds range = seeds;
        if (range == null || coordinatorFailure != null) {
            throw new ParameterException(
                    command.commandLine(),
                    coordinatorFailure == null
                            ? "Missing required option: '--seeds=A..B'"
                            : "--scenario needs --protocol");
        }
        if (shards < 0
                || shards > MAX_SHARDS
                || nodes < 0
                || nodes > MAX_NODES
                || progressInterval < 1) {
            throw new ParameterException(
                    command.commandLine(),
                    String.format(
                            Locale.ROOT,
                            "--shards is 1 to %d, --nodes 1 to %d, --every at least 1",
                            MAX_SHARDS,
                            MAX_NODES));
        }
        if (log != LogProtocol.PAXOS && changes <= 0) {
            throw new ParameterException(command.commandLine(), "--log needs --changes");
        }
        PrintWriter out = command.commandLine().getOut();
        long events = 0;
        int failedSeeds = 0;
        for (long seed = range.first(); seed <= range.last(); seed++) {
            Simulation.Result result = run(seed, out);
            events += result.tracedEventCount();
            if (!result.violations().isEmpty()) {
                failedSeeds++;
                report(result, out);
            }
            long completedSeeds = seed - range.first() + 1;
            if (completedSeeds % progressInterval == 0 || seed == range.last()) {
                out.printf(
                        Locale.ROOT,
                        "%,d of %,d seeds, %,d events, %d broken%n",
                        completedSeeds,
                        range.count(),
                        events,
                        failedSeeds);
                out.flush();
            }
        }
        return failedSeeds == 0 ? 0 : 1;
    }

    /**
     * Returns 0 even if the protocol blocks or violates atomicity, because showing that is the
     * purpose of the demo.
     */
    private int printCommitDemo(CommandLine commandLine, CommitDemo.Protocol commitProtocol) {
        for (OptionSpec option : commandLine.getParseResult().matchedOptions()) {
            if (!List.of("--protocol", "--scenario").contains(option.longestName())) {
                throw new ParameterException(
                        commandLine, option.longestName() + " does not go with --protocol");
            }
        }
        CommitDemo.transcript(
                        commitProtocol,
                        coordinatorFailure == null
                                ? CommitDemo.CoordinatorFailure.HEALTHY
                                : coordinatorFailure)
                .forEach(commandLine.getOut()::println);
        commandLine.getOut().flush();
        return 0;
    }

    private Simulation.Result run(long seed, PrintWriter out) {
        Scenario scenario =
                changes > 0
                        ? Scenario.withRingChanges(seed, changes, fault, log)
                        : Scenario.of(seed, nodes, shards, fault);
        if (!trace) {
            return Simulation.run(scenario);
        }
        return Simulation.run(
                scenario,
                (nanos, event, details) ->
                        out.printf(Locale.ROOT, "%.6f %s %s%n", nanos / 1e9, event, details));
    }

    private void report(Simulation.Result result, PrintWriter out) throws InterruptedException {
        long seed = result.scenario().seed();
        out.printf(
                Locale.ROOT,
                "seed %d at commit %s broke %d rules:%n",
                seed,
                GitCommit.current(),
                result.violatedRuleCount());
        for (Violation violation : result.violations()) {
            out.println("  " + violation);
        }
        out.printf(
                Locale.ROOT,
                "  trace %016x, %,d events%n  run it again: %s%n",
                result.traceHash(),
                result.tracedEventCount(),
                replayCommand(seed));
        out.flush();
    }

    /** Returns the command that reproduces the run. */
    private String replayCommand(long seed) {
        return String.format(Locale.ROOT, "./coterie simulate --seeds %d..%d", seed, seed)
                + (shards > 0 ? " --shards " + shards : "")
                + (nodes > 0 ? " --nodes " + nodes : "")
                + (changes > 0 ? " --changes " + changes : "")
                + (log != LogProtocol.PAXOS ? " --log " + log : "")
                + (fault != PlantedFault.NONE ? " --fault " + fault : "");
    }
}
