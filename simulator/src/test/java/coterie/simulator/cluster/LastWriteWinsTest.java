package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.Command;
import coterie.ring.NodeId;
import coterie.ring.property.Property;
import coterie.simulator.check.NamedValues;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests a last-write-wins bucket on nodes whose clocks are an hour ahead or behind. */
class LastWriteWinsTest {

    private static final long HOUR_MILLIS = 3_600_000;
    private static final long TIMEOUT_MILLIS = 1_000;
    private static final long TIMEOUT_NANOS = TIMEOUT_MILLIS * Scenario.MILLIS;
    private static final List<String> REPLICAS = List.of("n1", "n2", "n3");

    private ClusterTranscript cluster = new ClusterTranscript(4, false);

    /** The causal context and the latest timestamp that a response gave to a client. */
    private record ClientContext(@Nullable CausalContext context, @Nullable Long latestMillis) {
        static final ClientContext NONE = new ClientContext(null, null);
    }

    LastWriteWinsTest() {
        setUp(cluster);
    }

    private void setUp(ClusterTranscript newCluster) {
        cluster = newCluster;
        cluster.machine("n1").setClockSkewMillis(HOUR_MILLIS);
        cluster.machine("n2").setClockSkewMillis(-HOUR_MILLIS);
        setConflictMode(BucketProperties.Conflict.LAST_WRITE_WINS);
    }

    private void setConflictMode(BucketProperties.Conflict conflict) {
        BucketProperties properties =
                new BucketProperties(
                        3,
                        ReplicaCount.Symbolic.QUORUM,
                        ReplicaCount.Symbolic.QUORUM,
                        Quorum.Kind.STRICT,
                        conflict);
        cluster.commit(new Command.SetBucket(cluster.key().bucket(), properties));
    }

    private ClientContext put(String node, String value, ClientContext clientContext, int w) {
        return write(node, NamedValues.create(value, 0), clientContext, w, Quorum.Kind.STRICT);
    }

    private ClientContext write(
            String node, Value value, ClientContext clientContext, int w, Quorum.Kind kind) {
        PutRequest request =
                new PutRequest(
                        cluster.key(),
                        new KeyWrite.Store(value),
                        clientContext.context(),
                        clientContext.latestMillis(),
                        3,
                        new ReplicaCount.Exactly(w),
                        kind,
                        TIMEOUT_NANOS,
                        null);
        WriteOutcome[] outcome = new WriteOutcome[1];
        cluster.process(node).node().ordinaryKeys().put(request, response -> outcome[0] = response);
        cluster.advanceMillis(TIMEOUT_MILLIS);
        assertThat(outcome[0]).isInstanceOf(WriteOutcome.Written.class);
        WriteOutcome.Written written = (WriteOutcome.Written) outcome[0];
        assertThat(written.latestWriteMillis()).isNotNull();
        return new ClientContext(written.context(), written.latestWriteMillis());
    }

    private ReadOutcome.Read read(String node, int r) {
        GetRequest request =
                new GetRequest(
                        cluster.key(),
                        null,
                        3,
                        new ReplicaCount.Exactly(r),
                        Quorum.Kind.STRICT,
                        TIMEOUT_NANOS);
        ReadOutcome[] outcome = new ReadOutcome[1];
        cluster.process(node).node().ordinaryKeys().get(request, response -> outcome[0] = response);
        cluster.advanceMillis(TIMEOUT_MILLIS);
        assertThat(outcome[0]).isInstanceOf(ReadOutcome.Read.class);
        return (ReadOutcome.Read) outcome[0];
    }

    private static String names(Siblings siblings) {
        return siblings.values().stream()
                .map(sibling -> NamedValues.nameOf(sibling.value()))
                .collect(Collectors.joining(" "));
    }

    private void assertAllReadsReturn(String value) {
        for (String node : List.of("n1", "n2", "n3", "n4")) {
            for (int r = 1; r <= 3; r++) {
                assertThat(names(read(node, r).siblings()))
                        .as("a read of %d replicas through %s", r, node)
                        .isEqualTo(value);
            }
        }
    }

    private void isolateReplicas() {
        REPLICAS.forEach(cluster::isolate);
    }

    private void healNetwork() {
        cluster.healNetwork();
        cluster.settle();
    }

    @Test
    void laterWriteWinsEvenIfItsClockIsTwoHoursBehind() {
        ClientContext first = put("n1", "first", ClientContext.NONE, 3);
        ClientContext second = put("n2", "second", ClientContext.NONE, 3);
        assertThat(second.latestMillis()).isGreaterThan(first.latestMillis());
        assertAllReadsReturn("second");

        put("n3", "third", first, 3);
        assertAllReadsReturn("third");
        assertThat(cluster.violations()).isEmpty();
    }

    /**
     * The client's context covers only the first value. Its timestamp is what keeps a concurrent
     * value, which had lost to the first, from becoming the winner.
     */
    @Test
    void writeWithClientTimestampWinsAtReplicaThatMissedEarlierWrites() {
        ClientContext firstWrite = writeConcurrently();
        healNetwork();
        put("n2", "second", new ClientContext(firstWrite.context(), null), 3);
        assertThat(names(read("n4", 3).siblings())).isEqualTo("other");

        setUp(new ClusterTranscript(4, false));
        ClientContext first = writeConcurrently();
        healNetwork();
        put("n2", "second", first, 3);
        assertAllReadsReturn("second");
        assertThat(cluster.violations()).isEmpty();
    }

    /**
     * Writes at n1 and n3 while all replicas are isolated, so n2 receives neither write. Returns
     * the response from n1.
     */
    private ClientContext writeConcurrently() {
        isolateReplicas();
        ClientContext first = put("n1", "first", ClientContext.NONE, 1);
        put("n3", "other", ClientContext.NONE, 1);
        return first;
    }

    @Test
    void forwardedWriteKeepsClientTimestamp() {
        long clientMillis = cluster.machine("n1").wallMillis() + 5 * HOUR_MILLIS;
        ClientContext response = put("n4", "far ahead", new ClientContext(null, clientMillis), 3);
        assertThat(response.latestMillis()).isEqualTo(clientMillis + 1);
    }

    @Test
    void replicasAgreeOnTheWinnerOfConcurrentWritesAndKeepThemAll() {
        writeConcurrently();
        put("n2", "third", ClientContext.NONE, 1);
        healNetwork();

        ReadOutcome.Read read = read("n4", 3);
        cluster.settle();
        assertAllReadsReturn("first");
        for (String node : REPLICAS) {
            assertThat(cluster.durableRecord(node).siblings().values()).hasSize(3);
            assertThat(cluster.durableRecord(node).siblings().context())
                    .isEqualTo(read.siblings().context());
        }
        assertThat(names(readReplica("n2").siblings()).split(" ")).hasSize(3);
        assertThat(readReplica("n2").latestWriteMillis()).isEqualTo(read.latestWriteMillis());
    }

    private ReadOutcome.Read readReplica(String member) {
        ReadOutcome[] outcome = new ReadOutcome[1];
        cluster.process(member)
                .node()
                .ordinaryKeys()
                .readReplica(
                        cluster.key(),
                        new NodeId(member),
                        TIMEOUT_NANOS,
                        response -> outcome[0] = response);
        cluster.advanceMillis(TIMEOUT_MILLIS);
        return (ReadOutcome.Read) outcome[0];
    }

    @Test
    void bucketSwitchedToSiblingsReturnsAllValuesWithoutTimestamp() {
        writeConcurrently();
        healNetwork();
        read("n4", 3);
        setConflictMode(BucketProperties.Conflict.SIBLINGS);
        ReadOutcome.Read read = read("n4", 3);
        assertThat(read.siblings().values()).hasSize(2);
        assertThat(read.latestWriteMillis()).isNull();

        setConflictMode(BucketProperties.Conflict.LAST_WRITE_WINS);
        assertAllReadsReturn("first");
    }

    @Test
    void latestDeleteWinsOverConcurrentOlderValue() {
        isolateReplicas();
        write("n1", Tombstone.TOMBSTONE, ClientContext.NONE, 1, Quorum.Kind.STRICT);
        put("n3", "older", ClientContext.NONE, 1);
        healNetwork();
        ReadOutcome.Read read = read("n2", 3);
        assertThat(read.siblings().isAbsent()).isTrue();
        assertThat(cluster.durableRecord("n3").siblings().isAbsent()).isFalse();

        put(
                "n2",
                "again",
                new ClientContext(read.siblings().context(), read.latestWriteMillis()),
                3);
        assertAllReadsReturn("again");
    }

    @Test
    void writeAtFallbackSupersedesItsHintsForAllTargets() {
        setUp(new ClusterTranscript(5));
        cluster.machine("n4").setClockSkewMillis(HOUR_MILLIS);
        cluster.machine("n5").setClockSkewMillis(-HOUR_MILLIS);
        REPLICAS.forEach(cluster::crash);
        cluster.settle();
        write("n4", NamedValues.create("first", 0), ClientContext.NONE, 2, Quorum.Kind.SLOPPY);
        cluster.isolate("n4");
        cluster.settle();

        write("n5", NamedValues.create("second", 0), ClientContext.NONE, 1, Quorum.Kind.SLOPPY);
        assertThat(names(readReplica("n5").siblings())).isEqualTo("second");

        cluster.healNetwork();
        REPLICAS.forEach(cluster::start);
        cluster.advanceMillis(20_000);

        read("n1", 3);
        assertThat(names(read("n2", 2).siblings())).isEqualTo("second");
    }

    /** A write gets a later timestamp than the values that it supersedes. */
    @Test
    void timestampsOfMajorityReadsNeverDecrease() {
        for (int seed = 0; seed < Property.share(6); seed++) {
            setUp(new ClusterTranscript(4, false));
            SplittableRandom random = new SplittableRandom(seed);
            ClientContext client = ClientContext.NONE;
            long latest = Long.MIN_VALUE;
            for (int step = 0; step < 12; step++) {
                String isolated = REPLICAS.get(random.nextInt(3));
                List<String> others =
                        REPLICAS.stream().filter(node -> !node.equals(isolated)).toList();
                cluster.isolate(isolated);
                put(isolated, "blind" + step, ClientContext.NONE, 1);
                ClientContext clientContext = random.nextBoolean() ? client : ClientContext.NONE;
                client = put(others.get(random.nextInt(2)), "w" + step, clientContext, 2);
                latest = Math.max(latest, requireTimestamp(client.latestMillis()));
                healNetwork();
                ReadOutcome.Read read = read(REPLICAS.get(random.nextInt(3)), 2);
                assertThat(requireTimestamp(read.latestWriteMillis()))
                        .as("seed %d, step %d", seed, step)
                        .isGreaterThanOrEqualTo(latest);
                latest = requireTimestamp(read.latestWriteMillis());
                client = new ClientContext(read.siblings().context(), read.latestWriteMillis());
            }
            assertThat(cluster.violations()).isEmpty();
        }
    }

    private static long requireTimestamp(@Nullable Long millis) {
        assertThat(millis).isNotNull();
        return millis;
    }
}
