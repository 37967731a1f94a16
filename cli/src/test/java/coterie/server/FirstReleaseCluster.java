package coterie.server;

import coterie.cli.testkit.NodeUnderTest;
import coterie.config.NodeIdentity;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.storage.lmdb.LockedDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Assertions;

/** Gives tests an upgrade to hold, which a new cluster does not have. */
public final class FirstReleaseCluster {

    private FirstReleaseCluster() {}

    /** Creates the data directories n1, n2, … of an empty cluster at version 0.1. */
    public static Path create(Path directory, int nodes) throws StartException, IOException {
        createWithThisRelease(directory, nodes);
        for (int node = 1; node <= nodes; node++) {
            Path label = directory.resolve("n" + node, "coterie.folder");
            String text = Files.readString(label).replaceAll("(?m)^(takeover|checksum) .*\n", "");
            CRC32C checksum = new CRC32C();
            checksum.update(text.getBytes(StandardCharsets.UTF_8));
            Files.writeString(
                    label,
                    text + String.format(Locale.ROOT, "checksum %08x\n", checksum.getValue()));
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
