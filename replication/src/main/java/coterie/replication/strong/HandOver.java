package coterie.replication.strong;

import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaReport;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.message.RegisterReply;
import coterie.replication.message.RegisterRequest;
import coterie.replication.message.Reply;
import coterie.replication.message.Request;
import coterie.replication.shard.Calls;
import coterie.replication.shard.Event;
import coterie.replication.shard.Operation;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Target;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/**
 * Hands a change to the node that proposes the key's changes. Another one gets it only while nobody
 * has surely begun with it: two proposers of one write could make it take effect twice.
 */
final class HandOver extends Operation implements Calls.Asker<RegisterReply.Settled> {

    /** How long the ring is waited for that another node goes by. */
    private static final long PAUSE_NANOS = 20_000_000L;

    /** How long a node is waited for that was not heard of late: so often as long as usual. */
    private static final int PATIENCE = 4;

    private static final long LEAST_PATIENCE_NANOS = 100_000_000L;

    private final StrongCoordinator coordinator;
    private final StrongRequest request;
    private final Deque<NodeId> candidates;
    private final List<ReplicaReport> reports = new ArrayList<>();
    private final Consumer<StrongOutcome> listener;
    private boolean mayHaveBegun;

    /**
     * @param candidates in the order in which they are to be tried
     */
    HandOver(
            StrongCoordinator coordinator,
            StrongRequest request,
            List<NodeId> candidates,
            Consumer<StrongOutcome> listener) {
        super(coordinator.shard(), request.timeoutNanos());
        this.coordinator = coordinator;
        this.request = request;
        this.candidates = new ArrayDeque<>(candidates);
        this.listener = listener;
    }

    void start() {
        armDeadline();
        tryNext();
    }

    private void tryNext() {
        NodeId next = candidates.poll();
        if (next == null) {
            after(PAUSE_NANOS, this::startAnew);
        } else if (shard().latencies().wasJustHeard(next, shard().environment().nanos())) {
            handTo(next);
        } else {
            new Probing(next).start();
        }
    }

    private void handTo(NodeId node) {
        if (ask(node, this::request, this)) {
            shard().happened(Event.WRITE_FORWARDED);
            mayHaveBegun = request.change() != null;
        } else {
            lose(node, ReplicaState.UNREACHABLE);
        }
    }

    /**
     * Asks whether a node is there before it is handed anything: what one has that stands still is
     * waited for in vain. A refusal says that it is, too.
     */
    private final class Probing implements Calls.Asker<Reply.Present> {
        private final NodeId node;
        private boolean isOver;

        Probing(NodeId node) {
            this.node = node;
        }

        void start() {
            PartitionId partition = shard().rings().partitionOf(request.key());
            if (ask(node, id -> new Request.Probe(id, shard().epoch(), partition), this)) {
                long usual = PATIENCE * shard().latencies().hedgeAfterNanos(node);
                after(Math.max(LEAST_PATIENCE_NANOS, usual), () -> end(false));
            } else {
                end(false);
            }
        }

        private void end(boolean isThere) {
            if (isOver) {
                return;
            }
            isOver = true;
            if (isThere) {
                handTo(node);
            } else {
                lose(node, ReplicaState.UNREACHABLE);
            }
        }

        @Override
        public void answered(NodeId from, Reply.Present present) {
            end(true);
        }

        @Override
        public void refused(NodeId from, Reply.Refused refused) {
            end(true);
        }

        @Override
        public void failed(NodeId to, ReplicaState state) {
            end(false);
        }
    }

    private RegisterRequest.Propose request(long id) {
        return new RegisterRequest.Propose(
                id,
                shard().epoch(),
                request.key(),
                request.change(),
                request.fence(),
                remainingMillis());
    }

    /** By who is in reach then, and by the ring in force. */
    private void startAnew() {
        long left = remainingNanos();
        end();
        coordinator.propose(request.within(left), listener);
    }

    private void lose(NodeId node, ReplicaState state) {
        reports.add(new ReplicaReport(Target.primary(node), state));
        tryNext();
    }

    @Override
    public void answered(NodeId from, RegisterReply.Settled reply) {
        finish(reply.outcome());
    }

    /** Nothing was begun there. */
    @Override
    public void refused(NodeId from, Reply.Refused refused) {
        mayHaveBegun = false;
        boolean _ = shard().isToCome(from, refused);
        lose(from, refused.reason().state());
    }

    @Override
    public void failed(NodeId to, ReplicaState state) {
        if (mayHaveBegun) {
            reports.add(new ReplicaReport(Target.primary(to), state));
            finish(notMet(Failure.Outcome.UNKNOWN));
        } else {
            lose(to, state);
        }
    }

    @Override
    protected void expired() {
        shard().happened(Event.REQUEST_TIMED_OUT);
        finish(notMet(mayHaveBegun ? Failure.Outcome.UNKNOWN : Failure.Outcome.NOTHING_DONE));
    }

    private Failure notMet(Failure.Outcome outcome) {
        int copies = StrongKeySpace.electorate(shard(), request.key()).lists().getFirst().size();
        return new Failure.QuorumNotMet(copies / 2 + 1, 0, List.copyOf(reports), outcome);
    }

    private void finish(StrongOutcome outcome) {
        if (!hasEnded()) {
            end();
            listener.accept(outcome);
        }
    }
}
