package coterie.benchmarks.load;

import coterie.benchmarks.load.workload.ClientOperation;
import coterie.benchmarks.load.workload.ServerResponse;
import java.io.EOFException;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A client's keep-alive connection to one endpoint, with at most one request in flight. It opens on
 * the first request and reopens after a close. It is confined to its selector's thread.
 */
final class Connection {
    private final Endpoint endpoint;
    private final LoadClient client;
    private final Function<Endpoint, HttpClientCodec> codecFactory;
    private @Nullable HttpClientCodec codec;
    private @Nullable SocketChannel channel;
    private @Nullable SelectionKey key;
    private @Nullable ByteBuffer request;

    /** Creates an unopened connection. Once open, it is the attachment of its selection key. */
    Connection(
            Endpoint endpoint,
            LoadClient client,
            Function<Endpoint, HttpClientCodec> codecFactory) {
        this.codecFactory = codecFactory;
        this.endpoint = endpoint;
        this.client = client;
    }

    LoadClient client() {
        return client;
    }

    /**
     * Encodes and sends a request. The connection owns the buffer until the response arrives.
     *
     * @throws IOException if sending fails immediately, which closes the connection
     */
    void send(ClientOperation operation, ByteBuffer request, Selector selector) throws IOException {
        this.request = request;

        try {
            SocketChannel socket = channel == null ? open(selector) : channel;
            Objects.requireNonNull(codec).encode(operation, request.clear());
            request.flip();
            if (socket.isConnected()) {
                write(socket);
            }
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /**
     * Continues connecting, writing or reading after the selector has reported the channel as
     * ready.
     *
     * @param input a scratch buffer for reading
     * @return the response, or null if it is not complete yet
     * @throws IOException if the connection failed, which closes it
     */
    @Nullable ServerResponse onReady(ByteBuffer input) throws IOException {
        SocketChannel socket = channel;
        if (socket == null) {
            return null;
        }
        try {
            if (!socket.isConnected() && !socket.finishConnect()) {
                return null;
            }
            if (request != null && request.hasRemaining()) {
                write(socket);
            }
            return read(socket, input);
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /** Closes the channel, and discards any request in flight. */
    void close() {
        SocketChannel socket = channel;
        channel = null;
        key = null;
        request = null;
        if (socket != null) {
            try {
                socket.close();
            } catch (IOException e) {
                // The connection is being discarded, so a failure to close it is harmless.
            }
        }
    }

    private SocketChannel open(Selector selector) throws IOException {
        SocketChannel socket = SocketChannel.open();
        channel = socket;
        codec = codecFactory.apply(endpoint);
        socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
        socket.configureBlocking(false);
        boolean connected = socket.connect(endpoint.address());
        key =
                socket.register(
                        selector, connected ? SelectionKey.OP_READ : SelectionKey.OP_CONNECT, this);
        return socket;
    }

    private void write(SocketChannel socket) throws IOException {
        if (request != null) {
            socket.write(request);
            setInterestOps(
                    request.hasRemaining()
                            ? SelectionKey.OP_READ | SelectionKey.OP_WRITE
                            : SelectionKey.OP_READ);
        }
    }

    private void setInterestOps(int operations) {
        if (key != null && key.interestOps() != operations) {
            key.interestOps(operations);
        }
    }

    private @Nullable ServerResponse read(SocketChannel socket, ByteBuffer input)
            throws IOException {
        int count = socket.read(input.clear());
        if (count < 0) {
            throw new EOFException("the server closed the connection");
        }
        if (count == 0) {
            return null;
        }
        if (request == null || codec == null) {
            throw new MalformedResponse("received bytes with no request in flight");
        }
        ServerResponse response = codec.decode(input.flip());
        if (response == null) {
            return null;
        }
        request = null;
        if (codec.closesConnection()) {
            close();
        }
        return response;
    }
}
