package coterie.benchmarks.peers;

import coterie.benchmarks.harness.Ports;
import coterie.benchmarks.load.Endpoint;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.Routing;
import coterie.benchmarks.load.SystemUnderTest;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Runs a Redis primary with two replicas. */
public final class Redis extends ExternalStore {
    private static final String PROGRAM = "redis-server";

    public Redis() {}

    @Override
    public String name() {
        return "Redis";
    }

    @Override
    public String describeSetup() throws IOException {
        return versionOf(PROGRAM)
                + ", `appendfsync always`, `SET` with `WAIT 1`. Its guarantees are weaker: a read"
                + " asks only the primary, and `WAIT` does not confirm that the replica has synced";
    }

    @Override
    public @Nullable String installCommandIfMissing() {
        return isOnPath(PROGRAM) ? null : "apt-get install redis-server";
    }

    @Override
    public SystemUnderTest start(ProcessCluster cluster) throws IOException, InterruptedException {
        List<Endpoint> endpoints = loopback(Ports.findFree(NODES));
        for (int node = 0; node < NODES; node++) {
            Files.writeString(
                    directory(cluster, node).resolve("redis.conf"),
                    """
                    bind %s
                    port %s
                    appendonly yes
                    appendfsync always
                    save ""
                    repl-diskless-sync-delay 0
                    %s
                    """
                            .formatted(
                                    HOST,
                                    endpoints.get(node).port(),
                                    node == 0
                                            ? ""
                                            : "replicaof "
                                                    + HOST
                                                    + " "
                                                    + endpoints.getFirst().port()));
            launch(cluster, List.of(PROGRAM, "redis.conf"));
            awaitLogMessage(
                    cluster,
                    node,
                    node == 0 ? "Ready to accept connections" : "Finished with success");
        }
        return new SystemUnderTest(
                endpoints.subList(0, 1),
                new Routing.PerClient(1),
                cluster.cpuTime(),
                (_, _, _, values) -> new RespClientCodec(values));
    }
}
