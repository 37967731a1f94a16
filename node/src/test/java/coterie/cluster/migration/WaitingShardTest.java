package coterie.cluster.migration;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Key;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.version.Siblings;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A shard does nothing until its cluster has a version at which it serves, and everything then. */
class WaitingShardTest {
    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final Key KEY = ShardFixture.key(0);
    private static final Siblings VALUE = ShardFixture.siblingsWithCounter(1);

    private final ScriptedCluster cluster =
            new ScriptedCluster(TestRings.ringOf(3, 4), ClusterVersion.PREVIOUS, true);

    @BeforeEach
    void verifyTheNewCluster() {
        cluster.advanceMillis(10_000);
    }

    private void stopAll() {
        NODES.forEach(cluster::stop);
    }

    private void startAtOldVersion() {
        cluster.replaceMetadata(OldMetadata.at(ClusterVersion.V0_8, cluster.metadata()));
        cluster.clearSentMessages();
        NODES.forEach(cluster::start);
        cluster.advanceMillis(30_000);
    }

    private void migrate() {
        cluster.upgrade(ClusterVersion.PREVIOUS);
        cluster.advanceMillis(30_000);
    }

    private PeerReply replicateToN1(long id) {
        var write =
                new WriteRequest.Replicate(
                        id,
                        cluster.membership().epoch(),
                        KEY,
                        new ReplicatedRecord(VALUE, 3),
                        null,
                        1_000);
        cluster.clearSentMessages();
        cluster.node("n1").peerListener().onMessage(ScriptedCluster.id("n2"), write);
        cluster.advanceMillis(20);
        return cluster.sentBy("n1", PeerReply.class).stream()
                .filter(reply -> reply.id() == id)
                .findAny()
                .orElseThrow();
    }

    private void assertNoRequestWasSent() {
        NODES.forEach(node -> assertThat(cluster.sentBy(node, PeerRequest.class)).isEmpty());
    }

    @Test
    void requestsAreRefusedUntilTheRaise() {
        stopAll();
        startAtOldVersion();

        assertThat(replicateToN1(1L << 40))
                .isEqualTo(
                        new PeerReply.Refused(
                                1L << 40,
                                cluster.membership().epoch(),
                                PeerReply.Reason.NOT_READY));
        assertThat(cluster.hasRecord(ScriptedCluster.id("n1"), KEY)).isFalse();
        assertThat(cluster.node("n1").awaitsMigration()).isTrue();

        migrate();

        assertThat(replicateToN1(1L << 41)).isInstanceOf(PeerReply.Stored.class);
        assertThat(cluster.node("n1").awaitsMigration()).isFalse();
    }

    @Test
    void hintsAreDeliveredOnlyAfterTheRaise() {
        cluster.stop("n2");
        cluster.update(
                "n1",
                new Slot.Hint(ScriptedCluster.id("n2"), KEY),
                new StoreHint(new ReplicatedRecord(VALUE, 3), false));
        List.of("n1", "n3").forEach(cluster::stop);

        startAtOldVersion();
        cluster.isolate("n2");
        cluster.reconnect("n2");
        cluster.advanceMillis(30_000);
        assertNoRequestWasSent();

        migrate();
        assertThat(cluster.readLocal("n2", KEY).siblings()).isEqualTo(VALUE);
        assertThat(cluster.engine("n1").hintBacklogs()).isEmpty();
    }

    @Test
    void rollbackIsDetectedAtOnceButRepairedOnlyAfterTheRaise() {
        cluster.stop("n1");
        ScriptedCluster.DirectoryCopy copy = cluster.copyDirectory("n1");
        cluster.start("n1");
        cluster.advanceMillis(10_000);
        NODES.forEach(node -> cluster.store(node, KEY, VALUE, 3));
        stopAll();
        cluster.restoreDirectory("n1", copy);

        startAtOldVersion();
        cluster.node("n1").repair().startRound(_ -> {});
        cluster.advanceMillis(30_000);
        assertThat(cluster.count(Event.DATA_DIRECTORY_ROLLED_BACK)).isOne();
        assertThat(cluster.node("n1").isVerified()).isFalse();
        assertNoRequestWasSent();

        migrate();
        assertThat(cluster.readLocal("n1", KEY).siblings()).isEqualTo(VALUE);
        assertThat(cluster.node("n1").isVerified()).isTrue();
    }
}
