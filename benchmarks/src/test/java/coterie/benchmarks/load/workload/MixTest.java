package coterie.benchmarks.load.workload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("ci")
class MixTest {
    private static final int DRAWS = 100_000;

    @ParameterizedTest
    @CsvSource({"A, 0.50", "B, 0.95", "C, 1.00", "W, 0.00"})
    void fractionOfReadsMatchesMix(Mix mix, double readFraction) {
        SplittableRandom random = new SplittableRandom(3);
        int reads = 0;
        for (int i = 0; i < DRAWS; i++) {
            reads += mix.draw(random) == ClientOperation.Kind.READ ? 1 : 0;
        }
        assertThat((double) reads / DRAWS).isCloseTo(readFraction, within(0.01));
    }

    @Test
    void aMixThatOnlyReadsNeverWrites() {
        SplittableRandom random = new SplittableRandom(5);
        for (int i = 0; i < DRAWS; i++) {
            assertThat(Mix.C.draw(random)).isEqualTo(ClientOperation.Kind.READ);
        }
    }

    @Test
    void mergingMixFollowsReadWithWriteOfSameKeyAndContext() {
        Workload client =
                new MixedWorkload(
                        Mix.M,
                        _ -> 3,
                        new ClientContexts(4, 1).shared(),
                        Long.MAX_VALUE,
                        new SplittableRandom(1));

        assertThat(client.next()).isEqualTo(ClientOperation.read(3));
        client.onResponse(ClientOperation.read(3), new ServerResponse(300, 1, "context", null));
        assertThat(client.next()).isEqualTo(ClientOperation.write(3, "context"));
        assertThat(client.next()).isEqualTo(ClientOperation.read(3));
    }
}
