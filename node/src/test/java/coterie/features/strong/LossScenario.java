package coterie.features.strong;

import static coterie.features.strong.StrongScriptedCluster.TIMEOUT_NANOS;
import static coterie.features.strong.StrongScriptedCluster.awaitOutcome;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Coverage;
import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.status.Losses;
import coterie.cluster.testkit.TestRings;
import coterie.features.scan.PrefixDelete;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.repair.IsCopied;
import coterie.replication.repair.LossAcceptance;
import coterie.replication.repair.ScrubStatus;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.codec.KeyCodec;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.scan.ShardTable;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;

/** Three nodes, and the ways to lose and to look for a key on them. */
abstract class LossScenario {
    static final Key KEY = key(0);
    static final Content VALUE = new Content("a/b", new byte[1]);

    final ScriptedCluster cluster;
    final PartitionId partition;
    final List<String> nodes;
    final String owner;
    String coordinator;

    LossScenario(ClusterVersion version) {
        cluster = new ScriptedCluster(3, 4, version);
        partition = cluster.membership().ring().partitioner().of(KEY);
        nodes =
                TestRings.primaries(cluster.membership().ring(), KEY, 3).stream()
                        .map(NodeId::value)
                        .toList();
        owner = nodes.getFirst();
        coordinator = nodes.getLast();
    }

    static Key key(int number) {
        return Key.of("b@", ("c/" + number).getBytes(UTF_8));
    }

    @BeforeEach
    void verifyTheNewCluster() {
        cluster.advanceMillis(5_000);
    }

    <T> T await(Consumer<Consumer<T>> request) {
        List<T> outcomes = new ArrayList<>();
        request.accept(outcomes::add);
        return awaitOutcome(cluster, outcomes);
    }

    KeyValueStore store() {
        return cluster.node(coordinator).ordinaryKeys();
    }

    void put(Key key, Value value, int n, Quorum.Kind kind) {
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

    String get(Key key, int n, Quorum.Kind kind) {
        ReadOutcome outcome =
                await(done ->
                        store().get(new GetRequest(key, null, n, null, kind, TIMEOUT_NANOS), done));
        return describe(outcome);
    }

    String get(int n) {
        return get(KEY, n, Quorum.Kind.STRICT);
    }

    String range(int n) {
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

    static String describe(Object outcome) {
        return switch (outcome) {
            case ListOutcome.Listed listed -> listed.keys().size() + " keys";
            case WriteOutcome.Written _ -> "written";
            case ReadOutcome.Read read -> read.siblings().isAbsent() ? "absent" : "found";
            case Failure.QuorumNotMet failure when failure.hasLostData() -> "lost";
            case Failure.QuorumNotMet failure when failure.mayHaveLostData() -> "undecided";
            default -> outcome.toString();
        };
    }

    ScrubStatus status() {
        return cluster.node(owner).repair().scrubStatus();
    }

    void loseKey(int n) {
        put(KEY, VALUE, n, Quorum.Kind.STRICT);
        nodes.subList(0, n).forEach(node -> cluster.corrupt(node, KEY));
    }

    void loseRow(int n, int damagedNodes) throws IOException {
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

    void restartOwner() {
        cluster.crash(owner);
        cluster.start(owner);
        cluster.advanceMillis(1_000);
    }

    LossAcceptance.Result requestAcceptance() {
        return await(done -> cluster.node(coordinator).repair().acceptLosses(TIMEOUT_NANOS, done));
    }

    void acceptLoss() {
        assertThat(requestAcceptance()).isEqualTo(LossAcceptance.Result.ACCEPTED);
        assertNoLossRemains();
    }

    void assertNoLossRemains() {
        cluster.advanceMillis(15_000);
        assertThat(status().lost()).isEqualTo(Losses.NONE);
        nodes.forEach(node -> assertThat(cluster.engine(node).pendingRepairs()).isEmpty());
    }

    void setN(String bucket, int n, boolean endsAtOnce) {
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

    static ListRequest listing(String bucket, String prefix) {
        return new ListRequest(bucket, prefix.getBytes(UTF_8), null, 10, TIMEOUT_NANOS);
    }

    String list(String bucket) {
        ListOutcome outcome = await(done -> store().list(listing(bucket, ""), done));
        return describe(outcome);
    }

    String increment() {
        return increment(store());
    }

    String increment(KeyValueStore store) {
        WriteOutcome outcome = await(done -> store.put(incrementRequest(), done));
        return describe(outcome);
    }

    static PutRequest incrementRequest() {
        KeyWrite update =
                new KeyWrite.UpdateMap(
                        new MapUpdate(
                                List.of(MapEntry.counter("c", "", 1)),
                                List.of(),
                                List.of(),
                                1_000));
        return new PutRequest(KEY, VALUE, null, null, null, null, TIMEOUT_NANOS).withAction(update);
    }

    String deleteByPrefix(String prefix) {
        PrefixDelete delete =
                new PrefixDelete.Ordinary(
                        store(), cluster.node(coordinator), () -> 0, listing("b@", prefix), null);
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

    boolean mayEndChangeOfN() {
        cluster.advanceMillis(15_000);
        long checkId = cluster.metadata().bucket("b@").quorumChange().checkId();
        cluster.node(owner)
                .peerListener()
                .onMessage(
                        ScriptedCluster.id(nodes.getLast()),
                        new IsCopied(0, cluster.membership().epoch(), partition, "b@", checkId));
        cluster.advanceMillis(10);
        return cluster.sentBy(owner, IsCopied.Copied.class).getLast().isCopied();
    }

    void lose(String what, int n) throws IOException {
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

    void loseShards(int damagedNodes) {
        for (String node : nodes.subList(0, damagedNodes)) {
            cluster.stop(node);
            emptyShard(node);
        }
        nodes.subList(0, damagedNodes).forEach(cluster::start);
        cluster.advanceMillis(15_000);
    }

    void emptyShard(String stoppedNode) {
        cluster.restoreDirectory(
                stoppedNode,
                new ScriptedCluster.DirectoryCopy(
                        new SimulatedDisk(), cluster.copyDirectory(stoppedNode).runHistory()));
        cluster.disk(stoppedNode).setHasRunBefore();
    }

    Losses lossesOf(String node) {
        return cluster.node(node).repair().scrubStatus().lost();
    }

    /** Gives the transfers of each epoch their time. */
    void runTransfers() {
        for (int round = 0; round < 4; round++) {
            cluster.allowTransfers();
            cluster.advanceMillis(10_000);
        }
    }

    void finishRingChange() {
        while (cluster.membership().pendingChange() != null) {
            runTransfers();
            assertThat(cluster.fetchesLeft()).isZero();
            cluster.advanceRingChange();
        }
        cluster.advanceMillis(15_000);
    }
}
