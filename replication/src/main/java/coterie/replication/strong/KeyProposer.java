package coterie.replication.strong;

import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaReport;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.StrongOutcome;
import coterie.replication.register.Answer;
import coterie.replication.register.Ballot;
import coterie.replication.register.Electorate;
import coterie.replication.register.Fence;
import coterie.replication.register.Outcome;
import coterie.replication.register.Proposal;
import coterie.replication.register.Proposer;
import coterie.replication.register.Question;
import coterie.replication.register.State;
import coterie.replication.register.Version;
import coterie.replication.shard.Latencies;
import coterie.replication.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Changes one strong key: carries its proposer's questions to the replicas, and begins again where
 * a round comes to nothing, after a random pause, so that two who compete let each other finish.
 */
final class KeyProposer implements Proposer.Port {

    /** The first pause is shorter; each next one may be twice as long. */
    private static final long SHORTEST_PAUSE_NANOS = 2_000_000L;

    private static final int MOST_DOUBLINGS = 7;

    private final StrongCoordinator coordinator;
    private final ShardContext shard;
    private final Ballots ballots;
    private final Key key;
    private final Proposer proposer = new Proposer(this);
    private @Nullable Poll poll;
    private int attempts;

    KeyProposer(StrongCoordinator coordinator, Ballots ballots, Key key) {
        this.coordinator = coordinator;
        this.shard = coordinator.shard();
        this.ballots = ballots;
        this.key = key;
    }

    Proposer proposer() {
        return proposer;
    }

    /** What the state weighs that was chosen last, as far as it is kept. */
    int knownBytes() {
        State known = proposer.known();
        Content content = known == null ? null : known.content();
        return content == null ? 0 : content.sizeBytes();
    }

    @Override
    public long epoch() {
        return shard.epoch().value();
    }

    @Override
    public Electorate electorate() {
        return StrongKeySpace.electorate(shard, key);
    }

    @Override
    public Ballot nextBallot() {
        return ballots.next(epoch());
    }

    @Override
    public void ask(Question question) {
        Poll before = poll;
        if (before != null) {
            before.stop();
        }
        Poll asking =
                new Poll(
                        shard,
                        coordinator.replica(),
                        key,
                        question,
                        Latencies.MOST_SILENCE_NANOS,
                        new Answers(question));
        poll = asking;
        asking.start();
    }

    @Override
    public void look(Proposal proposal) {
        StrongRead.look(
                coordinator,
                key,
                proposal,
                Latencies.MOST_SILENCE_NANOS,
                () -> proposer.settle(proposal));
    }

    /** Hears what the replicas say to one question. */
    private final class Answers implements Poll.Listener {
        private final Question question;

        Answers(Question question) {
            this.question = question;
        }

        @Override
        public void said(NodeId from, Answer answer) {
            if (answer instanceof Answer.Refused(Ballot promised)) {
                ballots.met(promised);
            } else {
                proposer.answered(from, question, answer);
                attempts = proposer.isAsking(question) ? attempts : 0;
            }
        }

        @Override
        public void over() {
            if (proposer.isAsking(question)) {
                long most = SHORTEST_PAUSE_NANOS << Math.min(attempts++, MOST_DOUBLINGS);
                long pause = shard.environment().random().nextLong(most);
                shard.environment().after(pause, this::beginAgain);
            }
        }

        private void beginAgain() {
            if (proposer.isAsking(question)) {
                proposer.beginAgain();
            }
        }
    }

    /** What a client is told of an outcome. */
    StrongOutcome told(Outcome outcome) {
        return switch (outcome) {
            case Outcome.Found(State state) -> shown(state);
            case Outcome.Written(Version version) -> new StrongOutcome.Changed(version);
            case Outcome.ConditionFailed(State state) ->
                    new StrongOutcome.ConditionFailed(state.isPresent() ? state.version() : null);
            case Outcome.Fenced(Fence by) -> new StrongOutcome.Fenced(by);
            case Outcome.Unknown _ -> notMet(Failure.Outcome.UNKNOWN);
            case Outcome.NotDone _ -> notMet(Failure.Outcome.NOTHING_DONE);
        };
    }

    static StrongOutcome shown(State state) {
        Version version = state.version();
        Content content = state.content();
        return version == null || content == null
                ? StrongOutcome.Absent.ABSENT
                : new StrongOutcome.Found(version, content);
    }

    private Failure notMet(Failure.Outcome outcome) {
        List<ReplicaReport> reports = new ArrayList<>();
        Poll last = poll;
        if (last != null) {
            last.states()
                    .forEach((node, state) ->
                            reports.add(new ReplicaReport(Target.primary(node), state)));
        }
        int received = (int) reports.stream().filter(one -> one.state() == ReplicaState.OK).count();
        int copies = electorate().lists().getFirst().size();
        return new Failure.QuorumNotMet(copies / 2 + 1, received, List.copyOf(reports), outcome);
    }
}
