package coterie.benchmarks.load;

import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Option;

/** The command-line options that select the cluster under test. */
public final class ClusterOptions {
    /** The HTTP port of the first node of {@code ./coterie dev}. */
    public static final int FIRST_PORT = 8101;

    @Option(
            names = "--url",
            split = ",",
            paramLabel = "URL",
            defaultValue = "http://127.0.0.1:8101,http://127.0.0.1:8102,http://127.0.0.1:8103",
            description =
                    "The URL of a node; repeat it or give a comma-separated list. Clients are"
                            + " spread across the nodes. Default: the three nodes of ./coterie dev.")
    private List<String> urls = List.of();

    @Option(
            names = "--owner-only",
            description = "Send each request to a replica of its key, by the ring at the start.")
    private boolean routesToReplicas;

    @Option(
            names = "--server-pids",
            split = ",",
            paramLabel = "PID",
            description =
                    "The process ids of the nodes, for measuring CPU time. Default: those that the"
                            + " nodes report.")
    private List<Long> serverPids = List.of();

    /**
     * Returns the cluster that the options select.
     *
     * @throws IOException if its ring or process ids are needed and cannot be fetched
     */
    public SystemUnderTest cluster(String bucket, int keys)
            throws IOException, InterruptedException {
        List<Endpoint> endpoints = urls.stream().map(Endpoint::parse).toList();
        try (AdminProbe probe = new AdminProbe(endpoints)) {
            Routing routing =
                    routesToReplicas
                            ? probe.replicaRouting(bucket, keys)
                            : new Routing.PerClient(endpoints.size());
            CpuTimeReader cpuTime =
                    serverPids.isEmpty() ? probe.cpuTime() : new CpuTimeReader(serverPids);
            return new SystemUnderTest(endpoints, routing, cpuTime);
        }
    }
}
