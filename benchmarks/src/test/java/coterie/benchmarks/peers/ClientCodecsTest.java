package coterie.benchmarks.peers;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.load.ClientOperation;
import coterie.benchmarks.load.PayloadGenerator;
import coterie.benchmarks.load.ServerResponse;
import coterie.benchmarks.load.WireProtocol;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the codecs of the other stores. An error or a missing value must never count as a success,
 * wherever the response is split between reads.
 */
@Tag("ci")
class ClientCodecsTest {
    private static final PayloadGenerator VALUES =
            new PayloadGenerator(100, new SplittableRandom(1));
    private static final String VALUE = "v".repeat(VALUES.length());
    private static final ClientOperation READ = ClientOperation.read(1);
    private static final ClientOperation WRITE = ClientOperation.write(1, null);

    private static void assertDecodedStatus(
            WireProtocol.ClientCodec codec, ClientOperation operation, String response, int status)
            throws IOException {
        byte[] bytes = response.getBytes(ISO_8859_1);
        for (int split = 0; split < bytes.length; split++) {
            codec.encode(operation, ByteBuffer.allocate(1_024));
            assertThat(codec.decode(ByteBuffer.wrap(bytes, 0, split))).isNull();
            assertThat(codec.decode(ByteBuffer.wrap(bytes, split, bytes.length - split)))
                    .extracting(ServerResponse::status)
                    .isEqualTo(status);
        }
    }

    @Test
    void etcdRequestFailsWhenTrailersArriveWithoutMessage() throws IOException {
        GrpcClientCodec etcd = new GrpcClientCodec(VALUES);
        String trailers = "\0\0\0\1\5\0\0\0\1";
        String empty = "\0\0\5\0\0\0\0\0\1xxxxx" + trailers;
        assertDecodedStatus(etcd, READ, "\0\0\151\0\0\0\0\0\1xxxxx" + VALUE + trailers, 200);
        assertDecodedStatus(etcd, READ, empty, 404);
        assertDecodedStatus(etcd, WRITE, empty, 204);
        assertDecodedStatus(etcd, WRITE, trailers, 503);
    }

    @Test
    void cassandraRequestFailsOnErrorFrame() throws IOException {
        CqlClientCodec cassandra =
                new CqlClientCodec(
                        VALUES,
                        new CqlClientCodec.Statements(
                                ByteBuffer.allocate(2), ByteBuffer.allocate(2)));
        String empty = "\204\0\0\0\10\0\0\0\4xxxx";
        assertDecodedStatus(cassandra, READ, "\204\0\0\0\10\0\0\0\150xxxx" + VALUE, 200);
        assertDecodedStatus(cassandra, READ, empty, 404);
        assertDecodedStatus(cassandra, WRITE, empty, 204);
        assertDecodedStatus(cassandra, WRITE, "\204\0\0\0\0\0\0\0\4xxxx", 503);
    }
}
