package coterie.replication.quorum;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.environment.Event;
import coterie.cluster.message.Message;
import coterie.cluster.message.PeerReply;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.replica.WriteRequest;
import coterie.replication.replica.WriteRequest.ReplicateGroup;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes that arrive together share their messages, and each still has the outcome of its own. */
class WriteGroupTest {

    private static final long TIMEOUT_MILLIS = 2_000;
    private static final List<Key> KEYS =
            IntStream.range(0, 100).mapToObj(i -> Key.of("b", ("k" + i).getBytes(UTF_8))).toList();

    private ScriptedCluster cluster = started(new ScriptedCluster(3, 8));
    private final Map<Key, WriteOutcome> outcomes = new HashMap<>();

    private static ScriptedCluster started(ScriptedCluster cluster) {
        cluster.advanceMillis(5_000);
        cluster.clearSentMessages();
        return cluster;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHundredKeysTakeOneMessageForEachReplica(boolean overwrites) {
        KEYS.forEach(key -> put(request(key, null).withOverwrite(overwrites)));

        assertAllKeysAreWritten("n1", "n2", "n3");
        // The key whose read the others have shared starts its write after theirs.
        assertThat(cluster.sentBy("n1", WriteRequest.class)).hasSize(overwrites ? 4 : 2);
        assertThat(cluster.sentBy("n2", PeerReply.Stored.class)).hasSize(overwrites ? 2 : 1);
        assertThat(cluster.count(Event.HINT_STORED)).isZero();
    }

    @Test
    void keysAreGroupedByTheirReplicas() {
        cluster = started(new ScriptedCluster(5, 8));

        putAll(null);

        assertAllKeysAreWritten();
        assertThat(cluster.sentBy("n1", ReplicateGroup.class)).isNotEmpty();
        for (Key key : KEYS) {
            List<NodeId> primaries = TestRings.primaries(cluster.membership().ring(), key, 3);
            assertThat(primaries).allMatch(node -> cluster.hasRecord(node, key));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 7, 99})
    void aRejectedWriteFailsAlone(int index) {
        Key full = KEYS.get(index);
        cluster.store("n1", full, siblings(1_000, 1), 3);

        putAll(null);
        cluster.advanceMillis(500);

        assertThat(outcomes.remove(full)).isInstanceOf(WriteOutcome.Rejected.class);
        assertThat(outcomes.values()).hasSize(99).hasOnlyElementsOfType(WriteOutcome.Written.class);
        assertThat(cluster.sentBy("n1", WriteRequest.class)).hasSize(2);
    }

    @Test
    void aLargeRecordIsSentAlone() {
        Key large = KEYS.get(7);
        cluster.store("n1", large, siblings(1, 20_000), 3);

        putAll(null);

        assertAllKeysAreWritten("n1", "n2", "n3");
        assertThat(cluster.sentBy("n1", ReplicateGroup.class))
                .hasSize(2)
                .allMatch(group -> group.records().size() == KEYS.size() - 1);
    }

    @ParameterizedTest
    @EnumSource(names = {"OVERLOADED", "FULL", "STORAGE_FAILED", "UNSUPPORTED"})
    void aRefusedGroupIsSentAgainKeyByKey(PeerReply.Reason reason) {
        cluster.setMessageFilter((to, message) -> {
            if (message instanceof ReplicateGroup) {
                reply(to, new PeerReply.Refused(message.id(), message.epoch(), reason));
            }
            return !(message instanceof ReplicateGroup);
        });

        putAll(null);

        assertAllKeysAreWritten("n1", "n2", "n3");
    }

    @Test
    void aReplicaThatCannotStoreOneRecordAcknowledgesNone() {
        Siblings other = siblings(1, 1);
        Key diverged = KEYS.get(7);
        cluster.store("n1", diverged, siblings(1, 2), 3);
        cluster.store("n2", diverged, other, 3);

        putAll(ReplicaCount.Symbolic.ALL);
        cluster.advanceMillis(TIMEOUT_MILLIS + 1);

        assertThat(outcomes.remove(diverged)).isInstanceOf(Failure.QuorumNotMet.class);
        assertThat(outcomes.values()).hasSize(99).hasOnlyElementsOfType(WriteOutcome.Written.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReplicaThatMissesTheGroupGetsAHintForEachKey(boolean crashes) {
        cluster.setMessageFilter(
                (to, message) -> !(message instanceof WriteRequest<?> && to.value().equals("n3")));

        putAll(null);
        assertAllKeysAreWritten("n1", "n2");
        if (crashes) {
            cluster.crash("n3");
        }
        cluster.advanceMillis(TIMEOUT_MILLIS);

        assertThat(cluster.count(Event.HINT_STORED)).isEqualTo(KEYS.size());
    }

    @Test
    void withoutAQuorumEveryOutcomeIsUnknownAtTheDeadline() {
        cluster.setMessageFilter((_, message) -> !(message instanceof WriteRequest<?>));

        putAll(null);
        cluster.advanceMillis(TIMEOUT_MILLIS - 1);
        assertThat(outcomes).isEmpty();
        cluster.advanceMillis(2);

        assertThat(outcomes.values())
                .hasSize(KEYS.size())
                .allMatch(outcome ->
                        outcome instanceof Failure.QuorumNotMet failure
                                && failure.received() == 1
                                && failure.outcome() == Failure.Outcome.UNKNOWN);
    }

    @Test
    void aWriteWithAnotherQuorumDoesNotShareTheRound() {
        cluster.setMessageFilter(
                (to, message) -> !(message instanceof WriteRequest<?> && to.value().equals("n3")));

        put(request(KEYS.get(0), null));
        put(request(KEYS.get(1), ReplicaCount.Symbolic.ALL));
        put(request(KEYS.get(2), null));
        cluster.advanceMillis(TIMEOUT_MILLIS + 1);

        assertThat(outcomes.get(KEYS.get(1))).isInstanceOf(Failure.QuorumNotMet.class);
        assertThat(outcomes.get(KEYS.get(2))).isInstanceOf(WriteOutcome.Written.class);
    }

    @Test
    void aRingChangeMakesEveryWriteReachTheNewReplica() {
        cluster.setMessageFilter((_, message) -> !(message instanceof ReplicateGroup));
        putAll(null);
        cluster.advanceMillis(10);

        cluster.join("n4");

        assertAllKeysAreWritten();
        assertThat(cluster.count(Event.REPLANNED)).isEqualTo(KEYS.size());
    }

    @Test
    void nodesOfTheLastReleaseGetOneKeyInAMessage() {
        cluster = started(new ScriptedCluster(3, 8, ClusterVersion.V0_10));

        putAll(null);

        assertAllKeysAreWritten("n1", "n2", "n3");
        assertThat(cluster.sentBy("n1", ReplicateGroup.class)).isEmpty();
    }

    private void reply(NodeId from, Message message) {
        cluster.node("n1").peerListener().onMessage(from, message);
    }

    private static Siblings siblings(int count, int bytes) {
        List<Sibling> values = new ArrayList<>();
        for (int counter = 1; counter <= count; counter++) {
            Dot dot = new Dot(new Actor(7, 1), counter);
            values.add(new Sibling(dot, 0, new Content("a/b", new byte[bytes])));
        }
        return Siblings.of(CausalContext.EMPTY.withAllUpTo(values.getLast().dot()), values);
    }

    private static Content valueOf(Key key) {
        return new Content("a/b", key.bytes());
    }

    private static PutRequest request(Key key, @Nullable ReplicaCount w) {
        return new PutRequest(key, valueOf(key), null, null, w, null, TIMEOUT_MILLIS * 1_000_000);
    }

    private void putAll(@Nullable ReplicaCount w) {
        KEYS.forEach(key -> put(request(key, w)));
    }

    private void put(PutRequest request) {
        cluster.node("n1")
                .ordinaryKeys()
                .put(request, outcome -> assertThat(outcomes.put(request.key(), outcome)).isNull());
    }

    private void assertAllKeysAreWritten(String... nodes) {
        cluster.advanceMillis(500);
        assertThat(outcomes.values())
                .hasSize(KEYS.size())
                .hasOnlyElementsOfType(WriteOutcome.Written.class);
        for (String node : nodes) {
            for (Key key : KEYS) {
                assertThat(cluster.readLocal(node, key).siblings().values())
                        .extracting(Sibling::value)
                        .contains(valueOf(key));
            }
        }
    }
}
