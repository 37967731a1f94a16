package coterie.cli.backup;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.backup.ClusterSnapshot.FailedAttemptException;
import coterie.cli.backup.store.BackupManifest;
import coterie.cli.backup.store.BackupStore;
import coterie.cli.backup.store.DirectoryStore;
import coterie.cli.backup.store.S3Encryption;
import coterie.cli.command.DurationConverter;
import coterie.cli.command.Subcommand;
import coterie.cli.command.UsageException;
import coterie.cli.options.BackupOptions;
import coterie.cli.options.ClientOptions;
import coterie.cli.output.PlanText;
import coterie.config.FileProblem;
import coterie.document.ClusterDocument;
import coterie.http.edge.Authentication;
import coterie.server.backup.BackupFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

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

    @Mixin private final ClientOptions client = new ClientOptions();
    @Mixin private final BackupOptions options = new BackupOptions();

    @Parameters(
            paramLabel = "LOCATION",
            description =
                    "a directory or s3://BUCKET/PREFIX; new or empty, except with --keep-last or --list")
    private String location = "";

    @Option(
            names = "--allow-missing",
            description =
                    "continue without the members that are down, or keep pausing too late. If"
                            + " acknowledged writes may then be missing, store the rest and exit"
                            + " with 1")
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
            description = "the wait after a failed attempt; default: 10s")
    private Duration retryDelay = Duration.ofSeconds(10);

    @Option(
            names = "--keep-last",
            paramLabel = "N",
            description =
                    "back up into a new subdirectory of LOCATION, verify it, and then delete all"
                            + " but the last N backups that this option made of this cluster there")
    private @Nullable Integer keepLast;

    @Option(
            names = "--list",
            description = "only list the backups in LOCATION; this needs no cluster")
    private boolean isList;

    @Option(
            names = "--sse",
            paramLabel = "ALGORITHM",
            description =
                    "S3's server-side encryption: AES256, aws:kms or aws:kms:dsse; default: the bucket's")
    private @Nullable String sse;

    @Option(
            names = "--sse-kms-key-id",
            paramLabel = "KEY",
            description = "the KMS key for --sse; default: the key that AWS manages")
    private @Nullable String kmsKey;

    private record Download(BackupParticipants participants, List<Path> files) {}

    @Override
    public Integer call() throws InterruptedException {
        requireValidOptions();
        try (BackupStore store = BackupStore.at(location, new S3Encryption(sse, kmsKey))) {
            if (isList) {
                return list(store);
            }
            backUpUntilStopped(store);
            return 0;
        } catch (FileSystemException e) {
            throw failure(e.getFile() + ": " + FileProblem.reason(e));
        } catch (IOException e) {
            throw failure(FileProblem.reason(e));
        }
    }

    private void requireValidOptions() {
        if (keepsNodeBackups && work == null) {
            throw new UsageException("--keep-node-backups needs --work DIR");
        }
        if (keepLast != null && keepLast < 1) {
            throw new UsageException("--keep-last is " + keepLast + ", but must be at least 1");
        }
        if (keepLast != null && isList) {
            throw new UsageException("--list cannot be combined with --keep-last");
        }
    }

    private static int list(BackupStore store) {
        try {
            List<ListedBackup> backups = ListedBackup.under(store);
            ListedBackup.table(backups).forEach(System.out::println);
            return backups.stream()
                            .anyMatch(backup -> backup.state() == ListedBackup.State.UNREADABLE)
                    ? 1
                    : 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void backUpUntilStopped(BackupStore store) throws IOException, InterruptedException {
        StopSignal stop = new StopSignal();
        try (stop) {
            if (keepLast == null) {
                backUp(store, store, stop);
            } else {
                extendSeries(store, keepLast, stop);
            }
        } catch (IOException | InterruptedException | RuntimeException e) {
            // An interrupt surfaces as a different exception in each library.
            if (stop.isReceived()) {
                throw failure("the command was stopped");
            }
            throw e;
        }
    }

    private void extendSeries(BackupStore root, int count, StopSignal stop)
            throws IOException, InterruptedException {
        BackupSeries series = new BackupSeries(root, client.client().clusterId());
        Instant now = Instant.now();
        BackupStore store = root.child(series.nameAt(now));
        try {
            backUp(root, store, stop);
        } finally {
            if (store instanceof DirectoryStore(Path directory)) {
                // Succeeds only if a failure has left it empty.
                var _ = directory.toFile().delete();
            }
        }
        try {
            series.keepLast(count, now);
        } catch (IOException e) {
            throw new ProblemException(
                    "retention-failed: the new backup is complete, but older ones remain: "
                            + FileProblem.reason(e));
        }
    }

    /**
     * Returns only if the backup is complete.
     *
     * @param root the command's location, in which the next run finds the workspace of a killed one
     */
    private void backUp(BackupStore root, BackupStore store, StopSignal stop)
            throws IOException, InterruptedException {
        store.prepareForBackup();
        BackupWriter.Mode[] modes = modes();
        try (BackupWorkspace workspace = workspaceFor(root)) {
            stop.guard(workspace);
            Download download = downloadWithRetries(workspace.directory());
            BackupManifest manifest = merge(download.files(), store, workspace, modes);
            System.out.println(
                    (keepLast == null ? location : store.describe("")) + ": " + describe(manifest));
            if (!manifest.gaps().isEmpty()) {
                throw new ProblemException(
                        "incomplete: the backup is stored and can be restored, but:\n  "
                                + String.join("\n  ", manifest.gaps()));
            }
            download.participants().reportCompletion();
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

    private BackupManifest merge(
            List<Path> downloaded,
            BackupStore store,
            BackupWorkspace workspace,
            BackupWriter.Mode[] modes)
            throws IOException {
        String id = UUID.randomUUID().toString();
        List<Path> files = downloaded;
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
            return BackupWriter.write(id, backups, store, mergeDirectory, modes);
        } catch (ProblemException incomplete) {
            // They may be the last copy of a cluster that is losing data.
            throw keepsNodeBackups
                    ? incomplete
                    : incomplete.withSuffix(
                            "; the node backups are in "
                                    + workspace.keep("node-backups-" + id, files));
        }
    }

    private BackupWriter.Mode[] modes() {
        List<BackupWriter.Mode> modes = new ArrayList<>();
        if (allowsMissing) {
            modes.add(BackupWriter.Mode.ALLOW_GAPS);
        }
        if (keepLast != null) {
            modes.add(BackupWriter.Mode.VERIFY);
        }
        if (client.client().caller().path("name").asString().equals(Authentication.ROOT.name())) {
            modes.add(BackupWriter.Mode.ROOT_TOKEN);
        }
        return modes.toArray(BackupWriter.Mode[]::new);
    }

    private Download downloadWithRetries(Path directory) throws IOException, InterruptedException {
        ApiClient api = client.client();
        BackupRetries retries = new BackupRetries(allowsMissing);
        while (true) {
            ClusterDocument cluster = api.status();
            if (cluster.change() != null) {
                throw failure(
                        "the ring is changing; try again after the change. If a member is down,"
                                + " start it or use 'coterie cancel'. Until then, use 'coterie export-all'");
            }
            BackupParticipants participants =
                    BackupParticipants.find(
                            cluster, client.memberClients(api), allowsMissing, retries.leftOut());
            try (ClusterSnapshot snapshot =
                    new ClusterSnapshot(
                            participants.clients(), cluster.epoch(), options.headers())) {
                System.err.println("paused writes for " + snapshot.take().toMillis() + " ms");
                return new Download(participants, snapshot.download(directory));
            } catch (FailedAttemptException e) {
                retries.onFailure(participants.clients().keySet(), e);
                System.err.println("coterie: warning: starting again after: " + e.getMessage());
                Thread.sleep(retryDelay);
            }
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
