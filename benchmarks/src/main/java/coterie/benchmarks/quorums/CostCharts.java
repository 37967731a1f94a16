package coterie.benchmarks.quorums;

import coterie.benchmarks.charts.BarChart;
import coterie.benchmarks.charts.BarSeries;
import coterie.benchmarks.charts.Chart;
import coterie.benchmarks.charts.MeasuredValue;
import coterie.benchmarks.harness.Runs;
import coterie.benchmarks.quorums.CostCase.Request;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * Draws the cost of each quorum setting on a healthy cluster, and the cost of one setting under
 * other conditions.
 */
final class CostCharts {

    /** The setting of which the others' circumstances are shown: it overlaps and bears a loss. */
    private static final QuorumSetting USUAL = new QuorumSetting(3, 2, 2);

    private static final MeasuredValue NOTHING = MeasuredValue.of(Double.NaN);

    private final List<CostBenchmarkRunner.Part> parts;
    private final Map<CostCase, Runs<RequestCost>> prices;

    /**
     * @param parts at least one; the settings' prices are of the first and of those that differ
     *     from it in the number of nodes alone
     */
    CostCharts(List<CostBenchmarkRunner.Part> parts, Map<CostCase, Runs<RequestCost>> prices) {
        this.parts = parts;
        this.prices = prices;
    }

    /** By the names that their files end in. */
    Map<String, Chart> all() {
        CostBenchmarkRunner.Part base = parts.getFirst();
        List<CostBenchmarkRunner.Part> alike =
                parts.stream().filter(part -> likeButForNodes(part, base)).toList();
        List<Place> settings = new ArrayList<>();
        for (CostBenchmarkRunner.Part part : alike) {
            for (QuorumSetting choice : QuorumSetting.LISTED) {
                if (choice.belongsTo(part.shape().nodes())) {
                    String mark = choice.overlaps() ? "\nW+R>N" : "";
                    settings.add(new Place(choice + mark, part, choice));
                }
            }
        }
        List<Place> circumstances =
                parts.stream()
                        .filter(part -> part.shape().nodes() == base.shape().nodes())
                        .filter(part -> part.shape().links() == base.shape().links())
                        .filter(_ -> USUAL.belongsTo(base.shape().nodes()))
                        .map(part -> new Place(circumstances(part), part, USUAL))
                        .toList();
        Map<String, Chart> charts = new LinkedHashMap<>();
        charts.put("throughput", throughput(base, settings));
        charts.put(
                "latency", latency("Latency of few clients: " + written(base), "N,R,W", settings));
        if (circumstances.size() > 1) {
            charts.put(
                    "circumstances",
                    latency(
                            "Latency of few clients, N,R,W = %s, links %s"
                                    .formatted(USUAL, base.shape().links().label()),
                            "one replica's state, durability, quorum",
                            circumstances));
        }
        return charts;
    }

    /** One group of bars in a chart. */
    private record Place(String label, CostBenchmarkRunner.Part part, QuorumSetting choice) {}

    private static boolean likeButForNodes(
            CostBenchmarkRunner.Part part, CostBenchmarkRunner.Part base) {
        ClusterSetup shape = part.shape();
        return part.quorum() == base.quorum()
                && shape.links() == base.shape().links()
                && shape.fault() == base.shape().fault()
                && shape.synced() == base.shape().synced();
    }

    private static String circumstances(CostBenchmarkRunner.Part part) {
        return "%s\n%s, %s"
                .formatted(
                        part.shape().fault().name().toLowerCase(Locale.ROOT),
                        part.shape().durability(),
                        part.quorum().name().toLowerCase(Locale.ROOT));
    }

    private static String written(CostBenchmarkRunner.Part part) {
        ClusterSetup shape = part.shape();
        return "links %s, %s, %s, %s"
                .formatted(
                        shape.links().label(),
                        shape.fault().name().toLowerCase(Locale.ROOT),
                        shape.durability(),
                        part.quorum().name().toLowerCase(Locale.ROOT));
    }

    private Chart throughput(CostBenchmarkRunner.Part base, List<Place> places) {
        return new BarChart(
                "Throughput of many clients: " + written(base),
                "requests a second",
                "N,R,W",
                labels(places),
                List.of(
                        bars("reads", Request.READ, RequestCost::perSecond, places),
                        bars("writes", Request.WRITE, RequestCost::perSecond, places)));
    }

    private Chart latency(String title, String differ, List<Place> places) {
        return new BarChart(
                title,
                "ms",
                differ,
                labels(places),
                List.of(
                        bars("read p50", Request.READ, RequestCost::p50, places),
                        bars("read p99", Request.READ, RequestCost::p99, places),
                        bars("write p50", Request.WRITE, RequestCost::p50, places),
                        bars("write p99", Request.WRITE, RequestCost::p99, places)));
    }

    private static List<String> labels(List<Place> places) {
        return places.stream().map(Place::label).toList();
    }

    private BarSeries bars(
            String label,
            Request request,
            ToDoubleFunction<RequestCost> figure,
            List<Place> places) {
        Function<Place, MeasuredValue> reading =
                place -> {
                    QuorumSize need =
                            request == Request.READ
                                    ? place.choice().read()
                                    : place.choice().write();
                    Runs<RequestCost> price = prices.get(place.part().of(request, need));
                    // Requests that all failed have a latency, but nobody wants to pay it.
                    return price == null || price.median(RequestCost::perSecond) <= 0
                            ? NOTHING
                            : new MeasuredValue(
                                    price.strictMedian(figure),
                                    price.min(figure),
                                    price.max(figure));
                };
        return new BarSeries(label, places.stream().map(reading).toList());
    }
}
