package coterie.benchmarks.load;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.load.workload.ClientOperation;
import coterie.benchmarks.load.workload.ConsistencySettings;
import coterie.benchmarks.load.workload.PayloadGenerator;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class RequestEncoderTest {
    private static final int VALUE_BYTES = 16;

    @Test
    void anOverwriteSendsItsHeaderInsteadOfTheContext() {
        ConsistencySettings overwrites =
                ConsistencySettings.DEFAULTS.with(ConsistencySettings.Setting.overwrite, "true");
        ClientOperation write = ClientOperation.write(1, "seen");

        assertThat(encode(overwrites, write))
                .contains("Coterie-Overwrite: true\r\n")
                .doesNotContain("Coterie-Context");
        assertThat(encode(overwrites, ClientOperation.read(1))).doesNotContain("Coterie-Overwrite");
        assertThat(encode(ConsistencySettings.DEFAULTS, write))
                .contains("Coterie-Context: seen\r\n")
                .doesNotContain("Coterie-Overwrite");
    }

    private static String encode(ConsistencySettings settings, ClientOperation operation) {
        ByteBuffer request = ByteBuffer.allocate(RequestEncoder.MAX_HEADER_BYTES + VALUE_BYTES);
        PayloadGenerator values =
                new PayloadGenerator(
                        PayloadGenerator.Values.random, VALUE_BYTES, new SplittableRandom(1));
        new RequestEncoder(new Endpoint("127.0.0.1", 1), "bench", settings, values)
                .encode(operation, request);
        return ISO_8859_1.decode(request.flip()).toString();
    }
}
