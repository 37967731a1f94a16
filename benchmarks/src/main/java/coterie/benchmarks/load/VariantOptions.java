package coterie.benchmarks.load;

import coterie.benchmarks.load.workload.ConsistencySettings;
import coterie.benchmarks.load.workload.KeyDistribution;
import coterie.benchmarks.load.workload.Mix;
import coterie.benchmarks.load.workload.Variant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The command-line options that define the load and the {@link Variant}s to compare. */
public final class VariantOptions {
    @Option(
            names = "--mix",
            defaultValue = "A",
            description =
                    "A: 50%% reads. B: 95%% reads. C: only reads. W: only writes. M: each read is"
                            + " followed by a write that merges its siblings. Default:"
                            + " ${DEFAULT-VALUE}.")
    private Mix mix = Mix.A;

    @Option(
            names = "--distribution",
            defaultValue = "zipfian",
            description =
                    "The key distribution: ${COMPLETION-CANDIDATES} (YCSB's scrambled zipfian,"
                            + " theta 0.99). Default: ${DEFAULT-VALUE}.")
    private KeyDistribution.Name distribution = KeyDistribution.Name.zipfian;

    @Option(
            names = "--clients",
            paramLabel = "COUNT",
            defaultValue = "64",
            description =
                    "Clients, each with at most one request in flight. Default: ${DEFAULT-VALUE}.")
    private int clients;

    @Option(
            names = "--rate",
            paramLabel = "PER_SECOND",
            defaultValue = "0",
            description =
                    "Requests per second, sent at fixed intervals. Latency counts from when a"
                            + " request was due, which avoids coordinated omission. Without this"
                            + " option, each client sends its next request after the previous"
                            + " response.")
    private double rate;

    @Option(names = "--n", description = "Replicas of each key. Default: the bucket's.")
    private @Nullable String n;

    @Option(names = "--r", description = "Responses that a read waits for. Default: the bucket's.")
    private @Nullable String r;

    @Option(
            names = "--w",
            description = "Acknowledgements that a write waits for. Default: the bucket's.")
    private @Nullable String w;

    @Option(names = "--quorum", description = "strict, local or sloppy. Default: the bucket's.")
    private @Nullable String quorum;

    @Option(
            names = "--strong",
            description = "Use strong keys, to which --n, --r, --w and --quorum do not apply.")
    private boolean strong;

    @Option(
            names = "--timeout-ms",
            paramLabel = "MILLIS",
            description = "The node's timeout for a request. Default: the node's.")
    private @Nullable String timeoutMillis;

    @Option(
            names = "--compare",
            arity = "1..*",
            paramLabel = "NAME=VALUE[,NAME=VALUE...]",
            description =
                    "Variants to compare in interleaved runs, each added to the other options:"
                            + " --compare w=1 w=2 w=3, or --compare r=1,w=3 r=2,w=2. Ratios are"
                            + " relative to the first. Names: n, r, w, quorum, mix, distribution,"
                            + " clients, rate, strong (true or false).")
    private List<String> compare = List.of();

    public List<Variant> variants() {
        ConsistencySettings quorums =
                ConsistencySettings.DEFAULTS
                        .with(ConsistencySettings.Setting.n, n)
                        .with(ConsistencySettings.Setting.r, r)
                        .with(ConsistencySettings.Setting.w, w)
                        .with(ConsistencySettings.Setting.quorum, quorum)
                        .with(ConsistencySettings.Setting.timeoutMs, timeoutMillis)
                        .withStrong(strong);
        return new Variant(
                        (strong ? "strong mix " : "mix ") + mix,
                        mix,
                        distribution,
                        clients,
                        rate,
                        quorums)
                .variantsFor(compare);
    }
}
