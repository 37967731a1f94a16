package coterie.replication.strong;

import static coterie.replication.strong.StrongScriptedCluster.change;
import static coterie.replication.strong.StrongScriptedCluster.read;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.shard.Event;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.transport.message.RollbackMessage.PositionReport;
import coterie.replication.transport.message.RollbackMessage.WitnessRequest;
import coterie.ring.RingChange;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Strong keys stay linearizable when one node's data directory is restored from a copy. */
class RestoredDirectoryTest {

    private final ScriptedCluster troupe = StrongScriptedCluster.founded(3);

    @BeforeEach
    void write() {
        change(troupe, "n1", "k", "old");
        troupe.pass(15_000);
    }

    private void start(String... nodes) {
        for (String node : nodes) {
            StrongScriptedCluster.start(troupe, node);
        }
        troupe.pass(6_000);
    }

    private void restart(String node) {
        troupe.stop(node);
        start(node);
    }

    private long accusations() {
        return troupe.count(Event.FOLDER_ROLLED_BACK);
    }

    /** The copy is one write old, and keeps its files' identity, as a block-level snapshot does. */
    private void restoreSnapshotOfN1AfterAWriteThrough(String coordinator) {
        troupe.stop("n3");
        troupe.pass(5_000);
        ScriptedCluster.DirectoryCopy snapshot = troupe.copy("n1");
        change(troupe, coordinator, "k", "new");
        troupe.crash("n1");
        troupe.putBack("n1", snapshot);
        start("n1");
        troupe.crash("n2");
        start("n3");
    }

    @ParameterizedTest
    @CsvSource({"n1", "n2"})
    void aSnapshotIsDetectedHoweverRecent(String coordinator) {
        restoreSnapshotOfN1AfterAWriteThrough(coordinator);

        assertThat(accusations()).isEqualTo(1);
        assertThat(read(troupe, "n1", "k")).isNotEqualTo("old");
        start("n2");
        assertThat(read(troupe, "n1", "k")).isEqualTo("new");
    }

    @Test
    void withoutPositionsTheSameSnapshotLosesAnAcknowledgedWrite() {
        troupe.onArrival((_, message) ->
                !(message instanceof PositionReport
                        || (message instanceof WitnessRequest told && told.life() != 0)));

        restoreSnapshotOfN1AfterAWriteThrough("n2");

        assertThat(read(troupe, "n1", "k")).isEqualTo("old");
    }

    /** Only n2 has seen what the copy lacks, and n2 is down when the copy starts. */
    private void restoreN1WhileItsOnlyWitnessIsDown(boolean copiesFiles) {
        troupe.stop("n3");
        troupe.stop("n1");
        ScriptedCluster.DirectoryCopy copy = troupe.copy("n1");
        start("n1");
        change(troupe, "n2", "k", "new");
        troupe.stop("n1");
        troupe.stop("n2");
        troupe.putBack("n1", copy);
        if (copiesFiles) {
            troupe.copyFiles("n1");
        }
        start("n1", "n3");
    }

    @Test
    void aCopyWaitsForEveryMemberEvenAfterARestart() {
        restoreN1WhileItsOnlyWitnessIsDown(true);
        restart("n1");

        assertThat(troupe.node("n1").awaitedMembers()).containsExactly(ScriptedCluster.id("n2"));
        assertThat(read(troupe, "n3", "k")).isNotIn("old", "new");

        start("n2");
        assertThat(troupe.node("n1").awaitedMembers()).isEmpty();
        assertThat(accusations()).isEqualTo(1);
        assertThat(read(troupe, "n1", "k")).isEqualTo("new");
    }

    /**
     * The documented limit, which also shows that the test above depends on the files' identity.
     */
    @Test
    void aBlockLevelRollbackGoesUndetectedWhileItsOnlyWitnessIsDown() {
        restoreN1WhileItsOnlyWitnessIsDown(false);

        assertThat(read(troupe, "n3", "k")).isEqualTo("old");
    }

    private void moveN1WhileN2IsDead() {
        troupe.crash("n2");
        troupe.stop("n1");
        troupe.copyFiles("n1");
        start("n1");
    }

    @Test
    void anOperatorCanDeclareACopyCurrentPermanently() {
        moveN1WhileN2IsDead();
        assertThat(read(troupe, "n1", "k")).isNotEqualTo("old");

        troupe.node("n1").trustDirectory();
        troupe.pass(100);
        assertThat(read(troupe, "n1", "k")).isEqualTo("old");

        restart("n1");
        assertThat(read(troupe, "n1", "k")).isEqualTo("old");
    }

    @Test
    void aCopyDoesNotWaitForAMemberThatIsBeingRemoved() {
        moveN1WhileN2IsDead();

        troupe.begin(new RingChange.Remove(ScriptedCluster.id("n2"), true));

        assertThat(troupe.node("n1").awaitedMembers()).isEmpty();
    }

    @Test
    void aWholeClusterRestartsWithoutADeadMemberAndMovesToOtherFiles() {
        List.of("n1", "n2", "n3").forEach(troupe::crash);
        start("n1", "n3");
        change(troupe, "n1", "k", "new");

        List.of("n1", "n3").forEach(troupe::stop);
        List.of("n1", "n2", "n3").forEach(troupe::copyFiles);
        start("n1", "n2", "n3");

        assertThat(read(troupe, "n2", "k")).isEqualTo("new");
        assertThat(accusations()).isZero();
    }

    @Test
    void aRestoredWitnessDoesNotAccuseANodeThatHasSinceGotANewDisk() {
        ScriptedCluster.DirectoryCopy copy = troupe.copy("n3");
        restart("n2");
        troupe.stop("n2");
        troupe.wipe("n2");
        start("n2");
        troupe.pass(20_000);
        change(troupe, "n1", "k", "new");

        troupe.stop("n2");
        troupe.stop("n3");
        troupe.putBack("n3", copy);
        start("n2", "n3");

        assertThat(accusations()).as("of n3 alone").isEqualTo(1);
        assertThat(read(troupe, "n1", "k")).isEqualTo("new");
    }
}
