package coterie.cli.backup;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.Retries;
import coterie.cli.api.TargetCluster;
import coterie.cli.backup.store.BackupManifest;
import coterie.cli.backup.store.BackupStore;
import coterie.cli.command.StandardStream;
import coterie.cli.command.Subcommand;
import coterie.cli.command.UsageException;
import coterie.cli.options.ClientOptions;
import coterie.ring.Key;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "restore-all",
        description = {
            "Restores a backup of 'backup-all' into a running cluster.",
            "The cluster may have any size. Its buckets must be empty, and its tables must not"
                    + " exist, except with --only-missing. Keep clients away until the command ends."
                    + " After an interruption, run it again to resume."
        },
        footer = "coterie restore-all /backups/monday --table orders --as orders-monday",
        mixinStandardHelpOptions = true)
public final class RestoreAllCommand implements Subcommand {

    @Mixin private final ClientOptions client = new ClientOptions();

    @Option(
            names = "--check",
            description = "only verify the backup's checksums and lines; this needs no cluster")
    private boolean isCheck;

    @Option(
            names = "--bucket",
            paramLabel = "BUCKET",
            description = "only this bucket, with its properties and strong keys; may be repeated")
    private List<String> buckets = new ArrayList<>();

    @Option(
            names = "--table",
            paramLabel = "TABLE",
            description = "only this table; may be repeated")
    private List<String> tables = new ArrayList<>();

    @Option(
            names = "--as",
            paramLabel = "NAME",
            description = "a new name for the one bucket or table that is restored")
    private @Nullable String newName;

    @Option(
            names = "--allow-missing",
            description =
                    "write to a majority of each key's replicas instead of all, so that a member"
                            + " may be down")
    private boolean allowsMissingMembers;

    @Option(
            names = "--only-missing",
            description =
                    "add the keys and items that are missing, including lost and deleted ones,"
                            + " and keep all others; this also"
                            + " continues a restore that another machine began")
    private boolean addsOnlyMissing;

    @Option(
            names = "--tokens",
            description =
                    "first restore the access tokens and their roles; in a cluster that is open to"
                            + " everyone, run the command with an admin token of the backup")
    private boolean restoresTokens;

    @Option(
            names = "--allow-open",
            description =
                    "restore data that needed an access token, even if anybody can read it in this"
                            + " cluster")
    private boolean allowsOpen;

    @Option(
            names = "--work",
            paramLabel = "DIR",
            description =
                    "the directory for the saved progress and a copy of one file (default: coterie"
                            + " in $XDG_STATE_HOME, or in ~/.local/state)")
    private @Nullable Path work;

    @Parameters(paramLabel = "LOCATION", description = "the location that 'backup-all' wrote to")
    private String location = "";

    @Override
    public Integer call() throws IOException, InterruptedException {
        requireValidOptions();
        try (BackupStore store = BackupStore.at(location)) {
            BackupManifest manifest = readManifest(store);
            RestoreSelection selection = RestoreSelection.of(manifest, buckets, tables, newName);
            if (!manifest.missingMembers().isEmpty()) {
                System.err.println(
                        "coterie: warning: the backup lacks the ordinary writes that only these"
                                + " members had stored: "
                                + String.join(", ", manifest.missingMembers()));
            }
            for (String gap : manifest.gaps()) {
                System.err.println("coterie: warning: the backup is incomplete: " + gap);
            }
            if (isCheck) {
                new BackupCheck(store, manifest).checkLines(selection);
                String verdict =
                        manifest.gaps().isEmpty()
                                ? "intact"
                                : "incomplete, but its files are readable";
                System.out.println("the backup is " + verdict + ": " + selection.summary());
                requireNoGaps(manifest, "the backup can be restored");
                return 0;
            }
            ApiClient api = client.client();
            new ClusterRestore(store, manifest, selection, Retries.BACKOFF)
                    .run(
                            TargetCluster.connect(client.memberClients(api)),
                            work == null ? RestoreDirectory.defaultParent(System.getenv()) : work,
                            new ClusterRestore.Options(
                                    addsOnlyMissing,
                                    restoresTokens,
                                    allowsOpen,
                                    allowsMissingMembers));
            requireNoGaps(manifest, "the restore has finished");
            return 0;
        }
    }

    /** It never chooses among several backups: the newest may already lack what was lost. */
    private static BackupManifest readManifest(BackupStore store) throws IOException {
        try {
            return BackupManifest.read(store);
        } catch (IOException e) {
            List<ListedBackup> backups =
                    e.getCause() instanceof NoSuchFileException ? backupsUnder(store) : List.of();
            if (backups.stream().allMatch(backup -> backup.summary() == null)) {
                throw e;
            }
            ListedBackup.table(backups).forEach(System.err::println);
            throw new IOException(
                    store.describe("")
                            + " is a directory of backups; choose the newest complete one from before the loss,"
                            + " and run the command again with its LOCATION",
                    e);
        }
    }

    private static List<ListedBackup> backupsUnder(BackupStore store) {
        try {
            return ListedBackup.under(store);
        } catch (IOException _) {
            // The location may not exist, and a restore needs no permission to list it.
            return List.of();
        }
    }

    private static void requireNoGaps(BackupManifest manifest, String outcome) {
        if (!manifest.gaps().isEmpty()) {
            throw new ProblemException(
                    "incomplete: " + outcome + ", but lacks the data that the warnings above name");
        }
    }

    private void requireValidOptions() {
        if (work != null) {
            StandardStream.rejectDashAsDirectory(work);
        }
        if (newName == null) {
            return;
        }
        if (buckets.size() + tables.size() != 1) {
            throw new UsageException("--as needs exactly one --bucket or --table");
        }
        if (tables.isEmpty() ? !Key.isClientBucket(newName) : !newName.matches("[\\w.-]{3,255}")) {
            throw new UsageException(
                    "--as '%s' is not a valid name for a %s"
                            .formatted(newName, tables.isEmpty() ? "bucket" : "table"));
        }
    }
}
