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

    /**
     * The setting that is compared across conditions. Its quorums overlap, and it tolerates one
     * failed replica.
     */
    private static final QuorumSetting DEFAULT_SETTING = new QuorumSetting(3, 2, 2);

    private static final MeasuredValue MISSING = MeasuredValue.of(Double.NaN);

    private final List<CostBenchmarkRunner.Section> sections;
    private final Map<CostCase, Runs<RequestCost>> costs;

    /**
     * @param sections at least one section. Quorum settings are compared within the first section
     *     and those that differ from it only in the number of nodes.
     */
    CostCharts(List<CostBenchmarkRunner.Section> sections, Map<CostCase, Runs<RequestCost>> costs) {
        this.sections = sections;
        this.costs = costs;
    }

    /** Returns the charts, keyed by the suffixes of their file names. */
    Map<String, Chart> all() {
        CostBenchmarkRunner.Section baseline = sections.getFirst();
        List<CostBenchmarkRunner.Section> comparableSections =
                sections.stream()
                        .filter(section -> isSameExceptNodeCount(section, baseline))
                        .toList();
        List<BarGroup> settings = new ArrayList<>();
        for (CostBenchmarkRunner.Section section : comparableSections) {
            for (QuorumSetting setting : QuorumSetting.COST_TABLE_SETTINGS) {
                if (setting.isMeasuredOn(section.setup().nodes())) {
                    String suffix = setting.quorumsOverlap() ? "\nW+R>N" : "";
                    settings.add(new BarGroup(setting + suffix, section, setting));
                }
            }
        }
        List<BarGroup> conditions =
                sections.stream()
                        .filter(section -> section.setup().nodes() == baseline.setup().nodes())
                        .filter(section ->
                                section.setup().linkLatency() == baseline.setup().linkLatency())
                        .filter(_ -> DEFAULT_SETTING.isMeasuredOn(baseline.setup().nodes()))
                        .map(section ->
                                new BarGroup(conditionsLabel(section), section, DEFAULT_SETTING))
                        .toList();
        Map<String, Chart> charts = new LinkedHashMap<>();
        charts.put("throughput", throughput(baseline, settings));
        charts.put(
                "latency",
                latency("Latency at low load: " + describe(baseline), "N,R,W", settings));
        if (conditions.size() > 1) {
            charts.put(
                    "circumstances",
                    latency(
                            "Latency at low load, N,R,W = %s, links %s"
                                    .formatted(
                                            DEFAULT_SETTING,
                                            baseline.setup().linkLatency().label()),
                            "one replica's state, durability, quorum",
                            conditions));
        }
        return charts;
    }

    /** One group of bars in a chart. */
    private record BarGroup(
            String label, CostBenchmarkRunner.Section section, QuorumSetting setting) {}

    private static boolean isSameExceptNodeCount(
            CostBenchmarkRunner.Section section, CostBenchmarkRunner.Section baseline) {
        ClusterSetup setup = section.setup();
        return section.quorum() == baseline.quorum()
                && setup.linkLatency() == baseline.setup().linkLatency()
                && setup.lastNodeCondition() == baseline.setup().lastNodeCondition()
                && setup.synced() == baseline.setup().synced();
    }

    private static String conditionsLabel(CostBenchmarkRunner.Section section) {
        return "%s\n%s, %s"
                .formatted(
                        section.setup().lastNodeCondition().name().toLowerCase(Locale.ROOT),
                        section.setup().durability(),
                        section.quorum().name().toLowerCase(Locale.ROOT));
    }

    private static String describe(CostBenchmarkRunner.Section section) {
        ClusterSetup setup = section.setup();
        return "links %s, %s, %s, %s"
                .formatted(
                        setup.linkLatency().label(),
                        setup.lastNodeCondition().name().toLowerCase(Locale.ROOT),
                        setup.durability(),
                        section.quorum().name().toLowerCase(Locale.ROOT));
    }

    private Chart throughput(CostBenchmarkRunner.Section baseline, List<BarGroup> groups) {
        return new BarChart(
                "Throughput at high load: " + describe(baseline),
                "requests per second",
                "N,R,W",
                labels(groups),
                List.of(
                        bars("reads", Request.READ, RequestCost::perSecond, groups),
                        bars("writes", Request.WRITE, RequestCost::perSecond, groups)));
    }

    private Chart latency(String title, String xLabel, List<BarGroup> groups) {
        return new BarChart(
                title,
                "ms",
                xLabel,
                labels(groups),
                List.of(
                        bars("read p50", Request.READ, RequestCost::p50, groups),
                        bars("read p99", Request.READ, RequestCost::p99, groups),
                        bars("write p50", Request.WRITE, RequestCost::p50, groups),
                        bars("write p99", Request.WRITE, RequestCost::p99, groups)));
    }

    private static List<String> labels(List<BarGroup> groups) {
        return groups.stream().map(BarGroup::label).toList();
    }

    private BarSeries bars(
            String label,
            Request request,
            ToDoubleFunction<RequestCost> metric,
            List<BarGroup> groups) {
        Function<BarGroup, MeasuredValue> valueOf =
                group -> {
                    QuorumSize quorumSize =
                            request == Request.READ
                                    ? group.setting().readQuorum()
                                    : group.setting().writeQuorum();
                    Runs<RequestCost> cost =
                            costs.get(group.section().caseFor(request, quorumSize));
                    // If all requests failed, their latency is meaningless.
                    return cost == null || cost.median(RequestCost::perSecond) <= 0
                            ? MISSING
                            : new MeasuredValue(
                                    cost.medianIfAllMeasured(metric),
                                    cost.min(metric),
                                    cost.max(metric));
                };
        return new BarSeries(label, groups.stream().map(valueOf).toList());
    }
}
