package coterie.ring.ports;

import static org.junit.jupiter.api.Assumptions.abort;

import coterie.ring.await.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Allocates loopback ports that no other test JVM on the machine is given. Each JVM claims a block
 * of ports by listening on the first of them until it exits, and cycles through the others.
 */
public final class TestPorts implements AutoCloseable {

    /** The range is below the ephemeral ports, which any outgoing connection may take. */
    private static final int MIN_PORT = 12_000;

    private static final int MAX_PORT = 32_000;
    static final int BLOCK_SIZE = 250;

    /**
     * A local cluster's peer ports are this far above its client ports, so every other thousand
     * belongs to the blocks below it.
     */
    static final int PEER_OFFSET = 1_000;

    private static final TestPorts SHARED = new TestPorts();

    private @Nullable ServerSocket claim;
    private int blockStart;
    private int offset = 1;

    TestPorts() {}

    public static int next() {
        return next(1).getFirst();
    }

    /** Returns consecutive free ports. */
    public static List<Integer> next(int count) {
        return SHARED.allocate(count);
    }

    synchronized List<Integer> allocate(int count) {
        Await.until("a block of ports is free", this::claimBlock);
        for (int tried = 0; tried + count < BLOCK_SIZE; tried += count) {
            if (offset + count > BLOCK_SIZE) {
                offset = 1;
            }
            int first = blockStart + offset;
            offset += count;
            List<Integer> ports = IntStream.range(first, first + count).boxed().toList();
            if (ports.stream().allMatch(port -> isFree(port) && isFree(port + PEER_OFFSET))) {
                return ports;
            }
        }
        throw new IllegalStateException("no " + count + " free ports in the block " + blockStart);
    }

    private boolean claimBlock() {
        for (int port = MIN_PORT; claim == null && port < MAX_PORT; port += BLOCK_SIZE) {
            if (port / PEER_OFFSET % 2 == 0) {
                try {
                    claim = listen(port);
                    blockStart = port;
                } catch (IOException inUse) {
                    // Another JVM has this block.
                }
            }
        }
        return claim != null;
    }

    public static boolean isFree(int port) {
        try (ServerSocket socket = listen(port)) {
            return socket.isBound();
        } catch (IOException inUse) {
            return false;
        }
    }

    /** Returns 127.0.0.{@code host}, or skips the test. By default, macOS has only 127.0.0.1. */
    public static InetAddress loopback(int host) {
        InetAddress address = InetAddress.ofLiteral("127.0.0." + host);
        try (ServerSocket _ = new ServerSocket(0, 1, address)) {
            return address;
        } catch (IOException e) {
            return abort("this system has only one IPv4 loopback address");
        }
    }

    static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }

    @Override
    public synchronized void close() throws IOException {
        if (claim != null) {
            claim.close();
        }
    }
}
