package coterie.replication.purge;

import static coterie.replication.ShardFixture.N2;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.PeerReply;
import coterie.replication.LoneShard;
import coterie.replication.repair.RepairReply;
import coterie.replication.repair.RepairRequest.FoldTotals;
import coterie.replication.repair.RepairRequest.Phase;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.map.CounterSubtotalVersion;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapView;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Merge;
import coterie.storage.update.Slot;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.PackedEntries;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a fold needs a proof and every replica, and sums only what they all have. */
public class CounterCompactorTest {
    private static final NodeId N3 = new NodeId("n3");
    private static final List<NodeId> PEERS = List.of(N2, N3);
    private static final int TOTALS = 20;
    private static final long HOUR_MILLIS = 3_600_000;

    private final LoneShard n1 = new LoneShard(3);
    private final Key key = n1.keyAt(0);
    private final PartitionId partition = n1.partitionOf(key);
    private final Key other =
            n1.keyWhere(each -> !each.equals(key) && n1.partitionOf(each).equals(partition));
    private final Siblings counter = counterWith(TOTALS);
    private final List<CounterSubtotalVersion> totals = totalsOf(counter);
    private boolean isProven = true;
    private final CounterCompactor compactor = new CounterCompactor(n1.context, (_, _) -> isProven);

    /** Each total is 1, and belongs to another actor. */
    public static Siblings counterWith(int totals) {
        return IntStream.rangeClosed(1, totals)
                .mapToObj(actor ->
                        Siblings.NONE.write(
                                CausalContext.EMPTY,
                                new Sibling(
                                        new Dot(new Actor(100 + actor, 1), 1),
                                        1,
                                        MapEntry.counter("n", "", 1).toContent())))
                .reduce(Siblings.NONE, Siblings::merge);
    }

    private static List<CounterSubtotalVersion> totalsOf(Siblings map) {
        return map.values().stream()
                .map(total -> new CounterSubtotalVersion(total.dot(), 0))
                .toList();
    }

    @BeforeEach
    void listTheTotals() {
        // Only old totals are listed, and their age is judged by the cluster time.
        n1.context
                .clusterClock()
                .onTimeGranted(n1.context.environment().wallMillis(), Value.NO_TIME);
        n1.store(key, counter);
        assertThat(serve(Phase.DROP, key)).isInstanceOf(RepairReply.Totals.class);
        n1.flush();
    }

    private PeerReply serve(Phase phase, Key map) {
        List<PeerReply> replies = new ArrayList<>();
        compactor.serve(new FoldTotals(1, n1.context.epoch(), partition, phase, map), replies::add);
        n1.settle();
        return replies.getFirst();
    }

    private void runPass() {
        compactor.schedule(partition);
        n1.settle();
    }

    private void reply(NodeId peer, List<CounterSubtotalVersion> confirmed) {
        n1.reply(peer, (id, epoch) -> new RepairReply.Totals(id, epoch, confirmed));
    }

    private void foldEverywhere() {
        runPass();
        PEERS.forEach(peer -> reply(peer, totals));
        PEERS.forEach(peer -> reply(peer, List.of()));
    }

    private List<Phase> requests() {
        return n1.sent(FoldTotals.class).stream().map(FoldTotals::phase).toList();
    }

    private void assertTotals(int count) {
        Siblings stored = n1.read(key).siblings();
        assertThat(stored.values()).hasSize(count);
        assertThat(MapView.of(stored).counters()).containsEntry("n", BigInteger.valueOf(TOTALS));
    }

    @Test
    void onlyTheTotalsThatEveryReplicaConfirmsAreFolded() {
        runPass();
        reply(N2, totals.subList(0, 15));
        assertTotals(TOTALS);

        reply(N3, totals.subList(5, TOTALS));

        assertTotals(TOTALS - 9);
        assertThat(requests()).containsExactly(Phase.AGREE, Phase.AGREE, Phase.DROP, Phase.DROP);
    }

    @Test
    void nothingIsProposedOrConfirmedWithoutAProof() {
        isProven = false;
        runPass();
        assertThat(requests()).isEmpty();
        assertThat(serve(Phase.AGREE, key)).isInstanceOf(PeerReply.Refused.class);

        isProven = true;
        assertThat(((RepairReply.Totals) serve(Phase.AGREE, key)).totals()).isEqualTo(totals);
    }

    @Test
    void replicaConfirmsNothingOfAMapThatItLacksOrCannotRead() {
        assertThat(((RepairReply.Totals) serve(Phase.AGREE, other)).totals()).isEmpty();

        n1.fixture.setEngineCallFilter(call -> !call.equals("FoldScan"));
        assertThat(serve(Phase.AGREE, key)).isInstanceOf(PeerReply.Refused.class);
    }

    @Test
    void nothingIsProposedWhileAReplicaIsDown() {
        n1.shard.context().onDisconnected(N3);
        runPass();

        assertThat(requests()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void failedProposalFoldsNothingButTheNextOneDoes(boolean isRejected) {
        runPass();
        reply(N2, totals);
        if (isRejected) {
            n1.reject(N3, PeerReply.Reason.NOT_READY);
        } else {
            n1.fixture.advanceMillis(PurgeOperation.TIMEOUT_NANOS / 1_000_000 + 100);
            PEERS.forEach(n1.context::onConnected);
        }
        assertTotals(TOTALS);

        foldEverywhere();
        assertTotals(1);
    }

    @Test
    void newMapIsListedOnAllReplicasWithoutAProof() {
        n1.store(other, counter);
        n1.flush();
        isProven = false;

        runPass();

        assertThat(n1.sent(FoldTotals.class))
                .hasSize(PEERS.size())
                .allMatch(request -> request.key().equals(other) && request.phase() == Phase.DROP);
    }

    @Test
    void onlyReplicaFoldsByItself() {
        n1.update(new Slot.LocalReplica(other), new Merge(new ReplicatedRecord(counter, 1), false));
        var _ = serve(Phase.DROP, other);
        n1.flush();

        runPass();

        assertThat(n1.read(other).siblings().values()).hasSize(1);
    }

    /** The patches of a large map's later updates would not carry the fold. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyALargeFoldIsSentToTheReplicas(boolean isLarge) {
        Siblings map = counterWith(isLarge ? 2 * PackedEntries.MIN_ENTRIES : TOTALS);
        n1.store(key, map);
        listTheTotals();

        runPass();
        PEERS.forEach(peer -> reply(peer, totalsOf(map)));

        assertThat(n1.sent(WriteRequest.Replicate.class))
                .hasSize(isLarge ? PEERS.size() : 0)
                .allMatch(request -> request.record().siblings().values().size() == 1);
    }

    @Test
    void passOfAnEarlierEpochProposesNothing() {
        compactor.schedule(partition);
        n1.beginJoin();
        n1.settle();

        assertThat(requests()).isEmpty();
    }

    @Test
    void ringChangeEndsAProposal() {
        runPass();
        reply(N2, totals);
        n1.beginJoin();
        n1.context.activeOperations().onRingChanged();
        reply(N3, totals);

        assertTotals(TOTALS);
    }

    @Test
    void secondPassDoesNotFoldTheSameMapConcurrently() {
        runPass();
        runPass();
        assertThat(requests()).containsExactly(Phase.AGREE, Phase.AGREE);
    }

    /** The fixture's interval of repair is an hour. */
    @Test
    void mapThatIsLeftForTwoRoundsIsOverdueUntilItIsFolded() {
        isProven = false;
        runPass();
        n1.fixture.advanceMillis(HOUR_MILLIS);
        runPass();
        assertThat(compactor.overdueMillis()).isZero();

        n1.fixture.advanceMillis(2 * HOUR_MILLIS);
        compactor.onRingChanged();
        assertThat(compactor.overdueMillis() / HOUR_MILLIS).isOne();

        isProven = true;
        foldEverywhere();
        assertThat(compactor.overdueMillis()).isZero();
    }
}
