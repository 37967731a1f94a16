package coterie.replication.quorum;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.BucketProperties.Conflict;
import coterie.replication.api.Failure;
import coterie.replication.api.GetRequest;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum.Kind;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.ReplicationFactors;
import coterie.replication.api.WriteOutcome;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.Command;
import coterie.replication.membership.metadata.MetadataCodec;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.transport.message.RepairRequest;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.RecordLookup;
import coterie.storage.binary.MalformedException;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Single schedules of sessions, and of strict reads after a change of n. */
class SessionTest {

    private static final Key KEY = Key.of("b", new byte[] {'k'});
    private static final long TIMEOUT_NANOS = 200_000_000;

    private final ScriptedCluster troupe = new ScriptedCluster(5, 4);
    private final List<String> places =
            ScriptedCluster.list(troupe.membership().ring(), KEY).stream()
                    .map(NodeId::value)
                    .toList();

    @BeforeEach
    void allRunThisVersionAndNoHintArrives() {
        troupe.agree(new Command.SetStrongCopies(3));
        troupe.pass(2_000);
        miss();
    }

    /** From now on no write reaches the nodes in these places. */
    private void miss(Integer... missing) {
        troupe.onArrival((to, message) ->
                !(message instanceof WriteRequest.Deliver
                        || message instanceof RepairRequest
                        || (message instanceof WriteRequest.Replicate
                                && List.of(missing).contains(places.indexOf(to.value())))));
    }

    private void set(int n, Conflict conflict, boolean forgets) {
        troupe.agree(
                new Command.SetBucket(
                        "b",
                        new BucketProperties(
                                n,
                                ReplicaCount.Word.QUORUM,
                                ReplicaCount.Word.QUORUM,
                                Kind.SLOPPY,
                                conflict),
                        forgets));
        troupe.pass(1);
    }

    private static PutRequest put(@Nullable String text, Kind kind) {
        Value value =
                text == null
                        ? Tombstone.TOMBSTONE
                        : new Content("text/plain", text.getBytes(UTF_8));
        return new PutRequest(KEY, value, null, null, null, kind, TIMEOUT_NANOS);
    }

    private void write(int place, PutRequest request) {
        List<WriteOutcome> outcomes = new ArrayList<>();
        troupe.node(places.get(place)).ordinaryKeys().put(request, outcomes::add);
        troupe.pass(250);
        assertThat(outcomes).singleElement().isInstanceOf(WriteOutcome.Written.class);
    }

    private List<String> read(int place, Kind kind) {
        List<ReadOutcome> outcomes = new ArrayList<>();
        troupe.node(places.get(place))
                .ordinaryKeys()
                .get(new GetRequest(KEY, null, null, null, kind, TIMEOUT_NANOS), outcomes::add);
        troupe.pass(250);
        return outcomes.getFirst() instanceof ReadOutcome.Read read
                ? read.siblings().values().stream()
                        .map(one ->
                                one.value() instanceof Content content
                                        ? new String(content.bytes(), UTF_8)
                                        : "deleted")
                        .toList()
                : List.of("refused");
    }

    /** With an earlier n of 2 a read asks all three, and needs no write-back to the third. */
    private void theThirdMissesAll(Conflict conflict) {
        set(2, conflict, false);
        set(3, conflict, false);
        miss(2);
    }

    @Test
    void aReplicaThatMissedAWriteStillDeletesIt() {
        theThirdMissesAll(Conflict.SIBLINGS);
        write(0, put("first", Kind.SESSION));
        write(2, put(null, Kind.SESSION));

        assertThat(read(3, Kind.SESSION)).containsExactly("deleted");
    }

    @Test
    void aReplicaThatMissedADeleteLeavesNoTombstoneBesideTheNextValue() {
        theThirdMissesAll(Conflict.SIBLINGS);
        write(0, put(null, Kind.SESSION));
        write(2, put("anew", Kind.SESSION));

        assertThat(read(3, Kind.SESSION)).containsExactly("anew");
    }

    @Test
    void aWriteBeatsAnEarlierOneWhoseClockWasFarAhead() {
        theThirdMissesAll(Conflict.LAST_WRITE_WINS);
        write(0, put("ahead", Kind.SESSION).having(CausalContext.EMPTY, Long.MAX_VALUE / 2));
        write(2, put("later", Kind.SESSION));

        assertThat(read(3, Kind.SESSION)).containsExactly("later");
    }

    @Test
    void aStrictReadNeedsAMajorityByTheEarlierNUntilThatIsForgotten() {
        miss(2);
        write(0, put("old", Kind.STRICT));
        set(5, Conflict.SIBLINGS, false);
        miss();
        places.subList(0, 2).forEach(troupe::silence);
        assertThat(read(4, Kind.STRICT)).containsExactly("refused");

        troupe.endSilence(places.get(0));
        assertThat(read(4, Kind.STRICT)).containsExactly("old");

        troupe.silence(places.get(0));
        set(5, Conflict.SIBLINGS, true);
        assertThat(read(4, Kind.STRICT)).containsExactly("old");
    }

    @Test
    void onlySessionsMakeCopiesBeyondALoweredN() {
        set(1, Conflict.SIBLINGS, false);
        write(4, put("one", Kind.STRICT));
        assertThat(read(4, Kind.STRICT)).containsExactly("one");
        assertThat(troupe.held(places.get(1), KEY)).isNotInstanceOf(RecordLookup.Found.class);

        write(4, put("two", Kind.SESSION).having(CausalContext.EMPTY, null));

        assertThat(((RecordLookup.Found) troupe.held(places.get(1), KEY)).record().copies())
                .isEqualTo(3);
    }

    @Test
    void theEarlierNIsStoredOnlyOnceAllMembersKnowOfIt() throws MalformedException {
        set(5, Conflict.SIBLINGS, false);
        set(2, Conflict.SIBLINGS, false);
        ClusterMetadata agreed = troupe.node("n1").agreed();
        BucketProperties two = agreed.bucket("b").after(ReplicationFactors.NONE);
        ClusterMetadata mixed =
                ClusterMetadata.initial(troupe.membership().ring())
                        .apply(new Command.SetBucket("b", two))
                        .state();
        Command forget = new Command.SetBucket("b", two, true);

        assertThat(
                        MetadataCodec.decodeState(MetadataCodec.encode(agreed))
                                .bucket("b")
                                .earlierN()
                                .values())
                .containsExactly(3, 5);
        assertThat(mixed.bucket("b")).isEqualTo(two);
        assertThat(MetadataCodec.decodeCommand(MetadataCodec.encode(forget))).isEqualTo(forget);
    }

    @Test
    void aSessionWaitsUntilChangesOfNAreRemembered() {
        ScriptedCluster mixed = new ScriptedCluster(3, 4);
        List<WriteOutcome> outcomes = new ArrayList<>();
        mixed.pass(2_000);
        mixed.node("n1").ordinaryKeys().put(put("early", Kind.SESSION), outcomes::add);
        mixed.pass(250);
        mixed.node("n1").ordinaryKeys().put(put("in time", Kind.SESSION), outcomes::add);
        mixed.pass(50);
        mixed.agree(new Command.SetStrongCopies(3));
        mixed.pass(200);

        assertThat(outcomes)
                .hasExactlyElementsOfTypes(Failure.NotReady.class, WriteOutcome.Written.class);
    }

    @Test
    void anExplicitCountHoldsAmongFewMembersAndBecomesAMajorityAmongMore() {
        BucketProperties seven =
                new BucketProperties(
                        7,
                        ReplicaCount.Word.ONE,
                        ReplicaCount.Word.ONE,
                        Kind.SLOPPY,
                        Conflict.SIBLINGS);
        QuorumSpec terms =
                Objects.requireNonNull(
                        QuorumSpec.settle(
                                null,
                                new ReplicaCount.Exactly(3),
                                Kind.SESSION,
                                seven.w(),
                                seven,
                                3));

        assertThat(terms.among(3).required()).isEqualTo(3);
        assertThat(terms.among(7).required()).isEqualTo(4);
    }
}
