package coterie.node;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.metadata.Command;
import coterie.cluster.settings.NodeSettings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.rollback.RollbackMessage.WitnessReply;
import coterie.ring.Key;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.Slot;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Restores a node's data directory from an old copy, and checks that its peers reveal the rollback.
 */
class DirectoryRollbackTest {

    private static final Key KEY = ShardFixture.key(0);

    private final ScriptedCluster cluster = new ScriptedCluster(3, 8);

    @BeforeEach
    void awaitStartup() {
        cluster.advanceMillis(10_000);
    }

    private Dot write(String node, String text) {
        CausalContext context = cluster.readLocal(node, KEY).siblings().context();
        Content value = new Content("text/plain", text.getBytes(StandardCharsets.UTF_8));
        cluster.update(
                node,
                new Slot.LocalReplica(KEY),
                new CoordinatedWrite(context, value, 0, 3, NodeSettings.DEFAULT.siblingLimits()));
        return lastDot(cluster.readLocal(node, KEY));
    }

    private static Dot lastDot(RecordLookup current) {
        if (current instanceof RecordLookup.Found(StoredRecord record)) {
            return record.siblings().values().getFirst().dot();
        }
        throw new AssertionError("no record is stored");
    }

    private void restart(String node) {
        cluster.stop(node);
        cluster.start(node);
        cluster.advanceMillis(2_000);
    }

    @Test
    void cleanRestartKeepsIncarnationSoContextsStaySmall() {
        Dot first = write("n1", "0");
        for (int restarts = 1; restarts <= 100; restarts++) {
            restart("n1");
            assertThat(write("n1", "" + restarts).actor()).isEqualTo(first.actor());
        }

        assertThat(cluster.readLocal("n1", KEY).siblings().context().vector()).hasSize(1);
        assertThat(cluster.count(Event.DATA_DIRECTORY_ROLLED_BACK)).isZero();
    }

    @Test
    void restoredCopyOfCleanlyStoppedNodeReusesNoDot() {
        write("n1", "monday");
        cluster.stop("n1");
        ScriptedCluster.DirectoryCopy copy = cluster.copyDirectory("n1");
        cluster.start("n1");
        cluster.advanceMillis(2_000);
        Dot lostDot = write("n1", "tuesday");
        cluster.stop("n1");
        cluster.restoreDirectory("n1", copy);

        cluster.start("n1");
        Dot dotBeforeCheck = write("n1", "before the check");
        cluster.advanceMillis(2_000);
        Dot dotAfterCheck = write("n1", "after the check");

        assertThat(dotBeforeCheck.actor().incarnation())
                .isNotEqualTo(lostDot.actor().incarnation());
        assertThat(dotAfterCheck.actor().incarnation()).isNotEqualTo(lostDot.actor().incarnation());
        assertThat(cluster.count(Event.DATA_DIRECTORY_ROLLED_BACK)).isEqualTo(1);
    }

    @Test
    void nodeTakesNewIncarnationWhenAPeerIsDownAtStartup() {
        Dot before = write("n1", "v");
        cluster.stop("n1");
        cluster.crash("n3");
        cluster.start("n1");
        cluster.advanceMillis(10_000);

        assertThat(write("n1", "w").actor()).isNotEqualTo(before.actor());
        assertThat(cluster.count(Event.DATA_DIRECTORY_ROLLED_BACK)).isZero();
    }

    /** Like a virtual machine snapshot, the copy is taken while the node is running. */
    @Test
    void restoredSnapshotOfRunningNodeIsUnverifiedUntilRepaired() {
        cluster.store("n1", KEY, ShardFixture.siblingsWithCounter(1), 3);
        ScriptedCluster.DirectoryCopy snapshot = cluster.copyDirectory("n1");
        for (int i = 0; i < 3; i++) {
            cluster.store("n1", KEY, ShardFixture.siblingsWithCounter(2 + i), 3);
            cluster.advanceMillis(10_000);
        }
        cluster.store("n2", KEY, ShardFixture.siblingsWithCounter(4), 3);
        cluster.crash("n1");
        cluster.restoreDirectory("n1", snapshot);

        cluster.start("n1");
        assertThat(cluster.node("n1").isVerified()).isFalse();
        cluster.advanceMillis(30_000);

        assertThat(cluster.count(Event.DATA_DIRECTORY_ROLLED_BACK)).isEqualTo(1);
        assertThat(cluster.node("n1").isVerified()).isTrue();
        assertThat(cluster.readLocal("n1", KEY).siblings())
                .isEqualTo(ShardFixture.siblingsWithCounter(4));
    }

    /** Only n3 remembers the newer run of n1, and n3 is down when n1 starts from the copy. */
    @Test
    void rollbackIsDetectedOncePeerThatKnowsNewerRunRestarts() {
        cluster.stop("n1");
        ScriptedCluster.DirectoryCopy copy = cluster.copyDirectory("n1");
        cluster.start("n1");
        cluster.advanceMillis(2_000);
        cluster.crash("n1");
        cluster.crash("n3");
        cluster.crash("n2");
        cluster.wipe("n2");
        cluster.restoreDirectory("n1", copy);

        cluster.start("n1");
        cluster.start("n2");
        cluster.advanceMillis(10_000);
        restart("n1");
        assertThat(cluster.count(Event.DATA_DIRECTORY_ROLLED_BACK)).isZero();
        cluster.start("n3");
        cluster.advanceMillis(2_000);

        assertThat(cluster.count(Event.DATA_DIRECTORY_ROLLED_BACK)).isEqualTo(1);
    }

    /**
     * The restored node commits more writes than it lost, before it reaches the peers that know its
     * earlier commit count.
     */
    @Test
    void writesAfterRestoreDoNotHideRollback() {
        ScriptedCluster.DirectoryCopy snapshot = cluster.copyDirectory("n1");
        cluster.store("n1", KEY, ShardFixture.siblingsWithCounter(1), 3);
        cluster.advanceMillis(20_000);
        cluster.crash("n1");
        cluster.crash("n2");
        cluster.crash("n3");
        cluster.restoreDirectory("n1", snapshot);
        cluster.start("n1");
        for (int i = 0; i < 5; i++) {
            cluster.store("n1", KEY, ShardFixture.siblingsWithCounter(2 + i), 3);
            cluster.advanceMillis(10_000);
        }
        restart("n1");
        assertThat(cluster.count(Event.DATA_DIRECTORY_ROLLED_BACK)).isZero();

        cluster.start("n2");
        cluster.start("n3");
        cluster.advanceMillis(2_000);

        assertThat(cluster.count(Event.DATA_DIRECTORY_ROLLED_BACK)).isEqualTo(1);
    }

    /**
     * The peers lose their record of n1's runs, and no later write makes n1 report to them again.
     */
    @Test
    void rollbackIsDetectedAfterPeersLostTheirDisksOneByOne() {
        cluster.stop("n1");
        ScriptedCluster.DirectoryCopy copy = cluster.copyDirectory("n1");
        cluster.start("n1");
        cluster.advanceMillis(2_000);
        write("n1", "v");
        cluster.advanceMillis(20_000);
        for (String other : List.of("n2", "n3")) {
            cluster.crash(other);
            cluster.wipe(other);
            cluster.start(other);
            cluster.advanceMillis(20_000);
        }
        cluster.stop("n1");
        cluster.restoreDirectory("n1", copy);

        cluster.start("n1");
        cluster.advanceMillis(2_000);

        assertThat(cluster.count(Event.DATA_DIRECTORY_ROLLED_BACK)).isEqualTo(1);
    }

    @Test
    void nodeBecomesVerifiedAfterTimeoutWhenPeersDoNotReply() {
        cluster.setMessageFilter((_, message) -> !(message instanceof WitnessReply));
        cluster.stop("n1");
        cluster.start("n1");
        cluster.advanceMillis(4_000);
        assertThat(cluster.node("n1").isVerified()).isFalse();

        cluster.advanceMillis(2_000);

        assertThat(cluster.node("n1").isVerified()).isTrue();
    }

    /**
     * The node must fetch the chosen values again under a new disk id, and a ring change waits for
     * that.
     */
    @Test
    void rolledBackNodeDoesNotReportStrongKeysAsFetched() {
        for (String node : List.of("n1", "n2", "n3")) {
            cluster.node(node)
                    .loadDiskId(disk ->
                            cluster.applyMetadata(
                                    new Command.SetDisk(ScriptedCluster.id(node), disk)));
        }
        cluster.advanceMillis(100);
        cluster.stop("n1");
        ScriptedCluster.DirectoryCopy copy = cluster.copyDirectory("n1");
        cluster.start("n1");
        cluster.advanceMillis(2_000);
        cluster.stop("n1");
        cluster.restoreDirectory("n1", copy);
        cluster.join("n4");
        AtomicInteger witnessReplies = new AtomicInteger();
        cluster.setMessageFilter((_, message) ->
                !(message instanceof WitnessReply) || witnessReplies.incrementAndGet() > 2);

        cluster.start("n1");
        List<Long> diskIds = new ArrayList<>();
        cluster.node("n1").loadDiskId(diskIds::add);
        for (int millis = 0; millis < 3_000; millis++) {
            assertThat(cluster.transferStatus("n1").fetchesLeft())
                    .as("after %d ms", millis)
                    .isPositive();
            cluster.advanceMillis(1);
        }
        assertThat(diskIds).doesNotHaveDuplicates().hasSize(2);
    }
}
