package coterie.features.strong;

import static coterie.features.strong.StrongScriptedCluster.TIMEOUT_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.shard.CorruptKeys;
import coterie.cluster.status.Losses;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.repair.LossAcceptance;
import coterie.replication.repair.RepairRequest;
import coterie.ring.Key;
import coterie.ring.RingChange;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.version.Attempt;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that corruption of an only copy is never silent, and how such a loss ends. */
class LostDataTest extends LossScenario {
    LostDataTest() {
        super(ClusterVersion.LATEST);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void lostKeyFailsItsReadsAndIsNamedUntilTheLossIsAccepted(int n) {
        loseKey(n);

        assertThat(get(KEY, n, Quorum.Kind.SLOPPY)).isEqualTo("lost");
        assertThat(get(n)).isEqualTo("lost");
        assertThat(range(n)).isEqualTo("lost");
        restartOwner();
        assertThat(status().lost().keys()).containsExactly(KEY.toString());
        assertThat(status().unrepaired()).isZero();
        assertThat(get(key(1), n, Quorum.Kind.STRICT)).isEqualTo("absent");
        ListOutcome listing =
                await(done ->
                        store().list(
                                        new ListRequest("b@", new byte[0], null, 10, TIMEOUT_NANOS),
                                        done));
        assertThat(((ListOutcome.Listed) listing).keys()).containsExactly(KEY.bytes());

        acceptLoss();
        assertThat(get(n)).isEqualTo("absent");
    }

    @ParameterizedTest
    @CsvSource({"SLOPPY, found", "SLOPPY, absent", "STRICT, absent", "SESSION, found"})
    void writeOrDeleteEndsTheLoss(Quorum.Kind kind, String expected) {
        nodes.forEach(node -> StrongScriptedCluster.registerDisk(cluster, node));
        loseKey(3);
        assertThat(get(KEY, 3, Quorum.Kind.SLOPPY)).isEqualTo("lost");
        cluster.advanceMillis(2_000);

        put(KEY, expected.equals("found") ? VALUE : Tombstone.TOMBSTONE, 3, kind);

        assertThat(get(3)).isEqualTo(expected);
        assertNoLossRemains();
    }

    /** The request may have been in flight since before the values that are lost were written. */
    @ParameterizedTest
    @CsvSource({"attempt, 0", "attempt, 2000", "put, 0", "put, 2000", "delete, 0", "delete, 2000"})
    void writeThatReplacesOnlyWhatItsClientSawLeavesTheLoss(String kind, long delayMillis) {
        put(KEY, VALUE, 3, Quorum.Kind.STRICT);
        PutRequest late = partialWrite(kind);
        put(KEY, Tombstone.TOMBSTONE, 3, Quorum.Kind.STRICT);
        loseKey(3);
        if (delayMillis > 0) {
            assertThat(get(KEY, 3, Quorum.Kind.SLOPPY)).isEqualTo("lost");
            cluster.advanceMillis(delayMillis);
        }

        assertThat(send(late)).isEqualTo("lost");
        assertThat(get(3)).isEqualTo("lost");

        assertThat(send(late.withOverwrite(true).withContext(null, null))).isEqualTo("written");
        assertNoLossRemains();
    }

    @ParameterizedTest
    @CsvSource({"attempt, found, true", "put, found, true", "delete, absent, false"})
    void partialWriteSucceedsWhileAnotherReplicaHasTheKey(
            String kind, String expected, boolean isThirdDown) {
        put(KEY, VALUE, 3, Quorum.Kind.STRICT);
        PutRequest write = partialWrite(kind);
        cluster.corrupt(coordinator, KEY);
        if (isThirdDown) {
            cluster.crash(owner);
        }

        assertThat(send(write)).isEqualTo("written");

        if (isThirdDown) {
            cluster.start(owner);
            cluster.advanceMillis(5_000);
        }
        assertThat(get(3)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"attempt", "put", "delete"})
    void lateWriteThroughAReplacedDiskLeavesTheLoss(String kind) {
        put(KEY, VALUE, 3, Quorum.Kind.STRICT);
        PutRequest late = partialWrite(kind);
        loseKey(3);
        replaceCoordinatorsDiskWithoutRefill();

        assertThat(send(late)).isEqualTo("lost");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7, 8, 10, 12, 16, 24})
    void replicaThatStopsDuringTheRecoveryLeavesTheKeyUndecided(int millis) {
        loseKey(3);
        cluster.delayMessages(1);
        store().get(new GetRequest(KEY, null, null, null, null, TIMEOUT_NANOS), _ -> {});
        cluster.advanceMillis(millis);
        cluster.stop(owner);

        for (int pauseMillis : List.of(0, 100, 2_000)) {
            cluster.advanceMillis(pauseMillis);
            assertThat(get(3)).isEqualTo("undecided");
        }
    }

    private PutRequest partialWrite(String kind) {
        Value value = kind.equals("delete") ? Tombstone.TOMBSTONE : VALUE;
        PutRequest put = new PutRequest(KEY, value, null, null, null, null, TIMEOUT_NANOS);
        return kind.equals("attempt")
                ? put.withOptions(put.options().withAttempt(new Attempt(7, 1)))
                : put.withContext(cluster.readLocal(owner, KEY).siblings().context(), null);
    }

    private String send(PutRequest request) {
        return describe(this.<WriteOutcome>await(done -> store().put(request, done)));
    }

    @Test
    @Tag("ci")
    void moreLostKeysThanAreTrackedAllFailAndAreAllAccepted() {
        List<Key> keys =
                IntStream.range(0, CorruptKeys.CAPACITY + 50).mapToObj(LostDataTest::key).toList();
        keys.forEach(key -> cluster.store(owner, key, ShardFixture.siblingsWithCounter(1), 1));
        cluster.advanceMillis(30_000);
        keys.forEach(key -> cluster.corrupt(owner, key));
        assertThat(keys).allMatch(key -> get(key, 1, Quorum.Kind.SLOPPY).equals("lost"));
        cluster.advanceMillis(30_000);
        assertThat(status().lost().keys()).hasSize(Losses.MAX_NAMES);

        acceptLoss();

        assertThat(keys).allMatch(key -> cluster.readLocal(owner, key).verified());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void lostRangeFailsTheReadsThatFindNothingUntilTheLossIsAccepted(int n) throws IOException {
        loseRow(n, n);
        restartOwner();

        assertThat(status().lost().partitions()).contains(partition.value());
        assertThat(get(n)).isEqualTo("lost");
        assertThat(range(n)).isEqualTo("lost");
        assertThat(get(key(1), n, Quorum.Kind.STRICT)).isEqualTo("found");
        assertThat(get(key(2), 3, Quorum.Kind.STRICT)).isEqualTo(n == 1 ? "absent" : "lost");

        acceptLoss();
        assertThat(get(n)).isEqualTo("absent");
    }

    @ParameterizedTest
    @CsvSource({"key, 1", "key, 2", "key, 3", "range, 1", "range, 2", "shard, 1", "shard, 3"})
    void lossOutlastsAnIncrementAndARaisedNButNotADrop(String what, int n) throws IOException {
        lose(what, n);
        assertThat(increment()).isEqualTo("lost");

        setN("b@", 3, false);

        assertThat(increment()).isEqualTo("lost");
        assertThat(get(KEY, 3, Quorum.Kind.SLOPPY)).isEqualTo("lost");
        assertThat(list("b@")).isEqualTo(what.equals("key") ? "1 keys" : "lost");

        assertThat(deleteByPrefix("")).endsWith("keys");
        assertThat(get(KEY, 3, Quorum.Kind.SLOPPY)).isEqualTo("absent");
        assertThat(list("b@")).isEqualTo("0 keys");
        assertThat(increment()).isEqualTo("written");
    }

    @Test
    void damagedReplicasLearnOfALostKeyFromTheOneThatKnowsItsName() {
        put(KEY, VALUE, 3, Quorum.Kind.STRICT);
        cluster.corrupt(nodes.getLast(), KEY);

        loseShards(2);

        assertThat(status().lost().keys()).containsExactly(KEY.toString());
        assertThat(status().lost().partitions()).isEmpty();
        acceptLoss();
    }

    @Test
    void incrementContinuesFromAnotherReplicaOfACorruptMap() {
        assertThat(increment()).isEqualTo("written");
        cluster.advanceMillis(100);
        cluster.corrupt(nodes.getLast(), KEY);

        assertThat(increment()).isEqualTo("written");
        assertThat(cluster.readLocal(nodes.getLast(), KEY).siblings().values()).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void lossCoversNoBucketThatHadAnotherCopyEvenIfItsNIsLowered(int n) throws IOException {
        lose("range", n);
        assertThat(list("intact")).isEqualTo("0 keys");

        setN("intact", 1, true);
        restartOwner();

        assertThat(list("intact")).isEqualTo("0 keys");
        assertThat(deleteByPrefix("c/")).isEqualTo("lost");
        acceptLoss();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void writeOverACorruptRecordStartsItsRecovery(int position) {
        put(KEY, VALUE, 3, Quorum.Kind.STRICT);
        cluster.corrupt(nodes.get(position), KEY);

        put(KEY, VALUE, 3, Quorum.Kind.STRICT);
        cluster.advanceMillis(200);

        assertThat(cluster.readLocal(nodes.get(position), KEY).verified()).isTrue();
    }

    @Test
    void recordOfALostKeyIsNoSingleCopy() throws IOException {
        put(key(2), VALUE, 3, Quorum.Kind.STRICT);
        nodes.forEach(node -> cluster.corrupt(node, key(2)));
        assertThat(get(key(2), 3, Quorum.Kind.SLOPPY)).isEqualTo("lost");
        cluster.advanceMillis(15_000);
        cluster.stop(owner);
        cluster.start(owner);
        cluster.advanceMillis(15_000);

        loseRow(3, 1);

        assertThat(status().lost().partitions()).isEmpty();
    }

    @Test
    void missingShardIsNoLossWhileEveryBucketHasOtherCopies() {
        put(KEY, VALUE, 3, Quorum.Kind.STRICT);

        loseShards(2);

        assertNoLossRemains();
        assertThat(get(1)).isEqualTo("found");
    }

    @Test
    void acceptanceLeavesIntactStrongKeysAlone() {
        nodes.forEach(node -> StrongScriptedCluster.registerDisk(cluster, node));
        cluster.advanceMillis(1_000);
        StrongScriptedCluster.putOrDelete(cluster, owner, "k", "v");
        assertThat(requestAcceptance()).isEqualTo(LossAcceptance.Result.NO_LOSS);

        loseKey(1);
        assertThat(get(1)).isEqualTo("lost");
        cluster.advanceMillis(2_000);

        acceptLoss();
    }

    @Test
    void oneWholeReplicaRestoresARangeWithoutAnOperator() throws IOException {
        loseRow(3, 2);

        assertNoLossRemains();
        assertThat(get(1)).isEqualTo("found");
    }

    @Test
    void lostLogEntryWithAnOnlyCopyLeavesALostRange() {
        SimulatedDisk before = cluster.disk(owner).copy();
        put(KEY, VALUE, 1, Quorum.Kind.STRICT);
        cluster.crash(owner);
        cluster.disk(owner).revertLog(before);
        cluster.start(owner);
        cluster.advanceMillis(100);

        assertThat(get(KEY, 1, Quorum.Kind.SLOPPY)).isEqualTo("lost");
    }

    @ParameterizedTest
    @ValueSource(strings = {"key", "range"})
    void incomingReplicaDoesNotBeginALostMapAgain(String what) throws IOException {
        lose(what, 1);
        cluster.beginRingChange(new RingChange.Leave(ScriptedCluster.id(owner), true));
        cluster.advanceMillis(100);

        for (String node : nodes) {
            assertThat(increment(cluster.node(node).ordinaryKeys())).isEqualTo("lost");
        }
    }

    @Test
    void strongKeyWithoutAnIntactMajorityIsNamedUntilTheLossIsAccepted() {
        nodes.forEach(node -> StrongScriptedCluster.registerDisk(cluster, node));
        cluster.advanceMillis(1_000);
        StrongScriptedCluster.putOrDelete(cluster, owner, "k", "v");
        nodes.forEach(node -> cluster.corrupt(node, StrongScriptedCluster.key("k")));
        cluster.node(owner).repair().startScrub(() -> {});
        cluster.advanceMillis(15_000);
        assertThat(status().lost().strongKeys()).containsExactly("b/k");
        assertThat(status().unrepaired()).isZero();

        assertThat(requestAcceptance()).isEqualTo(LossAcceptance.Result.STRONG_KEYS_REMAIN);
        cluster.applyMetadata(new Command.AcceptLoss(cluster.membership().epoch()));

        assertNoLossRemains();
    }

    private void replaceCoordinatorsDiskWithoutRefill() {
        cluster.setMessageFilter((_, message) -> !(message instanceof RepairRequest));
        cluster.crash(coordinator);
        cluster.wipe(coordinator);
        cluster.start(coordinator);
        cluster.advanceMillis(2_000);
        assertThat(cluster.node(coordinator).isVerified()).isFalse();
    }

    @Test
    void replacedDiskDoesNotBeginALostMapAgain() {
        loseKey(3);
        var _ = get(3);
        cluster.advanceMillis(5_000);
        assertThat(get(3)).isEqualTo("lost");
        replaceCoordinatorsDiskWithoutRefill();

        assertThat(increment()).isIn("lost", "undecided");
    }

    @ParameterizedTest
    @EnumSource(names = {"STRICT", "SLOPPY"})
    void replacedDiskBeginsANewMapWhileAnotherReplicaIsDown(Quorum.Kind kind) {
        BucketProperties base = BucketProperties.DEFAULT;
        cluster.applyMetadata(
                new Command.SetBucket(
                        "b@",
                        new BucketProperties(3, base.r(), base.w(), kind, base.conflict()),
                        true));
        replaceCoordinatorsDiskWithoutRefill();
        cluster.crash(owner);

        assertThat(increment()).isEqualTo("written");
    }

    @ParameterizedTest
    @EnumSource(names = {"STRICT", "SLOPPY"})
    void replacedDiskBeginsANewMapWithoutWaitingForAFrozenReplica(Quorum.Kind kind) {
        BucketProperties base = BucketProperties.DEFAULT;
        cluster.applyMetadata(
                new Command.SetBucket(
                        "b@",
                        new BucketProperties(3, base.r(), base.w(), kind, base.conflict()),
                        true));
        replaceCoordinatorsDiskWithoutRefill();
        cluster.setMessageFilter(
                (to, message) -> !(message instanceof RepairRequest) && !to.value().equals(owner));
        var _ = get(3);
        cluster.advanceMillis(600);
        List<WriteOutcome> outcomes = new ArrayList<>();

        store().put(incrementRequest(), outcomes::add);
        cluster.advanceMillis(50);

        assertThat(outcomes).singleElement().isInstanceOf(WriteOutcome.Written.class);
    }

    @Test
    void lossCanBeAcceptedAlthoughItsOwnRecordWasCorruptAtTheFirstAttempt() {
        setN("b@", 1, true);
        loseKey(1);
        var _ = get(1);
        cluster.advanceMillis(5_000);
        cluster.corrupt(owner, KEY);
        var _ = requestAcceptance();
        cluster.advanceMillis(10_000);

        acceptLoss();

        assertThat(get(1)).isEqualTo("absent");
    }

    @Test
    void mapDoesNotBeginAgainBeforeItsDamageIsReported() {
        cluster.setCanCommit(false);
        loseShards(3);

        assertThat(increment()).isEqualTo("undecided");
    }
}
