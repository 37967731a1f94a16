package coterie.benchmarks.endtoend;

import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.load.ClientContexts;
import coterie.benchmarks.load.ConsistencySettings;
import coterie.benchmarks.load.KeyDistribution;
import coterie.benchmarks.load.LoadBenchmark;
import coterie.benchmarks.load.LoadPlan;
import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.ProcessCluster;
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
        ExperimentSize size,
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
    static final int FIXED_RATE_CLIENTS = 512;

    /** Coterie's default. */
    private static final int PARTITIONS = 64;

    static final int CLIENTS = 64;
    private static final int CONTEXTS_PER_CLIENT = 4096;
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** A load on a cluster, with the keys that it uses. */
    record Case(LoadBenchmark bench, LoadBenchmark.Trial trial) {
        String name() {
            return trial.variant().name();
        }

        /** An empty row for the runs of this case. */
        VariantSummary newSummary() {
            return new VariantSummary(name(), trial.variant().rate());
        }

        RunResult measure(int run) throws InterruptedException {
            return bench.measure(trial, run);
        }

        /** The same keys under another load. */
        Case with(Variant variant) {
            return new Case(
                    bench, new LoadBenchmark.Trial(variant, trial.servers(), trial.contexts()));
        }

        /** The same mix and quorums, with other clients and another key distribution. */
        Case closedLoop(String name, KeyDistribution.Name distribution, int clients) {
            Variant base = trial.variant();
            return with(new Variant(name, base.mix(), distribution, clients, 0, base.quorums()));
        }

        /** The same load at a fixed rate. */
        Case atRate(String name, double perSecond) {
            Variant base = trial.variant();
            return with(
                    new Variant(
                            name,
                            base.mix(),
                            base.distribution(),
                            FIXED_RATE_CLIENTS,
                            perSecond,
                            base.quorums()));
        }

        /** The same load, on other nodes of the cluster. */
        Case withServers(SystemUnderTest servers) {
            return new Case(
                    bench, new LoadBenchmark.Trial(trial.variant(), servers, trial.contexts()));
        }

        /** Gives each key its first value. */
        Case preload() throws IOException, InterruptedException {
            if (!bench.preloadEmptyBucket(trial, PARTITIONS)) {
                throw new IOException("some keys could not be loaded");
            }
            return this;
        }
    }

    ProcessCluster startNodes() throws IOException {
        return new ProcessCluster(launcher).startServe(NODES, List.of());
    }

    /** A load on keys that nobody has written. */
    Case newCase(
            SystemUnderTest servers, String bucket, int keys, int valueBytes, Variant variant) {
        return newCase(servers, bucket, keys, valueBytes, variant, true);
    }

    Case newCase(
            SystemUnderTest servers,
            String bucket,
            int keys,
            int valueBytes,
            Variant variant,
            boolean sharesContexts) {
        LoadBenchmark bench =
                new LoadBenchmark(plan(bucket, keys, valueBytes, sharesContexts), progress);
        return new Case(
                bench,
                new LoadBenchmark.Trial(
                        variant, servers, new ClientContexts(keys, CONTEXTS_PER_CLIENT)));
    }

    private LoadPlan plan(String bucket, int keys, int valueBytes, boolean sharesContexts) {
        return new LoadPlan(
                bucket,
                keys,
                valueBytes,
                size.warmup(),
                size.runDuration(),
                size.runs(),
                TIMEOUT,
                1,
                sharesContexts,
                CONTEXTS_PER_CLIENT,
                seed);
    }

    /** A closed loop at the given quorums. */
    Variant closedLoop(String name, Mix mix, int r, int w) {
        return new Variant(name, mix, distribution, CLIENTS, 0, quorums(r, w));
    }

    /** The same on keys that are all as popular. */
    Variant uniformClosedLoop(String name, Mix mix, int r, int w) {
        return new Variant(name, mix, KeyDistribution.Name.uniform, CLIENTS, 0, quorums(r, w));
    }

    static ConsistencySettings quorums(int r, int w) {
        return ConsistencySettings.DEFAULTS
                .with(ConsistencySettings.Setting.r, Integer.toString(r))
                .with(ConsistencySettings.Setting.w, Integer.toString(w));
    }

    /** Lets a cluster, and the generator, work for a while. */
    void warmUp(Case load) throws InterruptedException {
        warmUp(List.of(load));
    }

    void warmUp(List<Case> loads) throws InterruptedException {
        long end = System.nanoTime() + size.jitWarmup().toNanos();
        progress.println("warming up");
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
    List<VariantSummary> measureInterleaved(List<Case> cases)
            throws IOException, InterruptedException {
        List<VariantSummary> rows = cases.stream().map(Case::newSummary).toList();
        for (int run = 1; run <= size.runs(); run++) {
            for (int i = 0; i < cases.size(); i++) {
                rows.get(i).add(cases.get(i).measure(run));
                requireNodesAlive(cases.get(i));
            }
        }
        return rows;
    }

    /** Measures one run without a pause, which can be long enough to include flushes to LMDB. */
    VariantSummary measureSustained(Case load, Duration duration)
            throws IOException, InterruptedException {
        VariantSummary row = load.newSummary();
        row.add(load.bench().withDurations(Duration.ZERO, duration).measure(load.trial(), 1));
        requireNodesAlive(load);
        return row;
    }

    /**
     * Called once a load was measured.
     *
     * @throws IOException if a node has ended meanwhile: the figures would be of the others
     */
    void requireNodesAlive(Case load) throws IOException {
        if (load.trial().servers().cpuTime().totalCpuTime().isEmpty()) {
            throw new IOException(
                    "a node has ended while '%s' was measured; an hs_err_pid*.log here may say why"
                            .formatted(load.name()));
        }
    }
}
