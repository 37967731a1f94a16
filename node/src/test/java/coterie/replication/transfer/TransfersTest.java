package coterie.replication.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.Message;
import coterie.cluster.message.PeerReply;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.repair.RepairReply;
import coterie.replication.repair.RepairRequest;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.version.Content;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests how new replicas fetch their records during a ring change. */
class TransfersTest {

    private static final int PARTITIONS = 8;
    private static final int REPLICA_COUNT = 3;
    private static final List<Key> KEYS =
            IntStream.range(0, 60).mapToObj(ShardFixture::key).toList();

    private final ScriptedCluster cluster = new ScriptedCluster(3, PARTITIONS);

    /** Simulates writes with W = 1 that reached no other replica. */
    private void storeEachKeyOnOneNode() {
        for (int i = 0; i < KEYS.size(); i++) {
            cluster.store(
                    "n" + (1 + i % 3),
                    KEYS.get(i),
                    ShardFixture.siblingsWithCounter(i + 1),
                    REPLICA_COUNT);
        }
    }

    private void assertNewReplicasHoldAll() {
        Ring before = cluster.membership().ring();
        Ring next = cluster.targetRing();
        int newReplicas = 0;
        for (Key key : KEYS) {
            for (NodeId node : TestRings.primaries(next, key, REPLICA_COUNT)) {
                if (!TestRings.primaries(before, key, REPLICA_COUNT).contains(node)) {
                    assertThat(cluster.hasRecord(node, key)).as("%s at %s", key, node).isTrue();
                    newReplicas++;
                }
            }
        }
        assertThat(newReplicas).isPositive();
    }

    @Test
    void newReplicaReceivesRecordsHeldByOnlyOneOldReplica() {
        storeEachKeyOnOneNode();
        cluster.start("n4");
        cluster.join("n4");
        cluster.advanceMillis(5_000);
        assertThat(cluster.transferStatus("n4").fetchesLeft()).isPositive();
        assertThat(cluster.count(Event.REPLICA_TRANSFER_COMPLETED)).isZero();

        cluster.allowTransfers();
        cluster.advanceMillis(30_000);

        assertThat(cluster.fetchesLeft()).isZero();
        assertNewReplicasHoldAll();
        assertThat(cluster.transferStatus("n4").keysFetched()).isPositive();
        assertThat(cluster.transferStatus("n4").running()).isEmpty();
    }

    @Test
    void pendingFetchesAreReportedAsSoonAsTheChangeBegins() {
        cluster.start("n4");

        cluster.join("n4");

        assertThat(cluster.transferStatus("n4").epoch()).isEqualTo(cluster.membership().epoch());
        assertThat(cluster.transferStatus("n4").fetchesLeft()).isPositive();
    }

    @Test
    void fetchWaitsForAnOldReplicaThatIsDown() {
        storeEachKeyOnOneNode();
        cluster.start("n4");
        cluster.join("n4");
        cluster.crash("n2");
        cluster.allowTransfers();
        cluster.advanceMillis(60_000);
        assertThat(cluster.transferStatus("n4").fetchesLeft()).isPositive();

        cluster.start("n2");
        cluster.allowTransfers();
        cluster.advanceMillis(60_000);

        assertThat(cluster.fetchesLeft()).isZero();
        assertNewReplicasHoldAll();
    }

    @Test
    void aDeadMemberThatTheChangeRemovesIsNotWaitedFor() {
        ScriptedCluster fourNodes = new ScriptedCluster(4, PARTITIONS);
        for (int i = 0; i < KEYS.size(); i++) {
            List<NodeId> primaries =
                    TestRings.primaries(fourNodes.membership().ring(), KEYS.get(i), REPLICA_COUNT);
            NodeId holder =
                    primaries.stream().filter(n -> !n.value().equals("n2")).findFirst().get();
            fourNodes.store(
                    holder.value(),
                    KEYS.get(i),
                    ShardFixture.siblingsWithCounter(i + 1),
                    REPLICA_COUNT);
        }
        fourNodes.crash("n2");
        fourNodes.beginRingChange(new RingChange.Remove(ScriptedCluster.id("n2"), false));
        fourNodes.allowTransfers();
        fourNodes.advanceMillis(60_000);

        assertThat(fourNodes.fetchesLeft()).isZero();
        assertThat(fourNodes.count(Event.REPLICA_TRANSFER_COMPLETED)).isPositive();
        for (Key key : KEYS) {
            for (NodeId node : TestRings.primaries(fourNodes.targetRing(), key, REPLICA_COUNT)) {
                boolean isNew =
                        !TestRings.primaries(fourNodes.membership().ring(), key, REPLICA_COUNT)
                                .contains(node);
                assertThat(!isNew || fourNodes.hasRecord(node, key))
                        .as("%s at %s", key, node)
                        .isTrue();
            }
        }
    }

    /** A page is limited to 512 KiB, so two of these records do not fit in one. */
    @Test
    void largeRecordsAreSentOnePerPage() {
        byte[] large = new byte[400 << 10];
        for (int i = 0; i < 12; i++) {
            cluster.store(
                    "n1",
                    KEYS.get(i),
                    ShardFixture.siblingsWithCounter(i + 1, new Content("t", large)),
                    REPLICA_COUNT);
        }
        cluster.start("n4");
        cluster.join("n4");
        cluster.allowTransfers();
        cluster.advanceMillis(60_000);

        assertThat(cluster.fetchesLeft()).isZero();
        List<RepairReply.Records> pages =
                List.of("n1", "n2", "n3").stream()
                        .flatMap(node -> cluster.sentBy(node, RepairReply.Records.class).stream())
                        .toList();
        assertThat(pages).anyMatch(page -> page.records().size() == 1);
        assertThat(pages).allMatch(page -> page.records().size() <= 1);
    }

    @Test
    void fetchSwitchesSourceWhenTheFirstCrashes() {
        byte[] large = new byte[400 << 10];
        for (int i = 0; i < 40; i++) {
            for (String node : new String[] {"n1", "n2", "n3"}) {
                cluster.store(
                        node,
                        KEYS.get(i),
                        ShardFixture.siblingsWithCounter(i + 1, new Content("t", large)),
                        REPLICA_COUNT);
            }
        }
        NodeId[] crashedSource = new NodeId[1];
        cluster.setMessageFilter((to, message) -> {
            if (message instanceof RepairReply.Records page
                    && page.resumeAfter() != null
                    && crashedSource[0] == null) {
                crashedSource[0] = sourceOf(page);
                cluster.crash(crashedSource[0].value());
            }
            return true;
        });
        cluster.start("n4");
        cluster.join("n4");
        cluster.allowTransfers();
        cluster.advanceMillis(60_000);
        assertThat(crashedSource[0]).isNotNull();
        assertThat(cluster.count(Event.FETCH_TRIED_NEXT)).isPositive();
        assertThat(cluster.fetchesLeft()).isPositive();

        cluster.start(crashedSource[0].value());
        cluster.allowTransfers();
        cluster.advanceMillis(60_000);

        assertThat(cluster.fetchesLeft()).isZero();
        assertThat(cluster.count(Event.KEY_REPAIRED)).isZero();
    }

    @Test
    void concurrentFetchesAreLimited() {
        cluster.setMessageFilter((_, message) -> !(message instanceof RepairReply.Records));
        cluster.start("n4");
        cluster.join("n4");
        cluster.allowTransfers();
        cluster.advanceMillis(1_000);

        assertThat(cluster.transferStatus("n4").running())
                .hasSize(Transfers.MAX_CONCURRENT_FETCHES);
        assertThat(cluster.sentBy("n4", RepairRequest.FetchRecords.class))
                .hasSize(Transfers.MAX_CONCURRENT_FETCHES);
    }

    @Test
    void cancelledChangeIsNotCountedAsASourceFailure() {
        cluster.setMessageFilter((_, message) -> !(message instanceof RepairReply.Records));
        cluster.start("n4");
        cluster.join("n4");
        cluster.allowTransfers();
        cluster.advanceMillis(100);

        cluster.cancelRingChange();

        assertThat(cluster.sentBy("n4", RepairRequest.FetchRecords.class)).isNotEmpty();
        assertThat(cluster.count(Event.FETCH_TRIED_NEXT)).isZero();
    }

    @Test
    void pageWithRecordsOfAnotherPartitionIsRejected() {
        cluster.setMessageFilter((_, message) -> !(message instanceof RepairReply.Records));
        cluster.start("n4");
        cluster.join("n4");
        cluster.allowTransfers();
        cluster.advanceMillis(100);
        RepairRequest.FetchRecords request =
                cluster.sentBy("n4", RepairRequest.FetchRecords.class).getFirst();
        Key foreignKey =
                KEYS.stream()
                        .filter(key ->
                                !cluster.targetRing()
                                        .partitioner()
                                        .of(key)
                                        .equals(request.partition()))
                        .findFirst()
                        .orElseThrow();
        RepairReply.Records page =
                new RepairReply.Records(
                        request.id(),
                        request.epoch(),
                        List.of(
                                new RepairReply.RecordCopy(
                                        foreignKey,
                                        new ReplicatedRecord(
                                                ShardFixture.siblingsWithCounter(1),
                                                REPLICA_COUNT))),
                        null);
        cluster.setMessageFilter((_, _) -> true);
        for (String node : new String[] {"n1", "n2", "n3"}) {
            cluster.node("n4").peerListener().onMessage(ScriptedCluster.id(node), page);
        }
        cluster.advanceMillis(30_000);

        assertThat(cluster.count(Event.REPAIR_REPLY_INVALID)).isEqualTo(1);
        assertThat(cluster.hasRecord(ScriptedCluster.id("n4"), foreignKey)).isFalse();
        assertThat(cluster.fetchesLeft()).isZero();
    }

    private NodeId sourceOf(PeerReply page) {
        return List.of("n1", "n2", "n3").stream()
                .filter(node -> cluster.sentBy(node, RepairReply.Records.class).contains(page))
                .map(NodeId::new)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void fetchStartsOverAfterARestart() {
        storeEachKeyOnOneNode();
        cluster.start("n4");
        cluster.join("n4");
        cluster.allowTransfers();
        cluster.advanceMillis(20);
        cluster.crash("n4");
        cluster.start("n4");
        assertThat(cluster.transferStatus("n4").fetchesLeft()).isPositive();
        cluster.allowTransfers();
        cluster.advanceMillis(30_000);

        assertThat(cluster.fetchesLeft()).isZero();
        assertNewReplicasHoldAll();
    }

    /**
     * The disk is lost after the node has reported its fetches as complete, so the ring change
     * continues.
     */
    @Test
    void newReplicaWipedAfterFetchingIsUnverifiedUntilRepaired() {
        storeEachKeyOnOneNode();
        cluster.start("n4");
        cluster.advanceMillis(5_000);
        cluster.join("n4");
        cluster.allowTransfers();
        cluster.advanceMillis(30_000);
        cluster.crash("n4");
        cluster.wipe("n4");
        cluster.start("n4");
        cluster.isolate("n4");
        cluster.advanceMillis(5_000);
        cluster.advanceRingChange();
        cluster.advanceMillis(5_000);
        assertThat(cluster.node("n4").isVerified()).isFalse();

        cluster.reconnect("n4");
        cluster.advanceMillis(30_000);

        assertThat(cluster.node("n4").isVerified()).isTrue();
        cluster.advanceRingChange();
        cluster.advanceMillis(30_000);
        for (Key key : KEYS) {
            if (TestRings.primaries(cluster.targetRing(), key, REPLICA_COUNT)
                    .contains(ScriptedCluster.id("n4"))) {
                assertThat(cluster.readLocal("n4", key))
                        .as("%s", key)
                        .isInstanceOf(RecordLookup.Found.class);
            }
        }
    }

    @Test
    void newReplicaWipedDuringFetchingIsVerifiedWhenTheFetchCompletes() {
        storeEachKeyOnOneNode();
        cluster.start("n4");
        cluster.join("n4");
        cluster.allowTransfers();
        cluster.advanceMillis(100);
        cluster.crash("n4");
        cluster.wipe("n4");
        cluster.start("n4");
        cluster.advanceMillis(5_000);
        assertThat(cluster.node("n4").isVerified()).isFalse();
        cluster.allowTransfers();
        cluster.advanceMillis(30_000);

        assertThat(cluster.fetchesLeft()).isZero();
        assertThat(cluster.node("n4").isVerified()).isTrue();
        assertNewReplicasHoldAll();
    }

    /**
     * n1 may have lost writes that only n2 also had, and that may have moved to n2's replacement.
     */
    @Test
    void pendingRepairWithAReplacedNodeMovesToItsReplacement() {
        cluster.advanceMillis(5_000);
        cluster.crash("n1");
        cluster.wipe("n1");
        cluster.isolate("n2");
        cluster.start("n1");
        cluster.advanceMillis(5_000);
        assertThat(cluster.node("n1").isVerified()).isFalse();
        cluster.start("n4");
        cluster.beginRingChange(
                new RingChange.Replace(
                        ScriptedCluster.id("n2"), Member.of(ScriptedCluster.id("n4")), true));
        cluster.advanceMillis(5_000);
        assertThat(cluster.node("n1").isVerified()).isFalse();
        cluster.advanceRingChange();
        cluster.isolate("n4");
        cluster.advanceRingChange();
        cluster.advanceMillis(10_000);
        assertThat(cluster.node("n1").isVerified()).isFalse();

        cluster.reconnect("n4");
        cluster.advanceMillis(30_000);

        assertThat(cluster.node("n1").isVerified()).isTrue();
    }

    /**
     * Replica A loses a write that only B also has. B then stops being a primary, and hands the
     * write to C, with which A was already compared. A must still recover the write before it
     * counts as verified.
     */
    @Test
    void wipedReplicaIsComparedWithAllReplicasAgainAfterARingChange() {
        ScriptedCluster fourNodes = new ScriptedCluster(4, 64);
        RingChange change = new RingChange.Join(Member.of(ScriptedCluster.id("n5")));
        Ring before = fourNodes.membership().ring();
        Ring next = change.appliedTo(before);
        Key key =
                KEYS.stream()
                        .filter(candidate -> demotesSecondReplica(before, next, candidate))
                        .findFirst()
                        .get();
        NodeId wiped = TestRings.possibleReplicas(before, key).getFirst();
        NodeId demoted = TestRings.possibleReplicas(before, key).get(1);
        fourNodes.advanceMillis(5_000);
        fourNodes.store(demoted.value(), key, ShardFixture.siblingsWithCounter(1), REPLICA_COUNT);
        fourNodes.crash(wiped.value());
        fourNodes.wipe(wiped.value());
        fourNodes.start(wiped.value());
        fourNodes.setMessageFilter((to, message) ->
                !to.equals(wiped) || !isRepairReplyFrom(demoted, fourNodes, message));
        fourNodes.advanceMillis(30_000);
        fourNodes.start("n5");
        fourNodes.beginRingChange(change);
        fourNodes.allowTransfers();
        fourNodes.advanceMillis(30_000);
        fourNodes.setMessageFilter((_, _) -> true);
        fourNodes.advanceRingChange();
        fourNodes.advanceMillis(30_000);

        assertThat(fourNodes.node(wiped.value()).isVerified()).isTrue();
        assertThat(fourNodes.hasRecord(wiped, key)).isTrue();
    }

    private static boolean isRepairReplyFrom(
            NodeId sender, ScriptedCluster cluster, Message message) {
        return message instanceof RepairReply reply
                && cluster.sentBy(sender.value(), RepairReply.class).contains(reply);
    }

    /** Whether the key's second replica stops being a primary, while the first remains one. */
    private static boolean demotesSecondReplica(Ring before, Ring next, Key key) {
        List<NodeId> oldReplicas = TestRings.possibleReplicas(before, key);
        List<NodeId> newReplicas = TestRings.possibleReplicas(next, key);
        return newReplicas.indexOf(oldReplicas.get(1)) >= REPLICA_COUNT
                && newReplicas.indexOf(oldReplicas.getFirst()) < REPLICA_COUNT;
    }
}
