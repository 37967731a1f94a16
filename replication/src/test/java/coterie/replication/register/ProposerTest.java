package coterie.replication.register;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.NodeId;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A proposer whose only replica answers at once. */
class ProposerTest {

    private static final NodeId REPLICA = new NodeId("n1");
    private static final Content CONTENT = new Content("text/plain", new byte[] {1});

    private final List<Proposal> looking = new ArrayList<>();
    private final List<Question> asked = new ArrayList<>();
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
        public Electorate electorate() {
            return new Electorate(List.of(List.of(REPLICA)));
        }

        @Override
        public Ballot nextBallot() {
            return new Ballot(1, ++rounds, 1);
        }

        @Override
        public void ask(Question request) {
            asked.add(request);
        }

        @Override
        public void look(Proposal proposal) {
            looking.add(proposal);
        }
    }

    private void answerAll() {
        while (!asked.isEmpty()) {
            Question request = asked.removeFirst();
            Answer answer = replica.answer(request);
            replica = new Acceptor(replica.partition(), replica.register(), true);
            proposer.answered(REPLICA, request, answer);
        }
    }

    private static Proposal write(long number, Condition condition, List<Outcome> outcomes) {
        Version version = new Version(1, number);
        return new Proposal(new Wish.Write(version, condition, CONTENT, null), outcomes::add);
    }

    @Test
    void whatWasGivenUpBeforeAnyVoteNeverTakesEffect() {
        List<Outcome> first = new ArrayList<>();
        proposer.propose(write(1, Condition.Always.ALWAYS, first));
        answerAll();
        assertThat(first).containsExactly(new Outcome.Written(new Version(1, 1)));

        List<Outcome> second = new ArrayList<>();
        Proposal late = write(2, Condition.Absent.ABSENT, second);
        proposer.propose(late);
        assertThat(looking).containsExactly(late);
        proposer.withdraw(late);
        assertThat(second).containsExactly(Outcome.NotDone.NOT_DONE);

        proposer.propose(
                new Proposal(
                        new Wish.Write(new Version(1, 3), Condition.Always.ALWAYS, null, null),
                        _ -> {}));
        proposer.settle(late);
        answerAll();

        Answer.Known known = (Answer.Known) replica.answer(Question.Read.READ);
        assertThat(known.state().version()).isEqualTo(new Version(1, 3));
        assertThat(proposer.isBusy()).isFalse();
    }

    private State held() {
        return ((Answer.Known) replica.answer(Question.Read.READ)).state();
    }

    private void read(Fence fence, List<Outcome> outcomes) {
        proposer.propose(new Proposal(new Wish.Read(fence), outcomes::add));
        answerAll();
    }

    @Test
    void aReadIsAnsweredOnceItsTokenIsRecorded() {
        List<Outcome> outcomes = new ArrayList<>();
        proposer.propose(write(1, Condition.Always.ALWAYS, outcomes));
        answerAll();
        Fence fence = new Fence("lock", 5);

        proposer.propose(new Proposal(new Wish.Read(fence), outcomes::add));
        assertThat(outcomes).hasSize(1);
        answerAll();

        assertThat(held().fence()).isEqualTo(fence);
        assertThat(held().version()).isEqualTo(new Version(1, 1));
        assertThat(outcomes).hasSize(2).last().isEqualTo(new Outcome.Found(held()));
    }

    @Test
    void aReadWhoseTokenIsRecordedChangesNothing() {
        Fence fence = new Fence("lock", 5);
        read(fence, new ArrayList<>());

        Proposal again = new Proposal(new Wish.Read(fence), _ -> {});
        proposer.propose(again);

        assertThat(asked).isEmpty();
        assertThat(looking).containsExactly(again);
    }

    @Test
    void aGuardedTombstoneIsNotForgotten() {
        read(new Fence("lock", 5), new ArrayList<>());
        Wish delete = new Wish.Write(new Version(1, 1), Condition.Always.ALWAYS, null, null);
        proposer.propose(new Proposal(delete, _ -> {}));
        answerAll();
        Ballot ballot = ((Answer.Known) replica.answer(Question.Read.READ)).ballot();

        assertThat(replica.answer(new Question.Hold(ballot))).isEqualTo(new Answer.Holds(false));
        assertThat(replica.answer(new Question.Drop(ballot))).isEqualTo(new Answer.Holds(false));
        assertThat(held().fence()).isEqualTo(new Fence("lock", 5));
    }
}
