package coterie.cli.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cluster.transport.SimulatedNetwork;
import coterie.config.NodeIdentity;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.server.HostContext;
import coterie.server.Server;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests IPv6 address notations in settings, URLs and command output. */
@Tag("ci")
class AddressesTest {

    @TempDir private Path directory;

    private static String ipv6LoopbackInterfaceName() throws IOException {
        NetworkInterface loopback = NetworkInterface.getByInetAddress(InetAddress.ofLiteral("::1"));
        assumeTrue(loopback != null, "this machine has no IPv6");
        return loopback.getName();
    }

    @Test
    void nodeIsReachableWithEveryAddressNotation() throws Exception {
        String scopeId = ipv6LoopbackInterfaceName();
        List<Integer> ports = NodeUnderTest.freePorts(2);
        int http = ports.getFirst();
        String peer = "[::1%" + scopeId + "]:" + ports.getLast();
        SettingSources sources =
                new SettingSources()
                        .flag(Setting.ID, "n1")
                        .flag(Setting.DATA, directory.toString())
                        .flag(Setting.HTTP, "[::]:" + http)
                        .flag(Setting.CLUSTER, "n1=" + peer);
        HostContext host =
                new HostContext(
                        1,
                        "test",
                        error -> {
                            throw new IllegalStateException(error);
                        });
        Server server =
                Server.start(
                        NodeIdentity.from(sources),
                        Settings.from(sources),
                        host,
                        SimulatedNetwork.NONE);
        try {
            assertThat(server.awaitReady()).isTrue();
            for (String address :
                    List.of(
                            "127.0.0.1",
                            "[::1]",
                            "[0:0:0:0:0:0:0:1]",
                            "[::ffff:127.0.0.1]",
                            "[::1%" + scopeId + "]",
                            "[::1%25" + scopeId + "]")) {
                String url = "http://" + address + ":" + http;
                assertThat(CliResult.run("keys", "b", "--url", url))
                        .isEqualTo(new CliResult(0, "", ""));
                assertThat(
                                CliResult.run(
                                                "set",
                                                "n1",
                                                "--weight",
                                                "1",
                                                "--dry-run",
                                                "--url",
                                                url)
                                        .status())
                        .isZero();
            }
            assertThat(CliResult.run("status", "--url", "http://[::1]:" + http).out())
                    .contains("[::1%" + scopeId + "]:" + http);
        } finally {
            server.stop();
        }
    }
}
