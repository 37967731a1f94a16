package coterie.cli.transfer;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.command.StandardStream;
import coterie.cli.command.Subcommand;
import coterie.cli.command.UsageException;
import coterie.cli.options.ClientOptions;
import coterie.document.TokensDocument;
import coterie.server.backup.BackupFile;
import coterie.server.backup.BackupReader;
import coterie.server.backup.OfflineBackup;
import coterie.storage.lmdb.file.OwnerOnly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "export-all",
        description = {
            "Exports all buckets and DynamoDB tables to a directory.",
            "It includes strong keys, bucket properties and table definitions."
                    + " After an interruption, run it again to resume."
                    + " Whatever is left out is counted and listed in DIR/omitted.txt."
        },
        footer = "coterie export-all dump",
        mixinStandardHelpOptions = true)
public final class ExportAllCommand implements Subcommand {

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec command;

    @Mixin private final ClientOptions client = new ClientOptions();

    @Mixin private final ClientOptions.Timeout timeout = new ClientOptions.Timeout();

    @Option(
            names = "--from-backups",
            paramLabel = "FILE",
            arity = "1..*",
            description =
                    "read the backups of all nodes instead of a cluster; - reads one of them from"
                            + " standard input")
    private List<Path> backups = new ArrayList<>();

    @Option(
            names = "--from-data",
            paramLabel = "DATA",
            description =
                    "read the data directory of one stopped node instead of a cluster, without"
                            + " changing it; DIR needs room for a temporary copy")
    private @Nullable Path data;

    @Option(
            names = "--allow-missing",
            description =
                    "continue without the members or regions that are unreachable or have no backup")
    private boolean allowsMissing;

    @Option(
            names = "--allow-outdated",
            description =
                    "with --from-data, also read data files that are older than the rest of their"
                            + " shard; keys that were deleted may come back")
    private boolean allowsOutdated;

    @Parameters(
            paramLabel = "DIR",
            description = "the target directory, which is created if necessary")
    private Path directory = Path.of("");

    @Override
    public Integer call() throws IOException, InterruptedException {
        StandardStream.rejectDashAsDirectory(directory);
        StandardStream.requireAtMostOneStdinArgument(command.commandLine());
        if (data != null && !backups.isEmpty()) {
            throw new UsageException("--from-data cannot be used with --from-backups");
        }
        if (allowsOutdated && data == null) {
            throw new UsageException("--allow-outdated needs --from-data");
        }
        Omissions omissions = new Omissions(directory);
        int tokenCount = 0;
        if (data != null) {
            exportFromData(data, omissions);
        } else {
            tokenCount =
                    backups.isEmpty() ? exportFromCluster(omissions) : exportFromBackups(omissions);
        }
        if (tokenCount > 0) {
            System.err.println(
                    "coterie: warning: access tokens, which are never exported: " + tokenCount);
        }
        if (omissions.report()) {
            throw new ProblemException(
                    "incomplete: "
                            + directory
                            + " lacks the data named above"
                            + (data == null ? "; 'import-all' can import the rest" : ""));
        }
        System.err.println("exported all to " + directory);
        return 0;
    }

    /** The unfinished export of this source in the directory, or null if there is none. */
    private @Nullable ExportIndex loadUnfinishedExport(String sourceClusterId) throws IOException {
        ExportIndex export = ExportIndex.load(OwnerOnly.createDirectory(directory));
        if (export == null && ExportIndex.hasBucketFiles(directory)) {
            throw new ProblemException(
                    "not-exported: "
                            + directory
                            + " contains exported buckets without their export.json, which would be"
                            + " overwritten; choose another directory");
        }
        if (export != null && (export.isFinished() || !export.cluster().equals(sourceClusterId))) {
            throw new ProblemException(
                    "not-exported: "
                            + directory
                            + " contains a finished export or an export of another cluster; choose another directory");
        }
        return export;
    }

    private void exportFromData(Path source, Omissions omissions) throws IOException {
        var _ = loadUnfinishedExport(BackupExport.PLACEHOLDER_CLUSTER_ID);
        Path file = directory.resolve("data-directory.zip");
        try {
            List<String> gaps =
                    OfflineBackup.write(
                            source,
                            file,
                            allowsOutdated,
                            warning -> System.err.println("coterie: warning: " + warning));
            try (BackupReader reader =
                    BackupReader.open(List.of(BackupFile.open(file)), directory, _ -> {})) {
                System.err.println(
                        new BackupExport(directory, omissions).write(reader, Set.of(), gaps)
                                + " keys");
            }
        } finally {
            Files.deleteIfExists(file);
        }
        System.err.println(
                "coterie: warning: these are one node's copies, which the cluster may have changed or"
                        + " deleted since; load them with 'import --only-missing', not with 'import-all'");
    }

    /** Returns the number of access tokens. */
    private int exportFromBackups(Omissions omissions) throws IOException {
        var _ = loadUnfinishedExport(BackupExport.PLACEHOLDER_CLUSTER_ID);
        Path copy = directory.resolve("standard-input.zip");
        try {
            List<BackupFile> files = new ArrayList<>();
            for (Path file : StandardStream.spoolStandardInput(backups, copy)) {
                files.add(BackupFile.open(file));
            }
            try (BackupReader reader = BackupReader.open(files, directory, _ -> {})) {
                if (!reader.membersWithoutBackup().isEmpty() && !allowsMissing) {
                    throw new ProblemException(
                            "not-exported: there is no backup of "
                                    + reader.membersWithoutBackup()
                                    + "; add the files, or use --allow-missing");
                }
                System.err.println(new BackupExport(directory, omissions).write(reader) + " keys");
                return reader.metadata().credentials().size();
            }
        } finally {
            if (backups.contains(StandardStream.DASH)) {
                Files.deleteIfExists(copy);
            }
        }
    }

    /** Returns the number of access tokens. */
    private int exportFromCluster(Omissions omissions) throws IOException, InterruptedException {
        ApiClient api = client.client();
        ExportIndex previous = loadUnfinishedExport(api.clusterId());
        // This also requires the admin role, without which /v1/buckets would hide buckets.
        int tokenCount = api.get("/v1/tokens").as(TokensDocument.class).tokens().size();
        ClusterBuckets buckets = new ClusterBuckets(client.memberClients(api), allowsMissing);
        ExportCommand.reportHints(api);
        new ClusterExport(api, buckets, timeout.headers(), directory, omissions).write(previous);
        return tokenCount;
    }
}
