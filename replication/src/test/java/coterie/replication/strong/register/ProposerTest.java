package coterie.replication.strong.register;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.NodeId;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A proposer whose only replica answers at once. */
class ProposerTest {

    private static final NodeId REPLICA = new NodeId("n1");
    private static final Content CONTENT = new Content("text/plain", new byte[] {1});

    private final List<Proposal> looking = new ArrayList<>();
    private final List<AcceptorRequest> asked = new ArrayList<>();
    private final Proposer proposer = new Proposer(new Port());
    private final PartitionState partition = PartitionState.initial(1, PartitionState.Part.MEMBER);
    private Acceptor replica = new Acceptor(partition, null, true);

    private final class Port implements Proposer.Port {
        private long rounds;

        @Override
        public long epoch() {
            return 1;
        }

        @Override
        public AcceptorSet electorate() {
            return new AcceptorSet(List.of(List.of(REPLICA)));
        }

        @Override
        public Ballot nextBallot() {
            return new Ballot(1, ++rounds, 1);
        }

        @Override
        public void ask(AcceptorRequest request) {
            asked.add(request);
        }

        @Override
        public void look(Proposal proposal) {
            looking.add(proposal);
        }
    }

    private void answerAll() {
        while (!asked.isEmpty()) {
            AcceptorRequest request = asked.removeFirst();
            AcceptorReply answer = replica.answer(request);
            replica = new Acceptor(replica.partition(), replica.register(), true);
            proposer.answered(REPLICA, request, answer);
        }
    }

    private static Proposal write(long number, Condition condition, List<RegisterResult> outcomes) {
        Version version = new Version(1, number);
        return new Proposal(
                new RegisterOperation.Write(version, condition, CONTENT, null), outcomes::add);
    }

    @Test
    void whatWasGivenUpBeforeAnyVoteNeverTakesEffect() {
        List<RegisterResult> first = new ArrayList<>();
        proposer.propose(write(1, Condition.Always.ALWAYS, first));
        answerAll();
        assertThat(first).containsExactly(new RegisterResult.Written(new Version(1, 1)));

        List<RegisterResult> second = new ArrayList<>();
        Proposal late = write(2, Condition.Absent.ABSENT, second);
        proposer.propose(late);
        assertThat(looking).containsExactly(late);
        proposer.withdraw(late);
        assertThat(second).containsExactly(RegisterResult.NotDone.NOT_DONE);

        proposer.propose(
                new Proposal(
                        new RegisterOperation.Write(
                                new Version(1, 3),
                                Condition.Always.ALWAYS,
                                Tombstone.TOMBSTONE,
                                null),
                        _ -> {}));
        proposer.settle(late);
        answerAll();

        AcceptorReply.Known known = (AcceptorReply.Known) replica.answer(AcceptorRequest.Read.READ);
        assertThat(known.state().version()).isEqualTo(new Version(1, 3));
        assertThat(proposer.isBusy()).isFalse();
    }

    private RegisterState held() {
        return ((AcceptorReply.Known) replica.answer(AcceptorRequest.Read.READ)).state();
    }

    private void read(FencingToken fence, List<RegisterResult> outcomes) {
        proposer.propose(new Proposal(new RegisterOperation.Read(fence), outcomes::add));
        answerAll();
    }

    @Test
    void aReadIsAnsweredOnceItsTokenIsRecorded() {
        List<RegisterResult> outcomes = new ArrayList<>();
        proposer.propose(write(1, Condition.Always.ALWAYS, outcomes));
        answerAll();
        FencingToken fence = new FencingToken("lock", 5);

        proposer.propose(new Proposal(new RegisterOperation.Read(fence), outcomes::add));
        assertThat(outcomes).hasSize(1);
        answerAll();

        assertThat(held().fence()).isEqualTo(fence);
        assertThat(held().version()).isEqualTo(new Version(1, 1));
        assertThat(outcomes).hasSize(2).last().isEqualTo(new RegisterResult.Found(held()));
    }

    @Test
    void aReadWhoseTokenIsRecordedChangesNothing() {
        FencingToken fence = new FencingToken("lock", 5);
        read(fence, new ArrayList<>());

        Proposal again = new Proposal(new RegisterOperation.Read(fence), _ -> {});
        proposer.propose(again);

        assertThat(asked).isEmpty();
        assertThat(looking).containsExactly(again);
    }

    @Test
    void aGuardedTombstoneIsNotForgotten() {
        read(new FencingToken("lock", 5), new ArrayList<>());
        RegisterOperation delete =
                new RegisterOperation.Write(
                        new Version(1, 1), Condition.Always.ALWAYS, Tombstone.TOMBSTONE, null);
        proposer.propose(new Proposal(delete, _ -> {}));
        answerAll();
        Ballot ballot = ((AcceptorReply.Known) replica.answer(AcceptorRequest.Read.READ)).ballot();

        assertThat(replica.answer(new AcceptorRequest.Hold(ballot)))
                .isEqualTo(new AcceptorReply.Holds(false));
        assertThat(replica.answer(new AcceptorRequest.Drop(ballot)))
                .isEqualTo(new AcceptorReply.Holds(false));
        assertThat(held().fence()).isEqualTo(new FencingToken("lock", 5));
    }
}
