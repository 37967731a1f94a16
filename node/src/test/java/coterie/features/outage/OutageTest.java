package coterie.features.outage;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumChange;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.settings.HintSettings;
import coterie.cluster.settings.RepairSettings;
import coterie.cluster.shard.ShardContext;
import coterie.node.Node;
import coterie.node.testkit.ScriptedCluster;
import coterie.node.testkit.TestNodes;
import coterie.replication.LoneShard;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The simulator's {@code RequestOutcomeTest} compares the forecast with real requests. */
class OutageTest {

    private static final PartitionId PARTITION = PartitionId.of(0);

    private static BucketProperties bucket(int n, int count, Quorum.Kind kind) {
        ReplicaCount replicas = new ReplicaCount.Exactly(count);
        return new BucketProperties(
                n, replicas, replicas, kind, BucketProperties.Conflict.SIBLINGS);
    }

    private static List<NodeId> ids(Ring ring) {
        return ring.members().stream().map(Member::id).toList();
    }

    /** The members are assigned to the regions in turn. */
    private static Ring ring(int nodes, int regions) {
        return Ring.initial(
                IntStream.range(0, nodes)
                        .mapToObj(i ->
                                new Member(
                                        ScriptedCluster.id("n" + i),
                                        "zone",
                                        100,
                                        "r" + i % regions))
                        .toList(),
                16);
    }

    private static boolean succeedsEverywhere(Outage outage, Outage.Request request) {
        return outage.ring().partitioner().all().stream()
                .allMatch(partition -> request.obstacleIn(outage, partition) == null);
    }

    /** Tries every set of failures, and checks the single points of failure on the way. */
    private static int survivedByBruteForce(Outage healthy, Outage.Request request) {
        List<NodeId> nodes = ids(healthy.ring());
        int survived = nodes.size();
        for (int set = 0; set < 1 << nodes.size(); set++) {
            int bits = set;
            Outage outage =
                    healthy.without(
                            IntStream.range(0, nodes.size())
                                    .filter(i -> (bits >> i & 1) == 1)
                                    .mapToObj(nodes::get)
                                    .toList());
            if (!succeedsEverywhere(outage, request)) {
                survived = Math.min(survived, Integer.bitCount(set) - 1);
            } else if (Integer.bitCount(set) <= 2) {
                assertThat(outage.singlePointsOfFailure(request))
                        .containsExactlyElementsOf(
                                nodes.stream()
                                        .filter(node ->
                                                !succeedsEverywhere(
                                                        outage.without(List.of(node)), request))
                                        .toList());
            }
        }
        return survived;
    }

    @ParameterizedTest
    @CsvSource({
        "1, 1, 1", "2, 1, 1", "3, 3, 1", "4, 3, 1", "5, 5, 1", "6, 3, 1", "6, 5, 2", "7, 5, 2"
    })
    void shortcutsAgreeWithEverySetOfFailures(int nodes, int voters, int regions) {
        Ring ring = ring(nodes, regions);
        Outage healthy =
                new Outage(ClusterMetadata.initial(ring), ids(ring).subList(0, voters), true);
        for (Quorum.Kind kind :
                List.of(Quorum.Kind.STRICT, Quorum.Kind.SLOPPY, Quorum.Kind.LOCAL)) {
            for (int n = 1; n <= Math.min(4, nodes); n++) {
                for (int count = 1; count <= n; count++) {
                    BucketProperties bucket = bucket(n, count, kind);
                    assertThat(SurvivedFailures.of(healthy, n, count, count, kind))
                            .as("%s", bucket)
                            .isEqualTo(
                                    new SurvivedFailures(
                                            survivedByBruteForce(
                                                    healthy,
                                                    (outage, id) -> outage.toRead(bucket, id)),
                                            survivedByBruteForce(
                                                    healthy,
                                                    (outage, id) -> outage.toWrite(bucket, id))));
                }
            }
        }
    }

    /**
     * A row names a setting and its quorum, and has a cell for three nodes, and perhaps for more.
     */
    @ParameterizedTest
    @ValueSource(strings = {"README.md", "docs/consistency.md"})
    void manualHasTheSurvivedFailures(String page) throws IOException {
        String text = Files.readString(Path.of(System.getProperty("coterie.root"), page));
        Pattern row =
                Pattern.compile(
                        "(?m)^\\| R = (\\d), W = (\\d)[^|]*\\| `(\\w+)` ((?:\\| \\d, \\d )+)");

        assertThat(row.matcher(text).results())
                .hasSizeGreaterThan(3)
                .allSatisfy(match -> {
                    String[] cells = match.group(4).substring(1).split("\\|", -1);
                    for (int i = 0; i < cells.length; i++) {
                        assertThat(
                                        SurvivedFailures.inClusterOf(
                                                3 + i,
                                                3,
                                                Integer.parseInt(match.group(1)),
                                                Integer.parseInt(match.group(2)),
                                                Quorum.Kind.valueOf(
                                                        match.group(3).toUpperCase(Locale.ROOT))))
                                .as(match.group())
                                .hasToString(cells[i].strip());
                    }
                });
    }

    @Test
    void fallbacksTakeWritesOnlyWithHintsAndCannotReadOlderKeys() {
        Ring ring = ring(5, 1);
        List<NodeId> primaries = ring.preferenceList(PARTITION, 3).primaries();
        Outage outage =
                new Outage(ClusterMetadata.initial(ring), ids(ring), true).without(primaries);
        Outage withoutHints =
                new Outage(ClusterMetadata.initial(ring), ids(ring), false).without(primaries);

        assertThat(outage.toWrite(BucketProperties.SLOPPY_DEFAULT, PARTITION)).isNull();
        assertThat(outage.toRead(BucketProperties.SLOPPY_DEFAULT, PARTITION))
                .isEqualTo(Outage.Obstacle.NO_PRIMARY);
        assertThat(withoutHints.toWrite(BucketProperties.SLOPPY_DEFAULT, PARTITION))
                .isEqualTo(Outage.Obstacle.TOO_FEW_NODES);
    }

    @Test
    void fullOrRefillingReplicaStopsWhatItCannotServe() {
        Ring ring = ring(3, 1);
        NodeId second = ids(ring).get(1);
        Outage outage =
                new Outage(ClusterMetadata.initial(ring), ids(ring), true)
                        .without(ids(ring).subList(0, 1));
        Outage full = outage.with(new Outage.Limits(Set.of(second), Map.of(), Set.of()));
        Outage refilling =
                outage.with(
                        new Outage.Limits(Set.of(), Map.of(second, Set.of(PARTITION)), Set.of()));
        BucketProperties strict = bucket(3, 2, Quorum.Kind.STRICT);

        assertThat(full.toRead(strict, PARTITION)).isNull();
        assertThat(full.toWrite(BucketProperties.SLOPPY_DEFAULT, PARTITION))
                .isEqualTo(Outage.Obstacle.FULL_OR_REFILLING);
        assertThat(refilling.toWrite(strict, PARTITION)).isNull();
        assertThat(refilling.toRead(strict, PARTITION))
                .isEqualTo(Outage.Obstacle.FULL_OR_REFILLING);
        assertThat(refilling.toRead(strict, PartitionId.of(1))).isNull();
        assertThat(refilling.toRead(BucketProperties.SLOPPY_DEFAULT, PARTITION)).isNull();
        assertThat(
                        refilling
                                .without(ids(ring).subList(2, 3))
                                .toRead(bucket(3, 1, Quorum.Kind.SLOPPY), PARTITION))
                .isEqualTo(Outage.Obstacle.FULL_OR_REFILLING);
    }

    @Test
    void nodeThatIsLeavingTakesNoHints() {
        Ring ring = ring(4, 1);
        List<NodeId> order = ring.preferenceList(PARTITION, 4).primaries();
        ClusterMetadata steady = ClusterMetadata.initial(ring);
        ClusterMetadata leaving =
                steady.apply(new Command.Begin(new RingChange.Leave(order.getLast(), false), null))
                        .state();
        BucketProperties single = bucket(1, 1, Quorum.Kind.SLOPPY);
        Function<ClusterMetadata, Outage> outage =
                metadata -> new Outage(metadata, ids(ring), true).without(order.subList(0, 3));

        assertThat(outage.apply(steady).toWrite(single, PARTITION)).isNull();
        assertThat(outage.apply(leaving).toWrite(single, PARTITION))
                .isEqualTo(Outage.Obstacle.TOO_FEW_NODES);
    }

    @Test
    void duringAChangeOfNAStrictWriteAlsoNeedsTheEarlierReplicas() {
        Ring ring = ring(3, 1);
        BucketProperties raised = bucket(3, 2, Quorum.Kind.STRICT);
        QuorumChange change = QuorumChange.between(bucket(1, 1, Quorum.Kind.STRICT), raised);
        Outage outage =
                new Outage(ClusterMetadata.initial(ring), ids(ring), true)
                        .without(ring.preferenceList(PARTITION, 1).primaries());

        assertThat(outage.toWrite(raised, PARTITION)).isNull();
        assertThat(outage.toWrite(raised.withQuorumChange(change), PARTITION))
                .isEqualTo(Outage.Obstacle.TOO_FEW_PRIMARIES);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nodeTellsTheForecastWhetherItStoresHints(boolean isEnabled) {
        LoneShard shard = new LoneShard(3);
        ShardContext context =
                shard.contextWith(new HintSettings(isEnabled, 1_000), RepairSettings.DEFAULT);
        ShardDependencies dependencies =
                new ShardDependencies(Runnable::run, context.environment(), shard.engine, _ -> {});

        Node node =
                new Node(
                        context.self(),
                        context.rings().metadata(),
                        context.settings(),
                        List.of(dependencies),
                        TestNodes.log(
                                context.self(), context.rings().metadata(), context.environment()),
                        TestNodes.firstRun(1, context.environment()));

        assertThat(node.areHintsEnabled()).isEqualTo(isEnabled);
    }

    @Test
    void duringAJoinAWriteNeedsItsQuorumInBothRings() {
        Ring ring = ring(3, 1);
        Member joiner = new Member(ScriptedCluster.id("n3"), "zone", 100, "r0");
        ClusterMetadata joining =
                ClusterMetadata.initial(ring)
                        .apply(new Command.Begin(new RingChange.Join(joiner), null))
                        .state();
        Ring next = Objects.requireNonNull(joining.membership().topology().extraWriteRing());
        NodeId first = ids(ring).getFirst();
        Outage outage = new Outage(joining, ids(ring), true).without(List.of(first, joiner.id()));
        BucketProperties strict = bucket(3, 2, Quorum.Kind.STRICT);

        Map<Boolean, List<PartitionId>> byLoss =
                ring.partitioner().all().stream()
                        .collect(
                                Collectors.partitioningBy(partition ->
                                        next.preferenceList(partition, 3)
                                                .primaries()
                                                .containsAll(List.of(first, joiner.id()))));

        assertThat(byLoss.get(true))
                .isNotEmpty()
                .allMatch(partition ->
                        outage.toWrite(strict, partition) == Outage.Obstacle.TOO_FEW_PRIMARIES);
        assertThat(byLoss.get(false))
                .isNotEmpty()
                .allMatch(partition -> outage.toWrite(strict, partition) == null);
    }

    @Test
    void lossOfTheRegionWithMostVotersStopsOnlyStrictRequests() {
        Ring ring = ring(6, 2);
        Outage outage =
                new Outage(ClusterMetadata.initial(ring), ids(ring).subList(0, 5), true)
                        .without(ring.members("r0").stream().map(Member::id).toList());

        assertThat(outage.toWrite(bucket(3, 2, Quorum.Kind.LOCAL), PARTITION)).isNull();
        assertThat(outage.toRead(BucketProperties.SLOPPY_DEFAULT, PARTITION)).isNull();
        assertThat(outage.toRead(bucket(3, 1, Quorum.Kind.STRICT), PARTITION))
                .isEqualTo(Outage.Obstacle.NO_VOTER_MAJORITY);
    }
}
