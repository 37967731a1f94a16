package coterie.replication.repair.hint;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.replication.shard.Event;
import coterie.replication.shard.HintSettings;
import coterie.replication.testkit.ScriptedCluster;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.storage.PendingRepair;
import coterie.storage.PendingRepairChange;
import coterie.storage.SharedRecord;
import coterie.storage.Slot;
import coterie.storage.StoreHint;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Hints in the second half of a join, in which reads use the new ring but it may be cancelled. */
class HintsAcrossEpochsTest {

    private static final NodeId JOINER = ScriptedCluster.id("n5");

    private final ScriptedCluster troupe = new ScriptedCluster(4, 32);
    private final RingChange join = new RingChange.Join(Member.of(JOINER));
    private final Ring before = troupe.membership().ring();
    private final Ring after = join.appliedTo(before);

    /** The joiner becomes its first replica, and the second is one of the old first two. */
    private final Key key =
            IntStream.range(0, 1_000)
                    .mapToObj(ShardFixture::key)
                    .filter(one -> ScriptedCluster.list(after, one).getFirst().equals(JOINER))
                    .filter(one ->
                            ScriptedCluster.primaries(before, one, 2)
                                    .contains(ScriptedCluster.list(after, one).get(1)))
                    .findFirst()
                    .orElseThrow();

    private final NodeId oldFirst = ScriptedCluster.list(before, key).getFirst();
    private final String keeper = ScriptedCluster.list(before, key).getLast().value();

    /** Takes the join to its second step, and then stores a hint for a target that is down. */
    private void keepHint(NodeId target, int copies) {
        troupe.start(JOINER.value());
        troupe.begin(join);
        troupe.advance();
        troupe.crash(target.value());
        troupe.pass(20_000);
        StoreHint hint = new StoreHint(new SharedRecord(ShardFixture.written(1), copies), true);
        troupe.update(keeper, new Slot.Hint(target, key), hint);
    }

    @Test
    void aHintForATargetThatLosesItsPlaceWaitsForTheEndAndThenGoesToTheNewReplica() {
        keepHint(oldFirst, 1);
        troupe.start(oldFirst.value());
        troupe.pass(40_000);
        assertThat(List.of(oldFirst, JOINER)).noneMatch(node -> troupe.holds(node, key));

        troupe.advance();
        troupe.pass(40_000);

        assertThat(troupe.holds(JOINER, key)).isTrue();
        assertThat(troupe.count(Event.HINT_REROUTED)).isEqualTo(1);
    }

    @Test
    void aReroutedHintThatOnlyTheJoinerTookSurvivesTheCancellation() {
        NodeId noReplica = ScriptedCluster.list(before, key).get(1);
        keepHint(noReplica, 1);
        troupe.start(noReplica.value());
        troupe.pass(40_000);
        assertThat(troupe.holds(JOINER, key)).isTrue();

        troupe.crash(JOINER.value());
        troupe.cancel();
        troupe.advance();
        troupe.pass(40_000);

        assertThat(troupe.holds(oldFirst, key)).isTrue();
    }

    @Test
    void anExpiredHintIsNotOfferedToTheJoinerAlone() {
        keepHint(ScriptedCluster.list(after, key).get(1), 2);

        troupe.jumpWallClocks(HintSettings.DEFAULT.maxAgeMillis());
        troupe.pass(40_000);
        assertThat(troupe.count(Event.HINT_OFFERED)).isZero();

        troupe.advance();
        troupe.pass(40_000);
        assertThat(troupe.count(Event.HINT_OFFERED)).isEqualTo(1);
    }

    @Test
    void aMissedHintIsMadeGoodOnlyInASettledRing() {
        troupe.begin(join);
        PendingRepair missed =
                new PendingRepair(
                        before.partitioner().of(key), oldFirst, PendingRepair.Reason.MISSED_HINT);
        troupe.engine(keeper).change(new PendingRepairChange.Note(missed), () -> {});
        troupe.pass(40_000);
        assertThat(troupe.engine(keeper).owed()).containsKey(missed);

        troupe.cancel();
        List.copyOf(troupe.membership().dropping().keySet())
                .forEach(node -> troupe.dropped(node.value()));
        troupe.pass(40_000);

        assertThat(troupe.engine(keeper).owed()).doesNotContainKey(missed);
    }
}
