package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.settings.RingSettings;
import coterie.cluster.testkit.TestRings;
import coterie.ring.Key;
import coterie.simulator.cluster.PlainDamage.Extent;
import coterie.simulator.cluster.PlainDamage.Kind;
import coterie.storage.testkit.SimulatedShard;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Scripted damage, which the oracle judges. {@code planted-faults.txt} adds wrong loss markers,
 * which must not excuse the loss that they hide.
 */
class PlainLossesTest {
    private final Scenario scenario =
            new Scenario(
                    1,
                    TestRings.ringOf(3, 4),
                    List.of(1, 1, 1),
                    List.of(),
                    0,
                    0,
                    0,
                    4_096,
                    100,
                    new Scenario.NetworkFaults(Scenario.MILLIS, 0, 0, 0, 0),
                    Scenario.NodeFailures.NONE,
                    LatencyModel.VARIED,
                    Scenario.RepairConfig.DEFAULT,
                    MembershipChurn.onDemand(RingSettings.DEFAULT, 0),
                    PlantedFault.NONE);
    private final SplittableRandom random = new SplittableRandom(1);
    private final PlainTimeline timeline = new PlainTimeline(scenario, random.split());
    private final List<Machine> machines = timeline.cluster.machines();
    private final PlainOracle oracle = new PlainOracle(timeline);
    private final PlainDamage damage = new PlainDamage(timeline, oracle, random.split());
    private final Key key;

    PlainLossesTest() {
        startAll();
        PlainDraw draw =
                new PlainDraw(scenario, BucketProperties.DEFAULT, 1, Set.of(), false, false, false);
        new PlainClient(draw, timeline, oracle, random.split(), PlainClient.Fault.NONE)
                .writeInitialKeys();
        key = oracle.lastWrittenKey();
        timeline.advance(1_000);
        machines.forEach(
                machine -> machine.process().shards().forEach(SimulatedShard::requestFlush));
        timeline.advance(1_000);
    }

    private void startAll() {
        machines.forEach(Machine::start);
        timeline.advance(2 * PlainTimeline.CALM_MILLIS);
    }

    private void damage(Kind kind, int machine) {
        damage.damage(kind, machines.get(machine), key, () -> Extent.DATA_FILE);
        timeline.advance(1);
    }

    private void assertNoLossIsSilent() {
        startAll();
        oracle.checkReportedLosses();
        assertThat(oracle.keys()).as("lost without a report").noneMatch(oracle::awaitsReport);
    }

    @Test
    void salvagedReplicaDoesNotHideTheLossOfTheOthers() {
        damage(Kind.SALVAGE, 0);
        damage(Kind.MISSING_SHARD, 1);
        damage(Kind.MISSING_SHARD, 2);

        assertNoLossIsSilent();
    }

    @Test
    void oracleExpectsAReportOnlyOnceTheLastCopyIsGone() {
        damage(Kind.MISSING_SHARD, 0);
        damage(Kind.MISSING_SHARD, 1);
        assertThat(oracle.losses.mustBeReported(key)).isFalse();

        damage(Kind.MISSING_SHARD, 2);
        assertThat(oracle.losses.mustBeReported(key)).isTrue();
        assertThat(Excuse.values()).allMatch(excuse -> oracle.losses.count(excuse) == 0);
        assertNoLossIsSilent();
    }

    @Test
    void excuseIsCountedOnceForEachKey() {
        oracle.losses.onAcceptance(1_000 * Scenario.MILLIS);
        for (int machine = 0; machine < machines.size(); machine++) {
            damage(Kind.MISSING_SHARD, machine);
        }

        assertThat(oracle.losses.mustBeReported(key)).isFalse();
        assertThat(oracle.losses.count(Excuse.ACCEPTED_MEANWHILE)).isEqualTo(oracle.keys().size());
    }
}
