package coterie.replication.hint;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.settings.HintSettings;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.storage.PendingRepairChange;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests hints during the second step of a join, when reads use the new ring but the join can still
 * be cancelled.
 */
class HintsAcrossEpochsTest {

    private static final NodeId JOINER = ScriptedCluster.id("n5");

    private final ScriptedCluster cluster = new ScriptedCluster(4, 32);
    private final RingChange join = new RingChange.Join(Member.of(JOINER));
    private final Ring oldRing = cluster.membership().ring();
    private final Ring newRing = join.appliedTo(oldRing);

    /**
     * A key whose new first replica is the joiner, and whose new second replica was among the old
     * first two.
     */
    private final Key key =
            IntStream.range(0, 1_000)
                    .mapToObj(ShardFixture::key)
                    .filter(candidate ->
                            TestRings.possibleReplicas(newRing, candidate)
                                    .getFirst()
                                    .equals(JOINER))
                    .filter(candidate ->
                            TestRings.primaries(oldRing, candidate, 2)
                                    .contains(
                                            TestRings.possibleReplicas(newRing, candidate).get(1)))
                    .findFirst()
                    .orElseThrow();

    private final NodeId oldFirstReplica = TestRings.possibleReplicas(oldRing, key).getFirst();
    private final String hintHolder = TestRings.possibleReplicas(oldRing, key).getLast().value();

    /** Takes the join to its second step, and then stores a hint for a target that is down. */
    private void switchRingAndStoreHint(NodeId target, int replicaCount) {
        cluster.start(JOINER.value());
        cluster.beginRingChange(join);
        cluster.advanceRingChange();
        cluster.crash(target.value());
        cluster.advanceMillis(20_000);
        StoreHint hint =
                new StoreHint(
                        new ReplicatedRecord(ShardFixture.siblingsWithCounter(1), replicaCount),
                        true);
        cluster.update(hintHolder, new Slot.Hint(target, key), hint);
    }

    @Test
    void hintForAnOutgoingReplicaIsReroutedOnlyAfterTheChangeCompletes() {
        switchRingAndStoreHint(oldFirstReplica, 1);
        cluster.start(oldFirstReplica.value());
        cluster.advanceMillis(40_000);
        assertThat(List.of(oldFirstReplica, JOINER))
                .noneMatch(node -> cluster.hasRecord(node, key));

        cluster.advanceRingChange();
        cluster.advanceMillis(40_000);

        assertThat(cluster.hasRecord(JOINER, key)).isTrue();
        assertThat(cluster.count(Event.HINT_REROUTED)).isEqualTo(1);
    }

    @Test
    void reroutedHintStoredOnlyByTheJoinerSurvivesCancellation() {
        NodeId nonReplica = TestRings.possibleReplicas(oldRing, key).get(1);
        switchRingAndStoreHint(nonReplica, 1);
        cluster.start(nonReplica.value());
        cluster.advanceMillis(40_000);
        assertThat(cluster.hasRecord(JOINER, key)).isTrue();

        cluster.crash(JOINER.value());
        cluster.cancelRingChange();
        cluster.advanceRingChange();
        cluster.advanceMillis(40_000);

        assertThat(cluster.hasRecord(oldFirstReplica, key)).isTrue();
    }

    @Test
    void anExpiredHintIsNotOfferedToTheJoinerAlone() {
        switchRingAndStoreHint(TestRings.possibleReplicas(newRing, key).get(1), 2);

        cluster.jumpWallClocks(HintSettings.DEFAULT.maxAgeMillis());
        cluster.advanceMillis(40_000);
        assertThat(cluster.count(Event.HINT_STORED_BY_OTHER_PRIMARY)).isZero();

        cluster.advanceRingChange();
        cluster.advanceMillis(40_000);
        assertThat(cluster.count(Event.HINT_STORED_BY_OTHER_PRIMARY)).isEqualTo(1);
    }

    @Test
    void repairForADroppedHintCompletesOnlyInASettledRing() {
        cluster.beginRingChange(join);
        PendingRepair pendingRepair =
                new PendingRepair(
                        oldRing.partitioner().of(key),
                        oldFirstReplica,
                        PendingRepair.Reason.MISSED_HINT);
        cluster.engine(hintHolder)
                .updatePendingRepairs(new PendingRepairChange.MarkPending(pendingRepair), () -> {});
        cluster.advanceMillis(40_000);
        assertThat(cluster.engine(hintHolder).pendingRepairs()).containsKey(pendingRepair);

        cluster.cancelRingChange();
        List.copyOf(cluster.membership().pendingDrops().keySet())
                .forEach(node -> cluster.confirmDropped(node.value()));
        cluster.advanceMillis(40_000);

        assertThat(cluster.engine(hintHolder).pendingRepairs()).doesNotContainKey(pendingRepair);
    }
}
