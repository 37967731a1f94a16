package coterie.features.strong.register;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.RecentWrites;
import coterie.cluster.register.Register;
import coterie.cluster.register.RegisterState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Creates altered copies of acceptor states and messages, to inject a {@link RegisterFault}. */
final class FaultyStates {

    private FaultyStates() {}

    static Register withPromise(Register register, Ballot promised) {
        return new Register(
                register.sinceEpoch(),
                promised,
                register.ballot(),
                register.voted(),
                register.voteIntegrity(),
                register.state());
    }

    static Register asVoted(Register register) {
        return new Register(
                register.sinceEpoch(),
                register.promised(),
                register.ballot(),
                true,
                register.voteIntegrity(),
                register.state());
    }

    static Register withoutFencingToken(Register register) {
        RegisterState state = register.state();
        return new Register(
                register.sinceEpoch(),
                register.promised(),
                register.ballot(),
                register.voted(),
                register.voteIntegrity(),
                new RegisterState(state.version(), state.content(), null, state.recentWrites()));
    }

    /** Returns the state as if no tombstone had ever been purged. */
    static PartitionState withoutPromiseFloor(PartitionState partition) {
        return new PartitionState(
                partition.epoch(),
                partition.role(),
                partition.sinceEpoch(),
                partition.isComplete(),
                Ballot.NONE,
                partition.promiseCeiling());
    }

    /**
     * Returns an incomplete state in which the registers stored under {@code before} are still
     * valid.
     */
    static PartitionState keepingOldRegisters(PartitionState partition, PartitionState before) {
        return new PartitionState(
                partition.epoch(),
                partition.role(),
                before.sinceEpoch(),
                false,
                before.promiseFloor(),
                before.promiseCeiling());
    }

    static PartitionState asIncomplete(PartitionState partition) {
        return keepingOldRegisters(partition, partition);
    }

    static PartitionState inPreviousEpoch(
            PartitionState partition, PartitionState.ReplicaRole role) {
        return new PartitionState(
                partition.epoch() - 1,
                role,
                partition.sinceEpoch(),
                partition.isComplete(),
                partition.promiseFloor(),
                partition.promiseCeiling());
    }

    private static RegisterState withRecentWrites(RegisterState state, RecentWrites recentWrites) {
        return new RegisterState(
                state.version(), state.content(), state.fencingToken(), recentWrites);
    }

    static AcceptorRequest.Accept alterAccept(
            AcceptorRequest.Accept accept, @Nullable RegisterFault fault) {
        RegisterState state = accept.state();
        RecentWrites recentWrites = state.recentWrites();
        RegisterState altered =
                switch (fault) {
                    case NO_RECENT_WRITES ->
                            withRecentWrites(
                                    state, new RecentWrites(List.of(), recentWrites.evictedUpTo()));
                    case EVICTED_WRITE_REAPPLIED ->
                            withRecentWrites(
                                    state, new RecentWrites(recentWrites.ranges(), Ballot.NONE));
                    case NO_TOKENS ->
                            new RegisterState(state.version(), state.content(), null, recentWrites);
                    case null, default -> state;
                };
        return new AcceptorRequest.Accept(accept.ballot(), altered, accept.nextBallot());
    }

    static AcceptorReply alterReply(AcceptorReply reply, @Nullable RegisterFault fault) {
        if (fault == RegisterFault.PURGED_WRITE_REAPPLIED
                && reply
                        instanceof
                        AcceptorReply.CurrentState(var ballot, var voted, var isComplete, var state)
                && state.recentWrites().ranges().isEmpty()) {
            return new AcceptorReply.CurrentState(
                    ballot,
                    voted,
                    isComplete,
                    withRecentWrites(state, RecentWrites.empty(Ballot.NONE)));
        }
        return reply;
    }
}
