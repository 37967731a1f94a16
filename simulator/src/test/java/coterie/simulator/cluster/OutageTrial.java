package coterie.simulator.cluster;

import static coterie.simulator.cluster.Scenario.MILLIS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.ListRequest.Purpose;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.testkit.VersionPlan;
import coterie.features.outage.Outage;
import coterie.node.Node;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Target;
import coterie.simulator.cluster.SteadyLoad.Request;
import coterie.simulator.cluster.SteadyLoad.Sample;
import coterie.storage.scan.KeyRange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Brings a cluster into a {@link Situation}, and then sends the requests of all rows at the same
 * instant. Each row has keys of its own, which were written while the cluster was healthy.
 */
final class OutageTrial implements Interceptor {

    private static final int DEFAULT_N = 3;
    private static final int PAGE_KEYS = 5;

    /** Longer than a ring lease, an election and the failure detector need. */
    private static final long DOWN_MILLIS = 20_000;

    /** The node is then unresponsive, but gossip has not declared it dead. */
    private static final long FROZEN_MILLIS = 1_000;

    private static final List<SteadyLoad.Type> BATCH =
            List.of(
                    SteadyLoad.Type.GET,
                    SteadyLoad.Type.OVERWRITE,
                    SteadyLoad.Type.DELETE,
                    SteadyLoad.Type.INCREMENT);

    private static final List<SteadyLoad.Type> FORECAST_TYPES =
            List.of(
                    SteadyLoad.Type.GET,
                    SteadyLoad.Type.PUT,
                    SteadyLoad.Type.OVERWRITE,
                    SteadyLoad.Type.DELETE);

    enum Situation {
        HEALTHY("healthy", 0),
        ONE_DOWN("one down", 1),
        ONE_FROZEN("one frozen", 1),
        TWO_DOWN("two down", 2),
        CHANGE_OF_N("down, new n", 1),
        HELD_UPGRADE("down, held", 1),
        HELD_CHANGE_OF_N("down, held, new n", 1);

        final String title;
        final int faultyNodes;

        Situation(String title, int faultyNodes) {
            this.title = title;
            this.faultyNodes = faultyNodes;
        }

        boolean changesN() {
            return this == CHANGE_OF_N || this == HELD_CHANGE_OF_N;
        }

        VersionPlan versions() {
            return this == HELD_UPGRADE || this == HELD_CHANGE_OF_N
                    ? new VersionPlan(ClusterVersion.PREVIOUS, false)
                    : VersionPlan.LATEST;
        }
    }

    record Setting(Quorum.Kind kind, int r, int w) {
        String bucket() {
            return kind.name() + r + w;
        }

        BucketProperties properties(int n) {
            return new BucketProperties(
                    n,
                    new ReplicaCount.Exactly(Math.min(r, n)),
                    new ReplicaCount.Exactly(Math.min(w, n)),
                    kind == Quorum.Kind.SESSION ? Quorum.Kind.SLOPPY : kind,
                    BucketProperties.Conflict.SIBLINGS);
        }
    }

    /**
     * A row with several types is a batch.
     *
     * @param purpose what a listing or an overlapping read is for
     */
    record Row(Setting setting, String name, List<SteadyLoad.Type> types, Purpose purpose) {
        Row(Setting setting, String name, List<SteadyLoad.Type> types) {
            this(setting, name, types, Purpose.BROWSE);
        }

        static Row batch(Setting setting) {
            return new Row(setting, "batch", BATCH);
        }
    }

    private final int n;
    private final int earlierN;
    private final Situation situation;
    private final SimulatedCluster cluster;
    private final SteadyLoad load;
    private final List<NodeId> faulty;
    private int keyCount;

    OutageTrial(int nodes, int n, Situation situation) {
        SplittableRandom random = new SplittableRandom(1);
        Scenario scenario =
                SickNodeCheck.scenario(1, nodes, LatencyModel.STEADY, PlantedFault.NONE)
                        .with(MembershipChurn.fixedRing(situation.versions()));
        this.n = n;
        this.earlierN = n - 1;
        this.situation = situation;
        this.cluster = SickNodeCheck.startCluster(scenario, random, this);
        this.load = new SteadyLoad(cluster, random, cluster::processes);
        this.faulty = cluster.nodes().subList(0, situation.faultyNodes);
    }

    @Override
    public boolean isCheckedByTest(Key key) {
        return true;
    }

    Map<Row, List<Sample>> run(List<Row> rows) {
        List<Setting> settings = rows.stream().map(Row::setting).distinct().toList();
        load.initializeStrongKeys();
        // Otherwise a held upgrade would keep the default as an earlier n.
        setN(settings, situation.changesN() ? earlierN : n, n != DEFAULT_N);
        Map<Row, List<Request>> requests = new LinkedHashMap<>();
        rows.forEach(row -> requests.put(row, requestsOf(row)));
        requests.values().forEach(each -> each.forEach(load::prepare));
        advance(SteadyLoad.TIMEOUT_NANOS / MILLIS);
        assertThat(load.failedPreparations()).isEmpty();

        List<NodeId> voters =
                cluster.machine(cluster.nodes().getFirst()).process().node().metadataLog().voters();
        beginSituation(settings);
        Outage outage = forecast(voters);
        Map<Row, List<Sample>> samples = new LinkedHashMap<>();
        requests.forEach((row, each) -> samples.put(row, send(row, each)));
        advance(2 * SteadyLoad.TIMEOUT_NANOS / MILLIS);
        requests.forEach((row, each) -> assertThat(samples.get(row)).hasSameSizeAs(each));
        assertThat(cluster.violations().toList()).isEmpty();
        samples.forEach((row, each) -> each.forEach(sample -> checkForecast(outage, row, sample)));
        return samples;
    }

    /** Every cell of the table must also be what {@code status --without} predicts. */
    private Outage forecast(List<NodeId> voters) {
        Node node = cluster.machine(healthyNodes().getFirst()).process().node();
        return new Outage(node.metadata(), voters, true).without(faulty);
    }

    private void checkForecast(Outage outage, Row row, Sample sample) {
        Key key = sample.request().key();
        BucketProperties bucket = outage.metadata().bucket(key.bucket());
        SteadyLoad.Type type = sample.request().type();
        if (row.setting.kind() != Quorum.Kind.SESSION && FORECAST_TYPES.contains(type)) {
            Outage.Obstacle obstacle =
                    type == SteadyLoad.Type.GET
                            ? outage.toRead(bucket, cluster.partitioner().of(key))
                            : outage.toWrite(bucket, cluster.partitioner().of(key));
            boolean needsRead =
                    (type == SteadyLoad.Type.OVERWRITE || type == SteadyLoad.Type.DELETE)
                            && row.setting.kind() != Quorum.Kind.SLOPPY
                            && row.setting.r() + row.setting.w() > n;
            if (obstacle == null && needsRead) {
                obstacle = outage.toRead(bucket, cluster.partitioner().of(key));
            }
            // The forecast does not count on a read that only fallbacks have served.
            boolean hasReadNoPrimary =
                    sample.outcome() instanceof ReadOutcome.Read read
                            && read.receipt().replicas().stream().noneMatch(Target::isPrimary);
            assertThat(sample.outcome() instanceof Failure || hasReadNoPrimary)
                    .as("%s, %s: %s was forecast for %s", situation, row, obstacle, sample)
                    .isEqualTo(obstacle != null);
        }
    }

    private void beginSituation(List<Setting> settings) {
        if (situation == Situation.ONE_FROZEN) {
            cluster.machine(faulty.getFirst()).process().suspend(60_000 * MILLIS);
            sendOtherTraffic();
            advance(FROZEN_MILLIS);
            return;
        }
        faulty.forEach(node -> cluster.machine(node).crash());
        advance(DOWN_MILLIS);
        if (situation.changesN()) {
            setN(settings, n, false);
        }
    }

    /** A shard learns that a peer is unresponsive only from its own requests. */
    private void sendOtherTraffic() {
        for (PartitionId partition : cluster.partitioner().all()) {
            Key key = newKey("other", each -> cluster.partitioner().of(each).equals(partition));
            GetRequest read =
                    new GetRequest(
                            key,
                            null,
                            null,
                            ReplicaCount.Symbolic.ALL,
                            Quorum.Kind.STRICT,
                            SteadyLoad.TIMEOUT_NANOS);
            for (NodeId node : healthyNodes()) {
                cluster.machine(node).process().node().ordinaryKeys().get(read, _ -> {});
            }
        }
    }

    private void setN(List<Setting> settings, int newN, boolean forgets) {
        Node node = cluster.machine(healthyNodes().getFirst()).process().node();
        for (Setting setting : settings) {
            List<ProposalResult> results = new ArrayList<>();
            node.changeBucket(
                    new Command.SetBucket(setting.bucket(), setting.properties(newN), forgets),
                    SteadyLoad.TIMEOUT_NANOS,
                    (result, _) -> results.add(result));
            while (results.isEmpty()) {
                advance(10);
            }
            assertThat(results).singleElement().isInstanceOf(ProposalResult.Committed.class);
            assertThat(
                            node.metadata()
                                    .bucket(setting.bucket())
                                    .earlierN()
                                    .values()
                                    .contains(earlierN))
                    .isEqualTo(situation.changesN() && newN == n);
        }
    }

    private List<Request> requestsOf(Row row) {
        String bucket = row.setting.bucket();
        Quorum.Kind kind = row.setting.kind();
        if (row.types.contains(SteadyLoad.Type.LIST)) {
            Key key = newKey(bucket, _ -> true);
            return List.of(
                    new Request(SteadyLoad.Type.LIST, kind, key, healthyNodes().getLast(), 0));
        }
        if (row.types.size() == 1) {
            int first = Math.max(earlierN, faulty.size());
            Key key = newKey(bucket, each -> cluster.primaries(each, first).containsAll(faulty));
            NodeId through =
                    cluster.primaries(key, DEFAULT_N).stream()
                            .filter(healthyNodes()::contains)
                            .findFirst()
                            .orElseThrow();
            return List.of(new Request(row.types.getFirst(), kind, key, through, 0));
        }
        List<Request> batch = new ArrayList<>();
        for (PartitionId partition : cluster.partitioner().all()) {
            for (SteadyLoad.Type type : row.types) {
                Key key = newKey(bucket, each -> cluster.partitioner().of(each).equals(partition));
                batch.add(new Request(type, kind, key, healthyNodes().getLast(), 0));
            }
        }
        return List.copyOf(batch);
    }

    private Key newKey(String bucket, Predicate<Key> isSuitable) {
        return Stream.generate(() -> Key.of(bucket, ("k" + keyCount++).getBytes(UTF_8)))
                .limit(10_000)
                .filter(isSuitable)
                .findFirst()
                .orElseThrow();
    }

    /** The samples arrive as time advances. Their times count from now. */
    private List<Sample> send(Row row, List<Request> requests) {
        long startNanos = cluster.scheduler().now();
        List<Sample> samples = new ArrayList<>();
        for (Request request : requests) {
            send(
                    request,
                    row.purpose,
                    outcome ->
                            samples.add(
                                    new Sample(
                                            request,
                                            cluster.scheduler().now() - startNanos,
                                            outcome)));
        }
        return samples;
    }

    private void send(Request request, Purpose purpose, Consumer<Object> listener) {
        KeyValueStore store = cluster.machine(request.through()).process().node().ordinaryKeys();
        Key key = request.key();
        long nanos = SteadyLoad.TIMEOUT_NANOS;
        switch (request.type()) {
            case LIST ->
                    store.list(
                            new ListRequest(
                                    key.bucket(),
                                    key.bytes(),
                                    null,
                                    PAGE_KEYS,
                                    null,
                                    null,
                                    request.kind(),
                                    nanos,
                                    purpose),
                            listener::accept);
            case RANGE -> {
                PartitionId partition = cluster.partitioner().of(key);
                KeyRange range =
                        new KeyRange(key.bucket(), partition, key.bytes(), null, null, false);
                store.range(
                        new RangeRequest(
                                range, PAGE_KEYS, 1 << 20, null, null, request.kind(), nanos),
                        listener::accept);
            }
            default -> load.send(request, listener);
        }
    }

    private List<NodeId> healthyNodes() {
        return cluster.nodes().stream().filter(node -> !faulty.contains(node)).toList();
    }

    private void advance(long millis) {
        cluster.scheduler().time().advanceMillis(millis);
    }
}
