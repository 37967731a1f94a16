package coterie.cluster.shard;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.StrongRequest.Change;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.environment.Event;
import coterie.cluster.metadata.Command;
import coterie.cluster.register.Condition;
import coterie.cluster.settings.NodeSettings;
import coterie.cluster.testkit.TestRings;
import coterie.features.strong.register.RegisterReply;
import coterie.node.Node;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.memory.Quota;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the memory limit with small requests for a large record on n1, while n2 does not reply. */
class RecordMemoryUsageTest {
    private static final Key KEY = ShardFixture.key(1);
    private static final int RECORD_BYTES = (int) RecordMemoryUsage.MIN_COUNTED_BYTES;
    private static final long TIMEOUT_NANOS = 1_000_000_000L;
    private static final long BEYOND_TIMEOUT_MILLIS = 2_000;

    private final ShardFixture fixture = new ShardFixture(2, 4);
    private final RecordMemoryUsage memory = fixture.n1().context().recordMemory();
    private final List<ReadOutcome> readOutcomes = new ArrayList<>();
    private final List<WriteOutcome> writeOutcomes = new ArrayList<>();

    @BeforeEach
    void storeRecordAndDropReplies() {
        fixture.store(
                fixture.n1(),
                KEY,
                ShardFixture.siblingsWithCounter(1, new Content("a/b", new byte[RECORD_BYTES])));
        fixture.rewriteMessagesFromN2(_ -> null);
    }

    private void leaveMemoryFor(int records) {
        memory.add(NodeSettings.DEFAULT.maxRecordMemoryBytes() - (long) records * RECORD_BYTES);
    }

    private void get(Key key, int n) {
        GetRequest request =
                new GetRequest(
                        key, null, n, ReplicaCount.Symbolic.ALL, Quorum.Kind.SLOPPY, TIMEOUT_NANOS);
        fixture.n1().shard().coordinator().get(request, readOutcomes::add);
    }

    private void put(ReplicaCount w) {
        Content value = new Content("a/b", new byte[1]);
        PutRequest request =
                new PutRequest(KEY, value, null, 2, w, Quorum.Kind.SLOPPY, TIMEOUT_NANOS);
        fixture.n1().shard().coordinator().put(request, writeOutcomes::add);
    }

    @Test
    void shardsShareOneMemoryLimit() {
        Quota quota = new Quota("bytes", 10);
        List<RecordMemoryUsage> shards =
                List.of(new RecordMemoryUsage(quota, 2), new RecordMemoryUsage(quota, 2));

        shards.getFirst().add(9);
        assertThat(shards).noneMatch(RecordMemoryUsage::isLimitReached);
        shards.getLast().add(1);
        assertThat(shards).allMatch(RecordMemoryUsage::isLimitReached);
    }

    @Test
    void readsBeyondTheMemoryLimitAreShed() {
        leaveMemoryFor(3);

        for (int i = 0; i < 5; i++) {
            get(KEY, 2);
        }
        fixture.advanceMillis(100);

        assertThat(readOutcomes).hasSize(2).containsOnly(Failure.Overloaded.OVERLOADED);
        assertThat(fixture.count(Event.REQUEST_SHED)).isEqualTo(2);
    }

    @Test
    void keyThatWasLargeIsShedWithoutBeingRead() {
        fixture.store(
                fixture.n1(),
                KEY,
                ShardFixture.siblingsWithCounter(2, new Content("a/b", new byte[300_000])));
        get(KEY, 2);
        fixture.advanceMillis(BEYOND_TIMEOUT_MILLIS);
        readOutcomes.clear();
        leaveMemoryFor(3);

        get(KEY, 2);

        // Storage would respond only in a later task.
        assertThat(readOutcomes).containsExactly(Failure.Overloaded.OVERLOADED);
        assertThat(memory.expectedBytes(KEY)).isGreaterThanOrEqualTo(300_000);
    }

    @ParameterizedTest
    @CsvSource({
        "OVERLOADED, OVERLOADED, TIMEOUT, true",
        "OVERLOADED, OK, UNREACHABLE, true",
        "OVERLOADED, TIMEOUT, UNREACHABLE, false",
        "OK, PENDING, TIMEOUT, false"
    })
    void failureIsAnOverloadIfOnlySheddingPreventedTheQuorum(
            ReplicaState first, ReplicaState second, ReplicaState third, boolean isOverload) {
        List<Failure.ReplicaReport> replicas =
                Stream.of(first, second, third)
                        .map(state ->
                                new Failure.ReplicaReport(Target.primary(new NodeId("n1")), state))
                        .toList();
        Failure.QuorumNotMet failure =
                new Failure.QuorumNotMet(2, 0, replicas, Failure.Outcome.NOTHING_DONE);

        assertThat(failure.isOverload()).isEqualTo(isOverload);
        assertThat(failure.withUnknownOutcome().isOverload()).isFalse();
    }

    /** If n1 is not a replica, it may admit many reads before the first record arrives. */
    @ParameterizedTest
    @CsvSource({"0, true", "1, false"})
    void readIsShedWhenALargeRecordArrivesAtTheMemoryLimit(
            int bytesBelowThreshold, boolean isShed) {
        Key key =
                IntStream.range(2, 100)
                        .mapToObj(ShardFixture::key)
                        .filter(candidate ->
                                TestRings.primaries(fixture.ring(), candidate, 1)
                                        .contains(ShardFixture.N2))
                        .findFirst()
                        .orElseThrow();
        Content value = new Content("a/b", new byte[RECORD_BYTES - bytesBelowThreshold]);
        fixture.store(fixture.n2(), key, ShardFixture.siblingsWithCounter(1, value));
        fixture.rewriteMessagesFromN2(message -> message);
        get(key, 1);

        leaveMemoryFor(0);
        fixture.advanceMillis(100);

        assertThat(readOutcomes)
                .singleElement()
                .isInstanceOf(isShed ? Failure.Overloaded.class : ReadOutcome.Read.class);
    }

    @Test
    void shedReadReservesNoMemoryForALateReply() {
        ShardFixture threeNodes = new ShardFixture(3, 64);
        NodeId thirdNode = new NodeId("n3");
        Key key =
                IntStream.range(0, 1_000)
                        .mapToObj(ShardFixture::key)
                        .filter(candidate ->
                                !TestRings.primaries(threeNodes.ring(), candidate, 2)
                                        .contains(ShardFixture.N1))
                        .findFirst()
                        .orElseThrow();
        Siblings large =
                ShardFixture.siblingsWithCounter(1, new Content("a/b", new byte[RECORD_BYTES]));
        threeNodes.store(threeNodes.n2(), key, large);
        RecordMemoryUsage usage = threeNodes.n1().context().recordMemory();
        threeNodes
                .n1()
                .shard()
                .coordinator()
                .get(
                        new GetRequest(
                                key,
                                null,
                                2,
                                ReplicaCount.Symbolic.ALL,
                                Quorum.Kind.SLOPPY,
                                TIMEOUT_NANOS),
                        readOutcomes::add);
        usage.add(NodeSettings.DEFAULT.maxRecordMemoryBytes());
        threeNodes.advanceMillis(10);
        assertThat(readOutcomes).containsExactly(Failure.Overloaded.OVERLOADED);
        usage.add(-1);

        long id = threeNodes.sentTo(thirdNode, ReplicaRead.class).getFirst().id();
        threeNodes
                .n1()
                .context()
                .onReply(
                        thirdNode,
                        new ReadReply(
                                id, ShardFixture.EPOCH, new ReplicatedRecord(large, 2), true));

        assertThat(usage.isLimitReached()).isFalse();
    }

    @Test
    void requestsAreShedUntilMemoryIsReleased() {
        leaveMemoryFor(1);
        get(KEY, 2);
        fixture.advanceMillis(100);

        get(ShardFixture.key(2), 2);

        assertThat(readOutcomes).containsExactly(Failure.Overloaded.OVERLOADED);
        fixture.advanceMillis(BEYOND_TIMEOUT_MILLIS);
        assertThat(memory.isLimitReached()).isFalse();
    }

    @Test
    void writeReservesMemoryForItsWholeRecordUntilItEnds() {
        leaveMemoryFor(1);

        put(ReplicaCount.Symbolic.ALL);

        fixture.advanceMillis(100);
        assertThat(memory.isLimitReached()).isTrue();
        fixture.advanceMillis(BEYOND_TIMEOUT_MILLIS);
        assertThat(memory.isLimitReached()).isFalse();
    }

    private static ScriptedCluster withStrongKeys(int nodes) {
        ScriptedCluster cluster = new ScriptedCluster(nodes, 4);
        for (int i = 1; i <= nodes; i++) {
            String node = "n" + i;
            cluster.node(node)
                    .loadDiskId(id ->
                            cluster.applyMetadata(
                                    new Command.SetDisk(ScriptedCluster.id(node), id)));
        }
        cluster.awaitStart();
        return cluster;
    }

    private static Node primary(ScriptedCluster cluster, int position) {
        return cluster.node(
                TestRings.primaries(cluster.membership().ring(), KEY, 3).get(position).value());
    }

    private static void writeStrongKey(Node node) {
        Content value = new Content("a/b", new byte[RECORD_BYTES]);
        Change write = new Change(Condition.Always.ALWAYS, value, null);
        node.strongKeys().execute(new StrongRequest(KEY, write, null, TIMEOUT_NANOS), _ -> {});
    }

    @Test
    void strongReadReservesMemoryWhileItWaitsForASecondReplica() {
        ScriptedCluster cluster = withStrongKeys(3);
        Node first = primary(cluster, 0);
        writeStrongKey(first);
        cluster.advanceMillis(500);
        cluster.setMessageFilter(
                (_, message) -> !(message instanceof RegisterReply.AcceptorResponse));
        memoryOf(first).add(NodeSettings.DEFAULT.maxRecordMemoryBytes() - RECORD_BYTES);

        first.strongKeys()
                .execute(
                        new StrongRequest(KEY, StrongRequest.Read.READ, null, TIMEOUT_NANOS),
                        _ -> {});

        cluster.advanceMillis(10);
        assertThat(memoryOf(first).isLimitReached()).isTrue();
        cluster.advanceMillis(10_000);
        assertThat(memoryOf(first).isLimitReached()).isFalse();
    }

    @Test
    void strongWriteReleasesMemoryWithoutWaitingForItsLastReplica() {
        ScriptedCluster cluster = withStrongKeys(3);
        Node second = primary(cluster, 1);
        writeStrongKey(second);
        cluster.advanceMillis(500);
        cluster.isolate(primary(cluster, 0).self().value());
        second.peerListener().onConnected(primary(cluster, 0).self());
        memoryOf(second).add(NodeSettings.DEFAULT.maxRecordMemoryBytes() - RECORD_BYTES);
        long prepares = cluster.count(Event.STRONG_PREPARE);

        writeStrongKey(second);

        int millisAtMemoryLimit = 0;
        for (int millis = 0; millis < 1_000; millis++) {
            cluster.advanceMillis(1);
            millisAtMemoryLimit += memoryOf(second).isLimitReached() ? 1 : 0;
        }
        assertThat(millisAtMemoryLimit).as("only during its two phases").isBetween(1, 20);
        assertThat(cluster.count(Event.STRONG_PREPARE)).isGreaterThan(prepares);
    }

    @Test
    void queuedWriteIsShedWithoutReplicationWhenMemoryRunsOut() {
        put(ReplicaCount.Symbolic.ALL);

        leaveMemoryFor(0);
        // The other replica is a candidate until it proves unresponsive.
        fixture.advanceMillis(PeerMonitor.UNRESPONSIVE_AFTER_NANOS / 1_000_000 + 100);

        assertThat(writeOutcomes).containsExactly(Failure.Overloaded.OVERLOADED);
        assertThat(fixture.sentBy(ShardFixture.N1, WriteRequest.Replicate.class)).isEmpty();
    }

    @Test
    void acknowledgedWriteWaitsForALateReplicaBelowHalfTheMemoryLimit() {
        put(ReplicaCount.Symbolic.ONE);
        fixture.advanceMillis(100);

        assertThat(writeOutcomes).singleElement().isInstanceOf(WriteOutcome.Written.class);
        assertThat(fixture.n1().engine().hintBacklogs()).isEmpty();
    }

    @Test
    void acknowledgedWriteStoresAHintImmediatelyAboveHalfTheMemoryLimit() {
        leaveMemoryFor(1);

        put(ReplicaCount.Symbolic.ONE);
        fixture.advanceMillis(100);

        assertThat(writeOutcomes).singleElement().isInstanceOf(WriteOutcome.Written.class);
        assertThat(memory.isLimitReached()).isFalse();
        assertThat(fixture.n1().engine().hintBacklogs()).hasSize(1);
    }

    private static RecordMemoryUsage memoryOf(Node node) {
        return new RecordMemoryUsage(node.memory().records(), 1);
    }
}
