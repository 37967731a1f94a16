package coterie.cli.recovery;

import coterie.cli.command.StandardStream;
import coterie.cli.command.Subcommand;
import coterie.cli.command.UsageException;
import coterie.cli.output.StandardOutput;
import coterie.cli.output.TextTable;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.ring.NodeId;
import coterie.server.directory.ClusterRecovery;
import coterie.server.directory.RecoveryPlan;
import coterie.server.directory.StartException;
import coterie.server.directory.Survivor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

@Command(
        name = "recover",
        description = {
            "Restores the metadata log if most voters are PERMANENTLY lost.",
            "",
            "Without a majority of voters, a cluster still serves values. It cannot change the ring"
                    + " or bucket properties, and it soon rejects strict requests. If the lost nodes"
                    + " can return with their disks, restart them instead.",
            "",
            "  1. Stop every surviving node. Make sure that the lost nodes are not running.",
            "  2. On each machine except one, run",
            "       coterie recover --data DIR --export FILE",
            "     and copy the file to the remaining machine.",
            "  3. There, run",
            "       coterie recover --data DIR --with FILE --with FILE …",
            "     It prints the state of each node and the plan.",
            "  4. Run the same command with --confirm CLUSTER-ID.",
            "  5. Start the surviving nodes. Remove the lost nodes together: coterie remove ID...",
            "     Or start them with empty data directories and --join.",
            ""
        },
        footer = "coterie recover --data /var/lib/coterie --export n1.state",
        mixinStandardHelpOptions = true)
public final class RecoverCommand implements Subcommand {

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec command;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            required = true,
            description = "the data directory of a stopped surviving node; may be repeated")
    private final List<Path> directories = new ArrayList<>();

    @Option(
            names = "--with",
            paramLabel = "FILE",
            description =
                    "a file that --export wrote on another machine, or - for standard input; may be repeated")
    private final List<Path> files = new ArrayList<>();

    @Option(
            names = "--export",
            paramLabel = "FILE",
            description =
                    "write this node's cluster metadata to a file, or - for standard output, without changing anything")
    private @Nullable Path export;

    @Option(
            names = "--confirm",
            paramLabel = "CLUSTER-ID",
            description = "abandon the lost nodes permanently and continue without them")
    private @Nullable String confirm;

    @Override
    public Integer call() throws StartException, IOException {
        if (export != null && (confirm != null || !files.isEmpty() || directories.size() != 1)) {
            throw new UsageException("--export requires exactly one --data and no other option");
        }
        StandardStream.requireAtMostOneStdinArgument(command.commandLine());
        if (!files.contains(StandardStream.DASH) && !StandardStream.DASH.equals(export)) {
            return recover(files, null);
        }
        Path scratch = Files.createTempDirectory("coterie-recover");
        Path copy = scratch.resolve("standard-input");
        try {
            return recover(
                    StandardStream.spoolStandardInput(files, copy), export == null ? null : copy);
        } finally {
            Files.deleteIfExists(copy);
            Files.delete(scratch);
        }
    }

    /**
     * @param scratchFile the temporary file for an export to standard output, or null
     */
    private int recover(List<Path> exportedFiles, @Nullable Path scratchFile)
            throws StartException, IOException {
        try (ClusterRecovery recovery =
                        ClusterRecovery.open(directories, exportedFiles, new SecureRandom());
                StandardOutput console = new StandardOutput()) {
            if (scratchFile != null) {
                recovery.export(scratchFile);
                console.write(Files.readAllBytes(scratchFile));
                return 0;
            }
            if (export != null) {
                recovery.export(export);
                console.line(
                        "wrote "
                                + export
                                + "; copy it to the machine where you run 'recover --with'");
                return 0;
            }
            survivorTable(recovery.survivors()).forEach(console::line);
            RecoveryPlan plan = recovery.plan();
            if (confirm == null) {
                console.line("");
                describe(plan).forEach(console::line);
                return 0;
            }
            if (!confirm.equals(plan.clusterId().value())) {
                throw new UsageException(
                        "--confirm is '"
                                + confirm
                                + "', but the cluster is "
                                + plan.clusterId()
                                + "; nothing was changed");
            }
            recovery.execute(plan);
            console.line("");
            describeNextSteps(plan).forEach(console::line);
            return 0;
        }
    }

    private static List<String> survivorTable(List<Survivor> survivors) {
        return new TextTable<>(survivors)
                .column("NODE", survivor -> survivor.node().value())
                .column("CLUSTER", survivor -> survivor.bootstrapId().value())
                .column("GENERATION", survivor -> survivor.log().generation())
                .column("ENTRIES", survivor -> survivor.log().entryCount())
                .column("EPOCH", survivor -> epoch(survivor.log().state()))
                .column("VOTES", survivor -> survivor.log().mayVote() ? "yes" : "no")
                .column("FOUND IN", Survivor::path)
                .lines();
    }

    private static String epoch(@Nullable ClusterMetadata state) {
        return state == null ? "-" : state.membership().epoch().toString();
    }

    private static List<String> describe(RecoveryPlan plan) {
        List<String> lines = new ArrayList<>();
        List<NodeId> voters = plan.logSource().log().voters().nodes();
        lines.add(
                "A majority of the voters "
                        + names(voters)
                        + " is missing. A new generation of the metadata log would start:");
        lines.add("  with the log of " + plan.logSource().node() + ", the longest;");
        lines.add("  with " + names(plan.voters()) + " as the initial voters;");
        lines.add(
                "  at epoch "
                        + plan.epoch()
                        + ", far above any that the lost nodes can have reached.");
        if (!plan.absentMembers().isEmpty()) {
            lines.add(
                    "No state was given for "
                            + names(plan.absentMembers())
                            + ". Changes that only these nodes know are lost. If one of them still"
                            + " has its disk, stop here and add its file.");
        }
        lines.add("");
        lines.add("To proceed, run the same command with --confirm " + plan.clusterId());
        return lines;
    }

    private static List<String> describeNextSteps(RecoveryPlan plan) {
        List<String> lines = new ArrayList<>();
        lines.add("A new generation has started with the voters " + names(plan.voters()) + ".");
        lines.add(
                "Start these nodes, then the other survivors. Any node that returns later follows"
                        + " them.");
        if (!plan.absentMembers().isEmpty()) {
            lines.add("Then remove: coterie remove " + names(plan.absentMembers()) + " --wait");
        }
        return lines;
    }

    private static String names(Collection<NodeId> nodes) {
        return nodes.stream().map(NodeId::value).collect(Collectors.joining(" "));
    }
}
