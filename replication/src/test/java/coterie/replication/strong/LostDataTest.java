package coterie.replication.strong;

import static coterie.replication.strong.StrongScriptedCluster.TIMEOUT_NANOS;
import static coterie.replication.strong.StrongScriptedCluster.awaitOutcome;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.replication.api.BucketProperties;
import coterie.replication.api.Coverage;
import coterie.replication.api.Failure;
import coterie.replication.api.GetRequest;
import coterie.replication.api.KeyValueStore;
import coterie.replication.api.KeyWrite;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.Losses;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.RangeOutcome;
import coterie.replication.api.RangeRequest;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.WriteOutcome;
import coterie.replication.membership.metadata.Command;
import coterie.replication.repair.LossAcceptance;
import coterie.replication.repair.ScrubStatus;
import coterie.replication.scan.PrefixDelete;
import coterie.replication.shard.CorruptKeys;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.RepairRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.RingChange;
import coterie.storage.ShardTable;
import coterie.storage.codec.KeyCodec;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that corruption of an only copy is never silent, and how such a loss ends. */
class LostDataTest {
    private static final Key KEY = key(0);
    private static final Content VALUE = new Content("a/b", new byte[1]);

    private final ScriptedCluster cluster = new ScriptedCluster(3, 4);
    private final PartitionId partition = cluster.membership().ring().partitioner().of(KEY);
    private final List<String> nodes =
            ScriptedCluster.primaries(cluster.membership().ring(), KEY, 3).stream()
                    .map(NodeId::value)
                    .toList();
    private final String owner = nodes.getFirst();

    private static Key key(int number) {
        return Key.of("b@", ("c/" + number).getBytes(UTF_8));
    }

    @BeforeEach
    void verifyTheNewCluster() {
        cluster.advanceMillis(5_000);
    }

    private <T> T await(Consumer<Consumer<T>> request) {
        List<T> outcomes = new ArrayList<>();
        request.accept(outcomes::add);
        return awaitOutcome(cluster, outcomes);
    }

    private KeyValueStore store() {
        return cluster.node(nodes.getLast()).ordinaryKeys();
    }

    private void put(Key key, Value value, int n, Quorum.Kind kind) {
        WriteOutcome outcome =
                await(done ->
                        store().put(
                                        new PutRequest(
                                                key,
                                                value,
                                                null,
                                                n == 3 ? null : n,
                                                null,
                                                kind,
                                                TIMEOUT_NANOS),
                                        done));
        assertThat(outcome).isInstanceOf(WriteOutcome.Written.class);
        cluster.advanceMillis(20);
    }

    private String get(Key key, int n, Quorum.Kind kind) {
        ReadOutcome outcome =
                await(done ->
                        store().get(new GetRequest(key, null, n, null, kind, TIMEOUT_NANOS), done));
        return describe(outcome);
    }

    private String get(int n) {
        return get(KEY, n, Quorum.Kind.STRICT);
    }

    private String range(int n) {
        RangeOutcome outcome =
                await(done ->
                        store().range(
                                        new RangeRequest(
                                                "b@",
                                                partition,
                                                "c/".getBytes(UTF_8),
                                                null,
                                                null,
                                                false,
                                                10,
                                                10_000,
                                                n,
                                                null,
                                                null,
                                                TIMEOUT_NANOS),
                                        done));
        return describe(outcome);
    }

    private static String describe(Object outcome) {
        return switch (outcome) {
            case ListOutcome.Listed listed -> listed.keys().size() + " keys";
            case WriteOutcome.Written _ -> "written";
            case ReadOutcome.Read read -> read.siblings().isAbsent() ? "absent" : "found";
            case Failure.QuorumNotMet failure when failure.hasLostData() -> "lost";
            default -> outcome.toString();
        };
    }

    private ScrubStatus status() {
        return cluster.node(owner).repair().scrubStatus();
    }

    private void loseKey(int n) {
        put(KEY, VALUE, n, Quorum.Kind.STRICT);
        nodes.subList(0, n).forEach(node -> cluster.corrupt(node, KEY));
    }

    private void loseRow(int n, int damagedNodes) throws IOException {
        put(KEY, VALUE, n, Quorum.Kind.STRICT);
        put(key(1), VALUE, n, Quorum.Kind.STRICT);
        byte[] row = KeyCodec.recordKey(partition, KEY);
        for (String node : nodes.subList(0, damagedNodes)) {
            cluster.stop(node);
            cluster.disk(node).loseRow(ShardTable.RECORDS, row);
            cluster.disk(node).loseRow(ShardTable.LISTING, KeyCodec.listingKeyOf(row));
            assertThat(cluster.salvage(node).lostRecords()).contains(partition);
        }
        nodes.subList(0, damagedNodes).forEach(cluster::start);
        cluster.advanceMillis(15_000);
    }

    private void restartOwner() {
        cluster.crash(owner);
        cluster.start(owner);
        cluster.advanceMillis(1_000);
    }

    private LossAcceptance.Result requestAcceptance() {
        return await(
                done -> cluster.node(nodes.getLast()).repair().acceptLosses(TIMEOUT_NANOS, done));
    }

    private void acceptLoss() {
        assertThat(requestAcceptance()).isEqualTo(LossAcceptance.Result.ACCEPTED);
        assertNoLossRemains();
    }

    private void assertNoLossRemains() {
        cluster.advanceMillis(15_000);
        assertThat(status().lost()).isEqualTo(Losses.NONE);
        nodes.forEach(node -> assertThat(cluster.engine(node).pendingRepairs()).isEmpty());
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

    private void setN(String bucket, int n, boolean endsAtOnce) {
        BucketProperties defaults = BucketProperties.DEFAULT;
        cluster.applyMetadata(
                new Command.SetBucket(
                        bucket,
                        new BucketProperties(
                                n,
                                defaults.r(),
                                defaults.w(),
                                defaults.kind(),
                                defaults.conflict()),
                        endsAtOnce));
        cluster.advanceMillis(5_000);
    }

    private static ListRequest listing(String bucket, String prefix) {
        return new ListRequest(bucket, prefix.getBytes(UTF_8), null, 10, TIMEOUT_NANOS);
    }

    private String list(String bucket) {
        ListOutcome outcome = await(done -> store().list(listing(bucket, ""), done));
        return describe(outcome);
    }

    private String increment() {
        return increment(store());
    }

    private String increment(KeyValueStore store) {
        KeyWrite update =
                new KeyWrite.UpdateMap(
                        new MapUpdate(
                                List.of(MapEntry.counter("c", "", 1)),
                                List.of(),
                                List.of(),
                                1_000));
        WriteOutcome outcome =
                await(done ->
                        store.put(
                                new PutRequest(KEY, VALUE, null, null, null, null, TIMEOUT_NANOS)
                                        .withAction(update),
                                done));
        return describe(outcome);
    }

    private String deleteByPrefix(String prefix) {
        PrefixDelete delete =
                new PrefixDelete.Ordinary(
                        store(), cluster.node(owner), () -> 0, listing("b@", prefix), null);
        ListOutcome outcome = await(delete::list);
        if (outcome instanceof ListOutcome.Listed listed) {
            for (byte[] key : listed.keys()) {
                PrefixDelete.Outcome deleted =
                        await(done ->
                                delete.delete(
                                        Key.of("b@", key), Coverage.COMPLETE, TIMEOUT_NANOS, done));
                assertThat(deleted).isInstanceOf(PrefixDelete.Done.class);
            }
        }
        return describe(outcome);
    }

    private boolean mayEndChangeOfN() {
        cluster.advanceMillis(15_000);
        cluster.node(owner)
                .peerListener()
                .onMessage(
                        ScriptedCluster.id(nodes.getLast()),
                        new PeerRequest.IsCopied(
                                0, cluster.membership().epoch(), partition, "b@", 0));
        cluster.advanceMillis(10);
        return cluster.sentBy(owner, PeerReply.Copied.class).getLast().isCopied();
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

    private void lose(String what, int n) throws IOException {
        setN("b@", n, true);
        switch (what) {
            case "key" -> loseKey(n);
            case "range" -> loseRow(n, n);
            default -> {
                put(KEY, VALUE, n, Quorum.Kind.STRICT);
                loseShards(n);
            }
        }
    }

    private void loseShards(int damagedNodes) {
        for (String node : nodes.subList(0, damagedNodes)) {
            cluster.stop(node);
            cluster.restoreDirectory(
                    node,
                    new ScriptedCluster.DirectoryCopy(
                            new SimulatedDisk(), cluster.copyDirectory(node).runHistory()));
            cluster.disk(node).setHasRunBefore();
        }
        nodes.subList(0, damagedNodes).forEach(cluster::start);
        cluster.advanceMillis(15_000);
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
}
