package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.replication.shard.Event;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.ExpectedVersion;
import coterie.storage.SharedRecord;
import coterie.storage.StoredRecord;
import coterie.storage.merkle.VersionDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What an old replica tells a new one, or one that goes, and what it makes of nonsense. */
class TransferSourceTest {

    private static final PartitionId PARTITION = new PartitionId(3);
    private static final NodeId N4 = new NodeId("n4");
    private static final int MOST = StoredRecord.MAX_COPIES;

    private final ScriptedCluster troupe = new ScriptedCluster(3, 8);

    private Epoch epoch() {
        return troupe.membership().epoch();
    }

    private void begin() {
        troupe.start("n4");
        troupe.join("n4");
    }

    /** What n1 says to a request of a node. */
    private PeerReply ask(String from, RepairRequest<?> request) {
        int before = troupe.said("n1", PeerReply.class).size();
        troupe.node("n1").peerListener().received(ScriptedCluster.id(from), request);
        troupe.pass(10);
        return troupe.said("n1", PeerReply.class).stream()
                .skip(before)
                .filter(reply -> reply.id() == request.id())
                .findFirst()
                .orElseThrow();
    }

    private int minCopies() {
        return troupe.next().preferenceList(PARTITION, MOST).primaries().indexOf(N4) + 1;
    }

    private RepairRequest<?> fetch(int minCopies, @Nullable Key after) {
        return new RepairRequest.FetchRecords(7, epoch(), PARTITION, minCopies, MOST, after);
    }

    private static Key keyOf(ScriptedCluster troupe, PartitionId partition) {
        for (int i = 0; ; i++) {
            if (troupe.next().partitioner().of(ShardFixture.key(i)).equals(partition)) {
                return ShardFixture.key(i);
            }
        }
    }

    @Test
    void aNewReplicaGetsTheRecordsThatItIsToHoldAndNoOthers() {
        begin();
        Key key = keyOf(troupe, PARTITION);
        troupe.store("n1", key, ShardFixture.written(1), minCopies());

        RepairReply.Records records = (RepairReply.Records) ask("n4", fetch(minCopies(), null));

        assertThat(records.records())
                .containsExactly(
                        new RepairReply.Copy(
                                key, new SharedRecord(ShardFixture.written(1), minCopies())));
        assertThat(records.resumeAfter()).isNull();
    }

    @Test
    void recordsOfMoreCopiesThanWereAskedForAreLeftOut() {
        begin();
        Key key = keyOf(troupe, PARTITION);
        troupe.store("n1", key, ShardFixture.written(1), MOST);
        RepairRequest<?> fetch =
                new RepairRequest.FetchRecords(7, epoch(), PARTITION, minCopies(), MOST - 1, null);

        assertThat(((RepairReply.Records) ask("n4", fetch)).records()).isEmpty();
    }

    @Test
    void inASettledRingAReplicaGetsTheRecordsThatBothHoldAndNoOthers() {
        int common = commonCopies();

        assertThat(ask("n2", fetch(common, null))).isInstanceOf(RepairReply.Records.class);
        assertRejected(ask("n2", fetch(common - 1, null)));
        assertRejected(ask("stranger", fetch(common, null)));
    }

    /** Of n1 and n2. */
    private int commonCopies() {
        List<NodeId> replicas =
                troupe.membership().ring().preferenceList(PARTITION, MOST).primaries();
        return Math.max(replicas.indexOf(ShardFixture.ONE), replicas.indexOf(ShardFixture.TWO)) + 1;
    }

    @ParameterizedTest
    @CsvSource({"1, 0, 1", "1, 1, 0", "200, 1, 200"})
    void aFewRecordsAmongOthersAreLeftToTheComparison(int wanted, int others, int given) {
        Partitioner partitioner = troupe.membership().ring().partitioner();
        List<Key> keys =
                IntStream.range(0, 10_000)
                        .mapToObj(ShardFixture::key)
                        .filter(key -> partitioner.of(key).equals(PARTITION))
                        .toList();
        for (int i = 0; i < wanted + others; i++) {
            troupe.store("n1", keys.get(i), ShardFixture.written(1), i < wanted ? MOST : 1);
        }

        RepairReply.Records page = (RepairReply.Records) ask("n2", fetch(commonCopies(), null));

        assertThat(page.records()).hasSize(given);
    }

    @Test
    void aNewReplicaGetsRecordsOnlyInTheFirstStepOfItsChange() {
        assertRejected(ask("n2", fetch(1, null)));
        begin();
        troupe.advance();
        assertRejected(ask("n4", fetch(minCopies(), null)));
        troupe.cancel();
        assertRejected(ask("n4", fetch(minCopies(), null)));
    }

    @Test
    void whoIsToHoldOtherRecordsGetsNone() {
        begin();

        assertRejected(ask("n4", fetch(minCopies() + 1, null)));
        assertRejected(ask("stranger", fetch(minCopies(), null)));
        assertRejected(ask("n4", fetch(minCopies(), keyOf(troupe, new PartitionId(4)))));
        assertThat(troupe.count(Event.EXCHANGE_REFUSED)).isEqualTo(3);
    }

    @Test
    void aMemberHearsWhichVersionsAreNotHeldJustSo() {
        Key held = keyOf(troupe, PARTITION);
        troupe.store("n1", held, ShardFixture.written(1), 3);
        ExpectedVersion same =
                ExpectedVersion.of(held, new StoredRecord(ShardFixture.written(1), 3, null, true));
        ExpectedVersion other =
                ExpectedVersion.of(held, new StoredRecord(ShardFixture.written(2), 3, null, true));

        RepairReply.Missing missing =
                (RepairReply.Missing) ask("n2", find(PARTITION, List.of(other, same, other)));

        assertThat(missing.which().stream()).containsExactly(0, 2);
    }

    @Test
    void asManyVersionsAsOneRequestMayHoldAreLookedUp() {
        Key held = keyOf(troupe, PARTITION);
        ExpectedVersion none = new ExpectedVersion(held, VersionDigest.NONE);
        List<ExpectedVersion> versions = new ArrayList<>();
        for (int i = 0; i < RepairRequest.MAX_VERSIONS; i++) {
            versions.add(none);
        }

        RepairReply.Missing missing = (RepairReply.Missing) ask("n2", find(PARTITION, versions));

        assertThat(missing.which().cardinality()).isEqualTo(RepairRequest.MAX_VERSIONS);
    }

    private RepairRequest<?> find(PartitionId partition, List<ExpectedVersion> versions) {
        return new RepairRequest.FindMissing(7, epoch(), partition, versions);
    }

    @ParameterizedTest
    @CsvSource({"stranger, 3", "n2, 4", "n2, 4000"})
    void nonsenseAboutVersionsIsRejected(String from, int partition) {
        ExpectedVersion version = new ExpectedVersion(keyOf(troupe, PARTITION), VersionDigest.NONE);

        assertRejected(ask(from, find(new PartitionId(partition), List.of(version))));
    }

    private static void assertRejected(PeerReply reply) {
        assertThat(reply)
                .isInstanceOf(PeerReply.Refused.class)
                .extracting(rejected -> ((PeerReply.Refused) rejected).reason())
                .isEqualTo(PeerReply.Reason.MISDIRECTED);
    }
}
