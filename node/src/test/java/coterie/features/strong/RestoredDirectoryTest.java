package coterie.features.strong;

import static coterie.features.strong.StrongScriptedCluster.putOrDelete;
import static coterie.features.strong.StrongScriptedCluster.read;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.PositionReport;
import coterie.features.strong.register.RegisterRequest;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.rollback.RollbackMessage.WitnessRequest;
import coterie.ring.RingChange;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Strong keys stay linearizable when one node's data directory is restored from a copy. */
class RestoredDirectoryTest {

    private final ScriptedCluster cluster = StrongScriptedCluster.bootstrap(3);

    @BeforeEach
    void writeInitialValue() {
        putOrDelete(cluster, "n1", "k", "old");
        cluster.advanceMillis(15_000);
    }

    private void start(String... nodes) {
        for (String node : nodes) {
            StrongScriptedCluster.start(cluster, node);
        }
        cluster.advanceMillis(6_000);
    }

    private void restart(String node) {
        cluster.stop(node);
        start(node);
    }

    private long detectedRollbacks() {
        return cluster.count(Event.DATA_DIRECTORY_ROLLED_BACK);
    }

    /**
     * Restores n1 from a snapshot that lacks only the last write. The files keep their file system
     * identity, as with a block-level snapshot.
     */
    private void writeThenRollBackN1(String coordinator) {
        cluster.stop("n3");
        cluster.advanceMillis(5_000);
        ScriptedCluster.DirectoryCopy snapshot = cluster.copyDirectory("n1");
        putOrDelete(cluster, coordinator, "k", "new");
        cluster.crash("n1");
        cluster.restoreDirectory("n1", snapshot);
        start("n1");
        cluster.crash("n2");
        start("n3");
    }

    @ParameterizedTest
    @CsvSource({"n1", "n2"})
    void restoredSnapshotIsDetectedEvenIfOnlyOneWriteOld(String coordinator) {
        writeThenRollBackN1(coordinator);

        assertThat(detectedRollbacks()).isEqualTo(1);
        assertThat(read(cluster, "n1", "k")).isNotEqualTo("old");
        start("n2");
        assertThat(read(cluster, "n1", "k")).isEqualTo("new");
    }

    @Test
    void restoredSnapshotLosesAcknowledgedWriteWithoutPositionReports() {
        // A sweep would repair the key before n2 crashes.
        cluster.setMessageFilter((_, message) ->
                !(message instanceof PositionReport
                        || message instanceof RegisterRequest.Compare
                        || (message instanceof WitnessRequest request && request.runId() != 0)));

        writeThenRollBackN1("n2");

        assertThat(read(cluster, "n1", "k")).isEqualTo("old");
    }

    /**
     * Only n2 has witnessed the write that the copy lacks, and n2 is down when n1 starts on the
     * copy.
     */
    private void restoreN1WhileItsOnlyWitnessIsDown(boolean copiesFiles) {
        cluster.stop("n3");
        cluster.stop("n1");
        ScriptedCluster.DirectoryCopy copy = cluster.copyDirectory("n1");
        start("n1");
        putOrDelete(cluster, "n2", "k", "new");
        cluster.stop("n1");
        cluster.stop("n2");
        cluster.restoreDirectory("n1", copy);
        if (copiesFiles) {
            cluster.changeFileIdentity("n1");
        }
        start("n1", "n3");
    }

    @Test
    void copiedDirectoryWaitsForEveryMemberEvenAfterARestart() {
        restoreN1WhileItsOnlyWitnessIsDown(true);
        restart("n1");

        assertThat(cluster.node("n1").membersAwaitedForRollbackCheck())
                .containsExactly(ScriptedCluster.id("n2"));
        assertThat(read(cluster, "n3", "k")).isNotIn("old", "new");

        start("n2");
        assertThat(cluster.node("n1").membersAwaitedForRollbackCheck()).isEmpty();
        assertThat(detectedRollbacks()).isEqualTo(1);
        assertThat(read(cluster, "n1", "k")).isEqualTo("new");
    }

    /**
     * This is a documented limitation. It also shows that the previous test detects the copy by its
     * changed file identity.
     */
    @Test
    void aBlockLevelRollbackGoesUndetectedWhileItsOnlyWitnessIsDown() {
        restoreN1WhileItsOnlyWitnessIsDown(false);

        assertThat(read(cluster, "n3", "k")).isEqualTo("old");
    }

    private void moveFilesOfN1WhileN2IsDown() {
        cluster.crash("n2");
        cluster.stop("n1");
        cluster.changeFileIdentity("n1");
        start("n1");
    }

    @Test
    void operatorCanPermanentlyTrustACopiedDirectory() {
        moveFilesOfN1WhileN2IsDown();
        assertThat(read(cluster, "n1", "k")).isNotEqualTo("old");

        cluster.node("n1").trustCopiedDirectory();
        cluster.advanceMillis(100);
        assertThat(read(cluster, "n1", "k")).isEqualTo("old");

        restart("n1");
        assertThat(read(cluster, "n1", "k")).isEqualTo("old");
    }

    @Test
    void copiedDirectoryDoesNotWaitForAMemberThatIsBeingRemoved() {
        moveFilesOfN1WhileN2IsDown();

        cluster.beginRingChange(new RingChange.Remove(ScriptedCluster.id("n2"), true));

        assertThat(cluster.node("n1").membersAwaitedForRollbackCheck()).isEmpty();
    }

    @Test
    void clusterRestartWithDeadMemberOrMovedFilesIsNotReportedAsRollback() {
        List.of("n1", "n2", "n3").forEach(cluster::crash);
        start("n1", "n3");
        putOrDelete(cluster, "n1", "k", "new");

        List.of("n1", "n3").forEach(cluster::stop);
        List.of("n1", "n2", "n3").forEach(cluster::changeFileIdentity);
        start("n1", "n2", "n3");

        assertThat(read(cluster, "n2", "k")).isEqualTo("new");
        assertThat(detectedRollbacks()).isZero();
    }

    @Test
    void restoredWitnessCausesNoFalseRollbackOnANodeWithANewDisk() {
        ScriptedCluster.DirectoryCopy copy = cluster.copyDirectory("n3");
        restart("n2");
        cluster.stop("n2");
        cluster.wipe("n2");
        start("n2");
        cluster.advanceMillis(20_000);
        putOrDelete(cluster, "n1", "k", "new");

        cluster.stop("n2");
        cluster.stop("n3");
        cluster.restoreDirectory("n3", copy);
        start("n2", "n3");

        assertThat(detectedRollbacks()).as("only n3 is detected as rolled back").isEqualTo(1);
        assertThat(read(cluster, "n1", "k")).isEqualTo("new");
    }
}
