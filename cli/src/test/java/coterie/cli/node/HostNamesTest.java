package coterie.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.setup.ProductionPage;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.ring.await.Await;
import coterie.ring.ports.TestPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a host whose own name resolves to loopback, as in Debian's {@code /etc/hosts}. */
@Tag("ci")
class HostNamesTest {
    @TempDir private Path dir;
    private final int httpPort = TestPorts.next();
    private final int peerPort = TestPorts.next();

    private NodeUnderTest serve(String address, String... settings) throws IOException {
        Path hosts =
                Files.writeString(
                        dir.resolve("hosts"), address + " db1.test\n127.0.0.1 localhost\n");
        List<String> command =
                new ArrayList<>(
                        List.of("serve", "--partitions=8", "--cluster=n1=db1.test:" + peerPort));
        command.addAll(List.of(settings));
        return NodeUnderTest.start(
                dir, List.of("-Djdk.net.hosts.file=" + hosts), command.toArray(String[]::new));
    }

    @Test
    void aNodeFromSetupAlsoListensOnOtherAddressesThanThatOfItsName() throws IOException {
        Path files = dir.resolve("c/db1.test");
        CliResult.run(
                        "setup",
                        dir + "/c",
                        "n1=db1.test",
                        "--config-dir=" + files,
                        "--data=" + dir + "/n1",
                        "--log-dir=" + dir,
                        "--http-port=" + httpPort,
                        "--peer-port=" + peerPort)
                .assertSuccess();
        CliResult.run("setup", dir + "/c", "n2=10.0.0.2", "--join=db1.test").assertSuccess();
        assertThat(dir.resolve("c/10.0.0.2/coterie.yaml"))
                .content()
                .contains("join: 'db1.test:", "peer: '10.0.0.2:")
                .doesNotContain("advertise");

        try (NodeUnderTest node = serve("127.0.1.1", "--config=" + files + "/coterie.yaml")) {
            assertThat(node.nextLine()).isEqualTo("ready https://db1.test:" + httpPort);
            for (int port : List.of(httpPort, peerPort)) {
                new Socket(InetAddress.getLoopbackAddress(), port).close();
            }
            assertThat(node.stderr()).doesNotContain("loopback");
        }
    }

    @Test
    void theLogAndStatusWarnAboutANameThatHidesTheNode() throws IOException {
        try (NodeUnderTest node =
                serve(
                        "127.0.0.1",
                        "--id=n1",
                        "--data=" + dir + "/n1",
                        "--http=localhost:" + httpPort)) {
            String url = node.nextLine().substring("ready ".length());

            String documented =
                    ProductionPage.lastOutput("Host names").replace(".example.com", ".test");
            assertThat(node.stderr())
                    .containsPattern(documented)
                    .contains("advertise-peer to db1.test:" + peerPort)
                    .doesNotContain("advertise-http");
            Await.until(
                    "status warns",
                    () ->
                            Pattern.compile(documented)
                                    .matcher(CliResult.run("status", "--url", url).out())
                                    .find());
        }
    }
}
