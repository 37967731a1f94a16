package coterie.benchmarks.endtoend;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

/**
 * Copies a node's LMDB files over loopback and syncs the copy. This is the baseline for the time
 * that it takes to refill an empty node.
 */
final class LoopbackCopy {

    private LoopbackCopy() {}

    /** Writes the contents of all LMDB files in a data directory to one new file. */
    static void copy(Path directory, Path target) throws IOException, InterruptedException {
        InetSocketAddress loopback = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        try (ServerSocketChannel server = ServerSocketChannel.open().bind(loopback);
                SocketChannel sender = SocketChannel.open(server.getLocalAddress());
                SocketChannel receiver = server.accept();
                FileChannel copy =
                        FileChannel.open(
                                target, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            FutureTask<Long> sent = new FutureTask<>(() -> send(directory, sender));
            Thread.ofPlatform().daemon().start(sent);
            ByteBuffer buffer = ByteBuffer.allocateDirect(1 << 20);
            while (receiver.read(buffer) >= 0 || buffer.position() > 0) {
                copy.write(buffer.flip());
                buffer.compact();
            }
            copy.force(true);
            if (sent.get() != copy.size()) {
                throw new IOException("the copy of " + directory + " is incomplete");
            }
        } catch (ExecutionException e) {
            throw new IOException(e.getCause());
        }
    }

    private static long send(Path directory, SocketChannel socket) throws IOException {
        long bytes = 0;
        try (socket;
                Stream<Path> files = Files.walk(directory)) {
            for (Path path : files.filter(file -> file.endsWith("data.mdb")).toList()) {
                try (FileChannel file = FileChannel.open(path)) {
                    long size = file.size();
                    for (long offset = 0; offset < size; ) {
                        offset += file.transferTo(offset, size - offset, socket);
                    }
                    bytes += size;
                }
            }
        }
        return bytes;
    }
}
