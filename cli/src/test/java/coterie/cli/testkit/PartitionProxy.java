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
 * A TCP proxy on loopback before a node's peer address. It knows a caller by its handshake, so that
 * a test can cut some callers off: their connections end, and new ones get nowhere.
 */
final class PartitionProxy implements AutoCloseable {

    private final ServerSocket listener;
    private final int targetPort;
    private final Predicate<String> isBlocked;
    private final Map<Socket, String> sockets = new ConcurrentHashMap<>();

    /** In a first frame, before the cluster's and the caller's names, each behind its length. */
    private static final int HANDSHAKE_PREFIX_BYTES = 4 + 9;

    /**
     * @param targetPort the port to which it leads
     * @param isBlocked whether the node of that name does not get through now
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

    /** Ends the connections of those who are cut off now. */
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

    /** Reads so much of the first frame as names the caller, and keeps it to be sent on. */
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
