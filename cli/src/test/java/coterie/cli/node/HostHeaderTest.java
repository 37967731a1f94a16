package coterie.cli.node;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.NodeUnderTest;
import coterie.cluster.transport.SimulatedNetwork;
import coterie.config.NodeIdentity;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.server.HostContext;
import coterie.server.Server;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The names under which a node without access tokens can be reached. */
@Tag("ci")
class HostHeaderTest {

    @TempDir private Path directory;

    @ParameterizedTest
    @CsvSource({
        "ADVERTISE_HTTP, db.example:8101, 403",
        "HOST_NAMES, 'other.example, DB.example', 403",
        "HOST_NAMES, *, 200",
        "TRUSTED_PROXIES, 127.0.0.1, 200"
    })
    void aNodeAcceptsTheNamesThatItWasGiven(Setting setting, String value, int otherStatus)
            throws Exception {
        List<Integer> ports = NodeUnderTest.freePorts(2);
        SettingSources sources =
                new SettingSources()
                        .flag(Setting.ID, "n1")
                        .flag(Setting.DATA, directory.toString())
                        .flag(Setting.HTTP, "127.0.0.1:" + ports.getFirst())
                        .flag(Setting.CLUSTER, "n1=127.0.0.1:" + ports.getLast())
                        .flag(setting, value);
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
            assertThat(get(ports.getFirst(), "db.Example.:80")).startsWith("HTTP/1.1 200");
            assertThat(get(ports.getFirst(), "page.db.example"))
                    .startsWith("HTTP/1.1 " + otherStatus);
            assertThat(get(ports.getFirst(), "/health/ready", "alias.example"))
                    .startsWith("HTTP/1.1 200");
            if (otherStatus == 403) {
                assertThat(get(ports.getFirst(), "/health/live/../../v1/node", "alias.example"))
                        .startsWith("HTTP/1.1 4");
            }
        } finally {
            server.stop();
        }
    }

    private static String get(int port, String host) throws Exception {
        return get(port, "/v1/node", host);
    }

    private static String get(int port, String path, String host) throws Exception {
        try (Socket socket = new Socket(InetAddress.ofLiteral("127.0.0.1"), port)) {
            String request =
                    "GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), US_ASCII);
        }
    }
}
