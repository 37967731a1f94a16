package coterie.benchmarks.load;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import org.jspecify.annotations.Nullable;

/**
 * The wire protocol of a store under test. All stores are driven by the same client loop, so that a
 * comparison does not measure their client libraries.
 */
public interface WireProtocol {
    /** Coterie's HTTP API. */
    WireProtocol HTTP =
            (endpoint, bucket, quorums, values) ->
                    new HttpClientCodec(new RequestEncoder(endpoint, bucket, quorums, values));

    /** Creates the codec for a new connection. */
    ClientCodec newCodec(
            Endpoint endpoint, String bucket, ConsistencySettings quorums, PayloadGenerator values);

    /** Encodes the requests and parses the responses of one connection, one at a time. */
    interface ClientCodec {
        /**
         * Begins to connect, and leaves the channel non-blocking; returns whether it is connected
         * already.
         */
        default boolean connect(SocketChannel channel, InetSocketAddress address)
                throws IOException {
            channel.configureBlocking(false);
            return channel.connect(address);
        }

        /** Puts a request into the empty buffer. */
        void encode(ClientOperation operation, ByteBuffer request);

        /** Consumes all the input. Returns the response, or null if it is not complete yet. */
        @Nullable ServerResponse decode(ByteBuffer input) throws IOException;

        /** Whether the server closes the connection after the latest response. */
        default boolean closesConnection() {
            return false;
        }
    }
}
