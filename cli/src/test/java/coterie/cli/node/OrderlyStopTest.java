package coterie.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.NodeUnderTest;
import coterie.ring.ports.TestPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
class OrderlyStopTest {
    @Test
    void connectionsDuringAStopCauseNoStackTrace(@TempDir Path dir) throws InterruptedException {
        List<Integer> ports = TestPorts.next(2);
        try (NodeUnderTest node =
                NodeUnderTest.start(
                        dir,
                        List.of("-XX:ActiveProcessorCount=8"),
                        "serve",
                        "--id=n1",
                        "--data=" + dir.resolve("n1"),
                        "--storage.shards=4",
                        "--partitions=8",
                        "--http=127.0.0.1:" + ports.getFirst(),
                        "--cluster=n1=127.0.0.1:" + ports.getLast())) {
            assertThat(node.nextLine()).startsWith("ready ");
            List<Thread> callers =
                    ports.stream()
                            .map(port -> Thread.ofPlatform().start(() -> connectUntilRefused(port)))
                            .toList();

            node.terminate();

            assertThat(node.exitStatus()).isZero();
            for (Thread caller : callers) {
                caller.join();
            }
            assertThat(node.stderr()).contains("n1 has stopped").doesNotContain("\tat ", " ERROR ");
        }
    }

    private static void connectUntilRefused(int port) {
        while (true) {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
                // A reset leaves no port of this machine in TIME_WAIT.
                socket.setSoLinger(true, 0);
            } catch (IOException _) {
                return;
            }
        }
    }
}
