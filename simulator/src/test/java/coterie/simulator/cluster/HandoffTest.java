package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.settings.HintSettings;
import coterie.ring.NodeId;
import coterie.simulator.check.NamedValues;
import coterie.simulator.cluster.Scenario.RepairConfig;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.version.Siblings;
import org.junit.jupiter.api.Test;

/** Tests hinted handoff when a second failure follows the first. */
class HandoffTest {

    private static final NodeId N3 = new NodeId("n3");
    private static final int HINT_COUNT = 12;
    private static final long SMALL_BUDGET_BYTES = 100;
    private static final long FOUR_HOURS_MILLIS = 4 * 3_600_000L;

    @Test
    void crashedFallbackDeliversItsHintsAfterRestart() {
        ClusterTranscript cluster = new ClusterTranscript(4);
        cluster.crash("n3");
        cluster.settle();
        cluster.sloppyWrite("n1", "a", 3, 3);
        cluster.advanceMillis(100);
        cluster.crash("n4");
        cluster.start("n3");
        cluster.settle();
        assertThat(cluster.durableRecord("n3")).isEqualTo(RecordLookup.Missing.MISSING);

        cluster.start("n4");
        cluster.settle();

        assertThat(cluster.durableRecord("n3").siblings().values()).hasSize(1);
        assertThat(cluster.machine("n4").disks().hintCount()).isZero();
        assertThat(cluster.violations()).isEmpty();
    }

    @Test
    void hintOverSizeLimitIsReplacedByAntiEntropyRepair() {
        RepairConfig tinyHintLimit =
                new RepairConfig(HintSettings.DEFAULT, 1, RepairConfig.ROUNDS_ON_DEMAND, 0);
        ClusterTranscript cluster = new ClusterTranscript(Scenario.forTranscript(3, tinyHintLimit));
        cluster.settle();
        cluster.crash("n3");
        cluster.settle();

        cluster.write("n1", "a", 3, 2);
        cluster.advanceMillis(100);

        assertThat(cluster.machine("n1").disks().hintCount()).isZero();
        assertThat(hasPendingRepairForN3(cluster, "n1")).isTrue();

        cluster.start("n3");
        cluster.advanceMillis(30_000);

        assertThat(hasPendingRepairForN3(cluster, "n1")).isFalse();
        assertThat(cluster.durableRecord("n3").siblings().values()).hasSize(1);
        assertThat(cluster.violations()).isEmpty();
    }

    @Test
    void expiredHintOutsideWriteQuorumLeavesPendingRepair() {
        ClusterTranscript cluster = new ClusterTranscript(3);
        cluster.settle();
        cluster.crash("n3");
        cluster.settle();
        cluster.write("n1", "a", 3, 2);
        cluster.advanceMillis(100);
        assertThat(cluster.machine("n1").disks().hintCount()).isEqualTo(1);

        cluster.machine("n1").setClockSkewMillis(FOUR_HOURS_MILLIS);
        cluster.settle();

        assertThat(cluster.machine("n1").disks().hintCount()).isZero();
        assertThat(hasPendingRepairForN3(cluster, "n1")).isTrue();
        assertThat(cluster.violations()).isEmpty();
    }

    @Test
    void discardingExpiredHintsUsesTheRepairBudget() {
        RepairConfig smallBudget =
                new RepairConfig(
                        HintSettings.DEFAULT,
                        1L << 20,
                        RepairConfig.ROUNDS_ON_DEMAND,
                        SMALL_BUDGET_BYTES);
        ClusterTranscript cluster = new ClusterTranscript(Scenario.forTranscript(3, smallBudget));
        cluster.settle();
        cluster.crash("n3");
        cluster.settle();
        for (int key = 0; key < HINT_COUNT; key++) {
            cluster.selectKey(key);
            cluster.write("n1", "a", 3, 2);
        }
        cluster.advanceMillis(100);
        assertThat(cluster.machine("n1").disks().hintCount()).isEqualTo(HINT_COUNT);

        cluster.machine("n1").setClockSkewMillis(FOUR_HOURS_MILLIS);
        cluster.settle();
        assertThat(cluster.machine("n1").disks().hintCount()).isBetween(1, HINT_COUNT - 1);
        cluster.advanceMillis(60_000);

        assertThat(cluster.machine("n1").disks().hintCount()).isZero();
        assertThat(cluster.violations()).isEmpty();
    }

    /**
     * A purge requires every member to confirm that it stores no older hint. The test therefore
     * plants the hint, as if the fallback's directory had been restored from an old copy. The last
     * safeguard is that an expired hint is never delivered.
     */
    @Test
    void expiredHintOfPurgedValueIsDiscarded() {
        ClusterTranscript cluster = new ClusterTranscript(4);
        cluster.settle();
        cluster.write("n1", "old", 3, 3);
        cluster.settle();
        Siblings oldSiblings = cluster.durableRecord("n1").siblings();
        cluster.delete("n1", 3, 3);
        cluster.settle();
        for (String node : new String[] {"n1", "n2", "n3", "n4"}) {
            cluster.startRepairRound(node);
            cluster.settle();
        }
        cluster.advanceMillis(120_000);
        assertThat(cluster.durableRecord("n1")).isEqualTo(RecordLookup.Missing.MISSING);
        assertThat(cluster.durableRecord("n3")).isEqualTo(RecordLookup.Missing.MISSING);

        cluster.isolate("n4");
        cluster.settle();
        plantHint(cluster, oldSiblings);
        cluster.clearContext();
        cluster.write("n1", "new", 3, 3);
        cluster.settle();
        cluster.machine("n4").setClockSkewMillis(FOUR_HOURS_MILLIS);
        cluster.healNetwork();
        cluster.advanceMillis(60_000);

        assertThat(cluster.machine("n4").disks().hintCount()).isZero();
        for (String node : new String[] {"n1", "n2", "n3"}) {
            assertThat(cluster.durableRecord(node).siblings().values())
                    .as(node)
                    .singleElement()
                    .satisfies(sibling ->
                            assertThat(NamedValues.nameOf(sibling.value())).isEqualTo("new"));
        }
        assertThat(cluster.violations()).isEmpty();
    }

    @Test
    void wipedReplicaServesNoStaleReadEvenAsTheOnlyPrimary() {
        ClusterTranscript cluster = new ClusterTranscript(3);
        cluster.settle();
        cluster.write("n1", "a", 3, 3);
        cluster.settle();

        cluster.wipe("n1");
        cluster.settle();
        cluster.start("n1");
        cluster.advanceMillis(1);
        cluster.read("n1", 1, 1);
        cluster.settle();

        assertThat(cluster.violations()).isEmpty();
    }

    /**
     * The fallback is not a replica of the key, so only the target's repair with the other
     * primaries proves that it has the discarded write.
     */
    @Test
    void repairForDiscardedHintStaysPendingUntilTargetRepairsWithAllPrimaries() {
        ClusterTranscript cluster = new ClusterTranscript(4);
        cluster.settle();
        cluster.crash("n3");
        cluster.settle();
        cluster.sloppyWrite("n1", "a", 3, 3);
        cluster.settle();
        cluster.machine("n4").setClockSkewMillis(FOUR_HOURS_MILLIS);
        cluster.settle();
        assertThat(cluster.machine("n4").disks().hintCount()).isZero();
        assertThat(hasPendingRepairForN3(cluster, "n4")).isTrue();

        cluster.crash("n1");
        cluster.crash("n2");
        cluster.start("n3");
        cluster.advanceMillis(60_000);
        assertThat(cluster.durableRecord("n3")).isEqualTo(RecordLookup.Missing.MISSING);
        assertThat(hasPendingRepairForN3(cluster, "n4")).isTrue();

        cluster.start("n1");
        cluster.start("n2");
        cluster.advanceMillis(60_000);
        assertThat(cluster.durableRecord("n3").siblings().values()).hasSize(1);
        assertThat(hasPendingRepairForN3(cluster, "n4")).isFalse();
        assertThat(cluster.violations()).isEmpty();
    }

    private static void plantHint(ClusterTranscript cluster, Siblings siblings) {
        cluster.process("n4")
                .shards()
                .getFirst()
                .engine()
                .update(
                        new Slot.Hint(N3, cluster.key()),
                        new StoreHint(new ReplicatedRecord(siblings, 3), false),
                        outcome -> {});
        cluster.advanceMillis(100);
        assertThat(cluster.machine("n4").disks().hintCount()).isEqualTo(1);
    }

    private static boolean hasPendingRepairForN3(ClusterTranscript cluster, String node) {
        return cluster.machine(node)
                .disks()
                .hasPendingRepair(
                        new PendingRepair(
                                cluster.partition(), N3, PendingRepair.Reason.MISSED_HINT));
    }
}
