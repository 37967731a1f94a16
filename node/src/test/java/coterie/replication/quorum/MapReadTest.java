package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.ReplicaCount;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.replica.ReadReply;
import coterie.ring.Key;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MapReadTest {
    private static final Key KEY = Key.of("b", new byte[] {'k'});
    private static final long TIMEOUT_NANOS = 5_000_000_000L;

    private final ScriptedCluster cluster = new ScriptedCluster(3, 4);

    private Siblings readFromAll() {
        List<ReadOutcome> outcomes = new ArrayList<>();
        GetRequest get =
                new GetRequest(KEY, null, null, ReplicaCount.Symbolic.ALL, null, TIMEOUT_NANOS);
        cluster.node("n1").ordinaryKeys().get(get, outcomes::add);
        cluster.advanceMillis(100);
        return ((ReadOutcome.Read) outcomes.getFirst()).siblings();
    }

    @Test
    void replicasOfAnUnchangedMapDecodeItOnceAndExchangeOnlyDigests() {
        cluster.awaitStart();
        List<MapEntry> elements =
                IntStream.range(0, 200).mapToObj(i -> MapEntry.element("s", "e" + i)).toList();
        PutRequest update =
                new PutRequest(KEY, Tombstone.TOMBSTONE, null, null, null, null, TIMEOUT_NANOS)
                        .withAction(
                                new KeyWrite.UpdateMap(
                                        new MapUpdate(elements, List.of(), List.of(), 1 << 20)));
        cluster.node("n1").ordinaryKeys().put(update, _ -> {});
        cluster.advanceMillis(100);
        List<ReadReply> replies = new ArrayList<>();
        cluster.setMessageFilter(
                (_, message) -> !(message instanceof ReadReply reply) || replies.add(reply));

        Siblings first = readFromAll();

        assertThat(first.values()).hasSize(200);
        assertThat(readFromAll().values()).isSameAs(first.values());
        assertThat(replies).hasSize(4).allMatch(ReadReply::matchesDigest);
        assertThat(List.of("n1", "n2", "n3"))
                .allMatch(node ->
                        cluster.node(node).memory().decodedMaps().used() > first.heapBytes());
    }
}
