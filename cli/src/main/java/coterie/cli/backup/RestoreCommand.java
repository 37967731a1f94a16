package coterie.cli.backup;

import coterie.cli.api.ApiClient;
import coterie.cli.api.MemberClients;
import coterie.cli.api.ProblemException;
import coterie.cli.command.StandardStream;
import coterie.cli.command.Subcommand;
import coterie.cli.command.UsageException;
import coterie.cli.options.ClientOptions;
import coterie.document.ClusterDocument;
import coterie.http.admin.BackupSource;
import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.server.backup.BackupFile;
import coterie.server.backup.Restore;
import coterie.storage.lmdb.RestoreTarget;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "restore",
        description = {
            "Creates a node's data directory from a backup.",
            "To restore one node of a running cluster, it first checks with every other member that"
                    + " no deleted values would reappear."
        },
        footer = "coterie restore n2.zip --data n2 --url http://127.0.0.1:8101",
        mixinStandardHelpOptions = true)
public final class RestoreCommand implements Subcommand {

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec command;

    @Mixin private final ClientOptions client = new ClientOptions();

    @Parameters(
            paramLabel = "FILE",
            arity = "1..*",
            description =
                    "the node's backup; with --whole-cluster, the backups of all nodes, the same"
                            + " list on each node; - reads one of them from standard input")
    private List<Path> files = new ArrayList<>();

    @Option(
            names = "--data",
            required = true,
            paramLabel = "DIR",
            description = "the data directory to create; it must be empty")
    private Path data = Path.of("");

    @Option(names = "--whole-cluster", description = "restore all nodes as a cluster with a new id")
    private boolean isWholeCluster;

    @Option(
            names = "--id",
            paramLabel = "ID",
            description = "with --whole-cluster: the node that this data directory is for")
    private @Nullable String id;

    @Option(
            names = "--accept-old-copy",
            description = "restore one node even if deleted keys can return")
    private boolean acceptsOldCopy;

    @Option(
            names = "--allow-missing",
            description =
                    "restore one node even if some other members do not respond; with"
                            + " --whole-cluster, even if missing backups may hold acknowledged writes")
    private boolean allowsMissing;

    @Override
    public Integer call() throws IOException {
        if (isWholeCluster != (id != null) || (!isWholeCluster && files.size() > 1)) {
            throw new UsageException(
                    "give one FILE, or --whole-cluster and --id with the files of all nodes");
        }
        StandardStream.requireAtMostOneStdinArgument(command.commandLine());
        StandardStream.rejectDashAsDirectory(data);
        Path copy = data.resolve(RestoreTarget.INPUT_NAME);
        boolean readsInput = files.contains(StandardStream.DASH);
        try {
            if (readsInput) {
                RestoreTarget.requireEmpty(data);
            }
            List<BackupFile> backups = new ArrayList<>();
            for (Path file : StandardStream.spoolStandardInput(files, copy)) {
                backups.add(BackupFile.open(file));
            }
            System.out.println(
                    id == null
                            ? restoreSingleNode(backups.getFirst())
                            : restoreWholeCluster(backups, new NodeId(id)));
            return 0;
        } catch (FileSystemException e) {
            throw e;
        } catch (IOException | IllegalArgumentException e) {
            throw new ProblemException(
                    ("not-restored: " + e.getMessage()).replace(copy.toString(), "standard input"));
        } finally {
            if (readsInput && Files.exists(copy)) {
                Files.delete(copy);
            }
        }
    }

    private String restoreSingleNode(BackupFile backup) throws IOException {
        String node = backup.manifest().node();
        ApiClient api = client.client();
        SortedMap<String, String> members = api.memberAddresses();
        members.remove(node);
        if (members.isEmpty()) {
            throw new IOException(node + " is the only member: give --whole-cluster");
        }
        MemberClients clients = client.memberClients(api);
        Map<String, BackupSource.RestoreConstraints> purgeStates = new TreeMap<>();
        for (Map.Entry<String, String> member : members.entrySet()) {
            try {
                ApiClient.ApiResponse response =
                        clients.connect(member.getKey(), member.getValue()).get("/v1/node/horizon");
                purgeStates.put(
                        member.getKey(), response.as(BackupSource.RestoreConstraints.class));
            } catch (ProblemException e) {
                if (!allowsMissing) {
                    throw e.withSuffix(
                            "\nIf it is down, use --allow-missing to ask only the others.");
                }
                warn(
                        member.getKey()
                                + " was not asked whether deleted keys could return;"
                                + " the node asks it when it starts");
            }
        }
        if (purgeStates.isEmpty()) {
            throw new IOException("no other member responds: give --whole-cluster");
        }
        for (ClusterDocument.Member member : api.status().members()) {
            // The node must be down: that keeps the others from purging
            // more tombstones before it restarts.
            if (member.id().equals(node) && member.reachable()) {
                throw new IOException(
                        node
                                + " is running or stopped only recently: stop it, and wait until"
                                + " 'status' shows it as unreachable");
            }
        }
        Restore.singleNode(backup, purgeStates, acceptsOldCopy, data).forEach(RestoreCommand::warn);
        return data
                + " is the data directory of "
                + node
                + "; after it starts, anti-entropy repair brings it up to date";
    }

    private String restoreWholeCluster(List<BackupFile> backups, NodeId node) throws IOException {
        if (!allowsMissing) {
            Restore.requireAllWrites(backups);
        }
        ClusterId clusterId = Restore.wholeCluster(backups, node, data);
        Restore.warnings(backups).forEach(RestoreCommand::warn);
        return data + " is the data directory of " + node + " in the new cluster " + clusterId;
    }

    private static void warn(String warning) {
        System.err.println("coterie: warning: " + warning);
    }
}
