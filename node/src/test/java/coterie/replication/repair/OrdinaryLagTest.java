package coterie.replication.repair;

import static coterie.node.testkit.ScriptedCluster.id;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.PutRequest;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.status.Lag;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.storage.PendingRepairChange;
import coterie.storage.row.LossMarker;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which replicas n1 reports as lagging. The cluster is safe only while there are none. */
class OrdinaryLagTest {
    private static final Key KEY = ShardFixture.key(1);
    private static final PartitionId PARTITION = PartitionId.of(0);
    private static final ReplicatedRecord RECORD =
            new ReplicatedRecord(ShardFixture.siblingsWithCounter(1), 3);

    private ScriptedCluster cluster = start(TestRings.ringOf(3, 1));

    private static ScriptedCluster start(Ring ring) {
        ScriptedCluster cluster = new ScriptedCluster(ring, ClusterVersion.LATEST, true);
        cluster.advanceMillis(5_000);
        return cluster;
    }

    private List<Lag> lags() {
        List<Lag> lags = new ArrayList<>();
        cluster.node("n1").repair().snapshot(status -> lags.addAll(status.lag().lags()));
        cluster.advanceMillis(1);
        return lags;
    }

    private void assertLagging(Lag.Kind kind, String... members) {
        assertThat(lags())
                .filteredOn(lag -> lag.kind() == kind)
                .map(Lag::member)
                .containsExactly(members);
    }

    private void assertLagEnds() {
        cluster.setMessageFilter((_, _) -> true);
        cluster.advanceMillis(30_000);
        assertThat(lags()).isEmpty();
    }

    private void startRound() {
        cluster.node("n1").repair().startRound(_ -> {});
    }

    private void deliverHint(String from) {
        cluster.node("n1")
                .peerListener()
                .onMessage(
                        id(from), new WriteRequest.DeliverHint(0, Epoch.FIRST, KEY, RECORD, 1_000));
        cluster.advanceMillis(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void peerLagsAfterAStartOrANewEpochUntilAComparisonSucceeds(boolean restarts) {
        cluster.store("n1", KEY, RECORD.siblings(), 3);
        cluster.setMessageFilter((to, message) ->
                !(to.equals(id("n3")) && message instanceof WriteRequest<?>)
                        && !(message instanceof RepairRequest<?>
                                && cluster.senderOf(message).equals(id("n3"))));
        if (restarts) {
            cluster.crash("n1");
            cluster.start("n1");
        } else {
            cluster.applyMetadata(new Command.BeginEpoch());
        }
        assertLagging(Lag.Kind.ORDINARY, "n2", "n3");
        cluster.advanceMillis(30_000);

        assertThat(lags())
                .singleElement()
                .matches(lag -> lag.member().equals("n3") && lag.millis() >= 30_000);
        assertLagEnds();
        assertThat(cluster.hasRecord(id("n3"), KEY)).isTrue();
    }

    @Test
    void hintFromAFallbackOutdatesComparisonsThatBeganBeforeItWasStored() {
        deliverHint("n2");
        assertThat(lags()).isEmpty();

        deliverHint("fallback");
        assertLagging(Lag.Kind.ORDINARY, "n2", "n3");
        // This requires a comparison too, but must not bring the hint's forward.
        cluster.applyMetadata(new Command.BeginEpoch());
        cluster.advanceMillis(1);
        startRound();
        cluster.advanceMillis(500);

        assertLagging(Lag.Kind.ORDINARY, "n2", "n3");
        assertLagEnds();
    }

    @Test
    void otherRegionLagsWhenAMemberOfThisRegionReturns() {
        Member far = new Member(id("far"), Member.DEFAULT_ZONE, 1, "far");
        cluster = start(Ring.initial(List.of(Member.of(id("n1")), Member.of(id("n2")), far), 1));
        cluster.node("n1").peerListener().onConnected(far.id());
        assertThat(lags()).isEmpty();

        cluster.node("n1").peerListener().onConnected(id("n2"));
        assertLagging(Lag.Kind.ORDINARY, "far");
        startRound();
        cluster.advanceMillis(100);
        assertThat(lags()).isEmpty();
    }

    @Test
    void writeReachesItsPrimaryAlthoughTheFallbackHasLostTheHint() {
        cluster = start(TestRings.ringOf(4, 1));
        List<String> nodes =
                TestRings.primaries(cluster.membership().ring(), KEY, 4).stream()
                        .map(NodeId::value)
                        .toList();
        assertThat(nodes.getFirst()).isEqualTo("n1");
        String primary = nodes.get(2);
        String fallback = nodes.get(3);
        cluster.isolate(primary);
        cluster.advanceMillis(100);
        cluster.node("n1")
                .ordinaryKeys()
                .put(
                        new PutRequest(
                                KEY,
                                new Content("a/b", new byte[1]),
                                null,
                                null,
                                null,
                                Quorum.Kind.SLOPPY,
                                1_000_000_000L),
                        _ -> {});
        cluster.advanceMillis(2_000);
        assertThat(cluster.engine(fallback).hintBacklogs()).hasSize(1);

        cluster.crash(fallback);
        cluster.wipe(fallback);
        cluster.start(fallback);
        cluster.advanceMillis(5_000);

        assertLagging(Lag.Kind.ORDINARY, primary);
        cluster.reconnect(primary);
        assertLagEnds();
        assertThat(cluster.hasRecord(id(primary), KEY)).isTrue();

        cluster.node("n1").peerListener().onConnected(id(fallback));
        assertThat(lags()).as("the comparison has covered all its hints").isEmpty();
    }

    @Test
    void removedMemberStopsLagging() {
        cluster.crash("n3");
        cluster.beginRingChange(new RingChange.Remove(id("n3"), true));
        assertLagging(Lag.Kind.ORDINARY, "n2", "n3");
        cluster.advanceRingChange();
        cluster.advanceRingChange();

        assertLagEnds();
    }

    @Test
    void targetOfAHintLagsAndIsComparedAfterItsDelivery() {
        cluster.setMessageFilter((_, message) -> !(message instanceof WriteRequest.DeliverHint));
        cluster.update("n1", new Slot.Hint(id("n3"), KEY), new StoreHint(RECORD, false));
        cluster.applyMetadata(new Command.BeginEpoch());
        cluster.advanceMillis(1_200);

        assertLagging(Lag.Kind.RECORDED, "n3");
        assertLagging(Lag.Kind.ORDINARY, "n3");
        assertLagEnds();
    }

    private void mark(PendingRepair repair) {
        cluster.engine("n1")
                .updatePendingRepairs(new PendingRepairChange.MarkPending(repair), () -> {});
        cluster.advanceMillis(5);
    }

    @ParameterizedTest
    @CsvSource({"MISSED_HINT, n2", "POSSIBLE_DATA_LOSS, n1"})
    void pendingRepairLagsSinceItWasLastRecorded(PendingRepair.Reason reason, String member) {
        for (int time = 0; time < 2; time++) {
            mark(new PendingRepair(PARTITION, id("n2"), reason));
            assertThat(lags()).containsExactly(new Lag(member, Lag.Kind.RECORDED, 0));
            assertLagEnds();
        }
    }

    @Test
    void lossThatNoRepairCanEndIsNoLag() {
        mark(LossMarker.ALL_COPIES.in(PARTITION));

        assertThat(lags()).isEmpty();
    }
}
