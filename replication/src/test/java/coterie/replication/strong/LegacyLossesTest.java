package coterie.replication.strong;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.Losses;
import coterie.replication.api.Quorum;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.transport.message.RepairRequest;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import coterie.storage.LossMarker;
import coterie.storage.PendingRepairChange;
import coterie.storage.version.Siblings;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests losses while an upgrade from 0.7.0 is held, and that they keep their meaning after it. */
class LegacyLossesTest extends LossScenario {
    LegacyLossesTest() {
        super(ClusterVersion.V0_7);
    }

    private void upgrade() {
        cluster.upgrade(ClusterVersion.LATEST);
        cluster.advanceMillis(15_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"key", "range"})
    void raiseOfNFindsALossAndWaitsUntilItIsAccepted(String what) throws IOException {
        lose(what, 1);
        setN("b@", 3, false);
        assertThat(mayEndChangeOfN()).isFalse();

        acceptLoss();

        assertThat(mayEndChangeOfN()).isTrue();
    }

    @Test
    void lossIsFoundAlthoughNIsLoweredBeforeItsAssessment() throws IOException {
        cluster.setMessageFilter((_, message) -> !(message instanceof RepairRequest.IsWhole));
        lose("range", 2);
        setN("b@", 1, false);

        cluster.setMessageFilter((_, _) -> true);
        cluster.advanceMillis(15_000);

        assertThat(list("b@")).isEqualTo("lost");
    }

    @Test
    void mapDoesNotBeginAgainBeforeItsDamageIsAssessed() {
        cluster.setMessageFilter((_, message) -> !(message instanceof RepairRequest.IsWhole));

        loseShards(3);

        assertThat(increment()).contains("may have lost the map");
    }

    @Test
    void ringChangeFindsALostKeyAndWaitsUntilTheLossIsAccepted() {
        loseKey(1);
        cluster.beginRingChange(new RingChange.Leave(ScriptedCluster.id(owner), true));
        cluster.allowTransfers();
        cluster.advanceMillis(15_000);
        assertThat(cluster.fetchesLeft()).isPositive();
        assertThat(status().lost().keys()).containsExactly(KEY.toString());

        acceptLoss();

        assertThat(cluster.fetchesLeft()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"key", "range"})
    void nothingIsStoredThatTheOlderReleaseWouldMisread(String what) throws IOException {
        lose(what, 3);

        assertThat(get(3)).isEqualTo("lost");
        cluster.advanceMillis(15_000);
        assertThat(cluster.membership().epoch().value()).isOne();
        assertThat(nodes)
                .map(node -> cluster.readLocal(node, KEY).siblings())
                .containsOnly(Siblings.NONE);
        acceptLoss();
        assertThat(nodes)
                .map(node -> cluster.readLocal(node, KEY).siblings())
                .containsOnly(Siblings.NONE);
    }

    @ParameterizedTest
    @CsvSource({"key, 1", "key, 3", "range, 1", "range, 2", "range, 3", "shard, 2"})
    void storedLossMovesAfterTheUpgrade(String what, int n) throws IOException {
        lose(what, n);
        assertThat(get(n)).isEqualTo("lost");
        cluster.advanceMillis(2_000);
        restartOwner();

        cluster.upgrade(ClusterVersion.LATEST);
        cluster.beginRingChange(
                new RingChange.Replace(
                        ScriptedCluster.id(owner), Member.of(new NodeId("new")), false));
        cluster.start("new");
        finishRingChange();
        cluster.crash(owner);

        assertThat(get(n)).isEqualTo("lost");
        assertThat(lossesOf("new").count()).isPositive();
        assertThat(list("unconfigured"))
                .isEqualTo(what.equals("range") && n == 3 ? "lost" : "0 keys");
    }

    @Test
    void keyThatAwaitsRecoveryAtTheUpgradeReachesADamagedReplica() {
        setN("b@", 2, true);
        put(KEY, VALUE, 2, Quorum.Kind.STRICT);
        String second = nodes.get(1);
        cluster.stop(second);
        emptyShard(second);
        cluster.corrupt(owner, KEY);
        assertThat(get(KEY, 1, Quorum.Kind.SLOPPY)).isEqualTo("lost");

        cluster.upgrade(ClusterVersion.LATEST);
        cluster.advanceMillis(20);

        assertThat(cluster.readLocal(owner, KEY).siblings()).isEqualTo(Siblings.LOST);
        cluster.start(second);
        cluster.advanceMillis(15_000);
        assertThat(cluster.readLocal(second, KEY).siblings()).isEqualTo(Siblings.LOST);
    }

    @Test
    void lostKeyReachesAReplicaThatWasRefilledBeforeTheUpgrade() throws IOException {
        lose("key", 2);
        assertThat(get(2)).isEqualTo("lost");
        String second = nodes.get(1);
        cluster.stop(second);
        cluster.wipe(second);
        cluster.start(second);
        cluster.advanceMillis(15_000);

        cluster.upgrade(ClusterVersion.LATEST);
        cluster.advanceMillis(15_000);

        assertThat(cluster.readLocal(second, KEY).siblings()).isEqualTo(Siblings.LOST);
    }

    @Test
    void droppedBucketStaysUsableAfterTheUpgrade() throws IOException {
        lose("range", 3);
        assertThat(deleteByPrefix("")).endsWith("keys");

        upgrade();

        assertThat(list("b@")).isEqualTo("0 keys");
        assertThat(list("other")).isEqualTo("lost");
        nodes.forEach(node -> assertThat(cluster.engine(node).pendingRepairs()).isEmpty());
    }

    @ParameterizedTest
    @CsvSource({"2, 0 keys", "3, lost"})
    void lossOfUnknownSizeFromRelease060GetsItsSize(int damagedNodes, String withThreeCopies) {
        setN("b@", 2, true);
        for (String node : nodes.subList(0, damagedNodes)) {
            cluster.engine(node)
                    .updatePendingRepairs(
                            new PendingRepairChange.MarkPending(
                                    LossMarker.ALL_COPIES.in(partition)),
                            () -> {});
        }

        upgrade();

        assertThat(list("b@")).isEqualTo("lost");
        assertThat(list("other")).isEqualTo(withThreeCopies);
        nodes.forEach(node -> assertThat(cluster.engine(node).pendingRepairs()).isEmpty());
    }

    @Test
    void damageThatCouldNotBeAssessedIsReportedAfterTheUpgrade() {
        setN("b@", 2, true);
        put(KEY, VALUE, 2, Quorum.Kind.STRICT);
        cluster.crash(nodes.getLast());
        coordinator = owner;
        loseShards(2);
        assertThat(status().lost()).isEqualTo(Losses.NONE);

        upgrade();

        assertThat(get(KEY, 2, Quorum.Kind.SLOPPY)).isEqualTo("lost");
    }
}
