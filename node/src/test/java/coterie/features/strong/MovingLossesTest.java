package coterie.features.strong;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.status.Losses;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.repair.LossAcceptance;
import coterie.replication.repair.RepairRequest;
import coterie.replication.rollback.RollbackMessage;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import coterie.storage.codec.KeyCodec;
import coterie.storage.scan.ShardTable;
import coterie.storage.version.Tombstone;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a loss stays with its data while members are down, replaced and changed. */
class MovingLossesTest extends LossScenario {
    private final String second = nodes.get(1);
    private final String third = nodes.getLast();

    MovingLossesTest() {
        super(ClusterVersion.LATEST);
    }

    private String getSloppy(int n) {
        return get(KEY, n, Quorum.Kind.SLOPPY);
    }

    private void replace(String node, boolean isDead) {
        cluster.beginRingChange(
                new RingChange.Replace(
                        ScriptedCluster.id(node), Member.of(new NodeId("new")), isDead));
        cluster.start("new");
        finishRingChange();
    }

    @ParameterizedTest
    @CsvSource({"key, 1", "key, 2", "key, 3", "range, 1", "range, 2", "range, 3", "shard, 2"})
    void lossMovesWithoutAnAcceptance(String what, int n) throws IOException {
        lose(what, n);

        replace(owner, false);
        cluster.crash(owner);

        assertThat(getSloppy(n)).isEqualTo("lost");
        assertThat(lossesOf("new").count()).isPositive();
        assertThat(requestAcceptance()).isEqualTo(LossAcceptance.Result.ACCEPTED);
        cluster.advanceMillis(15_000);
        assertThat(getSloppy(n)).isEqualTo("absent");
        assertThat(List.of("new", second, third)).map(this::lossesOf).containsOnly(Losses.NONE);
    }

    /** A salvage rebuilds the trees, and nobody has read the key since. */
    @Test
    void corruptRowThatOnlyARebuiltTreeHasSeenMovesToo() throws IOException {
        setN("b@", 1, true);
        put(KEY, VALUE, 1, Quorum.Kind.STRICT);
        cluster.stop(owner);
        cluster.disk(owner).loseRow(ShardTable.RECORDS, KeyCodec.recordKey(partition, KEY));
        assertThat(cluster.salvage(owner).lostRecords()).isEmpty();
        cluster.start(owner);

        replace(owner, false);
        cluster.crash(owner);

        assertThat(getSloppy(1)).isEqualTo("lost");
    }

    @ParameterizedTest
    @ValueSource(strings = {"key", "shard"})
    void lossOutlastsTheReplacementOfADeadMember(String what) throws IOException {
        setN("b@", 2, true);
        put(KEY, VALUE, 2, Quorum.Kind.STRICT);
        cluster.crash(third);
        coordinator = second;
        if (what.equals("key")) {
            List.of(owner, second).forEach(node -> cluster.corrupt(node, KEY));
        } else {
            loseShards(2);
        }

        replace(third, true);
        replaceAgain();

        assertThat(getSloppy(2)).isEqualTo("lost");
    }

    /** Moves the partition's first replica, so that one primary was never damaged. */
    private void replaceAgain() {
        cluster.beginRingChange(
                new RingChange.Replace(
                        ScriptedCluster.id(owner), Member.of(new NodeId("newer")), false));
        cluster.start("newer");
        finishRingChange();
        coordinator = "newer";
    }

    @Test
    void rangeIsLostAndNamedWhileAnUnrelatedMemberIsDown() {
        setN("b@", 2, true);
        put(KEY, VALUE, 2, Quorum.Kind.STRICT);
        cluster.crash(third);
        coordinator = second;

        loseShards(2);

        assertThat(getSloppy(2)).isEqualTo("lost");
        assertThat(status().lost().partitions()).contains(partition.value());
    }

    @Test
    void withoutALeaderNoDestroyedKeyIsAbsentAndNoComparisonSucceeds() {
        setN("b@", 2, true);
        put(KEY, VALUE, 2, Quorum.Kind.STRICT);
        cluster.setCanCommit(false);

        loseShards(2);

        assertThat(getSloppy(2)).isEqualTo("undecided");
        assertThat(cluster.node(owner).isVerified()).isFalse();
        cluster.setCanCommit(true);
        cluster.advanceMillis(15_000);
        assertThat(getSloppy(2)).isEqualTo("lost");
    }

    @Test
    void wholeReplicaShowsThatAKeyIsAbsentFromADamagedOne() {
        cluster.setCanCommit(false);
        loseShards(2);
        coordinator = owner;

        assertThat(getSloppy(3)).isEqualTo("absent");
    }

    @Test
    void keyIsNotCalledLostWhileAnIntactCopyIsDown() {
        put(KEY, VALUE, 3, Quorum.Kind.STRICT);
        cluster.stop(owner);
        List.of(second, third).forEach(node -> cluster.corrupt(node, KEY));

        assertThat(getSloppy(3)).isEqualTo("undecided");
        cluster.advanceMillis(15_000);
        assertThat(lossesOf(second)).isEqualTo(Losses.NONE);
        cluster.start(owner);
        cluster.advanceMillis(15_000);
        assertThat(cluster.readLocal(third, KEY).siblings().values()).hasSize(1);
    }

    @Test
    void sloppyBucketCanBeDroppedWhileTheOnlyCopyThatMayBeIntactIsDown() {
        cluster.applyMetadata(new Command.SetBucket(KEY.bucket(), BucketProperties.SLOPPY_DEFAULT));
        put(KEY, VALUE, 3, Quorum.Kind.STRICT);
        List.of(second, third).forEach(node -> cluster.corrupt(node, KEY));
        cluster.crash(owner);

        assertThat(deleteByPrefix("")).isEqualTo("1 keys");
        assertThat(getSloppy(3)).isEqualTo("absent");
    }

    @Test
    void scanForOneLostKeyDoesNotNameAnotherThatAwaitsRecovery() {
        loseKey(3);
        assertThat(getSloppy(3)).isEqualTo("lost");
        put(key(1), VALUE, 3, Quorum.Kind.STRICT);
        cluster.advanceMillis(2_000);
        cluster.stop(second);
        cluster.corrupt(owner, key(1));
        assertThat(get(key(1), 1, Quorum.Kind.SLOPPY)).isEqualTo("lost");

        restartOwner();

        assertThat(status().lost().keyCount()).isPositive();
        assertThat(status().lost().keys()).doesNotContain(key(1).toString());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void replacedDiskDoesNotHideTheDamageOfTheOtherReplica(boolean isReplacedFirst) {
        setN("b@", 2, true);
        put(KEY, VALUE, 2, Quorum.Kind.STRICT);
        cluster.stop(owner);
        cluster.stop(second);
        cluster.wipe(second);
        emptyShard(owner);

        for (String node : isReplacedFirst ? List.of(second, owner) : List.of(owner, second)) {
            cluster.start(node);
            cluster.advanceMillis(15_000);
        }

        assertThat(getSloppy(2)).isEqualTo("lost");
    }

    @Test
    void replacedDiskDoesNotBecomeWholeByComparingBeforeItsReport() {
        setN("b@", 2, true);
        put(KEY, VALUE, 2, Quorum.Kind.STRICT);
        cluster.stop(second);
        cluster.wipe(second);
        loseShards(1);

        cluster.setCanCommit(false);
        cluster.start(second);
        cluster.advanceMillis(15_000);
        cluster.setCanCommit(true);
        cluster.advanceMillis(15_000);

        assertThat(getSloppy(2)).isEqualTo("lost");
    }

    @Test
    void removalOfTheLastWholeReplicaLosesTheRange() {
        setN("b@", 2, true);
        put(KEY, VALUE, 2, Quorum.Kind.STRICT);
        cluster.crash(second);
        loseShards(1);
        assertThat(status().lost()).isEqualTo(Losses.NONE);

        replace(second, true);

        assertThat(getSloppy(2)).isEqualTo("lost");
    }

    @Test
    void replacedDiskAloneReportsNothingAndBeginsNoEpoch() {
        put(KEY, VALUE, 3, Quorum.Kind.STRICT);
        cluster.stop(owner);
        cluster.wipe(owner);

        cluster.start(owner);

        assertNoLossRemains();
        assertThat(cluster.membership().epoch().value()).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"key", "range"})
    void raiseOfNCopiesTheLossAndEnds(String what) throws IOException {
        lose(what, 1);

        setN("b@", 3, false);
        assertThat(mayEndChangeOfN()).isTrue();
        setN("b@", 3, true);
        cluster.crash(owner);

        assertThat(getSloppy(3)).isEqualTo("undecided");
    }

    @Test
    void requestWithItsOwnNMeetsALossThatItsBucketDoesNot() throws IOException {
        setN("other", 2, true);

        loseRow(2, 2);

        assertThat(getSloppy(2)).isEqualTo("lost");
        assertThat(get(key(2), 3, Quorum.Kind.STRICT)).isEqualTo("absent");
    }

    @Test
    void lostKeyIsNeverPurgedButAnAcceptedOneIs() {
        put(key(1), Tombstone.TOMBSTONE, 3, Quorum.Kind.STRICT);
        loseKey(3);
        assertThat(getSloppy(3)).isEqualTo("lost");

        awaitPurge(key(1));
        assertThat(getSloppy(3)).isEqualTo("lost");
        acceptLoss();
        awaitPurge(KEY);
    }

    private void awaitPurge(Key key) {
        for (int round = 0;
                nodes.stream().anyMatch(node -> cluster.hasRecord(ScriptedCluster.id(node), key));
                round++) {
            assertThat(round).isLessThan(20);
            nodes.forEach(node -> cluster.node(node).repair().startRound(_ -> {}));
            cluster.advanceMillis(30_000);
        }
    }

    @Test
    void acceptanceDoesNotOvertakeTheReportOfALoss() throws IOException {
        cluster.setCanCommit(false);
        lose("range", 1);
        assertThat(status().lost().partitions()).contains(partition.value());

        assertThat(requestAcceptance()).isEqualTo(LossAcceptance.Result.RANGES_REMAIN);
        cluster.setCanCommit(true);
        cluster.advanceMillis(15_000);
        assertThat(getSloppy(1)).isEqualTo("lost");
        acceptLoss();
    }

    @Test
    void acceptanceWithoutALeaderSaysThatTheRangesRemain() throws IOException {
        lose("range", 3);
        cluster.setCanCommit(false);

        assertThat(requestAcceptance()).isEqualTo(LossAcceptance.Result.RANGES_REMAIN);
        assertThat(getSloppy(3)).isEqualTo("lost");
    }

    /** The directory may yet be rejected, and its damage is then not the member's. */
    @Test
    void damageIsReportedOnlyAfterTheCheckOfTheDirectory() {
        cluster.stop(owner);
        emptyShard(owner);
        cluster.setMessageFilter((_, message) ->
                !(message instanceof RollbackMessage || message instanceof RepairRequest<?>));
        cluster.start(owner);
        cluster.advanceMillis(500);
        assertThat(cluster.metadata().losses().damaged()).isEmpty();

        cluster.setMessageFilter((_, message) -> !(message instanceof RepairRequest<?>));
        cluster.advanceMillis(15_000);
        assertThat(cluster.metadata().losses().damaged())
                .containsOnlyKeys(ScriptedCluster.id(owner));
    }
}
