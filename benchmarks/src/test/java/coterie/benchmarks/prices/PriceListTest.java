package coterie.benchmarks.prices;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.harness.Progress;
import coterie.benchmarks.harness.Runs;
import coterie.replication.api.Quorum;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.openjdk.jmh.runner.RunnerException;

@Tag("ci")
class PriceListTest {
    private final StringWriter out = new StringWriter();

    @Test
    void everyRequestOfAPartHasItsPrice() throws RunnerException {
        PriceList.Extent moment =
                new PriceList.Extent(
                        1, 2, 1, Duration.ofMillis(10), Duration.ofMillis(1), Duration.ZERO);
        PriceList.Part part =
                new PriceList.Part(
                        new Shape(3, Links.LNKD_SSD, Fault.SLOW, true), Quorum.Kind.STRICT);
        Map<Case, Runs<Price>> prices =
                new PriceList(moment, new Progress(new PrintWriter(new StringWriter())))
                        .measure(List.of(part));
        assertThat(prices).containsOnlyKeys(part.cases()).hasSize(14);
        assertThat(prices.values())
                .allSatisfy(price -> {
                    assertThat(price.median(Price::perSecond)).isPositive();
                    assertThat(price.median(Price::failedShare)).isZero();
                });
        new PriceTable(List.of(part), prices).markdown(new PrintWriter(out));
        assertThat(out.toString())
                .contains("**3 nodes, links LNKD-SSD, slow, sync, strict**")
                .contains(
                        "| 3,2,2 | yes |",
                        "| 3,1,2 | no |",
                        "| session | yes |",
                        "| strong | yes |",
                        "| transaction | yes |")
                .doesNotContain("5,3,3");
    }

    @Test
    void aSettingOfFiveReplicasIsMeasuredWithFiveNodes() {
        PriceList.Part five =
                new PriceList.Part(new Shape(5, Links.NONE, Fault.QUIET, true), Quorum.Kind.STRICT);
        assertThat(five.cases()).extracting(Case::need).containsOnly(new Need(5, 3));
    }

    @Test
    void aFigureIsTheMedianOfItsRunsWithTheirSpread() {
        Runs<Price> price = new Runs<>(List.of(run(100, 3), run(80, 5), run(110, Double.NaN)));
        assertThat(price.median(Price::perSecond)).isEqualTo(100);
        assertThat(price.spread(Price::perSecond)).isEqualTo(.3);
        assertThat(price.strictMedian(Price::p999)).isNaN();
    }

    @Test
    void whatNeverSucceededHasNoPrice() {
        PriceList.Part part =
                new PriceList.Part(new Shape(5, Links.NONE, Fault.DEAD, true), Quorum.Kind.STRICT);
        Runs<Price> price = new Runs<>(List.of(new Price(0, 1, 10, 1, 1, 1)));
        Map<Case, Runs<Price>> prices = Map.of(part.cases().getFirst(), price);
        new PriceTable(List.of(part), prices).markdown(new PrintWriter(out));
        assertThat(out.toString()).contains("| 5,3,3 | yes | 0 | | | all |");
    }

    private static Price run(double perSecond, double p999) {
        return new Price(perSecond, 0, 1000, 1, 2, p999);
    }
}
