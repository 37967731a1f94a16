package coterie.features.strong.register;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.Condition;
import coterie.cluster.register.FencingToken;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.Receipts;
import coterie.cluster.register.RegisterOperation;
import coterie.cluster.register.RegisterResult;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.RequestId;
import coterie.cluster.register.Version;
import coterie.ring.NodeId;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests a proposer against a single in-memory acceptor. */
class ProposerTest {

    private static final NodeId REPLICA = new NodeId("n1");
    private static final Content CONTENT = new Content("text/plain", new byte[] {1});

    private final List<Proposal> quorumReads = new ArrayList<>();
    private final List<AcceptorRequest> sentRequests = new ArrayList<>();
    private final Proposer proposer = new Proposer(new Port());
    private final PartitionState partition =
            PartitionState.initial(1, PartitionState.ReplicaRole.CURRENT);
    private Acceptor replica = new Acceptor(partition, null, true);

    private final class Port implements Proposer.Port {
        private long rounds;

        @Override
        public long epoch() {
            return 1;
        }

        @Override
        public AcceptorSet acceptors() {
            return new AcceptorSet(List.of(List.of(REPLICA)));
        }

        @Override
        public Ballot nextBallot() {
            return new Ballot(1, ++rounds, 1);
        }

        @Override
        public void broadcast(AcceptorRequest request) {
            sentRequests.add(request);
        }

        @Override
        public void tryQuorumRead(Proposal proposal) {
            quorumReads.add(proposal);
        }
    }

    private void replyToAll() {
        while (!sentRequests.isEmpty()) {
            AcceptorRequest request = sentRequests.removeFirst();
            AcceptorReply reply = replica.handle(request);
            replica = new Acceptor(replica.partition(), replica.register(), true);
            proposer.onReply(REPLICA, request, reply);
        }
    }

    private static Proposal write(long number, Condition condition, List<RegisterResult> outcomes) {
        Version version = new Version(1, number);
        return new Proposal(
                new RegisterOperation.Write(version, condition, CONTENT, null), outcomes::add);
    }

    @Test
    void proposalWithdrawnBeforeAnyVoteNeverTakesEffect() {
        List<RegisterResult> first = new ArrayList<>();
        proposer.propose(write(1, Condition.Always.ALWAYS, first));
        replyToAll();
        assertThat(first).containsExactly(new RegisterResult.Written(new Version(1, 1)));

        List<RegisterResult> second = new ArrayList<>();
        Proposal withdrawn = write(2, Condition.Absent.ABSENT, second);
        proposer.propose(withdrawn);
        assertThat(quorumReads).containsExactly(withdrawn);
        proposer.withdraw(withdrawn);
        assertThat(second).containsExactly(RegisterResult.NotDone.NOT_DONE);

        proposer.propose(
                new Proposal(
                        new RegisterOperation.Write(
                                new Version(1, 3),
                                Condition.Always.ALWAYS,
                                Tombstone.TOMBSTONE,
                                null),
                        _ -> {}));
        proposer.proposeWithFreshState(withdrawn);
        replyToAll();

        AcceptorReply.CurrentState reply =
                (AcceptorReply.CurrentState) replica.handle(AcceptorRequest.Read.READ);
        assertThat(reply.state().version()).isEqualTo(new Version(1, 3));
        assertThat(proposer.isBusy()).isFalse();
    }

    @Test
    void writeLearnsFromTheCachedStateThatItMustCheckTheArchive() {
        List<RegisterResult> outcomes = new ArrayList<>();
        for (int i = 0; i <= Receipts.ARCHIVE_THRESHOLD; i++) {
            var id = new RegisterOperation.Idempotency(new RequestId(i, 0, 0), Ballot.NONE);
            var write =
                    new RegisterOperation.Write(
                            new Version(1, i), Condition.Always.ALWAYS, CONTENT, null, id);
            proposer.propose(new Proposal(write, outcomes::add));
            replyToAll();
        }

        assertThat(outcomes.getLast())
                .isEqualTo(new RegisterResult.CheckArchive(storedState().receipts()));
        assertThat(quorumReads).isEmpty();
    }

    private RegisterState storedState() {
        return ((AcceptorReply.CurrentState) replica.handle(AcceptorRequest.Read.READ)).state();
    }

    private void read(FencingToken fencingToken, List<RegisterResult> outcomes) {
        proposer.propose(new Proposal(new RegisterOperation.Read(fencingToken), outcomes::add));
        replyToAll();
    }

    @Test
    void readCompletesOnlyAfterItsFencingTokenIsRecorded() {
        List<RegisterResult> outcomes = new ArrayList<>();
        proposer.propose(write(1, Condition.Always.ALWAYS, outcomes));
        replyToAll();
        FencingToken fencingToken = new FencingToken("lock", 5);

        proposer.propose(new Proposal(new RegisterOperation.Read(fencingToken), outcomes::add));
        assertThat(outcomes).hasSize(1);
        replyToAll();

        assertThat(storedState().fencingToken()).isEqualTo(fencingToken);
        assertThat(storedState().version()).isEqualTo(new Version(1, 1));
        assertThat(outcomes).hasSize(2).last().isEqualTo(new RegisterResult.Found(storedState()));
    }

    @Test
    void readWithAlreadyRecordedTokenNeedsNoRound() {
        FencingToken fencingToken = new FencingToken("lock", 5);
        read(fencingToken, new ArrayList<>());

        Proposal secondRead = new Proposal(new RegisterOperation.Read(fencingToken), _ -> {});
        proposer.propose(secondRead);

        assertThat(sentRequests).isEmpty();
        assertThat(quorumReads).containsExactly(secondRead);
    }

    @Test
    void tombstoneWithFencingTokenIsNotPurged() {
        read(new FencingToken("lock", 5), new ArrayList<>());
        RegisterOperation delete =
                new RegisterOperation.Write(
                        new Version(1, 1), Condition.Always.ALWAYS, Tombstone.TOMBSTONE, null);
        proposer.propose(new Proposal(delete, _ -> {}));
        replyToAll();
        Ballot ballot =
                ((AcceptorReply.CurrentState) replica.handle(AcceptorRequest.Read.READ)).ballot();

        assertThat(replica.handle(new AcceptorRequest.CheckTombstone(ballot)))
                .isEqualTo(new AcceptorReply.Confirmation(false));
        assertThat(replica.handle(new AcceptorRequest.PurgeTombstone(ballot)))
                .isEqualTo(new AcceptorReply.Confirmation(false));
        assertThat(storedState().fencingToken()).isEqualTo(new FencingToken("lock", 5));
    }

    @Test
    void proposerWithoutALocalReplicaLearnsAnOmittedValueInPhase1() {
        List<RegisterResult> outcomes = new ArrayList<>();
        proposer.propose(write(1, Condition.Always.ALWAYS, outcomes));
        replyToAll();
        proposer.resume(proposer.suspend());

        read(new FencingToken("lock", 5), outcomes);

        assertThat(outcomes).endsWith(new RegisterResult.Found(storedState()));
        assertThat(storedState().content()).isEqualTo(CONTENT);
    }
}
