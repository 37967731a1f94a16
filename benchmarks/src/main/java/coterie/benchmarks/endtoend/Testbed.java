package coterie.benchmarks.endtoend;

import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.load.Contexts;
import coterie.benchmarks.load.KeyDistribution;
import coterie.benchmarks.load.LoadBenchmark;
import coterie.benchmarks.load.LoadPlan;
import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.Quorums;
import coterie.benchmarks.load.RunResult;
import coterie.benchmarks.load.SystemUnderTest;
import coterie.benchmarks.load.Variant;
import coterie.benchmarks.load.VariantSummary;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * The settings and the methods for starting and loading clusters that all experiments share.
 *
 * @param launcher the command line that runs Coterie
 * @param distribution the key distribution, unless an experiment chooses its own
 * @param seed the seed of all random choices
 * @param progress receives progress messages
 */
record Testbed(
        List<String> launcher,
        ExperimentSize scale,
        KeyDistribution.Name distribution,
        long seed,
        ProgressPrinter progress) {

    /** In each cluster. */
    static final int NODES = 3;

    static final int VALUE_BYTES = 1024;

    /**
     * Clients of a fixed rate: enough that none is waited for while the cluster keeps up, and few
     * enough that a generator on the same cores bears them.
     */
    static final int RATE_CLIENTS = 512;

    /** Coterie's default. */
    private static final int PARTITIONS = 64;

    static final int CLIENTS = 64;
    private static final int CONTEXTS = 4096;
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** A load on a cluster, with the keys that it uses. */
    record Case(LoadBenchmark bench, LoadBenchmark.Trial trial) {
        String name() {
            return trial.variant().name();
        }

        /** An empty row for the runs of this case. */
        VariantSummary row() {
            return new VariantSummary(name(), trial.variant().rate());
        }

        RunResult measure(int run) throws InterruptedException {
            return bench.measure(trial, run);
        }

        /** The same keys under another load. */
        Case with(Variant other) {
            return new Case(
                    bench, new LoadBenchmark.Trial(other, trial.subject(), trial.contexts()));
        }

        /** The same mix and quorums, with other clients and another key distribution. */
        Case closed(String name, KeyDistribution.Name keys, int clients) {
            Variant base = trial.variant();
            return with(new Variant(name, base.mix(), keys, clients, 0, base.quorums()));
        }

        /** The same load at a fixed rate. */
        Case atRate(String name, double perSecond) {
            Variant base = trial.variant();
            return with(
                    new Variant(
                            name,
                            base.mix(),
                            base.distribution(),
                            RATE_CLIENTS,
                            perSecond,
                            base.quorums()));
        }

        /** The same load, on other nodes of the cluster. */
        Case at(SystemUnderTest other) {
            return new Case(
                    bench, new LoadBenchmark.Trial(trial.variant(), other, trial.contexts()));
        }

        /** Gives each key its first value. */
        Case loaded() throws IOException, InterruptedException {
            if (!bench.loadFresh(trial, PARTITIONS)) {
                throw new IOException("some keys could not be loaded");
            }
            return this;
        }
    }

    ProcessCluster startNodes() throws IOException {
        return new ProcessCluster(launcher).startServe(NODES, List.of());
    }

    /** A load on keys that nobody has written. */
    Case load(SystemUnderTest subject, String bucket, int keys, int valueBytes, Variant variant) {
        return load(subject, bucket, keys, valueBytes, variant, true);
    }

    Case load(
            SystemUnderTest subject,
            String bucket,
            int keys,
            int valueBytes,
            Variant variant,
            boolean sharesContexts) {
        LoadBenchmark bench =
                new LoadBenchmark(plan(bucket, keys, valueBytes, sharesContexts), progress);
        return new Case(
                bench, new LoadBenchmark.Trial(variant, subject, new Contexts(keys, CONTEXTS)));
    }

    private LoadPlan plan(String bucket, int keys, int valueBytes, boolean sharesContexts) {
        return new LoadPlan(
                bucket,
                keys,
                valueBytes,
                scale.warmup(),
                scale.measured(),
                scale.runs(),
                TIMEOUT,
                1,
                sharesContexts,
                CONTEXTS,
                seed);
    }

    /** A closed loop at the given quorums. */
    Variant closed(String name, Mix mix, int r, int w) {
        return new Variant(name, mix, distribution, CLIENTS, 0, quorums(r, w));
    }

    /** The same on keys that are all as popular. */
    Variant uniform(String name, Mix mix, int r, int w) {
        return new Variant(name, mix, KeyDistribution.Name.uniform, CLIENTS, 0, quorums(r, w));
    }

    static Quorums quorums(int r, int w) {
        return Quorums.DEFAULTS
                .with(Quorums.Setting.r, Integer.toString(r))
                .with(Quorums.Setting.w, Integer.toString(w));
    }

    /** Lets a cluster, and the generator, work for a while. */
    void heat(Case load) throws InterruptedException {
        heat(List.of(load));
    }

    void heat(List<Case> loads) throws InterruptedException {
        long end = System.nanoTime() + scale.heat().toNanos();
        progress.line("warming up");
        do {
            for (Case load : loads) {
                RunResult _ = load.measure(0);
            }
        } while (System.nanoTime() - end < 0);
    }

    /**
     * Measures the cases in interleaved runs, and returns a row for each.
     *
     * @throws IOException if a node has ended meanwhile
     */
    List<VariantSummary> rows(List<Case> cases) throws IOException, InterruptedException {
        List<VariantSummary> rows = cases.stream().map(Case::row).toList();
        for (int run = 1; run <= scale.runs(); run++) {
            for (int i = 0; i < cases.size(); i++) {
                rows.get(i).add(cases.get(i).measure(run));
                checkNodes(cases.get(i));
            }
        }
        return rows;
    }

    /** Measures one run without a pause, which can be long enough to include flushes to LMDB. */
    VariantSummary sustained(Case load, Duration length) throws IOException, InterruptedException {
        VariantSummary row = load.row();
        row.add(load.bench().lasting(Duration.ZERO, length).measure(load.trial(), 1));
        checkNodes(load);
        return row;
    }

    /**
     * Called once a load was measured.
     *
     * @throws IOException if a node has ended meanwhile: the figures would be of the others
     */
    void checkNodes(Case load) throws IOException {
        if (load.trial().subject().processes().used().isEmpty()) {
            throw new IOException(
                    "a node has ended while '%s' was measured; an hs_err_pid*.log here may say why"
                            .formatted(load.name()));
        }
    }
}
