package coterie.node;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.Gossip;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.hint.HintAges;
import coterie.ring.NodeId;
import coterie.storage.core.Engine;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how a node reports the age of its oldest hint. */
class HintAgeGossipTest {

    private static final Slot HINT = new Slot.Hint(new NodeId("n3"), ShardFixture.key(0));

    private final ScriptedCluster cluster = new ScriptedCluster(3, 8);

    HintAgeGossipTest() {
        cluster.stop("n3");
    }

    private long pingForHintAge() {
        cluster.clearSentMessages();
        cluster.node("n1")
                .peerListener()
                .onMessage(ShardFixture.N2, new Gossip.Ping(1, ShardFixture.EPOCH, List.of()));
        cluster.advanceMillis(1);
        return cluster.sentBy("n1", Gossip.Pong.class).getLast().oldestHintMillis();
    }

    private void storeHint() {
        cluster.engine("n1")
                .update(
                        HINT,
                        new StoreHint(
                                new ReplicatedRecord(ShardFixture.siblingsWithCounter(1), 3), true),
                        _ -> {});
        cluster.advanceMillis(100);
    }

    @Test
    void nodeWithoutHintsReportsNone() {
        assertThat(pingForHintAge()).isEqualTo(Gossip.Pong.NO_HINT);
    }

    @Test
    void corruptShardMayHaveHintsThatItsSalvageBringsBack() {
        cluster.disk("n1").loseRow(ShardTable.RECORDS, new byte[0]);
        ((Engine) cluster.engine("n1")).stopAsCorrupt(new CorruptShardException("it is damaged"));

        assertThat(pingForHintAge()).isEqualTo(HintAges.UNKNOWN);
    }

    @Test
    void nodeReportsTheAgeOfItsOldestHint() {
        pingForHintAge();
        storeHint();
        cluster.advanceMillis(9_900);

        assertThat(pingForHintAge()).isBetween(9_990L, 10_010L + HintAges.TOLERANCE_MILLIS);
        cluster.advanceMillis(10_000);
        assertThat(pingForHintAge()).isBetween(19_990L, 20_010L + HintAges.TOLERANCE_MILLIS);
    }

    @Test
    void hintFromBeforeARestartHasUnknownAge() {
        pingForHintAge();
        storeHint();
        cluster.crash("n1");
        cluster.start("n1");

        assertThat(pingForHintAge()).isEqualTo(HintAges.UNKNOWN);
    }
}
