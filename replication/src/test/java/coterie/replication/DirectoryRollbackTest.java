package coterie.replication;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.membership.metadata.Command;
import coterie.replication.shard.Event;
import coterie.replication.shard.NodeSettings;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.transport.message.RollbackMessage.WitnessReply;
import coterie.ring.Key;
import coterie.storage.CoordinatedWrite;
import coterie.storage.RecordLookup;
import coterie.storage.Slot;
import coterie.storage.StoredRecord;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A node's directory is put back from a copy, and the others know that it is old. */
class DirectoryRollbackTest {

    private static final Key KEY = ShardFixture.key(0);

    private final ScriptedCluster troupe = new ScriptedCluster(3, 8);

    @BeforeEach
    void settle() {
        troupe.pass(10_000);
    }

    private Dot write(String node, String text) {
        CausalContext seen = troupe.held(node, KEY).siblings().context();
        Content value = new Content("text/plain", text.getBytes(StandardCharsets.UTF_8));
        troupe.update(
                node,
                new Slot.Own(KEY),
                new CoordinatedWrite(seen, value, 0, 3, NodeSettings.DEFAULT.siblings()));
        return lastDot(troupe.held(node, KEY));
    }

    private static Dot lastDot(RecordLookup held) {
        if (held instanceof RecordLookup.Found(StoredRecord record)) {
            return record.siblings().values().getFirst().dot();
        }
        throw new AssertionError("nothing is held");
    }

    private void restart(String node) {
        troupe.stop(node);
        troupe.start(node);
        troupe.pass(2_000);
    }

    @Test
    void anOrderlyRestartGoesOnUnderItsIncarnationSoContextsStaySmall() {
        Dot first = write("n1", "0");
        for (int restarts = 1; restarts <= 100; restarts++) {
            restart("n1");
            assertThat(write("n1", "" + restarts).actor()).isEqualTo(first.actor());
        }

        assertThat(troupe.held("n1", KEY).siblings().context().vector()).hasSize(1);
        assertThat(troupe.count(Event.FOLDER_ROLLED_BACK)).isZero();
    }

    @Test
    void aCopyMadeAfterAnOrderlyEndIssuesNoDotAgain() {
        write("n1", "monday");
        troupe.stop("n1");
        ScriptedCluster.DirectoryCopy copy = troupe.copy("n1");
        troupe.start("n1");
        troupe.pass(2_000);
        Dot lost = write("n1", "tuesday");
        troupe.stop("n1");
        troupe.putBack("n1", copy);

        troupe.start("n1");
        Dot early = write("n1", "in haste");
        troupe.pass(2_000);
        Dot later = write("n1", "at leisure");

        assertThat(early.actor().incarnation()).isNotEqualTo(lost.actor().incarnation());
        assertThat(later.actor().incarnation()).isNotEqualTo(lost.actor().incarnation());
        assertThat(troupe.count(Event.FOLDER_ROLLED_BACK)).isEqualTo(1);
    }

    @Test
    void whoeverCannotAskAllTakesANewIncarnation() {
        Dot before = write("n1", "v");
        troupe.stop("n1");
        troupe.crash("n3");
        troupe.start("n1");
        troupe.pass(10_000);

        assertThat(write("n1", "w").actor()).isNotEqualTo(before.actor());
        assertThat(troupe.count(Event.FOLDER_ROLLED_BACK)).isZero();
    }

    /**
     * As a snapshot of a virtual machine: it was made while the node ran, and is from that life.
     */
    @Test
    void aSnapshotOfALifeThatWentOnIsVerifiedBeforeItCounts() {
        troupe.store("n1", KEY, ShardFixture.written(1), 3);
        ScriptedCluster.DirectoryCopy snapshot = troupe.copy("n1");
        for (int i = 0; i < 3; i++) {
            troupe.store("n1", KEY, ShardFixture.written(2 + i), 3);
            troupe.pass(10_000);
        }
        troupe.store("n2", KEY, ShardFixture.written(4), 3);
        troupe.crash("n1");
        troupe.putBack("n1", snapshot);

        troupe.start("n1");
        assertThat(troupe.node("n1").isVerified()).isFalse();
        troupe.pass(30_000);

        assertThat(troupe.count(Event.FOLDER_ROLLED_BACK)).isEqualTo(1);
        assertThat(troupe.node("n1").isVerified()).isTrue();
        assertThat(troupe.held("n1", KEY).siblings()).isEqualTo(ShardFixture.written(4));
    }

    /** Only one of them remembers, and that one is away when the copy is first started. */
    @Test
    void itIsFoundOutByWhoeverComesBackLater() {
        troupe.stop("n1");
        ScriptedCluster.DirectoryCopy copy = troupe.copy("n1");
        troupe.start("n1");
        troupe.pass(2_000);
        troupe.crash("n1");
        troupe.crash("n3");
        troupe.crash("n2");
        troupe.wipe("n2");
        troupe.putBack("n1", copy);

        troupe.start("n1");
        troupe.start("n2");
        troupe.pass(10_000);
        restart("n1");
        assertThat(troupe.count(Event.FOLDER_ROLLED_BACK)).isZero();
        troupe.start("n3");
        troupe.pass(2_000);

        assertThat(troupe.count(Event.FOLDER_ROLLED_BACK)).isEqualTo(1);
    }

    /** It writes a lot more in its next life, before it meets those who know of the lost marks. */
    @Test
    void whatALaterLifeHasDoneDoesNotHideWhatTheEarlierOneLost() {
        ScriptedCluster.DirectoryCopy snapshot = troupe.copy("n1");
        troupe.store("n1", KEY, ShardFixture.written(1), 3);
        troupe.pass(20_000);
        troupe.crash("n1");
        troupe.crash("n2");
        troupe.crash("n3");
        troupe.putBack("n1", snapshot);
        troupe.start("n1");
        for (int i = 0; i < 5; i++) {
            troupe.store("n1", KEY, ShardFixture.written(2 + i), 3);
            troupe.pass(10_000);
        }
        restart("n1");
        assertThat(troupe.count(Event.FOLDER_ROLLED_BACK)).isZero();

        troupe.start("n2");
        troupe.start("n3");
        troupe.pass(2_000);

        assertThat(troupe.count(Event.FOLDER_ROLLED_BACK)).isEqualTo(1);
    }

    /** They remember nothing from before, and nothing is written that would have them told. */
    @Test
    void itIsFoundOutThoughTheOthersHaveLostTheirDisksOneAfterTheOther() {
        troupe.stop("n1");
        ScriptedCluster.DirectoryCopy copy = troupe.copy("n1");
        troupe.start("n1");
        troupe.pass(2_000);
        write("n1", "v");
        troupe.pass(20_000);
        for (String other : List.of("n2", "n3")) {
            troupe.crash(other);
            troupe.wipe(other);
            troupe.start(other);
            troupe.pass(20_000);
        }
        troupe.stop("n1");
        troupe.putBack("n1", copy);

        troupe.start("n1");
        troupe.pass(2_000);

        assertThat(troupe.count(Event.FOLDER_ROLLED_BACK)).isEqualTo(1);
    }

    /** Those of an older version never answer. */
    @Test
    void aNodeWhoseMembersDoNotAnswerCountsAfterSomeSeconds() {
        troupe.onArrival((_, message) -> !(message instanceof WitnessReply));
        troupe.stop("n1");
        troupe.start("n1");
        troupe.pass(4_000);
        assertThat(troupe.node("n1").isVerified()).isFalse();

        troupe.pass(2_000);

        assertThat(troupe.node("n1").isVerified()).isTrue();
    }

    /** It has to learn again what was chosen, and with another disk: a change of the ring waits. */
    @Test
    void anOldDirectoryNeverCountsAsOneThatKnowsAllStrongKeys() {
        for (String node : List.of("n1", "n2", "n3")) {
            troupe.node(node)
                    .findDisk(disk ->
                            troupe.agree(new Command.SetDisk(ScriptedCluster.id(node), disk)));
        }
        troupe.pass(100);
        troupe.stop("n1");
        ScriptedCluster.DirectoryCopy copy = troupe.copy("n1");
        troupe.start("n1");
        troupe.pass(2_000);
        troupe.stop("n1");
        troupe.putBack("n1", copy);
        troupe.join("n4");
        AtomicInteger lost = new AtomicInteger();
        troupe.onArrival(
                (_, message) -> !(message instanceof WitnessReply) || lost.incrementAndGet() > 2);

        troupe.start("n1");
        List<Long> disks = new ArrayList<>();
        troupe.node("n1").findDisk(disks::add);
        for (int millis = 0; millis < 3_000; millis++) {
            assertThat(troupe.status("n1").fetchesLeft()).as("after %d ms", millis).isPositive();
            troupe.pass(1);
        }
        assertThat(disks).doesNotHaveDuplicates().hasSize(2);
    }
}
