package coterie.benchmarks.load;

import coterie.benchmarks.harness.BenchmarkCommand;
import coterie.benchmarks.load.workload.PayloadGenerator;
import java.time.Duration;
import picocli.CommandLine.Option;

/**
 * The command-line options that make a {@link LoadPlan}: the duration and number of runs, and their
 * data.
 */
public final class LoadPlanOptions {

    @Option(
            names = "--seconds",
            defaultValue = "10",
            description = "How long each run is measured. Default: ${DEFAULT-VALUE}.")
    private double seconds;

    @Option(
            names = "--warmup",
            paramLabel = "SECONDS",
            defaultValue = "5",
            description =
                    "How long each run warms up before it is measured. Default: ${DEFAULT-VALUE}.")
    private double warmup;

    @Option(
            names = "--runs",
            paramLabel = "COUNT",
            defaultValue = "1",
            description =
                    "How often each variant is run; medians are reported. Default:"
                            + " ${DEFAULT-VALUE}.")
    private int runs;

    @Option(
            names = "--bucket",
            defaultValue = "bench",
            description = "The bucket that is read and written. Default: ${DEFAULT-VALUE}.")
    private String bucket = "";

    @Option(
            names = "--keys",
            paramLabel = "COUNT",
            defaultValue = "100000",
            description = "The number of keys. Default: ${DEFAULT-VALUE}.")
    private int keys;

    @Option(
            names = "--values",
            defaultValue = "random",
            description =
                    "What the values contain: ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
    private PayloadGenerator.Values values = PayloadGenerator.Values.random;

    @Option(
            names = "--value-bytes",
            paramLabel = "BYTES",
            defaultValue = "1024",
            description = "Length of each value. Default: ${DEFAULT-VALUE}.")
    private int valueBytes;

    @Option(
            names = "--shared-contexts",
            negatable = true,
            defaultValue = "true",
            fallbackValue = "true",
            description =
                    "Whether a write sends the last context that any client received for its key,"
                            + " like the requests of one application server, or only its own client's,"
                            + " which turns most writes into siblings. Default: shared.")
    private boolean sharedContexts;

    @Option(
            names = "--contexts",
            paramLabel = "COUNT",
            defaultValue = "4096",
            description =
                    "The maximum number of contexts that a client keeps when they are not shared."
                            + " Default: ${DEFAULT-VALUE}.")
    private int contextsPerClient;

    @Option(
            names = "--patience-ms",
            paramLabel = "MILLIS",
            defaultValue = "10000",
            description = "The client's timeout for a response. Default: ${DEFAULT-VALUE}.")
    private int timeoutMillis;

    @Option(
            names = "--threads",
            paramLabel = "COUNT",
            defaultValue = "1",
            description = "Threads of the load generator. Default: ${DEFAULT-VALUE}.")
    private int threads;

    @Option(
            names = "--seed",
            defaultValue = "1",
            description = "The seed for keys, operations and values. Default: ${DEFAULT-VALUE}.")
    private long seed;

    public LoadPlan plan() {
        return new LoadPlan(
                bucket,
                keys,
                values,
                valueBytes,
                BenchmarkCommand.duration(warmup),
                BenchmarkCommand.duration(seconds),
                runs,
                Duration.ofMillis(timeoutMillis),
                threads,
                sharedContexts,
                contextsPerClient,
                seed);
    }
}
