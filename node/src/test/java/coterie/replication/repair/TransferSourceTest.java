package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.ExpectedVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how a replica serves transfer requests from new and departing replicas, and rejects invalid
 * ones.
 */
class TransferSourceTest {

    private static final PartitionId PARTITION = new PartitionId(3);
    private static final NodeId N4 = new NodeId("n4");
    private static final int MAX_N = StoredRecord.MAX_REPLICA_COUNT;

    private final ScriptedCluster cluster = new ScriptedCluster(3, 8);

    private Epoch epoch() {
        return cluster.membership().epoch();
    }

    private void beginJoin() {
        cluster.start("n4");
        cluster.join("n4");
    }

    /** Sends a request to n1, and returns its reply. */
    private PeerReply sendFrom(String from, RepairRequest<?> request) {
        int before = cluster.sentBy("n1", PeerReply.class).size();
        cluster.node("n1").peerListener().onMessage(ScriptedCluster.id(from), request);
        cluster.advanceMillis(10);
        return cluster.sentBy("n1", PeerReply.class).stream()
                .skip(before)
                .filter(reply -> reply.id() == request.id())
                .findFirst()
                .orElseThrow();
    }

    private int joinerMinReplicaCount() {
        return cluster.targetRing().preferenceList(PARTITION, MAX_N).primaries().indexOf(N4) + 1;
    }

    private RepairRequest<?> fetch(int minReplicaCount, @Nullable Key after) {
        return new RepairRequest.FetchRecords(7, epoch(), PARTITION, minReplicaCount, MAX_N, after);
    }

    private static Key keyOf(ScriptedCluster cluster, PartitionId partition) {
        for (int i = 0; ; i++) {
            if (cluster.targetRing().partitioner().of(ShardFixture.key(i)).equals(partition)) {
                return ShardFixture.key(i);
            }
        }
    }

    @Test
    void newReplicaReceivesTheRecordsThatItMustHold() {
        beginJoin();
        Key key = keyOf(cluster, PARTITION);
        cluster.store("n1", key, ShardFixture.siblingsWithCounter(1), joinerMinReplicaCount());

        RepairReply.Records records =
                (RepairReply.Records) sendFrom("n4", fetch(joinerMinReplicaCount(), null));

        assertThat(records.records())
                .containsExactly(
                        new RepairReply.RecordCopy(
                                key,
                                new ReplicatedRecord(
                                        ShardFixture.siblingsWithCounter(1),
                                        joinerMinReplicaCount())));
        assertThat(records.resumeAfter()).isNull();
    }

    @Test
    void recordsAboveTheRequestedReplicaCountAreOmitted() {
        beginJoin();
        Key key = keyOf(cluster, PARTITION);
        cluster.store("n1", key, ShardFixture.siblingsWithCounter(1), MAX_N);
        RepairRequest<?> fetch =
                new RepairRequest.FetchRecords(
                        7, epoch(), PARTITION, joinerMinReplicaCount(), MAX_N - 1, null);

        assertThat(((RepairReply.Records) sendFrom("n4", fetch)).records()).isEmpty();
    }

    @Test
    void replicaInASettledRingMayFetchOnlySharedRecords() {
        int minReplicaCount = sharedMinReplicaCount();

        assertThat(sendFrom("n2", fetch(minReplicaCount, null)))
                .isInstanceOf(RepairReply.Records.class);
        assertRejected(sendFrom("n2", fetch(minReplicaCount - 1, null)));
        assertRejected(sendFrom("stranger", fetch(minReplicaCount, null)));
    }

    /** The smallest N for which both n1 and n2 are replicas. */
    private int sharedMinReplicaCount() {
        List<NodeId> replicas =
                cluster.membership().ring().preferenceList(PARTITION, MAX_N).primaries();
        return Math.max(replicas.indexOf(ShardFixture.N1), replicas.indexOf(ShardFixture.N2)) + 1;
    }

    @ParameterizedTest
    @CsvSource({"1, 0, 1", "1, 1, 0", "200, 1, 200"})
    void scanIsSkippedWhenFewRecordsMatchAmongNonMatchingOnes(
            int matching, int nonMatching, int expectedSent) {
        Partitioner partitioner = cluster.membership().ring().partitioner();
        List<Key> keys =
                IntStream.range(0, 10_000)
                        .mapToObj(ShardFixture::key)
                        .filter(key -> partitioner.of(key).equals(PARTITION))
                        .toList();
        for (int i = 0; i < matching + nonMatching; i++) {
            cluster.store(
                    "n1",
                    keys.get(i),
                    ShardFixture.siblingsWithCounter(1),
                    i < matching ? MAX_N : 1);
        }

        RepairReply.Records page =
                (RepairReply.Records) sendFrom("n2", fetch(sharedMinReplicaCount(), null));

        assertThat(page.records()).hasSize(expectedSent);
    }

    @Test
    void aNewReplicaGetsRecordsOnlyInTheFirstStepOfItsChange() {
        assertRejected(sendFrom("n2", fetch(1, null)));
        beginJoin();
        cluster.advanceRingChange();
        assertRejected(sendFrom("n4", fetch(joinerMinReplicaCount(), null)));
        cluster.cancelRingChange();
        assertRejected(sendFrom("n4", fetch(joinerMinReplicaCount(), null)));
    }

    @Test
    void fetchWithWrongReplicaCountSenderOrResumeKeyIsRejected() {
        beginJoin();

        assertRejected(sendFrom("n4", fetch(joinerMinReplicaCount() + 1, null)));
        assertRejected(sendFrom("stranger", fetch(joinerMinReplicaCount(), null)));
        assertRejected(
                sendFrom("n4", fetch(joinerMinReplicaCount(), keyOf(cluster, new PartitionId(4)))));
        assertThat(cluster.count(Event.REPAIR_REQUEST_REJECTED)).isEqualTo(3);
    }

    @Test
    void findMissingReportsVersionsThatAreNotStoredExactly() {
        Key key = keyOf(cluster, PARTITION);
        cluster.store("n1", key, ShardFixture.siblingsWithCounter(1), 3);
        ExpectedVersion storedVersion =
                ExpectedVersion.of(
                        key, new StoredRecord(ShardFixture.siblingsWithCounter(1), 3, null, true));
        ExpectedVersion otherVersion =
                ExpectedVersion.of(
                        key, new StoredRecord(ShardFixture.siblingsWithCounter(2), 3, null, true));

        RepairReply.Missing missing =
                (RepairReply.Missing)
                        sendFrom(
                                "n2",
                                findMissing(
                                        PARTITION,
                                        List.of(otherVersion, storedVersion, otherVersion)));

        assertThat(missing.indexes().stream()).containsExactly(0, 2);
    }

    @Test
    void findMissingHandlesTheMaximumNumberOfVersions() {
        Key key = keyOf(cluster, PARTITION);
        ExpectedVersion absentVersion = new ExpectedVersion(key, VersionDigest.NONE);
        List<ExpectedVersion> versions = new ArrayList<>();
        for (int i = 0; i < RepairRequest.MAX_VERSIONS; i++) {
            versions.add(absentVersion);
        }

        RepairReply.Missing missing =
                (RepairReply.Missing) sendFrom("n2", findMissing(PARTITION, versions));

        assertThat(missing.indexes().cardinality()).isEqualTo(RepairRequest.MAX_VERSIONS);
    }

    private RepairRequest<?> findMissing(PartitionId partition, List<ExpectedVersion> versions) {
        return new RepairRequest.FindMissing(7, epoch(), partition, versions);
    }

    @ParameterizedTest
    @CsvSource({"stranger, 3", "n2, 4", "n2, 4000"})
    void findMissingFromANonMemberOrForTheWrongPartitionIsRejected(String from, int partition) {
        ExpectedVersion version =
                new ExpectedVersion(keyOf(cluster, PARTITION), VersionDigest.NONE);

        assertRejected(sendFrom(from, findMissing(new PartitionId(partition), List.of(version))));
    }

    private static void assertRejected(PeerReply reply) {
        assertThat(reply)
                .isInstanceOf(PeerReply.Refused.class)
                .extracting(rejected -> ((PeerReply.Refused) rejected).reason())
                .isEqualTo(PeerReply.Reason.MISDIRECTED);
    }
}
