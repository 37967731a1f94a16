package coterie.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.TransferStatus;
import coterie.cluster.metadata.Command;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RingChangeDriverTest {

    private static final NodeId N4 = new NodeId("n4");
    private static final Membership INITIAL =
            Membership.initial(
                    Ring.initial(
                            IntStream.rangeClosed(1, 4)
                                    .mapToObj(number -> Member.of(new NodeId("n" + number)))
                                    .toList(),
                            16));

    private final RingChangeDriver driver = new RingChangeDriver(new PendingReplicaCounts());

    private static Membership begin(RingChange change) {
        return ((RingChangeResult.Accepted) INITIAL.propose(change, 3)).newMembership();
    }

    private static TransferStatus remainingWork(
            Epoch epoch, int fetches, int handovers, int drops) {
        return new TransferStatus(epoch, fetches, handovers, drops, 0, 0, List.of());
    }

    /** Reports for all members at the membership's epoch, with no remaining work. */
    private static SortedMap<NodeId, TransferStatus> allIdle(Membership membership) {
        SortedMap<NodeId, TransferStatus> transfers = new TreeMap<>();
        membership
                .states()
                .keySet()
                .forEach(id -> transfers.put(id, TransferStatus.idle(membership.epoch())));
        return transfers;
    }

    @Test
    void proposesNothingWithoutRingChange() {
        assertThat(driver.nextCommand(INITIAL, true, allIdle(INITIAL))).isNull();
    }

    @Test
    void readsSwitchOnceAllMembersReachedEpochAndFinishedFetching() {
        Membership atBeginStep = begin(new RingChange.Leave(N4, false));
        SortedMap<NodeId, TransferStatus> transfers = allIdle(atBeginStep);
        assertThat(driver.nextCommand(atBeginStep, false, transfers)).isNull();
        assertThat(driver.nextCommand(atBeginStep, true, transfers))
                .isEqualTo(new Command.Advance(atBeginStep.epoch()));
        for (NodeId newReplica : RingTestCluster.nodesWithNewReplicas(atBeginStep)) {
            SortedMap<NodeId, TransferStatus> statuses = allIdle(atBeginStep);
            statuses.put(newReplica, remainingWork(atBeginStep.epoch(), 1, 0, 0));
            assertThat(driver.nextCommand(atBeginStep, true, statuses)).isNull();
            statuses.put(newReplica, TransferStatus.idle(INITIAL.epoch()));
            assertThat(driver.nextCommand(atBeginStep, true, statuses)).isNull();
            statuses.remove(newReplica);
            assertThat(driver.nextCommand(atBeginStep, true, statuses)).isNull();
        }
        transfers.remove(N4);
        assertThat(driver.nextCommand(atBeginStep, true, transfers)).isNotNull();
    }

    @Test
    void liveMemberLeavesAfterHandoverAndDeadMemberImmediately() {
        Membership leaving = begin(new RingChange.Leave(N4, false)).advance();
        SortedMap<NodeId, TransferStatus> transfers = allIdle(leaving);
        assertThat(driver.nextCommand(leaving, true, transfers)).isNotNull();
        assertThat(driver.nextCommand(leaving, false, transfers)).isNull();
        transfers.put(N4, TransferStatus.idle(new Epoch(leaving.epoch().value() - 1)));
        assertThat(driver.nextCommand(leaving, true, transfers))
                .as("a report from before the handover began")
                .isNull();
        transfers.put(N4, remainingWork(leaving.epoch(), 0, 1, 0));
        assertThat(driver.nextCommand(leaving, true, transfers)).isNull();
        transfers.remove(N4);
        assertThat(driver.nextCommand(leaving, true, transfers)).isNull();
        Membership removing = begin(new RingChange.Remove(N4, false)).advance();
        assertThat(driver.nextCommand(removing, true, new TreeMap<>())).isNotNull();
    }

    @Test
    void cancelledChangeWaitsForEpochButNotForTransfers() {
        Membership switched = begin(new RingChange.Leave(N4, false)).advance();
        Membership cancelled = ((RingChangeResult.Accepted) switched.cancel()).newMembership();
        assertThat(driver.nextCommand(cancelled, false, new TreeMap<>())).isNull();
        assertThat(driver.nextCommand(cancelled, true, new TreeMap<>()))
                .isEqualTo(new Command.Advance(cancelled.epoch()));
    }

    @Test
    void completedDropIsProposedOnce() {
        Membership settled = begin(new RingChange.Join(Member.of(new NodeId("n5"))));
        settled = settled.advance().advance();
        NodeId droppingNode = settled.pendingDrops().firstKey();
        SortedMap<NodeId, TransferStatus> transfers = new TreeMap<>();
        transfers.put(droppingNode, remainingWork(settled.epoch(), 0, 0, 1));
        assertThat(driver.nextCommand(settled, false, transfers)).isNull();
        transfers.put(droppingNode, TransferStatus.idle(new Epoch(settled.epoch().value() - 1)));
        assertThat(driver.nextCommand(settled, false, transfers)).isNull();
        transfers.put(droppingNode, TransferStatus.idle(settled.epoch()));
        Command command = driver.nextCommand(settled, false, transfers);
        assertThat(command).isEqualTo(new Command.Dropped(droppingNode, settled.epoch()));
        assertThat(
                        driver.nextCommand(
                                settled.withDropCompleted(droppingNode, settled.epoch()),
                                false,
                                transfers))
                .isNull();
    }
}
