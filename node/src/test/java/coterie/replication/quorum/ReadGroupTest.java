package coterie.replication.quorum;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.replica.ReplicaRead;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.memory.Quota;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads that arrive together share their messages, and each still has the outcome of its own. */
class ReadGroupTest {

    private static final long TIMEOUT_MILLIS = 2_000;
    private static final List<Key> KEYS =
            IntStream.range(0, 100).mapToObj(i -> Key.of("b", ("k" + i).getBytes(UTF_8))).toList();

    private ScriptedCluster cluster = new ScriptedCluster(3, 8);
    private final Map<Key, Siblings> expected = new HashMap<>();
    private final Map<Key, ReadOutcome> outcomes = new HashMap<>();

    @ParameterizedTest
    @ValueSource(ints = {10, 1_000})
    void aHundredKeysTakeOneMessage(int bytes) {
        storeAll(bytes);
        Key absent = Key.of("b", "absent".getBytes(UTF_8));
        expected.put(absent, Siblings.NONE);

        KEYS.forEach(key -> get(key, null));
        get(absent, null);

        assertAllKeysAreRead();
        assertThat(sentReads()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theReadsBeforeAHundredWritesTakeOneMessage(boolean isDelete) {
        storeAll(1_000);
        // The coordinator has missed this value, and must replace it too.
        Key missed = KEYS.get(7);
        List.of("n2", "n3").forEach(node -> cluster.store(node, missed, value(missed, 2, 10), 3));
        Value value = isDelete ? Tombstone.TOMBSTONE : new Content("a/b", new byte[1]);
        List<WriteOutcome> written = new ArrayList<>();

        for (Key key : KEYS) {
            PutRequest write =
                    new PutRequest(key, value, null, null, null, null, TIMEOUT_MILLIS * 1_000_000);
            cluster.node("n1").ordinaryKeys().put(write.withOverwrite(true), written::add);
        }
        cluster.advanceMillis(500);

        assertThat(written).hasSize(KEYS.size()).hasOnlyElementsOfType(WriteOutcome.Written.class);
        assertThat(sentReads()).filteredOn(read -> !read.key().equals(missed)).hasSize(1);
        for (Key key : KEYS) {
            assertThat(cluster.readLocal("n2", key).siblings().values())
                    .extracting(Sibling::value)
                    .containsExactly(value);
        }
    }

    @Test
    void keysAreGroupedByTheirReplicas() {
        cluster = new ScriptedCluster(5, 8);
        storeAll(1_000);

        KEYS.forEach(key -> get(key, null));

        assertAllKeysAreRead();
        assertThat(sentReads()).hasSizeLessThanOrEqualTo(2 * 8);
    }

    @ParameterizedTest
    @CsvSource({"0, 10", "7, 10", "0, 1000", "7, 1000", "0, 20000", "7, 20000"})
    void aKeyThatDiffersIsMergedAndWrittenBack(int index, int bytes) {
        storeAll(1_000);
        Key key = KEYS.get(index);
        expected.put(key, value(key, 2, bytes));
        List.of("n2", "n3").forEach(node -> cluster.store(node, key, expected.get(key), 3));

        KEYS.forEach(each -> get(each, null));

        assertAllKeysAreRead();
        assertThat(cluster.readLocal("n1", key).siblings()).isEqualTo(expected.get(key));
        assertThat(sentReads()).hasSize(index > 0 && bytes > Quota.MIN_POOLED_BYTES ? 2 : 1);
    }

    @ParameterizedTest
    @CsvSource({"0, n1", "7, n1", "0, n2", "7, n2"})
    void aCorruptCopyCountsForNoKey(int index, String node) {
        storeAll(1_000);
        Key key = KEYS.get(index);
        cluster.crash("n3");
        cluster.corrupt(node, key);

        KEYS.forEach(each -> get(each, null));
        cluster.advanceMillis(TIMEOUT_MILLIS + 1);

        assertThat(outcomes.remove(key)).isInstanceOf(Failure.QuorumNotMet.class);
        expected.remove(key);
        assertAllKeysAreRead();
    }

    @Test
    void aReadWithAnotherQuorumDoesNotShareTheRound() {
        storeAll(10);
        cluster.crash("n3");

        get(KEYS.get(0), null);
        get(KEYS.get(1), ReplicaCount.Symbolic.ALL);
        get(KEYS.get(2), null);
        cluster.advanceMillis(TIMEOUT_MILLIS + 1);

        assertThat(outcomes.get(KEYS.get(1))).isInstanceOf(Failure.QuorumNotMet.class);
        assertThat(outcomes.get(KEYS.get(2))).isInstanceOf(ReadOutcome.Read.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"n2", "n3"})
    void oneHedgeServesAllKeys(String silentNode) {
        storeAll(1_000);
        cluster.setMessageFilter((to, message) ->
                !(message instanceof ReplicaRead && to.value().equals(silentNode)));

        KEYS.forEach(key -> get(key, null));

        assertAllKeysAreRead();
        assertThat(sentReads()).hasSizeLessThanOrEqualTo(2);
    }

    @Test
    void aFirstKeyThatGetsNoReplyFailsAlone() {
        storeAll(10);
        Key first = KEYS.getFirst();
        cluster.setMessageFilter(
                (_, message) -> !(message instanceof ReplicaRead read && read.key().equals(first)));

        KEYS.forEach(key -> get(key, null));
        cluster.advanceMillis(TIMEOUT_MILLIS + 1);

        assertThat(outcomes.remove(first)).isInstanceOf(Failure.QuorumNotMet.class);
        expected.remove(first);
        assertAllKeysAreRead();
    }

    @Test
    void withoutAQuorumEveryKeyFailsAtItsDeadline() {
        storeAll(10);
        cluster.setMessageFilter((_, message) -> !(message instanceof ReplicaRead));

        KEYS.forEach(key -> get(key, null));
        cluster.advanceMillis(TIMEOUT_MILLIS - 1);
        assertThat(outcomes).isEmpty();
        cluster.advanceMillis(2);

        assertThat(outcomes.values())
                .hasSize(KEYS.size())
                .allMatch(outcome ->
                        outcome instanceof Failure.QuorumNotMet failure && failure.received() == 1);
    }

    @Test
    void nodesOfTheLastReleaseGetOneKeyInAMessage() {
        cluster = new ScriptedCluster(3, 8, ClusterVersion.V0_10);
        storeAll(10);

        KEYS.forEach(key -> get(key, null));

        assertAllKeysAreRead();
        assertThat(sentReads()).allMatch(read -> read.others().isEmpty());
    }

    private void storeAll(int bytes) {
        cluster.advanceMillis(5_000);
        for (Key key : KEYS) {
            expected.put(key, value(key, 1, bytes));
            for (NodeId node : TestRings.primaries(cluster.membership().ring(), key, 3)) {
                cluster.store(node.value(), key, expected.get(key), 3);
            }
        }
        cluster.clearSentMessages();
    }

    private static Siblings value(Key key, long counter, int bytes) {
        byte[] content = new byte[bytes];
        System.arraycopy(key.bytes(), 0, content, 0, key.bytes().length);
        Dot dot = new Dot(new Actor(7, 1), counter);
        return Siblings.of(
                CausalContext.EMPTY.withAllUpTo(dot),
                List.of(new Sibling(dot, 0, new Content("a/b", content))));
    }

    private void get(Key key, @Nullable ReplicaCount r) {
        cluster.node("n1")
                .ordinaryKeys()
                .get(
                        new GetRequest(key, null, null, r, null, TIMEOUT_MILLIS * 1_000_000),
                        outcome -> assertThat(outcomes.put(key, outcome)).isNull());
    }

    private List<ReplicaRead> sentReads() {
        return cluster.sentBy("n1", ReplicaRead.class);
    }

    private void assertAllKeysAreRead() {
        cluster.advanceMillis(500);
        assertThat(outcomes).containsOnlyKeys(expected.keySet());
        outcomes.forEach((key, outcome) ->
                assertThat(outcome)
                        .isInstanceOfSatisfying(
                                ReadOutcome.Read.class,
                                read -> {
                                    assertThat(read.siblings()).isEqualTo(expected.get(key));
                                    assertThat(read.receipt().replicas()).hasSize(2);
                                }));
    }
}
