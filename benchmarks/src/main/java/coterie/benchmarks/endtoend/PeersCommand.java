package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.harness.BenchmarkCommand;
import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.harness.TableOptions;
import coterie.benchmarks.load.JvmFlags;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.SystemUnderTest;
import coterie.benchmarks.peers.Cassandra;
import coterie.benchmarks.peers.Etcd;
import coterie.benchmarks.peers.ExternalStore;
import coterie.benchmarks.peers.Redis;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code ./coterie bench peers} command, which compares Coterie with etcd, Redis and Cassandra.
 */
@Command(
        name = "peers",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Compares Coterie with etcd, Redis and Cassandra, if they are installed.",
            "It starts three nodes of each on loopback, warms them up, and measures them in interleaved runs."
        },
        footer = "coterie bench peers --short")
public final class PeersCommand extends BenchmarkCommand {
    @Option(
            names = "--only",
            split = ",",
            paramLabel = "STORE",
            description = "etcd, redis, cassandra, or none. Default: all that are installed.")
    private List<Store> only = List.of();

    @Option(
            names = "--cassandra",
            paramLabel = "DIR",
            description = "The directory with Cassandra's jars. Default: ${DEFAULT-VALUE}.")
    private Path cassandra = Path.of("benchmarks/target/cassandra");

    @Option(
            names = "--cassandra-java",
            paramLabel = "PROGRAM",
            description =
                    "The java program of a JDK 11 or 17, for Cassandra. Default: ${DEFAULT-VALUE}.")
    private String java = "java";

    @Mixin private final TestbedOptions options = new TestbedOptions();
    @Mixin private final TableOptions tables = new TableOptions();

    /** The stores that the command line accepts. */
    enum Store {
        cassandra,
        etcd,
        redis,
        none
    }

    /** Made by the command line. */
    public PeersCommand() {}

    @Override
    protected int run() throws InterruptedException {
        List<ProcessCluster> running = new ArrayList<>();
        try {
            Testbed ground = options.ground(options.scale(), new ProgressPrinter(err()));
            List<String> terms =
                    new ArrayList<>(
                            List.of(
                                    format(
                                            "three nodes of each; 64 clients with a connection each; "
                                                    + "%,d %s keys of 1 KiB",
                                            ground.scale().keys(Testbed.VALUE_BYTES),
                                            ground.distribution()),
                                    "Coterie: defaults, R = W = 2, `strict`, last-write-wins, at any node"));
            Map<String, SystemUnderTest> peers = new LinkedHashMap<>();
            for (ExternalStore peer : peers()) {
                String lack = peer.lack();
                terms.add(
                        peer.name()
                                + ": "
                                + (lack == null ? peer.terms() : "not installed (`" + lack + "`)"));
                ground.progress().line(terms.getLast());
                if (lack == null) {
                    running.add(new ProcessCluster());
                    peers.put(peer.name(), peer.start(running.getLast()));
                } else if (!only.isEmpty()) {
                    return 1;
                }
            }
            OutsideTable table = new OutsideTable(measure(ground, peers, running));
            tables.write(
                    "peers",
                    out -> {
                        terms.forEach(line -> out.println("- " + line));
                        table.markdown(out);
                    },
                    table::csv,
                    Map.of());
            return 0;
        } catch (IOException e) {
            return fail("the comparison failed: " + e.getMessage());
        } finally {
            running.forEach(ProcessCluster::close);
        }
    }

    private List<ExternalStore> peers() {
        Map<Store, ExternalStore> all =
                new EnumMap<>(
                        Map.of(
                                Store.cassandra,
                                new Cassandra(cassandra, java),
                                Store.etcd,
                                new Etcd(),
                                Store.redis,
                                new Redis()));
        all.keySet().removeIf(store -> !only.isEmpty() && !only.contains(store));
        return List.copyOf(all.values());
    }

    private static List<ExperimentResult> measure(
            Testbed ground, Map<String, SystemUnderTest> peers, List<ProcessCluster> ofPeers)
            throws IOException, InterruptedException {
        try (ProcessCluster cluster = ground.startNodes();
                ProcessCluster bare =
                        new ProcessCluster()
                                .startBare(
                                        Testbed.VALUE_BYTES,
                                        Runtime.getRuntime().availableProcessors(),
                                        JvmFlags.ofFirst(cluster.subject().processes().pids()))) {
            cluster.setBucket(StoreComparison.BUCKET, "{\"conflict\":\"last-write-wins\"}");
            StoreComparison comparison = new StoreComparison(ground, cluster.subject(), peers);
            List<ExperimentResult> sections = new ArrayList<>(comparison.beside());
            ofPeers.forEach(ProcessCluster::close);
            ofPeers.clear();
            sections.addAll(comparison.alone(bare.subject()));
            return sections;
        }
    }
}
