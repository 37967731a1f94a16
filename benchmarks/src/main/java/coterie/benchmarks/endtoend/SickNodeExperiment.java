package coterie.benchmarks.endtoend;

import static coterie.benchmarks.endtoend.SickNodeReport.ALL_NODES;
import static coterie.benchmarks.endtoend.SickNodeReport.HEALTHY_NODES;

import coterie.benchmarks.endtoend.SickNodeReport.Sample;
import coterie.benchmarks.harness.Rounds;
import coterie.benchmarks.load.AdminProbe;
import coterie.benchmarks.load.Balancer;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.SystemUnderTest;
import coterie.benchmarks.load.workload.PayloadGenerator;
import coterie.client.Coterie;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/** Counts the requests that fail or are slow while one node is sick. */
final class SickNodeExperiment {
    private static final int NODES = 4;

    /** The time under load before an event, so that it finds requests in flight. */
    private static final Duration LEAD_IN = Duration.ofMillis(500);

    /** How long the measurement continues once the sick node is ready again. */
    private static final Duration LEAD_OUT = Duration.ofSeconds(3);

    private final Testbed testbed;
    private final Set<SickSystem> systems;
    private final Set<NodeEvent> events;
    private final Duration length;
    private final int rate;
    private final RandomGenerator random;

    SickNodeExperiment(
            Testbed testbed,
            Set<SickSystem> systems,
            Set<NodeEvent> events,
            Duration length,
            int rate) {
        this.testbed = testbed;
        this.systems = systems;
        this.events = events;
        this.length = length;
        this.rate = rate;
        this.random = new SplittableRandom(testbed.seed());
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        // An empty cluster's directory is deleted even if this JVM is interrupted.
        try (ProcessCluster scratch = new ProcessCluster()) {
            SickDisk disk = SickDisk.build(scratch.directory());
            try (ProcessCluster nodes = new ProcessCluster(disk.wrap(testbed.launcher()))) {
                SystemUnderTest servers = startCoterie(nodes);
                try (AdminProbe probe = new AdminProbe(servers.endpoints())) {
                    List<Sample> samples =
                            measureEvents(new SickCluster(nodes, servers, probe, disk));
                    return new SickNodeReport(samples)
                            .result(
                                    "One sick node: %s requests/s, faults of %s s"
                                            .formatted(rate, length.toSeconds()));
                }
            }
        }
    }

    private static SystemUnderTest startCoterie(ProcessCluster nodes)
            throws IOException, InterruptedException {
        nodes.startServe(NODES, List.of())
                .setBucketProperties(SickNodeLoad.BUCKET, "{\"conflict\":\"last-write-wins\"}");
        return nodes.allNodes();
    }

    private List<Sample> measureEvents(SickCluster cluster)
            throws IOException, InterruptedException {
        testbed.progress().println("warming up");
        // At a low rate, the JIT compilers need longer than in the other experiments.
        Duration warmup = testbed.size().jitWarmup().multipliedBy(3).dividedBy(2);
        var _ = measureEvent(cluster, NodeEvent.CALM, warmup);
        Rounds rounds = testbed.rounds();
        rounds.awaitCompilation(
                "one sick node",
                () -> measureEvent(cluster, NodeEvent.CALM, testbed.size().runDuration()));
        List<Sample> samples = new ArrayList<>();
        for (NodeEvent event : events) {
            List<Sample> kept =
                    rounds.measure(event.toString(), () -> measureEvent(cluster, event, length));
            for (Sample sample : kept) {
                testbed.progress().println(sample.describe());
                samples.add(sample);
            }
        }
        return samples;
    }

    private List<Sample> measureEvent(SickCluster cluster, NodeEvent event, Duration duration)
            throws IOException, InterruptedException {

        boolean hasClient = systems.contains(SickSystem.JAVA_CLIENT);
        String[] urls =
                cluster.servers().endpoints().stream()
                        .map(node -> "http://" + node)
                        .toArray(String[]::new);
        PayloadGenerator values =
                new PayloadGenerator(testbed.values(), Testbed.VALUE_BYTES, random);
        int sick = cluster.chooseSickNode();
        SickNodeLoad load = new SickNodeLoad(random);
        double seconds;
        try (Balancer balancer = new Balancer(cluster.servers(), SickNodeLoad.BUCKET, values);
                Coterie client =
                        hasClient ? Coterie.builder(urls).directRouting(false).build() : null;
                load) {
            long startNanos = System.nanoTime();
            balancer.startHealthChecks(cluster.probe(), SickCluster.HEALTH_PATH);
            load.sendThrough(balancer, sick, rate);
            if (client != null) {
                load.sendThrough(client, rate / 10);
            }
            Thread.sleep(LEAD_IN);
            cluster.cause(event, sick, duration);
            Thread.sleep(LEAD_OUT);
            seconds = (System.nanoTime() - startNanos) / 1e9;
        }
        List<Sample> samples = new ArrayList<>();
        if (systems.contains(SickSystem.COTERIE)) {
            samples.add(
                    new Sample(
                            event,
                            SickSystem.COTERIE,
                            HEALTHY_NODES,
                            seconds,
                            load.throughHealthyNodes));
            samples.add(
                    new Sample(
                            event, SickSystem.COTERIE, ALL_NODES, seconds, load.throughAllNodes));
        }
        if (hasClient) {
            samples.add(
                    new Sample(
                            event, SickSystem.JAVA_CLIENT, ALL_NODES, seconds, load.throughClient));
        }
        return samples;
    }
}
