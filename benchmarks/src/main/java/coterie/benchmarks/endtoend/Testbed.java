package coterie.benchmarks.endtoend;

import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.harness.Rounds;
import coterie.benchmarks.load.LoadBenchmark;
import coterie.benchmarks.load.LoadPlan;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.RunResult;
import coterie.benchmarks.load.SystemUnderTest;
import coterie.benchmarks.load.VariantSummary;
import coterie.benchmarks.load.workload.ClientContexts;
import coterie.benchmarks.load.workload.ConsistencySettings;
import coterie.benchmarks.load.workload.KeyDistribution;
import coterie.benchmarks.load.workload.Mix;
import coterie.benchmarks.load.workload.PayloadGenerator;
import coterie.benchmarks.load.workload.Variant;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The settings and the methods for starting and loading clusters that all experiments share.
 *
 * @param launcher the command line that runs Coterie
 * @param distribution the key distribution, unless an experiment chooses its own
 * @param values what the written values contain
 * @param seed the seed of all random choices
 * @param progress receives progress messages
 */
record Testbed(
        List<String> launcher,
        ExperimentSize size,
        KeyDistribution.Name distribution,
        PayloadGenerator.Values values,
        long seed,
        Rounds rounds,
        ProgressPrinter progress) {

    /** The number of nodes in each cluster. */
    static final int NODES = 3;

    static final int VALUE_BYTES = 1024;

    /**
     * Enough that an idle client is available while the cluster keeps up, but few enough for a load
     * generator that shares the cluster's cores.
     */
    static final int FIXED_RATE_CLIENTS = 512;

    /** Coterie's default. */
    private static final int PARTITIONS = 64;

    static final int CLIENTS = 64;
    private static final int CONTEXTS_PER_CLIENT = 4096;
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** One benchmark case: a load variant, the servers that receive it, and its keys. */
    record Case(LoadBenchmark bench, LoadBenchmark.Trial trial) {
        String name() {
            return trial.variant().name();
        }

        /** Returns an empty summary for the runs of this case. */
        VariantSummary newSummary() {
            return new VariantSummary(name(), trial.variant().rate());
        }

        RunResult measure(int run) throws InterruptedException {
            return bench.measure(trial, run);
        }

        /** Returns a case with the same keys and another load variant. */
        Case with(Variant variant) {
            return new Case(
                    bench, new LoadBenchmark.Trial(variant, trial.servers(), trial.contexts()));
        }

        /** Returns a case that sends this load at a fixed rate. */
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

        /** Writes an initial value to every key. */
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

    /** Creates a case without preloading its keys. Its clients share their causal contexts. */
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
                values,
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

    /** Returns a closed-loop variant with the given quorums and the default key distribution. */
    Variant closedLoop(String name, Mix mix, int r, int w) {
        return new Variant(name, mix, distribution, CLIENTS, 0, quorums(r, w));
    }

    /** Returns a closed-loop variant with uniformly distributed keys. */
    Variant uniformClosedLoop(String name, Mix mix, int r, int w) {
        return new Variant(name, mix, KeyDistribution.Name.uniform, CLIENTS, 0, quorums(r, w));
    }

    static ConsistencySettings quorums(int r, int w) {
        return ConsistencySettings.DEFAULTS
                .with(ConsistencySettings.Setting.r, Integer.toString(r))
                .with(ConsistencySettings.Setting.w, Integer.toString(w));
    }

    /**
     * Runs the load unmeasured, to warm up the JIT compilers of the nodes and the load generator.
     */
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
     * Measures the cases in interleaved runs, and returns a summary for each.
     *
     * @throws IOException if a node has exited
     */
    List<VariantSummary> measureInterleaved(List<Case> cases)
            throws IOException, InterruptedException {
        List<VariantSummary> rows = cases.stream().map(Case::newSummary).toList();
        for (int run = 1; run <= size.runs(); run++) {
            int number = run;
            List<RunResult> round =
                    rounds.measure(
                            "round " + run + " with " + cases.getFirst().name(),
                            () -> runEach(cases, number));
            for (int i = 0; i < cases.size(); i++) {
                rows.get(i).add(round.get(i));
            }
        }
        return rows;
    }

    /** Like {@link #measureInterleaved}, once the code of these cases has been compiled. */
    List<VariantSummary> measureCompiled(String name, List<Case> cases)
            throws IOException, InterruptedException {
        rounds.awaitCompilation(name, () -> runEach(cases, 0));
        return measureInterleaved(cases);
    }

    private List<RunResult> runEach(List<Case> cases, int run)
            throws IOException, InterruptedException {
        List<RunResult> results = new ArrayList<>();
        for (Case load : cases) {
            results.add(load.measure(run));
            requireNodesAlive(load);
        }
        return results;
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
     * Call this after each measurement.
     *
     * @throws IOException if a node has exited, because the results would cover only the remaining
     *     nodes
     */
    void requireNodesAlive(Case load) throws IOException {
        if (load.trial().servers().cpuTime().totalCpuTime().isEmpty()) {
            throw new IOException(
                    "a node exited while '%s' was measured; check for hs_err_pid*.log"
                            .formatted(load.name()));
        }
    }
}
