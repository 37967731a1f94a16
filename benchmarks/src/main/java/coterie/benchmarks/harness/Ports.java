package coterie.benchmarks.harness;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/** Finds free loopback ports, below the range that Linux assigns to outgoing connections. */
public final class Ports {
    private static final int MIN_PORT = 20_000;
    private static final int MAX_PORT = 30_000;
    private static final int MAX_ATTEMPTS = 1_000;

    private Ports() {}

    /** Returns consecutive ports that are currently free, starting at a random port. */
    public static List<Integer> findFree(int count) throws BindException {
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            int first = ThreadLocalRandom.current().nextInt(MIN_PORT, MAX_PORT - count);
            List<Integer> ports = IntStream.range(first, first + count).boxed().toList();
            if (ports.stream().allMatch(Ports::isFree)) {
                return ports;
            }
        }
        throw new BindException("cannot find " + count + " consecutive free ports");
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException inUse) {
            return false;
        }
    }
}
