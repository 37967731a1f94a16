package coterie.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SoftHeapLimitTest {

    @ParameterizedTest
    @CsvSource({
        "10, 64, 1536, 512",
        "400, 64, 1536, 656",
        "800, 64, 1536, 1200",
        "2000, 64, 1536, 1536",
        "10, 64, 256, 256",
        "10, 4096, 4096, 4096"
    })
    void theLimitLeavesHeadroomWithinTheConfiguredSizes(
            long usedMib, long initialMib, long configuredMib, long limitMib) {
        assertThat(SoftHeapLimit.limitBytes(usedMib << 20, initialMib << 20, configuredMib << 20))
                .isEqualTo(limitMib << 20);
    }
}
