package coterie.benchmarks.load.workload;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.ObjectMapper;

class PayloadGeneratorTest {

    @ParameterizedTest
    @ValueSource(ints = {1, 47, 1_024, 600_000})
    void everyJsonValueIsOneDocumentOfTheGivenLength(int length) throws IOException {
        ObjectMapper json = new ObjectMapper();
        PayloadGenerator values =
                new PayloadGenerator(PayloadGenerator.Values.json, length, new SplittableRandom(1));

        for (int i = 0; i < 5; i++) {
            ByteBuffer value = ByteBuffer.allocate(length);
            values.putNext(value);

            assertThat(value.remaining()).isZero();
            assertThat(json.readTree(new String(value.array(), US_ASCII)).size())
                    .isGreaterThanOrEqualTo(length / 60);
        }
    }
}
