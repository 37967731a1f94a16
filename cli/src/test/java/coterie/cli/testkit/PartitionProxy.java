package coterie.cli.testkit;

import coterie.ring.await.Await;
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
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * A TCP proxy in front of a node's peer port, which simulates network partitions. It identifies the
 * calling node from the handshake, and stalls or closes the connections of blocked callers.
 */
final class PartitionProxy implements AutoCloseable {

    private final ServerSocket listener;
    private final int targetPort;
    private final Predicate<String> isBlocked;
    private final ToLongFunction<String> delayNanos;
    private final Map<Socket, String> sockets = new ConcurrentHashMap<>();

    /** The bytes of the first frame that precede the length-prefixed cluster id and node id. */
    private static final int HANDSHAKE_PREFIX_BYTES = 4 + 9;

    /**
     * @param isBlocked whether the node with the given id is currently blocked
     * @param delayNanos the one-way delay of the node with the given id, which must not change
     */
    PartitionProxy(int targetPort, Predicate<String> isBlocked, ToLongFunction<String> delayNanos) {
        this.delayNanos = delayNanos;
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
            Thread reverseCopy = Thread.ofVirtual().start(() -> copy(outbound, inbound, caller));
            copy(inbound, outbound, caller);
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

    private void copy(Socket from, Socket to, String caller) {
        long delay = delayNanos.applyAsLong(caller);
        // One thread writes, so the bytes keep their order.
        try (ExecutorService writer =
                Executors.newSingleThreadExecutor(Thread.ofVirtual().factory())) {
            InputStream in = from.getInputStream();
            byte[] bytes = new byte[64 * 1024];
            for (int read = in.read(bytes); read >= 0; read = in.read(bytes)) {
                Await.until("the partition ends", () -> !isBlocked.test(caller) || to.isClosed());
                if (delay == 0) {
                    to.getOutputStream().write(bytes, 0, read);
                } else {
                    byte[] chunk = Arrays.copyOf(bytes, read);
                    long dueNanos = System.nanoTime() + delay;
                    writer.execute(() -> writeAt(dueNanos, chunk, to));
                }
            }
        } catch (IOException e) {
            close(from);
        } finally {
            close(from);
            close(to);
        }
    }

    private static void writeAt(long dueNanos, byte[] chunk, Socket to) {
        while (dueNanos - System.nanoTime() > 0) {
            LockSupport.parkNanos(dueNanos - System.nanoTime());
        }
        try {
            to.getOutputStream().write(chunk);
        } catch (IOException e) {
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
