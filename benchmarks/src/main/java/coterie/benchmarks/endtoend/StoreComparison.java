package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.load.KeyDistribution;
import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.OperationStats;
import coterie.benchmarks.load.Quorums;
import coterie.benchmarks.load.RunResult;
import coterie.benchmarks.load.SystemUnderTest;
import coterie.benchmarks.load.Variant;
import coterie.benchmarks.load.VariantSummary;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Measures Coterie and other stores under the same loads, in interleaved runs. */
final class StoreComparison {
    /** The bucket in which the last write wins, as it does in the other stores. */
    static final String BUCKET = "last";

    private static final String COTERIE = "Coterie";
    private static final String STRONG = "Coterie, strong keys";
    private static final double TAIL_SHARE = .6;

    private final Testbed ground;
    private final Testbed.Case coterie;
    private final Testbed.Case siblings;
    private final List<Testbed.Case> stores = new ArrayList<>();

    /** Loads the keys into each store, and warms it up. */
    StoreComparison(Testbed ground, SystemUnderTest own, Map<String, SystemUnderTest> peers)
            throws IOException, InterruptedException {
        this.ground = ground;
        coterie = load(COTERIE, own, BUCKET).loaded();
        siblings = load("Coterie, siblings kept", own, "siblings").loaded();
        stores.add(coterie);
        for (Map.Entry<String, SystemUnderTest> peer : peers.entrySet()) {
            stores.add(load(peer.getKey(), peer.getValue(), BUCKET).loaded());
        }
        for (Testbed.Case store : stores) {
            ground.heat(store);
        }
    }

    private Testbed.Case load(String name, SystemUnderTest subject, String bucket) {
        return ground.load(
                subject,
                bucket,
                ground.scale().keys(Testbed.VALUE_BYTES),
                Testbed.VALUE_BYTES,
                strict(name, Mix.A, 2));
    }

    private Variant strict(String name, Mix mix, int r) {
        Variant sloppy = ground.closed(name, mix, r, 2);
        return sloppy.with(sloppy.quorums().with(Quorums.Setting.quorum, "strict"));
    }

    private List<Testbed.Case> under(Mix mix, List<Testbed.Case> cases) {
        return cases.stream().map(one -> one.with(strict(one.name(), mix, 2))).toList();
    }

    /** Coterie and the other stores. */
    List<ExperimentResult> beside() throws IOException, InterruptedException {
        ExperimentResult writes = compared("writes", "Only writes", under(Mix.W, stores));
        List<Testbed.Case> withDefaults = new ArrayList<>(stores);
        withDefaults.add(1, siblings.with(ground.closed("Coterie, default settings", Mix.A, 2, 2)));
        ExperimentResult mixed = compared("mixed", "50% reads", withDefaults);
        ExperimentResult reads = compared("reads", "Only reads", under(Mix.C, stores));
        List<ExperimentResult> sections = new ArrayList<>(List.of(mixed, writes, reads));
        sections.addAll(strongKeys());
        sections.add(batches());
        return sections;
    }

    /**
     * Coterie by itself. The other stores are to have ended, since what they flush and compact
     * would be in its tail and among its disk's bytes.
     */
    List<ExperimentResult> alone(SystemUnderTest bare) throws IOException, InterruptedException {
        ExperimentResult tail = tail();
        ExperimentResult single =
                compared(
                        "bare",
                        "Reads at R = 1, and a Vert.x server that returns a constant",
                        List.of(
                                coterie.with(strict(COTERIE, Mix.C, 1)),
                                load("bare", bare, BUCKET)
                                        .with(strict("the bare server", Mix.C, 1))));
        ExperimentResult merging =
                compared(
                        "merging",
                        "Each read followed by a write that merges its siblings",
                        under(Mix.M, List.of(siblings, coterie)));
        return List.of(single, merging, tail, disk());
    }

    private ExperimentResult batches() throws IOException, InterruptedException {
        Testbed.Case batches =
                BatchExperiment.batched(ground, coterie, BUCKET)
                        .closed("Coterie, batches", ground.distribution(), Testbed.NODES);
        ground.heat(batches);
        return new ExperimentResult(
                "batches",
                "50% reads in batches, from one client for each node",
                List.of(
                        "a batch counts as one request, and has "
                                + BatchExperiment.KEYS_PER_BATCH
                                + " keys"),
                ground.rows(List.of(batches, coterie)));
    }

    /** Of the other stores only etcd is linearizable. */
    private List<ExperimentResult> strongKeys() throws IOException, InterruptedException {
        Testbed.Case strong = load(STRONG, coterie.trial().subject(), BUCKET);
        strong = strong.with(strong(Mix.A)).loaded();
        ground.heat(strong);
        List<Testbed.Case> etcd = stores.stream().filter(one -> one.name().equals("etcd")).toList();
        List<ExperimentResult> sections = new ArrayList<>();
        for (Mix mix : List.of(Mix.W, Mix.C)) {
            List<Testbed.Case> cases = new ArrayList<>(List.of(strong.with(strong(mix))));
            cases.addAll(under(mix, etcd));
            cases.addAll(under(mix, List.of(coterie)));
            String kind = mix == Mix.W ? "writes" : "reads";
            sections.add(compared("strong-" + kind, "Linearizable " + kind, cases));
        }
        return sections;
    }

    private Variant strong(Mix mix) {
        Variant usual = strict(STRONG, mix, 2);
        return usual.with(usual.quorums().strong(true));
    }

    /**
     * The first case over each other one. A first turn is not counted: it has the compilers see the
     * load.
     */
    private ExperimentResult compared(String name, String title, List<Testbed.Case> cases)
            throws IOException, InterruptedException {
        for (Testbed.Case one : cases) {
            RunResult _ = one.measure(0);
        }
        List<VariantSummary> rows = ground.rows(cases);
        VariantSummary first = rows.getFirst();
        List<String> ratios =
                rows.stream()
                        .skip(1)
                        .map(other ->
                                format(
                                        "%s: %.2f times %s",
                                        first.name(), first.ratioTo(other), other.name()))
                        .toList();
        return new ExperimentResult(name, title, ratios, rows);
    }

    private ExperimentResult tail() throws IOException, InterruptedException {
        Duration heat = ground.scale().heat();
        RunResult _ = coterie.measure(0);
        VariantSummary peak = ground.sustained(coterie.with(strict("the peak", Mix.A, 2)), heat);
        Testbed.Case slower = coterie.atRate(COTERIE, TAIL_SHARE * peak.perSecond());
        VariantSummary row = ground.sustained(slower, heat.multipliedBy(2));
        String ratio =
                format(
                        "p99 of all requests: %.1f times their median",
                        row.millis(OperationStats::latencies, 99).value()
                                / row.millis(OperationStats::latencies, 50).value());
        return new ExperimentResult(
                "tail", "50% reads at 60% of peak throughput", List.of(ratio), List.of(row, peak));
    }

    private ExperimentResult disk() throws IOException, InterruptedException {
        List<String> ratios = new ArrayList<>();
        List<VariantSummary> rows = new ArrayList<>();
        Duration length = ground.scale().heat().multipliedBy(2);
        // The first two long batches make the commit log grow, and a new segment is written twice.
        VariantSummary _ = ground.sustained(coterie.with(strict(COTERIE, Mix.W, 2)), length);
        for (KeyDistribution.Name keys :
                List.of(KeyDistribution.Name.zipfian, KeyDistribution.Name.uniform)) {
            Testbed.Case load =
                    coterie.with(strict(COTERIE, Mix.W, 2))
                            .closed(keys + " keys", keys, Testbed.CLIENTS);
            RunResult _ = load.measure(0);
            double before = DiskWrites.bytes();
            VariantSummary row = ground.sustained(load, length);
            double writes = row.median(run -> run.tally().succeeded());
            double ratio = (DiskWrites.bytes() - before) / writes / Testbed.VALUE_BYTES;
            ratios.add(
                    Double.isNaN(ratio)
                            ? "the system does not tell"
                            : format("%s: %.1f times the clients' bytes", load.name(), ratio));
            rows.add(row);
        }
        return new ExperimentResult(
                "disk", "Bytes that Coterie writes to disk for three replicas", ratios, rows);
    }
}
