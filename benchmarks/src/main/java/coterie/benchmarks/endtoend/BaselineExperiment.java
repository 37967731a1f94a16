package coterie.benchmarks.endtoend;

import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.SystemUnderTest;
import coterie.benchmarks.load.Variant;
import coterie.benchmarks.load.VariantSummary;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Compares this build with another, such as the last release, in interleaved runs. */
final class BaselineExperiment {

    private static final String LAST_WRITE_WINS = "last";
    private static final List<Integer> PERCENTS = List.of(50, 10);

    private final Testbed ground;
    private final List<String> baseline;

    /**
     * @param baseline the command that runs the other build
     */
    BaselineExperiment(Testbed ground, List<String> baseline) {
        this.ground = ground;
        this.baseline = baseline;
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        try (ProcessCluster own = ground.startNodes();
                ProcessCluster other =
                        new ProcessCluster(baseline).startServe(Testbed.NODES, List.of())) {
            List<Testbed.Case> owns = cases(own, "");
            List<Testbed.Case> others = cases(other, ", baseline");
            List<VariantSummary> rows = new ArrayList<>();
            for (int i = 0; i < owns.size(); i++) {
                List<Testbed.Case> pair = List.of(owns.get(i), others.get(i));
                // Each new kind of request makes both builds recompile.
                ground.heat(pair);
                rows.addAll(ground.rows(pair));
                if (i == 0) {
                    rows.addAll(atPartialLoad(pair, rows.getFirst().perSecond()));
                }
            }

            return new ExperimentResult(
                    "baseline",
                    "This build and the baseline: R=2, W=2, 1 KiB",
                    List.of("the peak is that of this build with 50% reads"),
                    rows);
        }
    }

    private List<VariantSummary> atPartialLoad(List<Testbed.Case> pair, double peak)
            throws IOException, InterruptedException {
        List<Testbed.Case> cases = new ArrayList<>();
        for (int percent : PERCENTS) {
            String name = percent + " % of the peak";
            cases.add(pair.getFirst().atRate(name, peak * percent / 100));
            cases.add(pair.getLast().atRate(name + ", baseline", peak * percent / 100));
        }
        return ground.rows(cases);
    }

    private List<Testbed.Case> cases(ProcessCluster cluster, String suffix)
            throws IOException, InterruptedException {
        cluster.setBucket(LAST_WRITE_WINS, "{\"conflict\":\"last-write-wins\"}");
        int keys = ground.scale().keys(Testbed.VALUE_BYTES);
        SystemUnderTest nodes = cluster.subject();
        Testbed.Case mixed =
                ground.load(
                                nodes,
                                LAST_WRITE_WINS,
                                keys,
                                Testbed.VALUE_BYTES,
                                ground.closed("50% reads" + suffix, Mix.A, 2, 2))
                        .loaded();
        Variant strong = ground.uniform("uncached strong writes" + suffix, Mix.W, 2, 2);
        List<Testbed.Case> cases =
                List.of(
                        mixed,
                        mixed.with(ground.closed("reads" + suffix, Mix.C, 2, 2)),
                        mixed.with(ground.closed("writes" + suffix, Mix.W, 2, 2)),
                        ground.load(
                                nodes,
                                "siblings",
                                keys,
                                Testbed.VALUE_BYTES,
                                ground.closed("writes with siblings" + suffix, Mix.W, 2, 2),
                                false),
                        ground.load(
                                nodes,
                                "strong",
                                20 * keys,
                                Testbed.VALUE_BYTES,
                                strong.with(strong.quorums().strong(true))));

        ground.heat(mixed);
        return cases;
    }
}
