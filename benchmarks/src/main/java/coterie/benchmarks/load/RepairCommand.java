package coterie.benchmarks.load;

import coterie.benchmarks.harness.BenchmarkCommand;
import coterie.benchmarks.harness.LauncherOption;
import coterie.benchmarks.harness.ProgressPrinter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code ./coterie bench repair} command, which measures how repair affects clients. A "quiet"
 * run is a baseline run without repair.
 */
@Command(
        name = "repair",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Measures how repair affects clients. It starts three nodes, loads the keys, and"
                    + " alternates runs without repair and with each kind of repair.",
            "Ratios are relative to the mean of the quiet runs before and after. A quiet run's"
                    + " ratio is relative to the previous quiet run, and shows the noise.",
            "'server µs' is the CPU time of the whole cluster per successful operation, including"
                    + " repair. 'at work' is the share of the measured time in which repair was"
                    + " running, and 'work s' is that time in seconds."
        },
        footer = "coterie bench repair --work HANDOFF")
public final class RepairCommand extends BenchmarkCommand {
    @Mixin private final VariantOptions variantOptions = new VariantOptions();

    @Mixin private final LoadPlanOptions planOptions = new LoadPlanOptions();

    @Option(
            names = "--work",
            paramLabel = "<works>",
            split = ",",
            defaultValue = "ANTI_ENTROPY,HANDOFF,REBUILD,REFILL",
            description =
                    "The kind of repair: ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
    private List<RepairWork> repairKinds = List.of();

    @Option(
            names = "--away",
            paramLabel = "SECONDS",
            defaultValue = "8",
            description =
                    "How long clients write, at --rate or else at full speed, while the target of the"
                            + " hints is down."
                            + " Default: ${DEFAULT-VALUE}.")
    private double downtimeSeconds;

    @Option(
            names = "--jit-warmup",
            paramLabel = "SECONDS",
            defaultValue = "40",
            description =
                    "How long the load runs before the first measurement, for the JIT compiler."
                            + " Default: ${DEFAULT-VALUE}.")
    private double jitWarmupSeconds;

    @Option(
            names = "--staying",
            description = "Exclude the threads of the restarted node from 'server µs'. Linux only.")
    private boolean excludesRestartedNode;

    @Option(
            names = "--http-port",
            paramLabel = "PORT",
            defaultValue = "8401",
            description = "The HTTP port of the first node. Default: ${DEFAULT-VALUE}.")
    private int httpPort;

    @Mixin private final LauncherOption launcher = new LauncherOption();

    /** Called by picocli. */
    public RepairCommand() {}

    @Override
    protected int run() throws InterruptedException {
        List<Variant> variants = variantOptions.variants();
        if (variants.size() > 1 || repairKinds.contains(RepairWork.QUIET)) {
            throw new IllegalArgumentException(
                    "--work=QUIET and multiple --compare variants are not supported:"
                            + " each run is compared with a baseline without repair");
        }
        if (jitWarmupSeconds < 0) {
            throw new IllegalArgumentException(
                    "--jit-warmup must be at least 0, not " + jitWarmupSeconds);
        }
        LoadPlan plan = planOptions.plan();
        ProgressPrinter progress = new ProgressPrinter(err());
        try (ProcessCluster cluster =
                        new ProcessCluster(launcher.command())
                                .startDev(3, httpPort, List.of(), List.of());
                AdminProbe probe = new AdminProbe(cluster.endpoints())) {
            RepairDriver driver = new RepairDriver(cluster, probe);
            SystemUnderTest stableNodes =
                    excludesRestartedNode
                            ? driver.stableNodesExcludingLastNodeCpu()
                            : driver.stableNodes();
            Session session = new Session(plan, variants.getFirst(), stableNodes, driver);
            if (!session.preload(progress)) {
                return fail("some keys could not be loaded");
            }
            new RepairImpact(session.measure(progress)).print(out(), err());
            return 0;
        } catch (IOException e) {
            return fail("the cluster failed: " + e.getMessage());
        }
    }

    /** All runs against one cluster. */
    private final class Session {
        private final LoadPlan plan;
        private final Variant variant;
        private final SystemUnderTest stableNodes;
        private final RepairDriver driver;
        private final ClientContexts contexts;
        private final SplittableRandom random;

        Session(LoadPlan plan, Variant variant, SystemUnderTest stableNodes, RepairDriver driver) {
            this.plan = plan;
            this.variant = variant;
            this.stableNodes = stableNodes;
            this.driver = driver;
            this.contexts = new ClientContexts(plan.keys(), plan.contextsPerClient());
            this.random = new SplittableRandom(plan.seed());
        }

        boolean preload(ProgressPrinter progress) throws InterruptedException {
            LoadBenchmark.Trial trial = new LoadBenchmark.Trial(variant, stableNodes, contexts);
            return new LoadBenchmark(plan, progress).preload(trial);
        }

        List<RepairImpact.Run> measure(ProgressPrinter progress)
                throws IOException, InterruptedException {
            if (jitWarmupSeconds > 0) {
                progress.println("warming up");
                RunResult _ =
                        loadRun(
                                        plan.withDurations(
                                                Duration.ZERO, duration(jitWarmupSeconds)),
                                        variant)
                                .measure(0);
            }
            List<RepairImpact.Run> runs = new ArrayList<>();
            for (int run = 1; run <= plan.runs(); run++) {
                for (RepairWork work : repairKinds) {
                    runs.add(measure(RepairWork.QUIET, run, progress));
                    runs.add(measure(work, run, progress));
                }
            }
            runs.add(measure(RepairWork.QUIET, plan.runs(), progress));
            return runs;
        }

        private RepairImpact.Run measure(RepairWork work, int run, ProgressPrinter progress)
                throws IOException, InterruptedException {
            progress.announceRun(work.toString(), run, plan.runs());
            driver.awaitIdle();
            driver.prepare(work);
            if (work == RepairWork.HANDOFF) {
                writeWhileNodeIsDown();
            }
            long start = System.nanoTime();
            long windowStart = start + plan.warmup().toNanos();
            MeasurementWindow window =
                    new MeasurementWindow(windowStart, windowStart + plan.duration().toNanos());
            try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
                Future<RepairDriver.RepairActivity> activity =
                        thread.submit(() ->
                                driver.triggerAndObserve(
                                        work, start + (windowStart - start) / 2, window));
                RunResult result = loadRun(plan, variant).measure(run);
                return new RepairImpact.Run(work, result, activity.get());
            } catch (ExecutionException e) {
                throw new IOException(e.getCause());
            }
        }

        private void writeWhileNodeIsDown() throws InterruptedException {
            Duration downtime = duration(downtimeSeconds);
            Variant writes =
                    new Variant(
                            "writes during downtime",
                            Mix.W,
                            KeyDistribution.Name.uniform,
                            variant.clients(),
                            variant.rate(),
                            variant.quorums());
            RunResult _ = loadRun(plan.withDurations(Duration.ZERO, downtime), writes).measure(0);
        }

        private LoadRun loadRun(LoadPlan runPlan, Variant load) {
            return new LoadRun(runPlan, stableNodes, load, contexts, random.split());
        }
    }
}
