package coterie.benchmarks.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class RoundsTest {
    private CpuCounters now = new CpuCounters(0, 0, 0, 0);
    private final Rounds rounds = new Rounds(Duration.ofSeconds(3), () -> now);

    @Test
    void disturbedRoundsAreRepeatedUntilThePatienceIsUsedUp() throws Exception {
        assertThat(rounds.measure("a", disturbedBy(30, 5))).isEqualTo(5);

        assertThat(rounds.measure("c", disturbedBy(30, 10, 20))).isEqualTo(10);
        assertThat(rounds.measure("d", disturbedBy(40))).isEqualTo(40);

        assertThat(notes())
                .contains("3 kept, 3 discarded", "c: kept although the host stole 10%")
                .doesNotContain("- a:");
    }

    @Test
    void eachWaitForCompilationIsBounded() throws Exception {
        rounds.awaitCompilation("a", disturbedBy(90, 60, 30));
        rounds.awaitCompilation("b", disturbedBy(20, 2));
        var _ = rounds.measure("c", disturbedBy(0));

        assertThat(notes())
                .contains(
                        "a: compilation did not settle in 3 s, at 30.0%",
                        "b: compilation settled in 2 s");
    }

    @Test
    void guestTimeIsNotCountedTwice() {
        assertThat(CpuCounters.parse(0, "cpu  1 2 3 4 5 6 7 8 9 10\ncpu0 1", 0))
                .isEqualTo(new CpuCounters(0, 36, 8, 0));
    }

    @Test
    void ratiosCancelDriftAndClaimNoDifferenceWithinTheirRange() {
        assertThat(ratio(20, 300, 1500)).isEqualTo("2.00× (1.50–3.00)");
        assertThat(ratio(20, 300, 900)).isEqualTo("within the spread (0.90–3.00)");
        assertThat(ratio(20)).isEqualTo("2.00× (too few rounds)");
    }

    private static String ratio(Integer... values) {
        return PairedRatio.describe(List.of(values), List.of(10, 100, 1000), Integer::doubleValue);
    }

    /**
     * Each attempt takes a second, of which the host and the compilers take the next percentage.
     */
    private Rounds.Round<Integer> disturbedBy(Integer... percentages) {
        Iterator<Integer> remaining = List.of(percentages).iterator();
        return () -> {
            int percent = remaining.next();
            now =
                    new CpuCounters(
                            now.nanoTime() + 1_000_000_000,
                            now.ticks() + 100,
                            now.stolenTicks() + percent,
                            now.compilerNanos() + percent * 10_000_000L);
            return percent;
        };
    }

    private String notes() {
        StringWriter text = new StringWriter();
        rounds.printNotes(new PrintWriter(text));
        return text.toString();
    }
}
