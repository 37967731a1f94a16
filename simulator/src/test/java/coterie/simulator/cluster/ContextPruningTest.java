package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.storage.row.RecordLookup;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests context pruning. After a crash, a node writes as a new actor, which adds an entry to the
 * key's context. The key's replicas are n1, n2 and n3. In this scenario, a context may permanently
 * keep one prunable entry (an entry whose actor wrote none of the current siblings).
 */
class ContextPruningTest {

    private static final int CRASHES = 6;

    private final ClusterTranscript cluster = new ClusterTranscript(5);

    @AfterEach
    void assertNoViolations() {
        cluster.settle();
        assertThat(cluster.violations()).isEmpty();
    }

    private void writeAndCrash(int times) {
        for (int i = 0; i < times; i++) {
            cluster.write("n1", "v" + i, 3, 3);
            cluster.settle();
            cluster.crash("n1");
            cluster.start("n1");
            cluster.settle();
        }
    }

    /**
     * Runs two rounds, because entries that became prunable after the key was queued for pruning
     * are pruned only in the second.
     */
    private void repairAndAwaitPruning() {
        for (int round = 0; round < 2; round++) {
            for (String node : List.of("n1", "n2", "n3", "n5")) {
                cluster.startRepairRound(node);
                cluster.settle();
            }
            cluster.advanceMillis(120_000);
        }
    }

    private int contextEntries(String node) {
        return cluster.durableRecord(node).siblings().context().size();
    }

    @Test
    void contextEntriesAddedByCrashesArePrunedOnAllReplicas() {
        writeAndCrash(CRASHES);
        RecordLookup before = cluster.durableRecord("n2");
        assertThat(contextEntries("n2")).isEqualTo(CRASHES);

        repairAndAwaitPruning();

        for (String node : List.of("n1", "n2", "n3")) {
            assertThat(contextEntries(node)).isEqualTo(1);
            assertThat(cluster.durableRecord(node).siblings().values())
                    .isEqualTo(before.siblings().values());
        }
        assertThat(cluster.eventCount(Event.CONTEXT_PRUNED)).isEqualTo(2 * 3);
    }

    @Test
    void writeWithOldContextDoesNotRestorePrunedEntries() {
        writeAndCrash(CRASHES);
        repairAndAwaitPruning();

        cluster.write("n2", "after", 3, 3);
        cluster.settle();

        assertThat(contextEntries("n1")).isEqualTo(2);
        assertThat(cluster.durableRecord("n3").siblings().values()).hasSize(1);
    }

    @Test
    void readWithOldContextSucceedsAfterPruning() {
        writeAndCrash(CRASHES);
        repairAndAwaitPruning();
        int before = cluster.successCount();

        cluster.readWithMinContext(cluster.context(), "n1", 3, 1);
        cluster.settle();

        assertThat(cluster.successCount()).isEqualTo(before + 1);
        assertThat(cluster.eventCount(Event.READ_QUERIED_ALL_MEMBERS)).isZero();
    }

    @Test
    void contextIsNotPrunedWhileAMemberIsDown() {
        writeAndCrash(CRASHES);
        cluster.crash("n4");

        repairAndAwaitPruning();
        assertThat(contextEntries("n2")).isEqualTo(CRASHES);

        cluster.start("n4");
        cluster.settle();
        repairAndAwaitPruning();
        assertThat(contextEntries("n2")).isEqualTo(1);
    }

    @Test
    void contextOfContinuouslyWrittenKeyIsPruned() {
        writeAndCrash(CRASHES);
        for (int i = 0; i < 60; i++) {
            cluster.write("n2", "w" + i, 3, 3);
            cluster.advanceMillis(2_000);
            cluster.startRepairRound("n1");
            cluster.startRepairRound("n2");
            cluster.startRepairRound("n3");
        }
        assertThat(contextEntries("n1")).isLessThan(CRASHES);
    }
}
