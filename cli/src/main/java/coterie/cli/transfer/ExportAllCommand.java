package coterie.cli.transfer;

import coterie.cli.api.ApiClient;
import coterie.cli.api.DynamoClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.ResponseJson;
import coterie.cli.command.StandardStream;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.KeyPages;
import coterie.http.document.TokensDocument;
import coterie.server.BackupFile;
import coterie.server.BackupReader;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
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
            "Exports all buckets and their properties to a directory.",
            "It includes strong keys, but no DynamoDB tables."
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
            names = "--allow-missing",
            description = "continue without the members that are down or have no backup")
    private boolean allowsMissing;

    @Parameters(
            paramLabel = "DIR",
            description = "the target directory, which is created if necessary")
    private Path directory = Path.of("");

    @Override
    public Integer call() throws IOException, InterruptedException {
        StandardStream.rejectDashAsDirectory(command.commandLine(), directory);
        StandardStream.requireAtMostOneStdinArgument(command.commandLine());
        Omissions omissions = new Omissions(directory);
        int tokenCount =
                backups.isEmpty() ? exportFromCluster(omissions) : exportFromBackups(omissions);
        if (tokenCount > 0) {
            System.err.println(
                    "coterie: warning: access tokens, which are never exported: " + tokenCount);
        }
        if (omissions.report()) {
            throw new ProblemException(
                    "incomplete: "
                            + directory
                            + " lacks the data named above; 'import-all' can import the rest");
        }
        System.err.println("exported all to " + directory);
        return 0;
    }

    /** The unfinished export of this source in the directory, or null if there is none. */
    private @Nullable ExportIndex loadUnfinishedExport(String sourceClusterId) throws IOException {
        ExportIndex export = ExportIndex.load(Files.createDirectories(directory));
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
        reportHints(api);
        if (previous == null) {
            omissions.clear();
        }
        ExportIndex export =
                previous == null
                        ? buckets.newExportIndex()
                        : previous.resumed(buckets.newExportIndex(), directory);
        buckets.unreachableMembers()
                .forEach(id -> omissions.add(Omissions.Kind.MISSING_MEMBER, id));
        recordOmittedTables(api, omissions);
        omissions.save();
        export.save(directory, export.finishedPartCount(), export.after(), export.bytes());
        for (int part = export.finishedPartCount(); part < export.parts().size(); part++) {
            export(api, export, part, buckets.unreachableMembers().size(), omissions);
            omissions.save();
            export = export.save(directory, part + 1, null, 0);
        }
        return tokenCount;
    }

    private static void recordOmittedTables(ApiClient api, Omissions omissions) {
        try {
            // Tables are stored in strong keys, so listing them would enable strong keys in a
            // cluster that does not use them.
            if (api.hasStrongKeys()) {
                new DynamoClient(api)
                        .tableNames()
                        .forEach(name -> omissions.add(Omissions.Kind.TABLE, name));
            }
        } catch (ProblemException e) {
            // An older node lacks the route. Until the upgrade is final, there are no tables.
            if (!e.isMissingRoute() && !e.isUpgradePending()) {
                omissions.add(Omissions.Kind.UNLISTED_TABLES, String.valueOf(e.getMessage()));
            }
        }
    }

    private static void reportHints(ApiClient api) {
        long hints = api.pendingHintCount();
        if (hints > 0) {
            System.err.println(
                    "coterie: warning: pending hints, whose writes are missing unless a primary has them: "
                            + hints);
        }
    }

    /**
     * Returns R for the export: all primaries, since only one may have a write, minus the members
     * that are down. Returns null if no replica remains.
     */
    private @Nullable String readQuorum(
            ApiClient api, ExportIndex.BucketPart part, int downMemberCount) {
        if (downMemberCount == 0 || part.strong()) {
            return "all";
        }
        Map<String, String> headers = new HashMap<>(timeout.headers());
        headers.put("Coterie-R", "all");
        ApiClient.ApiResponse probe =
                api.request("GET", part.space().path(part.bucket()) + "?limit=1", headers, null);
        int replicas =
                probe.status() == 503
                        ? ResponseJson.parse(probe.body()).path("required").asInt()
                        : 0;
        if (replicas == 0) {
            probe.requireSuccess();
            return "all";
        }
        return replicas > downMemberCount ? Integer.toString(replicas - downMemberCount) : null;
    }

    private void export(
            ApiClient api,
            ExportIndex export,
            int partIndex,
            int downMemberCount,
            Omissions omissions)
            throws IOException {
        ExportIndex.BucketPart part = export.parts().get(partIndex);
        try (FileOutputStream out =
                new FileOutputStream(export.file(directory, partIndex).toFile(), true)) {
            FileChannel file = out.getChannel();
            boolean resumes = file.size() >= export.bytes();
            file.truncate(resumes ? export.bytes() : 0);
            String readQuorum = readQuorum(api, part, downMemberCount);
            if (readQuorum == null) {
                omissions.add(Omissions.Kind.INCOMPLETE_BUCKET, part.bucket());
                return;
            }
            Consumer<List<String>> onPage =
                    keys ->
                            unchecked(() -> {
                                file.force(true);
                                omissions.save();
                                if (!keys.isEmpty()) {
                                    export.save(directory, partIndex, keys.getLast(), file.size());
                                }
                                System.err.println(
                                        export.title(partIndex) + ": " + file.size() + " bytes");
                            });
            ExportCommand.export(
                    part.strong() ? api : api.withHeader("Coterie-Quorum", "strict"),
                    part.space(),
                    new KeyPages(part.bucket()),
                    readQuorum,
                    false,
                    timeout.headers(),
                    new ExportCommand.Output(
                            bytes -> unchecked(() -> out.write(bytes)),
                            resumes ? export.after() : null,
                            onPage,
                            key -> omissions.add(Omissions.Kind.DELETED_KEY, key)));
        }
    }

    private interface IoAction {
        void run() throws IOException;
    }

    private static void unchecked(IoAction action) {
        try {
            action.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
