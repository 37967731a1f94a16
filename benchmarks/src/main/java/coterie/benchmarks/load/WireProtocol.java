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
    /** Coterie's. */
    WireProtocol HTTP =
            (endpoint, bucket, quorums, values) ->
                    new HttpClientCodec(new RequestEncoder(endpoint, bucket, quorums, values));

    /** Coterie's, where each write is this update of a map. It must not be longer than a value. */
    static WireProtocol mapUpdates(String json) {
        return (endpoint, bucket, quorums, values) ->
                new HttpClientCodec(new RequestEncoder(endpoint, bucket, quorums, values, json));
    }

    /** What is said on a new connection. */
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

        /** Takes all that has come, and returns the answer once it is whole. */
        @Nullable ServerResponse decode(ByteBuffer input) throws IOException;

        /** Whether the server closes the connection after its last answer. */
        default boolean closesConnection() {
            return false;
        }
    }
}
