package coterie.replication.quorum;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.BucketProperties.Conflict;
import coterie.cluster.bucket.Quorum.Kind;
import coterie.cluster.bucket.QuorumChange;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.MetadataCodec;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.repair.RepairRequest;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.binary.MalformedException;
import coterie.storage.row.RecordLookup;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Scripted scenarios for session requests, and for strict reads after a change of N. */
class SessionTest {

    private static final Key KEY = Key.of("b", new byte[] {'k'});
    private static final long TIMEOUT_NANOS = 200_000_000;

    private final ScriptedCluster cluster = new ScriptedCluster(5, 4);
    private final List<String> preferenceList =
            TestRings.possibleReplicas(cluster.membership().ring(), KEY).stream()
                    .map(NodeId::value)
                    .toList();

    @BeforeEach
    void enableSessionsAndBlockRepair() {
        cluster.applyMetadata(new Command.SetStrongCopies(3));
        cluster.advanceMillis(2_000);
        dropWritesTo();
    }

    /**
     * Drops writes to the nodes at these positions of the preference list, and all hint deliveries
     * and repair requests.
     */
    private void dropWritesTo(Integer... positions) {
        cluster.setMessageFilter((to, message) ->
                !(message instanceof WriteRequest.DeliverHint
                        || message instanceof RepairRequest
                        || (message instanceof WriteRequest.Replicate
                                && List.of(positions)
                                        .contains(preferenceList.indexOf(to.value())))));
    }

    private void configureBucket(int n, Conflict conflict, boolean clearsEarlierN) {
        cluster.applyMetadata(
                new Command.SetBucket(
                        "b",
                        new BucketProperties(
                                n,
                                ReplicaCount.Symbolic.QUORUM,
                                ReplicaCount.Symbolic.QUORUM,
                                Kind.SLOPPY,
                                conflict),
                        clearsEarlierN));
        cluster.advanceMillis(1);
    }

    private static PutRequest putRequest(@Nullable String text, Kind kind) {
        Value value =
                text == null
                        ? Tombstone.TOMBSTONE
                        : new Content("text/plain", text.getBytes(UTF_8));
        return new PutRequest(KEY, value, null, null, null, kind, TIMEOUT_NANOS);
    }

    private void write(int position, PutRequest request) {
        List<WriteOutcome> outcomes = new ArrayList<>();
        cluster.node(preferenceList.get(position)).ordinaryKeys().put(request, outcomes::add);
        cluster.advanceMillis(250);
        assertThat(outcomes).singleElement().isInstanceOf(WriteOutcome.Written.class);
    }

    private List<String> read(int position, Kind kind) {
        List<ReadOutcome> outcomes = new ArrayList<>();
        cluster.node(preferenceList.get(position))
                .ordinaryKeys()
                .get(new GetRequest(KEY, null, null, null, kind, TIMEOUT_NANOS), outcomes::add);
        cluster.advanceMillis(250);
        return outcomes.getFirst() instanceof ReadOutcome.Read read
                ? read.siblings().values().stream()
                        .map(sibling ->
                                sibling.value() instanceof Content content
                                        ? new String(content.bytes(), UTF_8)
                                        : "deleted")
                        .toList()
                : List.of("rejected");
    }

    /**
     * With an earlier N of 2, a read queries all three replicas, and needs no write-back to the
     * third.
     */
    private void dropAllWritesToThirdReplica(Conflict conflict) {
        configureBucket(2, conflict, false);
        configureBucket(3, conflict, false);
        dropWritesTo(2);
    }

    @Test
    void aReplicaThatMissedAWriteStillDeletesIt() {
        dropAllWritesToThirdReplica(Conflict.SIBLINGS);
        write(0, putRequest("first", Kind.SESSION));
        write(2, putRequest(null, Kind.SESSION));

        assertThat(read(3, Kind.SESSION)).containsExactly("deleted");
    }

    @Test
    void aReplicaThatMissedADeleteLeavesNoTombstoneBesideTheNextValue() {
        dropAllWritesToThirdReplica(Conflict.SIBLINGS);
        write(0, putRequest(null, Kind.SESSION));
        write(2, putRequest("recreated", Kind.SESSION));

        assertThat(read(3, Kind.SESSION)).containsExactly("recreated");
    }

    @Test
    void sessionWriteSupersedesAnEarlierWriteWithAFutureTimestamp() {
        dropAllWritesToThirdReplica(Conflict.LAST_WRITE_WINS);
        write(
                0,
                putRequest("ahead", Kind.SESSION)
                        .withContext(CausalContext.EMPTY, Long.MAX_VALUE / 2));
        write(2, putRequest("later", Kind.SESSION));

        assertThat(read(3, Kind.SESSION)).containsExactly("later");
    }

    @Test
    void strictReadNeedsAMajorityOfTheEarlierNUntilItIsCleared() {
        dropWritesTo(2);
        write(0, putRequest("old", Kind.STRICT));
        configureBucket(5, Conflict.SIBLINGS, false);
        dropWritesTo();
        preferenceList.subList(0, 2).forEach(cluster::isolate);
        assertThat(read(4, Kind.STRICT)).containsExactly("rejected");

        cluster.reconnect(preferenceList.get(0));
        assertThat(read(4, Kind.STRICT)).containsExactly("old");

        cluster.isolate(preferenceList.get(0));
        configureBucket(5, Conflict.SIBLINGS, true);
        assertThat(read(4, Kind.STRICT)).containsExactly("old");
    }

    /** The change cannot finish, and older writes may be only on the node that is down. */
    private void changeNWithoutTheLastNode(int r, int w, Kind kind) {
        cluster.isolate(preferenceList.getLast());
        setQuorums(5, 1, 1, kind);
        setQuorums(2, r, w, kind);
    }

    private void setQuorums(int n, int r, int w, Kind kind) {
        cluster.applyMetadata(
                new Command.SetBucket(
                        "b",
                        new BucketProperties(
                                n,
                                new ReplicaCount.Exactly(r),
                                new ReplicaCount.Exactly(w),
                                kind,
                                Conflict.SIBLINGS)));
        cluster.advanceMillis(1);
    }

    @ParameterizedTest
    @CsvSource({"1, 1, STRICT", "1, 1, SLOPPY", "2, 2, SLOPPY"})
    void withALowOrSloppyQuorumASessionNeedsOnlyMajoritiesWhileNChanges(int r, int w, Kind kind) {
        changeNWithoutTheLastNode(r, w, kind);

        write(0, putRequest("first", Kind.SESSION));
        assertThat(read(3, Kind.SESSION)).containsExactly("first");
        write(2, putRequest(null, Kind.SESSION));
        assertThat(read(3, Kind.SESSION)).containsExactly("deleted");
    }

    @Test
    void withOverlappingQuorumsASessionReadNeedsTheEarlierReplicasLikeAnyOther() {
        changeNWithoutTheLastNode(2, 2, Kind.STRICT);

        assertThat(read(3, Kind.STRICT)).containsExactly("rejected");
        assertThat(read(3, Kind.SESSION)).containsExactly("rejected");
    }

    @Test
    void sessionWritesReplicateBeyondALoweredN() {
        configureBucket(1, Conflict.SIBLINGS, false);

        write(4, putRequest("two", Kind.SESSION).withContext(CausalContext.EMPTY, null));

        assertThat(
                        ((RecordLookup.Found) cluster.readLocal(preferenceList.get(1), KEY))
                                .record()
                                .replicaCount())
                .isEqualTo(3);
    }

    @Test
    void earlierNAndItsClearingAreStored() throws MalformedException {
        configureBucket(5, Conflict.SIBLINGS, false);
        configureBucket(2, Conflict.SIBLINGS, false);
        ClusterMetadata metadata = cluster.node("n1").metadata();
        BucketProperties twoReplicas = metadata.bucket("b").withQuorumChange(QuorumChange.NONE);
        Command clearEarlierN = new Command.SetBucket("b", twoReplicas, true);

        assertThat(
                        MetadataCodec.decodeState(MetadataCodec.encode(metadata))
                                .bucket("b")
                                .earlierN()
                                .values())
                .containsExactly(3, 5);

        assertThat(MetadataCodec.decodeCommand(MetadataCodec.encode(clearEarlierN)))
                .isEqualTo(clearEarlierN);
    }

    @Test
    void explicitSessionQuorumIsRaisedToAMajorityWhenTheClusterGrows() {
        BucketProperties sevenReplicas =
                new BucketProperties(
                        7,
                        ReplicaCount.Symbolic.ONE,
                        ReplicaCount.Symbolic.ONE,
                        Kind.SLOPPY,
                        Conflict.SIBLINGS);
        QuorumSpec quorum =
                Objects.requireNonNull(
                        QuorumSpec.fromRequest(
                                null,
                                new ReplicaCount.Exactly(3),
                                Kind.SESSION,
                                sevenReplicas.w(),
                                sevenReplicas,
                                3));

        assertThat(quorum.resolve(3).required()).isEqualTo(3);
        assertThat(quorum.resolve(7).required()).isEqualTo(4);
    }
}
