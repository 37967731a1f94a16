package coterie.replication.repair;

import static coterie.replication.ShardFixture.N2;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.replication.LoneShard;
import coterie.replication.ShardFixture;
import coterie.replication.repair.RepairRequest.TreeNode;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.PendingRepair;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which sessions verify a partition, and for how long. */
class AntiEntropyTest {

    private static final NodeId N3 = new NodeId("n3");
    private static final NodeId N4 = new NodeId("n4");
    private static final List<NodeId> PEERS = List.of(N2, N3, N4);

    private final LoneShard n1 = new LoneShard(4);
    private final PartitionId partition = n1.partitionOf(ShardFixture.key(0));
    private final PendingRepair pending =
            new PendingRepair(partition, N2, PendingRepair.Reason.POSSIBLE_DATA_LOSS);
    private final AntiEntropy antiEntropy =
            new AntiEntropy(
                    n1.fixture.n1().newRepairContext(),
                    new DroppedHintRepair(n1.context),
                    List.of(partition));

    private void compareWith(NodeId peer) {
        antiEntropy.compareNow(List.of(new PartitionPeer(partition, peer)));
        n1.settle();
    }

    private void replyWithRoot(NodeId peer, boolean isEqual) {
        VersionDigest root = isEqual ? VersionDigest.NONE : new VersionDigest(1, 2);
        List<VersionDigest> children =
                new ArrayList<>(Collections.nCopies(TreeShape.FAN_OUT, VersionDigest.NONE));
        children.set(0, root);
        n1.reply(peer, (id, epoch) -> new RepairReply.TreeDigests(id, epoch, true, root, children));
    }

    private void verifyWith(NodeId peer) {
        compareWith(peer);
        replyWithRoot(peer, true);
    }

    private boolean isVerifiedWith(NodeId peer) {
        return antiEntropy.lastVerifiedSession(new PartitionPeer(partition, peer)) != null;
    }

    @ParameterizedTest
    @EnumSource
    void rejectedSessionVerifiesNothingButTheNextOneDoes(PeerReply.Reason reason) {
        n1.mark(pending);
        compareWith(N2);
        n1.reject(N2, reason);
        assertThat(isVerifiedWith(N2)).isFalse();
        assertThat(n1.context.trust().isVerified()).isFalse();

        antiEntropy.onPeerReachable();
        n1.settle();
        replyWithRoot(N2, true);
        assertThat(isVerifiedWith(N2)).isTrue();
        assertThat(n1.context.trust().isVerified()).isTrue();
    }

    @Test
    void sessionDoesNotCoverALossAfterItsStart() {
        compareWith(N2);
        n1.mark(pending);
        replyWithRoot(N2, true);

        assertThat(n1.pendingRepairs()).containsExactly(pending);
    }

    @Test
    void newEpochOutdatesFinishedAndRunningSessions() {
        verifyWith(N2);
        compareWith(N3);
        n1.beginJoin();
        antiEntropy.onRingChanged();
        replyWithRoot(N3, true);

        assertThat(PEERS).noneMatch(this::isVerifiedWith);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void startOrNewEpochRepeatsAllComparisonsOfAnUnverifiedPartition(boolean isStart) {
        n1.mark(pending);
        if (isStart) {
            antiEntropy.start();
        } else {
            antiEntropy.onRingChanged();
        }
        n1.settle();

        assertThat(n1.pendingRepairs()).extracting(PendingRepair::peer).isEqualTo(PEERS);
    }

    @Test
    void newEpochOutdatesTheVerificationOfADroppedHintsTarget() {
        n1.mark(new PendingRepair(partition, N2, PendingRepair.Reason.MISSED_HINT));
        antiEntropy.onPeerReachable();
        n1.beginJoin();
        antiEntropy.onRingChanged();
        n1.replyVerified(N2, true);

        assertThat(n1.pendingRepairs()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"n2", "n3", "n4"})
    void verificationWithAllNeedsASessionThatBeganRecentlyWithEachReplica(NodeId last) {
        PEERS.stream().filter(peer -> !peer.equals(last)).forEach(this::verifyWith);
        n1.shard.context().onDisconnected(last);
        assertThat(antiEntropy.isVerifiedWithAll(partition, 10_000)).isFalse();

        n1.context.onConnected(last);
        assertThat(antiEntropy.isVerifiedWithAll(partition, 10_000)).isFalse();
        n1.fixture.advanceMillis(2_000);
        PEERS.forEach(this::verifyWith);
        assertThat(antiEntropy.isVerifiedWithAll(partition, 10_000)).isTrue();
        assertThat(antiEntropy.isVerifiedWithAll(partition, 1_000)).isFalse();
    }

    @Test
    void rollbackIsRecordedDespiteAFailedCommit() {
        antiEntropy.start();
        n1.settle();
        List<Boolean> verifiedWhenDurable = new ArrayList<>();
        n1.failNextCommit();
        antiEntropy.onRollbackDetected(
                () -> verifiedWhenDurable.add(n1.context.trust().isVerified()));
        n1.fixture.advanceMillis(3 * AntiEntropy.RETRY_NANOS / 1_000_000);

        assertThat(verifiedWhenDurable).containsExactly(false);
        assertThat(n1.pendingRepairs()).extracting(PendingRepair::peer).hasSameElementsAs(PEERS);
    }

    @Test
    void roundRunsUntilEachReplicaHasAnOutcome() {
        n1.shard.context().onDisconnected(N4);
        antiEntropy.startRound(1);
        n1.settle();
        n1.reject(N2, PeerReply.Reason.FULL);
        assertThat(antiEntropy.status().running()).isTrue();

        replyWithRoot(N3, true);
        assertThat(antiEntropy.status().running()).isFalse();
        assertThat(antiEntropy.peerStatuses())
                .extracting(PeerRepairStatus::lastOutcome)
                .containsExactly("REFUSED", "VERIFIED", "UNREACHABLE");
    }

    @Test
    void sessionsThatEndAsSoonAsTheyAreAdmittedDoNotBlockTheirPartition() {
        PEERS.forEach(this::compareWith);
        PEERS.forEach(peer -> replyWithRoot(peer, false));
        assertThat(n1.sent(TreeNode.class)).filteredOn(node -> node.level() > 0).hasSize(1);

        // Both waiting sessions end before the call that admits the first of them has returned.
        n1.fixture.setEngineCallFilter(call -> {
            if (call.equals("readTreeNode")) {
                n1.fixture.setEngineCallFilter(_ -> true);
                n1.fixture.advanceMillis(2 * TreeComparison.TIMEOUT_NANOS / 1_000_000);
            }
            return true;
        });
        List.of(N3, N4, N2).forEach(n1.shard.context()::onDisconnected);
        n1.settle();
        assertThat(n1.fixture.count(Event.REPAIR_SESSION_FAILED)).isEqualTo(3);

        n1.context.onConnected(N2);
        compareWith(N2);
        replyWithRoot(N2, false);
        assertThat(n1.sent(TreeNode.class).getLast().level()).isOne();
    }

    @Test
    void requestDuringASessionGetsOneMoreSessionAfterIt() {
        compareWith(N2);
        assertThat(antiEntropy.isVerifiedWithAll(partition, 1)).isFalse();
        n1.settle();
        assertThat(n1.fixture.sentTo(N2, TreeNode.class)).hasSize(1);

        replyWithRoot(N2, true);
        assertThat(n1.fixture.sentTo(N2, TreeNode.class)).hasSize(2);
    }
}
