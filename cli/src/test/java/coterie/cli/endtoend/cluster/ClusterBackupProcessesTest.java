package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.config.SettingSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backs up four node processes during transfers, indexed writes and the delivery of hints. */
class ClusterBackupProcessesTest {

    private static final int NODES = 4;

    /** Clients use the other nodes. */
    private static final int UNRELIABLE = 0;

    /** What the command prints when it has reached each of its steps. */
    private static final List<String> STEPS = List.of("paused writes", "downloading", "merging");

    @TempDir private Path directory;
    @AutoClose private BankTransferLoad bank;
    @AutoClose private BackupLoad load;
    private PartitionableCluster cluster;
    private int backupCount;

    private record Backup(
            Path path, Map<BackupLoad.Kind, Integer> before, Map<BackupLoad.Kind, Integer> after) {}

    @BeforeEach
    void startClusterAndLoad() {
        cluster = new PartitionableCluster(directory, NODES, "--partitions=8");
        cluster.startAll();
        bank = new BankTransferLoad(IntStream.range(1, NODES).mapToObj(cluster::client).toList());
        bank.awaitTransfers(10);
        load = new BackupLoad(cluster.client(1));
        load.awaitWrites(10);
    }

    @AfterEach
    void stopCluster() {
        cluster.close();
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void backupIsConsistentAndSurvivesAKilledCommand() throws Exception {
        Path path = killCommandAt("downloading");
        Backup backup = backUpDuringHintDelivery(path);
        load.close();
        bank.close();
        cluster.close();

        restoreAndVerify(backup, 1);
    }

    @Test
    @Tag("long")
    @Tag("processes")
    void twentyBackupsRestoreOntoOneNodeAndOntoFive() throws Exception {
        List<Backup> backups = new ArrayList<>();
        while (backups.size() < Integer.getInteger("backups", 20)) {
            backups.add(backUpDuringHintDelivery(newPath()));
        }
        load.close();
        bank.close();
        cluster.close();

        for (Backup backup : backups) {
            restoreAndVerify(backup, 1, 5);
        }
        restoreWholeClusterAndVerify(backups.getLast());
    }

    @Test
    @Tag("long")
    @Tag("processes")
    void killAtAnyStepLeavesTheClusterServingAndNoIncompleteBackup() throws Exception {
        List<Backup> passing = new ArrayList<>();
        for (String step : STEPS) {
            Map<BackupLoad.Kind, Integer> before = load.acknowledged();
            Path path = killCommandAt(step);
            passing.add(
                    passesCheck(path)
                            ? new Backup(path, before, load.acknowledged())
                            : backUp(path));

            before = load.acknowledged();
            path = newPath();
            try (NodeUnderTest command = startBackup(path)) {
                awaitOutput(command, step);
                cluster.kill(UNRELIABLE);
                assertThat(command.exitStatus()).isEqualTo(passesCheck(path) ? 0 : 1);
            }
            load.awaitWrites(10);
            cluster.start(UNRELIABLE);
            passing.add(
                    passesCheck(path)
                            ? new Backup(path, before, load.acknowledged())
                            : backUp(path));
        }
        // A command that dies between its two requests leaves the nodes paused.
        for (String step : List.of("prepare", "pause")) {
            for (int node = 0; node < NODES; node++) {
                cluster.client(node)
                        .request("POST", "/v1/node/backups/dead/" + step, Map.of(), null);
            }
        }
        load.awaitWrites(10);
        bank.awaitTransfers(10);
        load.close();
        bank.close();
        cluster.close();

        for (Backup backup : passing) {
            restoreAndVerify(backup, 1);
        }
    }

    private Path newPath() {
        return directory.resolve("backup-" + ++backupCount);
    }

    private NodeUnderTest startBackup(Path path) {
        return NodeUnderTest.start(
                directory,
                "backup-all",
                path.toString(),
                "--url=" + cluster.url(1),
                "--retry-delay=100ms",
                "--work=" + path + "-work",
                "--keep-node-backups");
    }

    private static void awaitOutput(NodeUnderTest command, String text) {
        await(
                "the command prints " + text,
                () ->
                        command.stderr().contains(text)
                                || command.stderr().contains("backup-failed"));
    }

    private Path killCommandAt(String step) {
        Path path = newPath();
        try (NodeUnderTest command = startBackup(path)) {
            awaitOutput(command, step);
        }
        load.awaitWrites(10);
        return passesCheck(path) ? newPath() : path;
    }

    private static boolean passesCheck(Path path) {
        return CliResult.run("restore-all", path.toString(), "--check").status() == 0;
    }

    private Backup backUpDuringHintDelivery(Path path) {
        cluster.isolateFirstNodes(1);
        await("hints are stored", () -> cluster.client(1).pendingHintCount() > 50);
        cluster.heal();
        return backUp(path);
    }

    /** Repeats the command, because on a busy machine all its pauses can reach their limit. */
    private Backup backUp(Path path) {
        Map<BackupLoad.Kind, Integer> before = load.acknowledged();
        await(
                "a backup succeeds",
                () ->
                        CliResult.run(
                                                "backup-all",
                                                path.toString(),
                                                "--url=" + cluster.url(1),
                                                "--retry-delay=100ms",
                                                "--work=" + path + "-nodes",
                                                "--keep-node-backups")
                                        .status()
                                == 0);
        return new Backup(path, before, load.acknowledged());
    }

    /** The restores run at the same time, because each waits for the backfill of an index. */
    private void restoreAndVerify(Backup backup, int... sizes) throws Exception {
        List<EmbeddedCluster> targets = new ArrayList<>();
        List<NodeUnderTest> commands = new ArrayList<>();
        try {
            for (int size : sizes) {
                Path data = Files.createTempDirectory(directory, "target");
                targets.add(new EmbeddedCluster(data, size, new SettingSources()).awaitClusterId());
                commands.add(
                        NodeUnderTest.start(
                                directory,
                                "restore-all",
                                backup.path().toString(),
                                "--url=" + targets.getLast().url(0),
                                "--work=" + data.resolve("work")));
            }
            for (int i = 0; i < sizes.length; i++) {
                assertThat(commands.get(i).exitStatus()).as(commands.get(i).stderr()).isZero();
                verify(targets.get(i).url(0), backup);
            }
        } finally {
            commands.forEach(NodeUnderTest::close);
            targets.forEach(EmbeddedCluster::close);
        }
    }

    private void restoreWholeClusterAndVerify(Backup backup) throws IOException {
        List<String> files;
        try (Stream<Path> kept = Files.walk(Path.of(backup.path() + "-nodes"))) {
            files = kept.map(Path::toString).filter(name -> name.endsWith(".zip")).toList();
        }
        Path data = Files.createDirectory(directory.resolve("whole"));
        try (PartitionableCluster restored =
                new PartitionableCluster(data, NODES, "--partitions=8")) {
            for (int node = 0; node < NODES; node++) {
                List<String> command = new ArrayList<>(List.of("restore", "--whole-cluster"));
                command.add("--id=" + PartitionableCluster.id(node));
                command.add("--data=" + restored.dataDirectory(node));
                command.addAll(files);
                assertThat(CliResult.run(command.toArray(String[]::new)).err())
                        .contains("one consistent snapshot")
                        .doesNotContain("partially");
            }
            restored.startAll();
            await(
                    "the restored cluster is safe",
                    () ->
                            CliResult.run("status", "--url", restored.url(0))
                                    .out()
                                    .contains("health: safe"));
            verify(restored.url(0), backup);
        }
    }

    private static void verify(String url, Backup backup) {
        BankTransferLoad.verifySum(new ApiClient(url));
        BackupLoad.verify(url, backup.before(), backup.after());
    }
}
