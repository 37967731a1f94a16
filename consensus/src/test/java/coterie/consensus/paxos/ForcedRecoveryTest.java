package coterie.consensus.paxos;

import static coterie.consensus.paxos.SingleNodeFixture.N1;
import static coterie.consensus.paxos.SingleNodeFixture.N2;
import static coterie.consensus.paxos.SingleNodeFixture.N3;
import static coterie.consensus.paxos.SingleNodeFixture.NON_MEMBER;
import static coterie.consensus.paxos.SingleNodeFixture.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.consensus.Bytes;
import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogSlot;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.MemberMessage;
import coterie.consensus.member.StateWrite;
import coterie.ring.NodeId;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ForcedRecoveryTest {

    private static final Entry X = command(N1, 1, "x");
    private static final Entry Y = command(N2, 2, "y");
    private static final Entry Z = command(N3, 3, "z");
    private static final DurableState EMPTY_LOG = SingleNodeFixture.admittedVoterState();
    private static final DurableState ONE_ENTRY_LOG =
            EMPTY_LOG.with(new StateWrite.Chosen(new LogSlot(1), X));

    private final SplittableRandom random = new SplittableRandom(1);

    private static SortedMap<NodeId, DurableState> survivors(
            DurableState first, DurableState second) {
        SortedMap<NodeId, DurableState> survivors = new TreeMap<>();
        survivors.put(N1, first);
        survivors.put(N2, second);
        return survivors;
    }

    /**
     * Recovers from the states of n1 and n2 with the given voters, and returns the new state of
     * {@code node}.
     */
    private DurableState recovered(
            NodeId node, DurableState first, DurableState second, NodeId... voters) {
        return Objects.requireNonNull(
                ForcedRecovery.recover(survivors(first, second), List.of(voters), List.of(), random)
                        .get(node));
    }

    private static DurableState withVote(DurableState state, Ballot ballot, Entry entry) {
        return state.with(
                SingleNodeFixture.acceptorWrite(new Vote(state.nextSlot(), ballot, entry)));
    }

    @Test
    void recoveryUsesTheLongestLogAndTheGivenVoters() {
        SingleNodeFixture first =
                new SingleNodeFixture(recovered(N1, ONE_ENTRY_LOG, EMPTY_LOG, N1, N2));
        DurableState second = recovered(N2, ONE_ENTRY_LOG, EMPTY_LOG, N1, N2);

        assertThat(second.entries().get(LogSlot.FIRST)).isEqualTo(X);
        assertThat(first.appliedCommands).containsExactly("", "x");
        assertThat(first.node.canVote()).isTrue();
        assertThat(first.node.voters().nodes()).containsExactly(N1, N2);
        assertThat(first.node.generation().number()).isEqualTo(2);
    }

    @Test
    void recoveryAdoptsTheNextSlotsVoteWithTheHighestBallot() {
        DurableState low = withVote(ONE_ENTRY_LOG, new Ballot(3, N1), Y);
        DurableState high = withVote(ONE_ENTRY_LOG, new Ballot(3, N2), Z);
        DurableState earlierSlotVote = withVote(EMPTY_LOG, new Ballot(9, N3), Y);

        Entry adopted = recovered(N1, low, high, N1).entries().get(new LogSlot(2));
        Entry entryWithoutAdoption =
                recovered(N1, ONE_ENTRY_LOG, earlierSlotVote, N1).entries().get(new LogSlot(2));

        assertThat(adopted).isEqualTo(Z);
        assertThat(entryWithoutAdoption).isInstanceOf(Entry.ChangeVoters.class);
    }

    @Test
    void newGenerationStartsWithTheGivenCommands() {
        List<Bytes> commands = List.of(Bytes.ofText("a"), Bytes.ofText("b"));
        SingleNodeFixture fixture =
                new SingleNodeFixture(
                        Objects.requireNonNull(
                                ForcedRecovery.recover(
                                                survivors(ONE_ENTRY_LOG, EMPTY_LOG),
                                                List.of(N1),
                                                commands,
                                                random)
                                        .get(N1)));

        assertThat(fixture.appliedCommands).containsExactly("", "x", "a", "b");
        assertThat(fixture.node.canVote()).isTrue();
    }

    @Test
    void prepareFromTheOldGenerationIsRejected() {
        SingleNodeFixture recovered =
                new SingleNodeFixture(recovered(N1, ONE_ENTRY_LOG, EMPTY_LOG, N1));

        recovered.receive(
                N3,
                new PaxosMessage.Prepare(
                        Generation.FIRST, recovered.node.nextSlot(), new Ballot(99, N3)));

        assertThat(recovered.sentTo(N3))
                .containsExactly(new MemberMessage.Superseded(recovered.node.generation()));
        assertThat(AcceptorState.of(recovered.durableState).promised()).isEqualTo(Ballot.NONE);
    }

    @Test
    void aSurvivorKeepsItsCommandsWhileItAdoptsTheNewGeneration() {
        SingleNodeFixture recovered =
                new SingleNodeFixture(recovered(N1, ONE_ENTRY_LOG, ONE_ENTRY_LOG, N1));
        SingleNodeFixture survivor = new SingleNodeFixture(ONE_ENTRY_LOG);

        // Each fixture knows the other as n2.
        survivor.receive(N2, new MemberMessage.Superseded(recovered.node.generation()));
        recovered.receive(N2, survivor.sentTo(N2).getLast());
        survivor.receive(N2, recovered.sentTo(N2).getLast());

        assertThat(survivor.node.generation()).isEqualTo(recovered.node.generation());
        assertThat(survivor.snapshot()).isEqualTo(Bytes.ofText(",x"));
        assertThat(survivor.node.voters().nodes()).containsExactly(N1);
    }

    @Test
    void separateRecoveriesCreateDifferentGenerations() {
        Generation firstGeneration = recovered(N1, ONE_ENTRY_LOG, EMPTY_LOG, N1).generation();
        Generation secondGeneration = recovered(N2, ONE_ENTRY_LOG, EMPTY_LOG, N2).generation();

        assertThat(firstGeneration).isNotEqualTo(secondGeneration);
    }

    @Test
    void recoveryRejectsInvalidVotersAndConflictingLogs() {
        DurableState conflictingLog = EMPTY_LOG.with(new StateWrite.Chosen(new LogSlot(1), Y));

        assertThatThrownBy(() ->
                        ForcedRecovery.recover(
                                survivors(ONE_ENTRY_LOG, EMPTY_LOG),
                                List.of(NON_MEMBER),
                                List.of(),
                                random))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() ->
                        ForcedRecovery.recover(
                                survivors(ONE_ENTRY_LOG, EMPTY_LOG), List.of(), List.of(), random))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() ->
                        ForcedRecovery.recover(
                                survivors(ONE_ENTRY_LOG, conflictingLog),
                                List.of(N1),
                                List.of(),
                                random))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("slot 1");
    }
}
