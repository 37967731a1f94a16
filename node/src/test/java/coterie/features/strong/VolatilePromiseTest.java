package coterie.features.strong;

import static coterie.features.strong.StrongScriptedCluster.key;
import static coterie.features.strong.StrongScriptedCluster.putOrDelete;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.Message;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.RecentWrites;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.features.strong.register.AcceptorReply;
import coterie.features.strong.register.AcceptorReply.CurrentState;
import coterie.features.strong.register.AcceptorReply.Refused;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.register.AcceptorRequest.Accept;
import coterie.features.strong.register.AcceptorRequest.Prepare;
import coterie.features.strong.register.RegisterReply;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.replica.StrongReplica;
import coterie.node.testkit.ScriptedCluster;
import coterie.storage.scan.RegisterRowScan;
import coterie.storage.version.Content;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests in-memory Paxos promises on real nodes. The tests inject acceptor requests into n1 as if n2
 * had sent them.
 */
class VolatilePromiseTest {

    private final ScriptedCluster cluster = start();
    private long lastMessageId = 1L << 40;

    private static ScriptedCluster start() {
        ScriptedCluster cluster = new ScriptedCluster(3, 1);
        List.of("n1", "n2", "n3")
                .forEach(node -> StrongScriptedCluster.registerDisk(cluster, node));
        cluster.advanceMillis(15_000);
        // The first write stores the partition's promise ceiling.
        putOrDelete(cluster, "n1", "first", "stores the ceiling");
        cluster.advanceMillis(100);
        return cluster;
    }

    private Ballot ballot(long round) {
        return new Ballot(cluster.membership().epoch().value(), round, 7);
    }

    private Accept accept(long round) {
        return new Accept(
                ballot(round),
                new RegisterState(
                        new Version(7, round),
                        new Content("a/b", new byte[1]),
                        null,
                        new RecentWrites(List.of(), Ballot.NONE)),
                ballot(round + 1));
    }

    private void send(String key, AcceptorRequest request) {
        lastMessageId += 1 << Message.SHARD_BITS;
        cluster.node("n1")
                .peerListener()
                .onMessage(
                        ScriptedCluster.id("n2"),
                        new RegisterRequest.AcceptorCall(
                                lastMessageId,
                                cluster.membership().epoch(),
                                key(key),
                                request,
                                5_000));
    }

    private AcceptorReply sendAndAwaitReply(String key, AcceptorRequest request) {
        send(key, request);
        cluster.advanceMillis(20);
        return cluster.sentBy("n1", RegisterReply.AcceptorResponse.class).stream()
                .filter(reply -> reply.id() == lastMessageId)
                .findFirst()
                .orElseThrow()
                .result();
    }

    private long countSyncs(Runnable action) {
        long before = cluster.engine("n1").lastCommitNumber();
        action.run();
        cluster.advanceMillis(20);
        return cluster.engine("n1").lastCommitNumber() - before;
    }

    private void restart(String node) {
        cluster.crash(node);
        StrongScriptedCluster.start(cluster, node);
    }

    @Test
    void aNewKeyTakesOneSync() {
        assertThat(countSyncs(() -> putOrDelete(cluster, "n1", "a", "v"))).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(longs = {100, 1_000_000})
    void promiseBelowOrAboveTheStoredCeilingSurvivesACrash(long round) {
        assertThat(sendAndAwaitReply("k", new Prepare(ballot(round))))
                .isInstanceOf(CurrentState.class);
        assertThat(sendAndAwaitReply("k", accept(round - 2))).isInstanceOf(Refused.class);
        restart("n1");
        assertThat(sendAndAwaitReply("k", accept(round - 2))).isInstanceOf(Refused.class);
    }

    @Test
    void aPromiseReportsAVoteThatIsStillBeingStored() {
        send("k", accept(50));
        assertThat(((CurrentState) sendAndAwaitReply("k", new Prepare(ballot(100)))).ballot())
                .isEqualTo(ballot(50));
    }

    @Test
    void theFirstPromiseAfterAFailedCommitIsStored() {
        cluster.disk("n1").failSyncs(1);
        send("k", accept(50));
        cluster.advanceMillis(100);
        assertThat(countSyncs(() -> send("k", new Prepare(ballot(100))))).isEqualTo(1);
        assertThat(countSyncs(() -> send("k", new Prepare(ballot(200))))).isZero();
    }

    @Test
    void oldestInMemoryPromiseIsStoredWhenTheLimitIsReached() {
        for (int i = 0; i <= StrongReplica.MAX_VOLATILE_PROMISES; i++) {
            send("k" + i, new Prepare(ballot(100)));
        }
        cluster.advanceMillis(100);
        assertThat(StrongScriptedCluster.registerRows(cluster, "n1"))
                .extracting(RegisterRowScan.Entry::key)
                .contains(key("k0"));
        assertThat(sendAndAwaitReply("k0", accept(50))).isInstanceOf(Refused.class);
        assertThat(countSyncs(() -> send("next", new Prepare(ballot(100))))).isZero();
    }

    @Test
    void restartedReplicaRejectsOnlyTheFirstCachedBallot() {
        List<String> keys = List.of("a", "b", "c", "d");
        keys.forEach(key -> putOrDelete(cluster, "n1", key, "before"));
        restart(StrongScriptedCluster.primaries(cluster, "a").getLast());
        keys.forEach(key -> putOrDelete(cluster, "n1", key, "after"));
        assertThat(cluster.count(Event.STRONG_BALLOT_REFUSED)).isEqualTo(1);
    }
}
