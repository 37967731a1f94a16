package coterie.cli.backup;

import coterie.cli.api.ApiClient;
import coterie.cli.api.MemberClients;
import coterie.cli.api.ProblemException;
import coterie.cli.api.UnreachableException;
import coterie.cli.backup.ClusterSnapshot.FailedAttemptException;
import coterie.cli.command.DurationConverter;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.output.PlanText;
import coterie.config.FileProblem;
import coterie.http.document.ClusterDocument;
import coterie.server.BackupFile;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "backup-all",
        description = {
            "Backs up the whole cluster at one instant.",
            "It pauses all writes for less than half a second, downloads every member's data, and"
                    + " stores one copy of all buckets and tables for 'restore-all'."
        },
        footer = "coterie backup-all /backups/monday --url http://127.0.0.1:8101",
        mixinStandardHelpOptions = true)
public final class BackupAllCommand implements Subcommand {

    private static final int MAX_ATTEMPTS = 4;

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec command;

    @Mixin private final ClientOptions client = new ClientOptions();

    @Parameters(
            paramLabel = "LOCATION",
            description = "a new or empty directory, or s3://BUCKET/PREFIX")
    private String location = "";

    @Option(
            names = "--allow-missing",
            description =
                    "continue without the members that are down; ordinary writes that only they"
                            + " stored are left out")
    private boolean allowsMissing;

    @Option(
            names = "--work",
            paramLabel = "DIR",
            description =
                    "temporary space for the data of all members; default: inside LOCATION, or for"
                            + " S3 the system's temporary directory")
    private @Nullable Path work;

    @Option(
            names = "--keep-node-backups",
            description = "keep the members' backups in --work, for 'restore --whole-cluster'")
    private boolean keepsNodeBackups;

    @Option(
            names = "--retry-delay",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            description = "the wait before each of up to three further attempts; default: 10s")
    private Duration retryDelay = Duration.ofSeconds(10);

    @Override
    public Integer call() throws InterruptedException {
        if (keepsNodeBackups && work == null) {
            throw new ParameterException(
                    command.commandLine(), "--keep-node-backups needs --work DIR");
        }
        try (BackupStore store = BackupStore.at(location)) {
            store.prepareForBackup();
            try (BackupWorkspace workspace = workspaceFor(store)) {
                System.out.println(location + ": " + describe(backUp(store, workspace)));
            }
            return 0;
        } catch (FileSystemException e) {
            throw failure(e.getFile() + ": " + FileProblem.reason(e));
        } catch (IOException e) {
            throw failure(FileProblem.reason(e));
        }
    }

    private BackupWorkspace workspaceFor(BackupStore store) throws IOException {
        if (work != null) {
            return new BackupWorkspace(work, false);
        }
        // The temporary directory is often small, or in memory.
        return store instanceof DirectoryStore directory
                ? new BackupWorkspace(directory.directory().resolve(".work"), true)
                : new BackupWorkspace(Path.of(System.getProperty("java.io.tmpdir")), false);
    }

    private BackupManifest backUp(BackupStore store, BackupWorkspace workspace)
            throws IOException, InterruptedException {
        String id = UUID.randomUUID().toString();
        List<Path> files = downloadWithRetries(workspace.directory());
        if (keepsNodeBackups) {
            Path kept = workspace.keep("node-backups-" + id, files);
            System.err.println("the node backups are in " + kept);
            files = files.stream().map(file -> kept.resolve(file.getFileName())).toList();
        }
        List<BackupFile> backups = new ArrayList<>();
        for (Path file : files) {
            backups.add(BackupFile.open(file));
        }
        try {
            Path mergeDirectory = Files.createDirectory(workspace.directory().resolve("merge"));
            return BackupWriter.write(id, backups, store, mergeDirectory);
        } catch (ProblemException incomplete) {
            // They may be the last copy of a cluster that is losing data.
            throw keepsNodeBackups
                    ? incomplete
                    : incomplete.withSuffix(
                            "; the node backups are in "
                                    + workspace.keep("node-backups-" + id, files));
        }
    }

    private List<Path> downloadWithRetries(Path directory)
            throws IOException, InterruptedException {
        ApiClient api = client.client();
        for (int attempt = 1; ; attempt++) {
            ClusterDocument cluster = api.status();
            try (ClusterSnapshot snapshot =
                    new ClusterSnapshot(participants(api, cluster), cluster.epoch())) {
                System.err.println("paused writes for " + snapshot.take().toMillis() + " ms");
                return snapshot.download(directory);
            } catch (FailedAttemptException e) {
                if (attempt == MAX_ATTEMPTS) {
                    throw failure(attempt + " attempts failed, the last with: " + e.getMessage());
                }
                System.err.println("coterie: warning: starting again after: " + e.getMessage());
                Thread.sleep(retryDelay);
            }
        }
    }

    private SortedMap<String, ApiClient> participants(ApiClient api, ClusterDocument cluster) {
        if (cluster.change() != null) {
            throw failure("the ring is changing; try again after the change");
        }
        MemberClients clients = client.memberClients(api);
        SortedMap<String, ApiClient> participants = new TreeMap<>();
        List<String> missing = new ArrayList<>();
        for (Map.Entry<String, String> member : api.memberAddresses().entrySet()) {
            try {
                ApiClient direct = clients.connect(member.getKey(), member.getValue());
                requireCanTakePart(member.getKey(), direct);
                participants.put(member.getKey(), direct);
            } catch (ProblemException e) {
                if (e.isAccessDenied()) {
                    throw e;
                }
                missing.add(String.valueOf(e.getMessage()));
            } catch (UnreachableException e) {
                missing.add("unreachable: " + member.getKey() + " (" + e.getMessage() + ")");
            }
        }
        if (participants.isEmpty() || !(missing.isEmpty() || allowsMissing)) {
            throw failure(
                    String.join("\n", missing)
                            + (participants.isEmpty()
                                    ? ""
                                    : "\nuse --allow-missing to back up the other members"));
        }
        missing.forEach(reason -> System.err.println("coterie: warning: left out: " + reason));
        return participants;
    }

    /** Cancelling an unknown attempt does nothing, but needs the route and the role. */
    private static void requireCanTakePart(String member, ApiClient client) {
        if (client.request("DELETE", "/v1/node/backups/none", Map.of(), null)
                        .requireSuccessOrNotFound()
                        .status()
                == 404) {
            throw new ProblemException(member + " runs a version before 0.4.0; upgrade it");
        }
        if (client.get("/health/ready").status() != 200) {
            throw new ProblemException(member + " is starting or stopping");
        }
    }

    private static String describe(BackupManifest manifest) {
        long count = manifest.files().stream().mapToLong(BackupManifest.StoredFile::lines).sum();
        return "%s at %s, %s"
                .formatted(
                        count == 1 ? "1 key or item" : count + " keys and items",
                        manifest.takenAt(),
                        PlanText.formatBytes(
                                manifest.files().stream()
                                        .mapToLong(BackupManifest.StoredFile::bytes)
                                        .sum()));
    }

    private static ProblemException failure(String reason) {
        return new ProblemException("backup-failed: " + reason);
    }
}
