package coterie.replication.shard;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.Node;
import coterie.replication.Stage;
import coterie.replication.Troupe;
import coterie.replication.agreed.Command;
import coterie.replication.api.Count;
import coterie.replication.api.Failure;
import coterie.replication.api.GetRequest;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.StrongRequest.Change;
import coterie.replication.api.WriteOutcome;
import coterie.replication.message.RegisterReply;
import coterie.replication.message.Request;
import coterie.replication.register.Condition;
import coterie.ring.Key;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Small requests for a large record at n1, while n2 is silent. */
class HeldRecordsTest {
    private static final Key KEY = Stage.key(1);
    private static final int RECORD_BYTES = (int) HeldRecords.LEAST_COUNTED_BYTES;
    private static final long TIMEOUT_NANOS = 1_000_000_000L;
    private static final long BEYOND_TIMEOUT_MILLIS = 2_000;

    private final Stage stage = new Stage(2, 4);
    private final HeldRecords held = stage.one().context().heldRecords();
    private final List<ReadOutcome> read = new ArrayList<>();
    private final List<WriteOutcome> written = new ArrayList<>();

    @BeforeEach
    void storeAndSilence() {
        stage.store(stage.one(), KEY, Stage.written(1, new Content("a/b", new byte[RECORD_BYTES])));
        stage.distort(_ -> null);
    }

    private void leaveRoomFor(int records) {
        held.add(NodeSettings.DEFAULT.heldBytes() - (long) records * RECORD_BYTES);
    }

    private void get(Key key, int n) {
        GetRequest request =
                new GetRequest(key, null, n, Count.Word.ALL, Quorum.Kind.SLOPPY, TIMEOUT_NANOS);
        stage.one().shard().coordinator().get(request, read::add);
    }

    private void put(Count w) {
        Content value = new Content("a/b", new byte[1]);
        PutRequest request =
                new PutRequest(KEY, value, null, 2, w, Quorum.Kind.SLOPPY, TIMEOUT_NANOS);
        stage.one().shard().coordinator().put(request, written::add);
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
                        .mapToObj(Stage::key)
                        .filter(one -> Troupe.primaries(stage.ring(), one, 1).contains(Stage.TWO))
                        .findFirst()
                        .orElseThrow();
        Content value = new Content("a/b", new byte[RECORD_BYTES - bytesLess]);
        stage.store(stage.two(), key, Stage.written(1, value));
        stage.distort(message -> message);
        get(key, 1);

        leaveRoomFor(0);
        stage.pass(100);

        assertThat(read)
                .singleElement()
                .isInstanceOf(isShed ? Failure.Overloaded.class : ReadOutcome.Read.class);
    }

    @Test
    void noRequestIsTakenUntilThoseThatHoldTheRoomHaveEnded() {
        leaveRoomFor(1);
        get(KEY, 2);
        stage.pass(100);

        get(Stage.key(2), 2);

        assertThat(read).containsExactly(Failure.Overloaded.OVERLOADED);
        stage.pass(BEYOND_TIMEOUT_MILLIS);
        assertThat(held.areTooMany()).isFalse();
    }

    @Test
    void aWriteHoldsItsWholeRecordUntilItEnds() {
        leaveRoomFor(1);

        put(Count.Word.ALL);

        stage.pass(100);
        assertThat(held.areTooMany()).isTrue();
        stage.pass(BEYOND_TIMEOUT_MILLIS);
        assertThat(held.areTooMany()).isFalse();
    }

    @Test
    void aStrongReadHoldsItsValueWhileItWaitsForASecondReplica() {
        Troupe troupe = new Troupe(2, 4);
        for (String node : List.of("n1", "n2")) {
            troupe.node(node)
                    .findDisk(id -> troupe.agree(new Command.SetDisk(Troupe.id(node), id)));
        }
        troupe.pass(20);
        Node first =
                troupe.node(
                        Troupe.primaries(troupe.membership().ring(), KEY, 2).getFirst().value());
        Content value = new Content("a/b", new byte[RECORD_BYTES]);
        Change write = new Change(Condition.Always.ALWAYS, value, null);
        first.strongKeys().strong(new StrongRequest(KEY, write, null, TIMEOUT_NANOS), _ -> {});
        troupe.pass(500);
        troupe.onArrival((_, message) -> !(message instanceof RegisterReply.Said));
        first.heldRecords().add(NodeSettings.DEFAULT.heldBytes() - RECORD_BYTES);

        first.strongKeys().strong(new StrongRequest(KEY, null, null, TIMEOUT_NANOS), _ -> {});

        troupe.pass(10);
        assertThat(first.heldRecords().areTooMany()).isTrue();
        troupe.pass(10_000);
        assertThat(first.heldRecords().areTooMany()).isFalse();
    }

    @Test
    void aWriteThatFindsNoRoomAtItsTurnIsShedAndHasDoneNothing() {
        put(Count.Word.ALL);

        leaveRoomFor(0);
        stage.pass(100);

        assertThat(written).containsExactly(Failure.Overloaded.OVERLOADED);
        assertThat(stage.said(Stage.ONE, Request.Replicate.class)).isEmpty();
    }

    @Test
    void anAnsweredWriteWaitsForTheLateReplicaWhileHalfOfTheRoomIsFree() {
        put(Count.Word.ONE);
        stage.pass(100);

        assertThat(written).singleElement().isInstanceOf(WriteOutcome.Written.class);
        assertThat(stage.one().engine().hintCounts()).isEmpty();
    }

    @Test
    void beyondThatItLeavesAHintAtOnce() {
        leaveRoomFor(1);

        put(Count.Word.ONE);
        stage.pass(100);

        assertThat(written).singleElement().isInstanceOf(WriteOutcome.Written.class);
        assertThat(held.areTooMany()).isFalse();
        assertThat(stage.one().engine().hintCounts()).hasSize(1);
    }
}
