package coterie.server;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.membership.BootstrapSnapshot;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.metadata.MemberAddress;
import coterie.cluster.paxos.PaxosLog;
import coterie.config.NodeIdentity;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.server.directory.MetadataLogFile;
import coterie.storage.lmdb.file.DurableFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AdvertisedAddressTest {

    @TempDir private Path directory;

    @ParameterizedTest
    @CsvSource({"0.0.0.0:9102, 127.0.0.1", "[::]:9102, 127.0.0.1", "db2:9102, db2"})
    void noWildcardIsAdvertised(String peer, String host) {
        NodeIdentity identity =
                NodeIdentity.from(
                        new SettingSources()
                                .flag(Setting.ID, "n2")
                                .flag(Setting.DATA, directory.toString())
                                .flag(Setting.HTTP, "0.0.0.0:8102")
                                .flag(Setting.PEER, "0.0.0.0:9102")
                                .flag(Setting.JOIN, "127.0.0.1:9101"));

        assertThat(Wildcards.resolve(identity, HostPort.parse(peer), Map.of()))
                .isEqualTo(new MemberAddress(new HostPort(host, 9102), new HostPort(host, 8102)));
    }

    @Test
    void anInitialMemberThatHasMovedKeepsItsAddressIfTheFileIsCorrupt() throws Exception {
        NodeId id = new NodeId("n1");
        HostPort moved = HostPort.parse("127.0.0.1:9102");
        NodeIdentity identity =
                NodeIdentity.from(
                        new SettingSources()
                                .flag(Setting.ID, "n1")
                                .flag(Setting.DATA, directory.toString())
                                .flag(Setting.PEER, moved.toString()));
        ClusterMetadata metadata =
                ClusterMetadata.initial(
                        Ring.initial(List.of(Member.of(id)), 8),
                        Map.of(id, new MemberAddress(moved, null)));
        MetadataLogFile.Content log =
                new MetadataLogFile.Content(
                        new TreeMap<>(Map.of(id, HostPort.parse("127.0.0.1:9101"))),
                        PaxosLog.initialState(
                                BootstrapSnapshot.snapshot(metadata, 3), new SplittableRandom(1)));
        DurableFile file = new DurableFile(directory, "coterie.address");
        Files.writeString(file.path(), "garbage");

        assertThat(AdvertisedAddress.of(identity, log, file).peer()).isEqualTo(moved);
    }
}
