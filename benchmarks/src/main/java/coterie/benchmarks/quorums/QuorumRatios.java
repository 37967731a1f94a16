package coterie.benchmarks.quorums;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.harness.PairedRatio;
import coterie.benchmarks.harness.ResultTable;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.ToIntFunction;
import java.util.stream.Gatherers;

/**
 * Compares each R and W with the next smaller one that was measured.
 *
 * @param visits the runs of each visit to a scenario, which are paired
 */
record QuorumRatios(QuorumSchedule schedule, List<List<QuorumRun>> visits) {

    private record Pair(Scenario scenario, QuorumSetting smaller, QuorumSetting larger) {}

    void markdown(PrintWriter out) {
        out.printf("%n### Ratios of paired rounds%n%nParentheses hold the range of the rounds.%n");
        print("R", QuorumSetting::r, QuorumMetric.READS_PER_SECOND, QuorumMetric.READ_P50_MS, out);
        print(
                "W",
                QuorumSetting::w,
                QuorumMetric.WRITES_PER_SECOND,
                QuorumMetric.WRITE_P50_MS,
                out);
    }

    private void print(
            String letter,
            ToIntFunction<QuorumSetting> size,
            QuorumMetric rate,
            QuorumMetric median,
            PrintWriter out) {
        out.println();
        new ResultTable<Pair>()
                .column("Scenario", pair -> pair.scenario().title())
                .column("N", pair -> pair.larger().n())
                .column(letter, pair -> size.applyAsInt(pair.larger()))
                .column("Against " + letter, pair -> size.applyAsInt(pair.smaller()))
                .column("Per second", pair -> ratio(pair, rate))
                .column("Median latency", pair -> ratio(pair, median))
                .printMarkdown(pairs(size), out);
    }

    private List<Pair> pairs(ToIntFunction<QuorumSetting> size) {
        TreeMap<String, QuorumSetting> ascending = new TreeMap<>();
        for (QuorumSetting setting : schedule.settings()) {
            ascending.put(format("%d/%d", setting.n(), size.applyAsInt(setting)), setting);
        }
        List<Pair> pairs = new ArrayList<>();
        for (Scenario scenario : schedule.scenarios()) {
            ascending.values().stream()
                    .gather(Gatherers.windowSliding(2))
                    .filter(two -> two.size() == 2 && two.getFirst().n() == two.getLast().n())
                    .forEach(two -> pairs.add(new Pair(scenario, two.getFirst(), two.getLast())));
        }
        return pairs;
    }

    private String ratio(Pair pair, QuorumMetric metric) {
        return PairedRatio.describe(
                select(pair.scenario(), pair.larger(), metric),
                select(pair.scenario(), pair.smaller(), metric),
                metric::compute);
    }

    private List<List<QuorumRun>> select(
            Scenario scenario, QuorumSetting setting, QuorumMetric metric) {
        return visits.stream()
                .map(visit -> metric.select(visit, scenario, setting))
                .filter(runs -> !runs.isEmpty())
                .toList();
    }
}
