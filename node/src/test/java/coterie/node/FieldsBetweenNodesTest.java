package coterie.node;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.message.PositionReport;
import coterie.cluster.metadata.Command;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.repair.IsCopied;
import coterie.replication.repair.RepairRequest;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest;
import coterie.replication.rollback.RollbackMessage.WitnessRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.map.MapUpdate;
import coterie.storage.version.Content;
import coterie.storage.version.EntrySelection;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Follows the optional fields of messages to their effect on the node that receives them. */
class FieldsBetweenNodesTest {

    private static final Key KEY = Key.of("b", new byte[] {'k'});
    private static final KeyWrite PUT = new KeyWrite.Store(new Content("a/b", new byte[] {1}));

    private final ScriptedCluster cluster = new ScriptedCluster(4, 4);

    /** The key's preference list. The last node is no replica, and must forward writes. */
    private final List<String> nodes =
            TestRings.primaries(cluster.membership().ring(), KEY, 4).stream()
                    .map(NodeId::value)
                    .toList();

    FieldsBetweenNodesTest() {
        cluster.advanceMillis(10_000);
    }

    private void configure(int n, int w, boolean isChange) {
        BucketProperties properties =
                new BucketProperties(
                        n,
                        ReplicaCount.Symbolic.QUORUM,
                        new ReplicaCount.Exactly(w),
                        Quorum.Kind.STRICT,
                        BucketProperties.Conflict.SIBLINGS);
        cluster.applyMetadata(new Command.SetBucket("b", properties, !isChange));
        cluster.advanceMillis(1);
    }

    private WriteOutcome write(int node, KeyWrite action, @Nullable ReplicaCount r) {
        WriteOptions options = new WriteOptions(null, null, null, r, null, null);
        List<WriteOutcome> outcomes = new ArrayList<>();
        cluster.node(nodes.get(node))
                .ordinaryKeys()
                .put(
                        new PutRequest(KEY, action, null, null, options, 2_000_000_000L, null),
                        outcomes::add);
        for (int millis = 0; outcomes.isEmpty() && millis < 3_000; millis++) {
            cluster.advanceMillis(1);
        }
        return outcomes.getFirst();
    }

    @ParameterizedTest
    @CsvSource({"ONE, 0", "ALL, 2"})
    void forwardedRemovalReadsAsManyReplicasAsItsRSays(ReplicaCount.Symbolic r, int remoteReads) {
        configure(3, 2, false);
        KeyWrite removal =
                new KeyWrite.UpdateMap(
                        new MapUpdate(List.of(), List.of(), List.of("field"), 1_000));

        assertThat(write(3, removal, r)).isInstanceOf(WriteOutcome.Written.class);

        assertThat(nodes.stream().flatMap(node -> cluster.sentBy(node, ReplicaRead.class).stream()))
                .hasSize(remoteReads);
    }

    @Test
    void forwardedWriteAlsoNeedsTheQuorumOfTheEarlierN() {
        configure(3, 2, false);
        configure(1, 1, true);
        cluster.setMessageFilter((_, message) ->
                !(message instanceof RepairRequest || message instanceof WriteRequest.Replicate));

        assertThat(write(3, PUT, null)).isNotInstanceOf(WriteOutcome.Written.class);
        assertThat(cluster.sentBy(nodes.get(3), WriteRequest.ForwardWrite.class)).isNotEmpty();
    }

    @Test
    void positionInAnAcknowledgementRevealsTheRollbackOfItsSender() {
        String replica = nodes.get(1);
        configure(3, 3, false);
        var _ = write(0, PUT, null);
        cluster.advanceMillis(15_000);
        ScriptedCluster.DirectoryCopy snapshot = cluster.copyDirectory(replica);
        cluster.setMessageFilter((_, message) ->
                !(message instanceof PositionReport || message instanceof WitnessRequest));
        assertThat(write(0, PUT, null)).isInstanceOf(WriteOutcome.Written.class);
        cluster.crash(replica);
        cluster.advanceMillis(10);
        cluster.setMessageFilter((_, _) -> true);

        cluster.restoreDirectory(replica, snapshot);
        cluster.start(replica);
        cluster.advanceMillis(6_000);

        assertThat(cluster.count(Event.DATA_DIRECTORY_ROLLED_BACK)).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"false, 1", "true, 0"})
    void readOfMarkersOmitsTheValues(boolean onlyMarkers, int values) {
        cluster.store(nodes.getFirst(), KEY, ShardFixture.siblingsWithCounter(1), 3);

        assertThat(
                        serve(
                                        new ReplicaRead(
                                                0,
                                                cluster.membership().epoch(),
                                                KEY,
                                                3,
                                                2,
                                                false,
                                                null,
                                                onlyMarkers ? EntrySelection.ONLY_MARKERS : null),
                                        ReadReply.class)
                                .record()
                                .siblings()
                                .values())
                .hasSize(values);
    }

    /** An earlier check or ring may not have seen all writes. */
    @ParameterizedTest
    @CsvSource({"0, 0, true", "2, 0, false", "0, 1, false"})
    void shardConfirmsACopyOnlyForItsOwnCheckAndEpoch(
            int laterChecks, int laterEpochs, boolean isCopied) {
        configure(4, 2, true);
        long checkId = cluster.metadata().bucket("b").quorumChange().checkId() + laterChecks;
        cluster.advanceMillis(30_000);
        Epoch epoch = new Epoch(cluster.membership().epoch().value() + laterEpochs);
        var query =
                new IsCopied(
                        0, epoch, cluster.membership().ring().partitioner().of(KEY), "b", checkId);

        assertThat(serve(query, IsCopied.Copied.class).isCopied()).isEqualTo(isCopied);
    }

    private <R extends PeerReply> R serve(PeerRequest<R> request, Class<R> replyType) {
        cluster.node(nodes.getFirst()).peerListener().onMessage(new NodeId(nodes.get(1)), request);
        cluster.advanceMillis(10);
        return cluster.sentBy(nodes.getFirst(), replyType).getLast();
    }
}
