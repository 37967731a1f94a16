package coterie.replication.shard;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.Node;
import coterie.replication.ShardFixture;
import coterie.replication.api.Failure;
import coterie.replication.api.GetRequest;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.StrongRequest.Change;
import coterie.replication.api.WriteOutcome;
import coterie.replication.membership.metadata.Command;
import coterie.replication.strong.register.Condition;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.RegisterReply;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.SharedRecord;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Small requests for a large record at n1, while n2 is silent. */
class RecordMemoryUsageTest {
    private static final Key KEY = ShardFixture.key(1);
    private static final int RECORD_BYTES = (int) RecordMemoryUsage.MIN_COUNTED_BYTES;
    private static final long TIMEOUT_NANOS = 1_000_000_000L;
    private static final long BEYOND_TIMEOUT_MILLIS = 2_000;

    private final ShardFixture stage = new ShardFixture(2, 4);
    private final RecordMemoryUsage held = stage.one().context().heldRecords();
    private final List<ReadOutcome> read = new ArrayList<>();
    private final List<WriteOutcome> written = new ArrayList<>();

    @BeforeEach
    void storeAndSilence() {
        stage.store(
                stage.one(),
                KEY,
                ShardFixture.written(1, new Content("a/b", new byte[RECORD_BYTES])));
        stage.distort(_ -> null);
    }

    private void leaveRoomFor(int records) {
        held.add(NodeSettings.DEFAULT.heldBytes() - (long) records * RECORD_BYTES);
    }

    private void get(Key key, int n) {
        GetRequest request =
                new GetRequest(
                        key, null, n, ReplicaCount.Word.ALL, Quorum.Kind.SLOPPY, TIMEOUT_NANOS);
        stage.one().shard().coordinator().get(request, read::add);
    }

    private void put(ReplicaCount w) {
        Content value = new Content("a/b", new byte[1]);
        PutRequest request =
                new PutRequest(KEY, value, null, 2, w, Quorum.Kind.SLOPPY, TIMEOUT_NANOS);
        stage.one().shard().coordinator().put(request, written::add);
    }

    @Test
    void theShardsOfANodeShareTheRoom() {
        List<RecordMemoryUsage> shards = RecordMemoryUsage.ofShards(2, 10);

        shards.getFirst().add(9);
        assertThat(shards).noneMatch(RecordMemoryUsage::areTooMany);
        shards.getLast().add(1);
        assertThat(shards).allMatch(RecordMemoryUsage::areTooMany);
    }

    @Test
    void readsBeyondTheRoomAreShed() {
        leaveRoomFor(3);

        for (int i = 0; i < 5; i++) {
            get(KEY, 2);
        }
        stage.pass(100);

        assertThat(read).hasSize(2).containsOnly(Failure.Overloaded.OVERLOADED);
        assertThat(stage.count(Event.REQUEST_SHED)).isEqualTo(2);
    }

    /** Where n1 is no replica, it has taken many before the first record comes. */
    @ParameterizedTest
    @CsvSource({"0, true", "1, false"})
    void aReadIsShedWhenItsRecordComesUnlessThatIsSmall(int bytesLess, boolean isShed) {
        Key key =
                IntStream.range(2, 100)
                        .mapToObj(ShardFixture::key)
                        .filter(one ->
                                ScriptedCluster.primaries(stage.ring(), one, 1)
                                        .contains(ShardFixture.TWO))
                        .findFirst()
                        .orElseThrow();
        Content value = new Content("a/b", new byte[RECORD_BYTES - bytesLess]);
        stage.store(stage.two(), key, ShardFixture.written(1, value));
        stage.distort(message -> message);
        get(key, 1);

        leaveRoomFor(0);
        stage.pass(100);

        assertThat(read)
                .singleElement()
                .isInstanceOf(isShed ? Failure.Overloaded.class : ReadOutcome.Read.class);
    }

    @Test
    void aReadThatWasShedHoldsNoLaterReply() {
        ShardFixture three = new ShardFixture(3, 64);
        NodeId other = new NodeId("n3");
        Key key =
                IntStream.range(0, 1_000)
                        .mapToObj(ShardFixture::key)
                        .filter(one ->
                                !ScriptedCluster.primaries(three.ring(), one, 2)
                                        .contains(ShardFixture.ONE))
                        .findFirst()
                        .orElseThrow();
        Siblings large = ShardFixture.written(1, new Content("a/b", new byte[RECORD_BYTES]));
        three.store(three.two(), key, large);
        RecordMemoryUsage records = three.one().context().heldRecords();
        three.one()
                .shard()
                .coordinator()
                .get(
                        new GetRequest(
                                key,
                                null,
                                2,
                                ReplicaCount.Word.ALL,
                                Quorum.Kind.SLOPPY,
                                TIMEOUT_NANOS),
                        read::add);
        records.add(NodeSettings.DEFAULT.heldBytes());
        three.pass(10);
        assertThat(read).containsExactly(Failure.Overloaded.OVERLOADED);
        records.add(-1);

        long id = three.saidTo(other, PeerRequest.Read.class).getFirst().id();
        three.one()
                .shard()
                .take(
                        other,
                        new PeerReply.ReadReply(
                                id, ShardFixture.EPOCH, new SharedRecord(large, 2), true));

        assertThat(records.areTooMany()).isFalse();
    }

    @Test
    void noRequestIsTakenUntilThoseThatHoldTheRoomHaveEnded() {
        leaveRoomFor(1);
        get(KEY, 2);
        stage.pass(100);

        get(ShardFixture.key(2), 2);

        assertThat(read).containsExactly(Failure.Overloaded.OVERLOADED);
        stage.pass(BEYOND_TIMEOUT_MILLIS);
        assertThat(held.areTooMany()).isFalse();
    }

    @Test
    void aWriteHoldsItsWholeRecordUntilItEnds() {
        leaveRoomFor(1);

        put(ReplicaCount.Word.ALL);

        stage.pass(100);
        assertThat(held.areTooMany()).isTrue();
        stage.pass(BEYOND_TIMEOUT_MILLIS);
        assertThat(held.areTooMany()).isFalse();
    }

    private static ScriptedCluster withStrongKeys(int nodes) {
        ScriptedCluster troupe = new ScriptedCluster(nodes, 4);
        for (int i = 1; i <= nodes; i++) {
            String node = "n" + i;
            troupe.node(node)
                    .findDisk(
                            id -> troupe.agree(new Command.SetDisk(ScriptedCluster.id(node), id)));
        }
        troupe.pass(20);
        return troupe;
    }

    private static Node primary(ScriptedCluster troupe, int place) {
        return troupe.node(
                ScriptedCluster.primaries(troupe.membership().ring(), KEY, 3).get(place).value());
    }

    private static void writeStrongly(Node node) {
        Content value = new Content("a/b", new byte[RECORD_BYTES]);
        Change write = new Change(Condition.Always.ALWAYS, value, null);
        node.strongKeys().strong(new StrongRequest(KEY, write, null, TIMEOUT_NANOS), _ -> {});
    }

    @Test
    void aStrongReadHoldsItsValueWhileItWaitsForASecondReplica() {
        ScriptedCluster troupe = withStrongKeys(3);
        Node first = primary(troupe, 0);
        writeStrongly(first);
        troupe.pass(500);
        troupe.onArrival((_, message) -> !(message instanceof RegisterReply.AcceptorResponse));
        first.heldRecords(0).add(NodeSettings.DEFAULT.heldBytes() - RECORD_BYTES);

        first.strongKeys()
                .strong(
                        new StrongRequest(KEY, StrongRequest.Read.READ, null, TIMEOUT_NANOS),
                        _ -> {});

        troupe.pass(10);
        assertThat(first.heldRecords(0).areTooMany()).isTrue();
        troupe.pass(10_000);
        assertThat(first.heldRecords(0).areTooMany()).isFalse();
    }

    @Test
    void aStrongWriteHoldsNoValueOnceOnlyItsLastReplicaIsLate() {
        ScriptedCluster troupe = withStrongKeys(3);
        Node second = primary(troupe, 1);
        writeStrongly(second);
        troupe.pass(500);
        troupe.silence(primary(troupe, 0).self().value());
        second.peerListener().connected(primary(troupe, 0).self());
        second.heldRecords(0).add(NodeSettings.DEFAULT.heldBytes() - RECORD_BYTES);
        long prepares = troupe.count(Event.STRONG_PREPARE);

        writeStrongly(second);

        int millisHeld = 0;
        for (int millis = 0; millis < 1_000; millis++) {
            troupe.pass(1);
            millisHeld += second.heldRecords(0).areTooMany() ? 1 : 0;
        }
        assertThat(millisHeld).as("only during its two phases").isBetween(1, 20);
        assertThat(troupe.count(Event.STRONG_PREPARE)).isGreaterThan(prepares);
    }

    @Test
    void aWriteThatFindsNoRoomAtItsTurnIsShedAndHasDoneNothing() {
        put(ReplicaCount.Word.ALL);

        leaveRoomFor(0);
        stage.pass(100);

        assertThat(written).containsExactly(Failure.Overloaded.OVERLOADED);
        assertThat(stage.said(ShardFixture.ONE, WriteRequest.Replicate.class)).isEmpty();
    }

    @Test
    void anAnsweredWriteWaitsForTheLateReplicaWhileHalfOfTheRoomIsFree() {
        put(ReplicaCount.Word.ONE);
        stage.pass(100);

        assertThat(written).singleElement().isInstanceOf(WriteOutcome.Written.class);
        assertThat(stage.one().engine().hintCounts()).isEmpty();
    }

    @Test
    void beyondThatItLeavesAHintAtOnce() {
        leaveRoomFor(1);

        put(ReplicaCount.Word.ONE);
        stage.pass(100);

        assertThat(written).singleElement().isInstanceOf(WriteOutcome.Written.class);
        assertThat(held.areTooMany()).isFalse();
        assertThat(stage.one().engine().hintCounts()).hasSize(1);
    }
}
