package coterie.benchmarks.peers;

import coterie.benchmarks.harness.Ports;
import coterie.benchmarks.load.Endpoint;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.StoreDriver;
import coterie.benchmarks.load.SystemUnderTest;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Runs a three-member etcd cluster. */
public final class Etcd extends ExternalStore {
    public Etcd() {}

    @Override
    public String name() {
        return "etcd";
    }

    @Override
    public String describeSetup() throws IOException {
        return versionOf("etcd")
                + ", defaults; puts and linearizable reads with jetcd, at any member";
    }

    @Override
    public @Nullable String installCommandIfMissing() {
        return isOnPath("etcd") ? null : "apt-get install etcd-server";
    }

    @Override
    public SystemUnderTest start(ProcessCluster cluster) throws IOException, InterruptedException {
        List<Endpoint> endpoints = loopback(Ports.findFree(2 * NODES));
        String members =
                IntStream.range(0, NODES)
                        .mapToObj(node -> "e" + node + "=http://" + endpoints.get(NODES + node))
                        .collect(Collectors.joining(","));
        for (int node = 0; node < NODES; node++) {
            String clientUrl = "http://" + endpoints.get(node);
            String peerUrl = "http://" + endpoints.get(NODES + node);
            launch(
                    cluster,
                    List.of(
                            "etcd",
                            "--name=e" + node,
                            "--listen-client-urls=" + clientUrl,
                            "--advertise-client-urls=" + clientUrl,
                            "--listen-peer-urls=" + peerUrl,
                            "--initial-advertise-peer-urls=" + peerUrl,
                            "--initial-cluster=" + members,
                            // etcd keeps every revision, and by default rejects writes
                            // once they take 2 GiB.
                            "--quota-backend-bytes=" + (8L << 30)));
        }
        for (int node = 0; node < NODES; node++) {
            awaitLogMessage(cluster, node, "ready to serve client requests");
        }
        List<Endpoint> nodes = endpoints.subList(0, NODES);
        return cluster.through(connect(nodes), nodes);
    }

    /** Creates a client with connections of its own. */
    public StoreDriver connect(List<Endpoint> members) {
        return new EtcdDriver(members);
    }
}
