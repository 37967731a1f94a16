package coterie.replication.strong;

import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.register.Answer;
import coterie.replication.register.Outcome;
import coterie.replication.register.Proposal;
import coterie.replication.register.Question;
import coterie.replication.register.Reading;
import coterie.replication.register.Reading.Progress;
import coterie.replication.register.Wish;
import coterie.replication.shard.Latencies;
import coterie.ring.Key;
import coterie.ring.NodeId;
import java.util.function.Consumer;

/**
 * A client's read of a strong key: asks the replicas, and where they cannot tell what is chosen,
 * asks them once more, since a write may be on its way; then it has a round settle it. A round also
 * records the token with which the read comes, where none as high has touched the key.
 */
final class StrongRead {

    private static final int LOOKS = 2;

    private final StrongCoordinator coordinator;
    private final StrongRequest request;
    private final long deadline;
    private final Consumer<StrongOutcome> listener;
    private int looks;

    StrongRead(
            StrongCoordinator coordinator,
            StrongRequest request,
            Consumer<StrongOutcome> listener) {
        this.coordinator = coordinator;
        this.request = request;
        this.deadline = coordinator.shard().environment().nanos() + request.timeoutNanos();
        this.listener = listener;
    }

    void start() {
        looks++;
        Proposal proposal =
                new Proposal(
                        new Wish.Read(request.fence()),
                        outcome -> {
                            if (outcome instanceof Outcome.Found(var state)) {
                                listener.accept(KeyProposer.shown(state));
                            } else if (outcome instanceof Outcome.Fenced(var by)) {
                                listener.accept(new StrongOutcome.Fenced(by));
                            }
                        });
        look(coordinator, request.key(), proposal, remainingNanos(), this::goOn);
    }

    private long remainingNanos() {
        return Math.max(1, deadline - coordinator.shard().environment().nanos());
    }

    private void goOn() {
        boolean mayHaveToRecord = request.fence() != null;
        if (looks < LOOKS && !mayHaveToRecord) {
            start();
        } else {
            coordinator.propose(request.within(remainingNanos()), listener);
        }
    }

    /**
     * Answers a proposal by reading alone.
     *
     * @param unsettled runs where the replicas cannot tell, or do not
     */
    static void look(
            StrongCoordinator coordinator,
            Key key,
            Proposal proposal,
            long timeoutNanos,
            Runnable unsettled) {
        Poll[] poll = new Poll[1];
        Reading reading =
                new Reading(StrongKeySpace.electorate(coordinator.shard(), key), proposal);
        poll[0] =
                new Poll(
                        coordinator.shard(),
                        coordinator.replica(),
                        key,
                        Question.Read.READ,
                        Latencies.patienceNanos(timeoutNanos),
                        new Poll.Listener() {
                            private boolean isOver;

                            @Override
                            public void said(NodeId from, Answer answer) {
                                if (!isOver && answer instanceof Answer.Known known) {
                                    conclude(reading.answered(from, known));
                                }
                            }

                            private void conclude(Progress progress) {
                                if (progress != Progress.OPEN) {
                                    isOver = true;
                                    poll[0].stop();
                                }
                                if (progress == Progress.UNSETTLED) {
                                    unsettled.run();
                                }
                            }

                            @Override
                            public void over() {
                                if (!isOver) {
                                    isOver = true;
                                    unsettled.run();
                                }
                            }
                        });
        poll[0].start();
    }
}
