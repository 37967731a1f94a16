package coterie.replication.strong;

import static coterie.replication.strong.StrongScriptedCluster.change;
import static coterie.replication.strong.StrongScriptedCluster.key;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.membership.metadata.Command;
import coterie.replication.membership.metadata.LeaseMetadata;
import coterie.replication.shard.Event;
import coterie.replication.strong.register.AcceptorReply;
import coterie.replication.strong.register.AcceptorReply.Known;
import coterie.replication.strong.register.AcceptorReply.Refused;
import coterie.replication.strong.register.AcceptorRequest;
import coterie.replication.strong.register.AcceptorRequest.Accept;
import coterie.replication.strong.register.AcceptorRequest.Prepare;
import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.RecentWrites;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.strong.register.Version;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.RegisterReply;
import coterie.replication.transport.message.RegisterRequest;
import coterie.storage.CellScan;
import coterie.storage.version.Content;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Promises that are not synced, on whole nodes. Hand-made requests go from n2 to n1. */
class VolatilePromiseTest {

    private final ScriptedCluster cluster = new ScriptedCluster(3, 1);
    private long id = 1L << 40;

    VolatilePromiseTest() {
        List.of("n1", "n2", "n3").forEach(node -> StrongScriptedCluster.register(cluster, node));
        cluster.pass(15_000);
        change(cluster, "n1", "first", "stores the bound");
        cluster.pass(100);
    }

    private void upgrade() {
        cluster.agree(
                new Command.SetLease(
                        LeaseMetadata.DEFAULT.heldNanos(), cluster.membership().epoch()));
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
        id += 1 << Message.SHARD_BITS;
        cluster.node("n1")
                .peerListener()
                .received(
                        ScriptedCluster.id("n2"),
                        new RegisterRequest.Ask(
                                id, cluster.membership().epoch(), key(key), request, 5_000));
    }

    private AcceptorReply ask(String key, AcceptorRequest request) {
        send(key, request);
        cluster.pass(20);
        return cluster.said("n1", RegisterReply.AcceptorResponse.class).stream()
                .filter(reply -> reply.id() == id)
                .findFirst()
                .orElseThrow()
                .answer();
    }

    private long syncs(Runnable action) {
        long before = cluster.engine("n1").position();
        action.run();
        cluster.pass(20);
        return cluster.engine("n1").position() - before;
    }

    private void restart(String node) {
        cluster.crash(node);
        StrongScriptedCluster.start(cluster, node);
    }

    @Test
    void aNewKeyTakesOneSyncOnceTheUpgradeIsFinal() {
        assertThat(syncs(() -> change(cluster, "n1", "a", "v"))).isEqualTo(2);
        upgrade();
        assertThat(syncs(() -> change(cluster, "n1", "b", "v"))).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(longs = {100, 1_000_000})
    void aPromiseBelowOrAboveTheBoundHoldsAcrossACrash(long round) {
        upgrade();
        assertThat(ask("k", new Prepare(ballot(round)))).isInstanceOf(Known.class);
        assertThat(ask("k", accept(round - 2))).isInstanceOf(Refused.class);
        restart("n1");
        assertThat(ask("k", accept(round - 2))).isInstanceOf(Refused.class);
    }

    @Test
    void aPromiseReportsAVoteThatIsStillBeingStored() {
        upgrade();
        send("k", accept(50));
        assertThat(((Known) ask("k", new Prepare(ballot(100)))).ballot()).isEqualTo(ballot(50));
    }

    @Test
    void theFirstPromiseAfterAFailedCommitIsStored() {
        upgrade();
        cluster.disk("n1").failSyncs(1);
        send("k", accept(50));
        cluster.pass(100);
        assertThat(syncs(() -> send("k", new Prepare(ballot(100))))).isEqualTo(1);
        assertThat(syncs(() -> send("k", new Prepare(ballot(200))))).isZero();
    }

    @Test
    void promisesWithoutVotesMoveToStorageAtTheirLimit() {
        upgrade();
        for (int i = 0; i <= StrongReplica.MAX_VOLATILE_PROMISES; i++) {
            send("k" + i, new Prepare(ballot(100)));
        }
        cluster.pass(100);
        assertThat(StrongScriptedCluster.cells(cluster, "n1"))
                .extracting(CellScan.Entry::key)
                .contains(key("k0"));
        assertThat(ask("k0", accept(50))).isInstanceOf(Refused.class);
        assertThat(syncs(() -> send("next", new Prepare(ballot(100))))).isZero();
    }

    @Test
    void aRestartedReplicaRefusesOnlyTheFirstCachedBallot() {
        upgrade();
        List<String> keys = List.of("a", "b", "c", "d");
        keys.forEach(key -> change(cluster, "n1", key, "before"));
        restart(StrongScriptedCluster.primaries(cluster, "a").getLast());
        keys.forEach(key -> change(cluster, "n1", key, "after"));
        assertThat(cluster.count(Event.STRONG_BALLOT_REFUSED)).isEqualTo(1);
    }
}
