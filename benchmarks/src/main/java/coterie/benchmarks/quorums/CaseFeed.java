package coterie.benchmarks.quorums;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Receives, inside the fork, the case that {@link QuorumFork} chooses for each iteration. */
final class CaseFeed {
    /** The system property with the loopback port that sends the cases. */
    static final String PORT_PROPERTY = "coterie.quorums.port";

    private static final List<QuorumCase> RECEIVED = new ArrayList<>();
    private static @Nullable DataInputStream input;

    private CaseFeed() {}

    /**
     * @throws IOException after the last case, because JMH has no other way to end a fork early
     */
    static synchronized QuorumCase await(int port, int iteration) throws IOException {
        if (input == null) {
            Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
            input = new DataInputStream(socket.getInputStream());
        }
        if (iteration == RECEIVED.size()) {
            try {
                RECEIVED.add(QuorumCase.parse(input.readUTF()));
            } catch (IOException e) {
                // JMH skips the teardown, and would wait for the nodes' threads.
                InProcessCluster.closeShared();
                throw e;
            }
        }
        return RECEIVED.get(iteration);
    }
}
