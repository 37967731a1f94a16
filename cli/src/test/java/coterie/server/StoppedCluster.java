package coterie.server;

import static java.util.Objects.requireNonNull;

import coterie.cli.testkit.NodeUnderTest;
import coterie.cluster.membership.BootstrapSnapshot;
import coterie.cluster.membership.log.StoredLogSummary;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.migration.StoredMetadata;
import coterie.cluster.paxos.PaxosLog;
import coterie.config.NodeIdentity;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.consensus.Snapshot;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.server.directory.MetadataLogFile;
import coterie.server.directory.StartException;
import coterie.storage.lmdb.LockedDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assertions;

/** Gives tests an upgrade to hold, which a new cluster does not have. */
public final class StoppedCluster {

    private StoppedCluster() {}

    /** Creates the data directories n1, n2, … of an empty cluster at the previous version. */
    public static Path create(Path directory, int nodes) throws StartException, IOException {
        return createAfter(
                directory,
                nodes,
                new Command.Upgrade(ClusterVersion.PREVIOUS, Epoch.FIRST),
                new Command.HintsDrained(Epoch.FIRST));
    }

    /** The same with the metadata that these commands make of a new log. */
    public static Path createAfter(Path directory, int nodes, Command... commands)
            throws StartException, IOException {
        createWithThisRelease(directory, nodes);
        for (int node = 1; node <= nodes; node++) {
            try (LockedDirectory locked = LockedDirectory.acquire(directory.resolve("n" + node))) {
                MetadataLogFile.Content log =
                        requireNonNull(MetadataLogFile.read(locked.metadataLogFile()));
                ClusterMetadata state =
                        requireNonNull(
                                StoredLogSummary.of(
                                                new NodeId("n" + node),
                                                log.state(),
                                                new SecureRandom())
                                        .state());
                for (Command command : commands) {
                    state = StoredMetadata.apply(state, command).state();
                }
                Snapshot upgraded = BootstrapSnapshot.snapshot(state, nodes);
                MetadataLogFile.initialize(
                        locked.metadataLogFile(),
                        new MetadataLogFile.Content(
                                log.initialMembers(),
                                PaxosLog.initialState(upgraded, new SecureRandom())));
            }
        }
        return directory;
    }

    /** Creates the directories that {@code serve --cluster} leaves if it is killed at once. */
    public static Path createWithThisRelease(Path directory, int nodes) throws StartException {
        List<Integer> ports = NodeUnderTest.freePorts(nodes);
        String members =
                IntStream.range(0, nodes)
                        .mapToObj(i -> "n" + (i + 1) + "=127.0.0.1:" + ports.get(i))
                        .collect(Collectors.joining(","));
        for (int node = 1; node <= nodes; node++) {
            SettingSources sources =
                    new SettingSources()
                            .flag(Setting.ID, "n" + node)
                            .flag(Setting.DATA, directory.resolve("n" + node).toString())
                            .flag(Setting.CLUSTER, members)
                            .flag(Setting.PARTITIONS, "8")
                            .flag(Setting.STORAGE_SHARDS, "2");
            NodeIdentity identity = NodeIdentity.from(sources);
            Settings settings = Settings.from(sources);
            LockedDirectory locked = LmdbStorage.lock(identity);
            Bootstrap bootstrap = Bootstrap.createCluster(identity, settings, locked);
            HostContext host = new HostContext(1, "test", Assertions::fail);
            LmdbStorage.open(locked, bootstrap, identity, settings, host).unlock();
        }
        return directory;
    }
}
