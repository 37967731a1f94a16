package coterie.benchmarks.load;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class BatchCodecTest {

    private final WireProtocol.ClientCodec codec =
            BatchCodec.protocol(3, 8)
                    .newCodec(
                            new Endpoint("127.0.0.1", 8101),
                            "shop",
                            ConsistencySettings.DEFAULTS,
                            new PayloadGenerator(8, new SplittableRandom(1)));

    @Test
    void aBatchFailsIfAnyKeyFails() throws IOException {
        assertThat(respond(200, 204, 429, 204).failureKind()).isEqualTo("429");
        assertThat(respond(200, 204, 204, 204).isSuccess()).isTrue();
        assertThat(respond(200, 204, 204, 503).failureKind()).isEqualTo("503");
        assertThat(respond(413).failureKind()).isEqualTo("413");
    }

    /** Sends each byte of the body in a chunk of its own. */
    private ServerResponse respond(int status, int... results) throws IOException {
        codec.encode(ClientOperation.write(0, null), ByteBuffer.allocate(1024));
        StringBuilder response =
                new StringBuilder("HTTP/1.1 " + status + " \r\nTransfer-Encoding: chunked\r\n\r\n");
        for (int result : results) {
            String line = "{\"status\":" + result + ",\"json\":{\"status\":999}}\n";
            line.chars().forEach(c -> response.append("1\r\n%c\r\n".formatted(c)));
        }
        return codec.decode(ByteBuffer.wrap((response + "0\r\n\r\n").getBytes(UTF_8)));
    }
}
