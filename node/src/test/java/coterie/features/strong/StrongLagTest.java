package coterie.features.strong;

import static coterie.features.strong.StrongScriptedCluster.primaries;
import static coterie.features.strong.StrongScriptedCluster.putOrDelete;
import static coterie.features.strong.StrongScriptedCluster.registerRows;
import static coterie.features.strong.StrongScriptedCluster.send;
import static coterie.features.strong.StrongScriptedCluster.start;
import static coterie.features.strong.StrongScriptedCluster.unconditionalWrite;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.register.Ballot;
import coterie.cluster.status.Lag;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.replica.StoredRegister;
import coterie.node.testkit.ScriptedCluster;
import coterie.ring.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Within one region, a replica that has missed votes lags until it has caught up. */
class StrongLagTest {

    private static final List<String> NODES = List.of("n1", "n2", "n3");

    private final ScriptedCluster cluster = StrongScriptedCluster.bootstrap(NODES.size());

    @BeforeEach
    void finishTheFirstSweeps() {
        cluster.advanceMillis(15_000);
        assertThat(laggingMembers()).isEmpty();
    }

    private List<String> laggingMembers() {
        List<Lag> lags = new ArrayList<>();
        NODES.forEach(node ->
                cluster.node(node).repair().snapshot(status -> lags.addAll(status.lag().lags())));
        cluster.advanceMillis(1);
        return lags.stream().map(Lag::member).distinct().toList();
    }

    private void assertCatchesUp(String node, int keys, long millis) {
        cluster.advanceMillis(millis);
        assertThat(laggingMembers()).isEmpty();
        assertThat(registerRows(cluster, node))
                .filteredOn(entry -> StoredRegister.decode(entry.row()).register().voted())
                .hasSize(keys);
    }

    @Test
    void restartedReplicaCatchesUpBeforeAnyRound() {
        cluster.crash("n3");
        putOrDelete(cluster, "n1", "k", "v");
        start(cluster, "n3");

        assertThat(laggingMembers()).contains("n3");
        assertCatchesUp("n3", 1, 3_000);
    }

    @Test
    @Tag("ci")
    void connectedReplicaThatMissesMoreKeysThanAreTrackedCatchesUp() {
        int count = 2 * MissedVotes.MAX_KEYS;
        cluster.disk("n3").fill(true);
        IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> "k" + i)
                .filter(key -> primaries(cluster, key).getFirst().equals("n1"))
                .limit(count)
                .forEach(key -> send(cluster, "n1", key, unconditionalWrite("v", null)));
        cluster.advanceMillis(4_000);
        assertThat(laggingMembers()).containsExactly("n3");

        cluster.disk("n3").clearFaults();

        assertCatchesUp("n3", count, 15_000);
    }

    @Test
    void proposerThatMissesItsOwnVoteLagsUntilItsPeersHaveRepairedIt() {
        String proposer = primaries(cluster, "k").getFirst();
        cluster.disk(proposer).fill(true);
        putOrDelete(cluster, proposer, "k", "v");
        cluster.advanceMillis(6_000);
        assertThat(laggingMembers()).containsExactly(proposer);
        assertThat(cluster.sentBy(proposer, RegisterRequest.Compare.class))
                .anyMatch(compare -> compare.ballots().containsValue(Ballot.NONE));

        cluster.disk(proposer).clearFaults();

        assertCatchesUp(proposer, 1, 15_000);
    }

    @Test
    void missedVoteInAPartitionThatDoesNotExistIsRejected() {
        var request =
                new RegisterRequest.Compare(
                        -1,
                        cluster.membership().epoch(),
                        PartitionId.of(4_000),
                        new TreeMap<>(Map.of(StrongScriptedCluster.key("k"), Ballot.NONE)));

        cluster.node("n1").peerListener().onMessage(ScriptedCluster.id("n2"), request);

        assertThat(laggingMembers()).isEmpty();
        assertThat(cluster.sentBy("n1", PeerReply.Refused.class))
                .contains(new PeerReply.Refused(-1, request.epoch(), PeerReply.Reason.NOT_READY));
    }

    /** Nodes of 0.10.0 take this rejection to mean that the replica is ready. */
    @Test
    void emptyComparisonIsRejectedAsMisdirected() {
        var epoch = cluster.membership().epoch();
        var request = new RegisterRequest.Compare(-1, epoch, PartitionId.of(0), new TreeMap<>());

        cluster.node("n1").peerListener().onMessage(ScriptedCluster.id("n2"), request);
        cluster.advanceMillis(1);

        assertThat(cluster.sentBy("n1", PeerReply.Refused.class))
                .contains(new PeerReply.Refused(-1, epoch, PeerReply.Reason.MISDIRECTED));
    }

    @Test
    void repairsOfAFullReplicaBackOff() {
        cluster.disk("n3").fill(true);
        putOrDelete(cluster, "n1", "k", "v");
        cluster.advanceMillis(300_000);
        long earlierRounds = cluster.count(Event.STRONG_ROUND);

        cluster.advanceMillis(60_000);

        assertThat(cluster.count(Event.STRONG_ROUND) - earlierRounds)
                .as("less than one a second")
                .isLessThan(60);
        assertThat(laggingMembers()).containsExactly("n3");
    }

    @Test
    void writesThatReachAllReplicasNeedNoComparison() {
        putOrDelete(cluster, "n1", "k", "v");

        assertCatchesUp("n3", 1, 15_000);
        NODES.forEach(
                node -> assertThat(cluster.sentBy(node, RegisterRequest.Compare.class)).isEmpty());
    }
}
