package coterie.http.usage;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.console.UsageReport;
import coterie.node.admission.FairShares.Slowed;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SlowedMeterTest {
    private final SlowedMeter meter = new SlowedMeter();

    @ParameterizedTest
    @CsvSource({
        "15, 16, 17, 15, 16, 17",
        "5, 16, 17, 15, 26, 27",
        "15, 6, 17, 25, 16, 27",
        "15, 16, 7, 25, 26, 17"
    })
    void countsContinueAcrossARestart(
            long started, long micros, long shed, long allStarted, long allMicros, long allShed) {
        long serial =
                meter.report(() -> List.of(new Slowed("shop", "b", 9, 10, 10, 10)))
                        .getFirst()
                        .serial();

        assertThat(meter.report(() -> List.of(new Slowed("shop", "b", 3, started, micros, shed))))
                .containsExactly(
                        new UsageReport.Slowed(
                                "shop", "b", 3, serial, allStarted, allMicros, allShed));
    }

    @Test
    void callerThatIsSlowedNowDisplacesEarlierOnesAndBringsNoOldCounts() {
        List<Slowed> totals = new ArrayList<>();
        for (int i = 0; i < SlowedMeter.MAX_ROWS; i++) {
            totals.add(new Slowed("caller" + i, "b", 0, 0, 0, 1_000));
        }
        totals.add(new Slowed("shop", "b", 0, 0, 0, 500));
        List<UsageReport.Slowed> first = meter.report(() -> totals);
        totals.set(SlowedMeter.MAX_ROWS, new Slowed("shop", "b", 0, 0, 0, 502));

        assertThat(first).noneMatch(row -> row.caller().equals("shop"));
        assertThat(meter.report(() -> totals))
                .hasSize(SlowedMeter.MAX_ROWS)
                .filteredOn(row -> row.caller().equals("shop"))
                .singleElement()
                .satisfies(row -> {
                    assertThat(row.shed()).isEqualTo(2);
                    assertThat(first).noneMatch(other -> other.serial() == row.serial());
                });
    }
}
