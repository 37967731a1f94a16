package coterie.benchmarks.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class PairedRatioTest {

    private static final List<Double> DRIFTING = List.of(100.0, 200.0, 400.0, 800.0);

    @Test
    void aDriftOfTheMachineCancelsOut() {
        assertThat(describe(List.of(90.0, 180.0, 360.0, 720.0), 4)).isEqualTo("0.900 ± 0.000");
    }

    @Test
    void runsThatDisagreeWidenTheError() {
        List<Double> results = List.of(80.0, 160.0, 500.0, 1_000.0);

        assertThat(describe(results, 4)).isEqualTo("1.000 ± 0.258");
        assertThat(describe(results, 2)).isEqualTo("1.000 ± 0.446");
    }

    @Test
    void aRoundWithoutAResultGivesNoRatio() {
        assertThat(describe(List.of(90.0, Double.NaN, 360.0, 720.0), 4)).isEqualTo("–");
    }

    private static String describe(List<Double> results, int roundsPerRun) {
        return PairedRatio.describeWithError(results, DRIFTING, Double::doubleValue, roundsPerRun);
    }
}
