package coterie.benchmarks.endtoend;

import static coterie.benchmarks.endtoend.OverloadExperiment.secondsUntilRecovered;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class OverloadExperimentTest {
    @Test
    void recoveryStartsAfterTheLastSlowSecond() {
        assertThat(secondsUntilRecovered(1, 100, 1, 100, 1, 1)).hasValue(3);
    }

    @Test
    void missingPercentileDoesNotCountAsRecovered() {
        assertThat(secondsUntilRecovered(1, 100, Double.NaN, 1)).hasValue(2);
        assertThat(secondsUntilRecovered(1, 1, Double.NaN)).isEmpty();
        assertThat(secondsUntilRecovered(Double.NaN, 100, 100)).isEmpty();
    }
}
