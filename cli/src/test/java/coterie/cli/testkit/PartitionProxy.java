package coterie.cli.testkit;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * A TCP proxy in front of a node's peer port, which simulates network partitions. It identifies the
 * calling node from the handshake, and closes the connections of blocked callers.
 */
final class PartitionProxy implements AutoCloseable {

    private final ServerSocket listener;
    private final int targetPort;
    private final Predicate<String> isBlocked;
    private final Map<Socket, String> sockets = new ConcurrentHashMap<>();

    /** The bytes of the first frame that precede the length-prefixed cluster id and node id. */
    private static final int HANDSHAKE_PREFIX_BYTES = 4 + 9;

    /**
     * @param isBlocked whether the node with the given id is currently blocked
     */
    PartitionProxy(int targetPort, Predicate<String> isBlocked) {
        this.targetPort = targetPort;
        this.isBlocked = isBlocked;
        try {
            this.listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Thread.ofVirtual().start(this::accept);
    }

    int port() {
        return listener.getLocalPort();
    }

    void closeBlockedConnections() {
        sockets.forEach((socket, caller) -> {
            if (isBlocked.test(caller)) {
                close(socket);
            }
        });
    }

    private void accept() {
        while (!listener.isClosed()) {
            try {
                Socket inbound = listener.accept();
                Thread.ofVirtual().start(() -> connect(inbound));
            } catch (IOException e) {
                return;
            }
        }
    }

    private void connect(Socket inbound) {
        try (inbound;
                Socket outbound = new Socket(InetAddress.getLoopbackAddress(), targetPort)) {
            ByteArrayOutputStream consumed = new ByteArrayOutputStream();
            String caller = readCallerId(inbound.getInputStream(), consumed);
            sockets.put(inbound, caller);
            sockets.put(outbound, caller);
            if (isBlocked.test(caller)) {
                return;
            }
            consumed.writeTo(outbound.getOutputStream());
            Thread reverseCopy = Thread.ofVirtual().start(() -> copy(outbound, inbound));
            copy(inbound, outbound);
            reverseCopy.join();
        } catch (IOException e) {
            close(inbound);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            sockets.keySet().removeIf(Socket::isClosed);
        }
    }

    /**
     * Reads the first frame up to the caller's id, and copies the consumed bytes for forwarding.
     */
    private static String readCallerId(InputStream in, OutputStream consumed) throws IOException {
        consumed.write(in.readNBytes(HANDSHAKE_PREFIX_BYTES));
        readName(in, consumed);
        return readName(in, consumed);
    }

    private static String readName(InputStream in, OutputStream consumed) throws IOException {
        int length = in.read();
        if (length < 0) {
            throw new EOFException();
        }
        byte[] name = in.readNBytes(length);
        consumed.write(length);
        consumed.write(name);
        return new String(name, StandardCharsets.UTF_8);
    }

    private static void copy(Socket from, Socket to) {
        try {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            byte[] bytes = new byte[64 * 1024];
            for (int read = in.read(bytes); read >= 0; read = in.read(bytes)) {
                out.write(bytes, 0, read);
            }
        } catch (IOException e) {
            close(from);
        } finally {
            close(from);
            close(to);
        }
    }

    private static void close(AutoCloseable closeable) {
        try {
            closeable.close();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        close(listener);
        sockets.keySet().forEach(PartitionProxy::close);
    }
}
