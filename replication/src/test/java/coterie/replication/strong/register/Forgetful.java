package coterie.replication.strong.register;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** What replicas hold and say, with something left out. */
final class Forgetful {

    private Forgetful() {}

    /** The register as if it had promised something else. */
    static Register promised(Register register, Ballot promised) {
        return new Register(
                register.since(),
                promised,
                register.ballot(),
                register.voted(),
                register.knowledge(),
                register.state());
    }

    /** The register as if it had voted. */
    static Register voted(Register register) {
        return new Register(
                register.since(),
                register.promised(),
                register.ballot(),
                true,
                register.knowledge(),
                register.state());
    }

    /** The register as if no lock guarded it. */
    static Register unguarded(Register register) {
        RegisterState state = register.state();
        return new Register(
                register.since(),
                register.promised(),
                register.ballot(),
                register.voted(),
                register.knowledge(),
                new RegisterState(state.version(), state.content(), null, state.memory()));
    }

    /** The partition as if no tombstone had ever been removed. */
    static PartitionState floorless(PartitionState partition) {
        return new PartitionState(
                partition.epoch(),
                partition.part(),
                partition.since(),
                partition.whole(),
                Ballot.NONE,
                partition.high());
    }

    /** The partition as if it had been held all the time, though it has much to learn. */
    static PartitionState since(PartitionState partition, PartitionState before) {
        return new PartitionState(
                partition.epoch(),
                partition.part(),
                before.since(),
                false,
                before.floor(),
                before.high());
    }

    /** The partition without all that was chosen before. */
    static PartitionState unsure(PartitionState partition) {
        return since(partition, partition);
    }

    /** The partition as if it had not come to its last epoch. */
    static PartitionState epochBefore(PartitionState partition, PartitionState.Part part) {
        return new PartitionState(
                partition.epoch() - 1,
                part,
                partition.since(),
                partition.whole(),
                partition.floor(),
                partition.high());
    }

    private static RegisterState remembering(RegisterState state, RecentWrites memory) {
        return new RegisterState(state.version(), state.content(), state.fence(), memory);
    }

    static AcceptorRequest.Accept accept(
            AcceptorRequest.Accept accept, @Nullable RegisterFault fault) {
        RegisterState state = accept.state();
        RecentWrites memory = state.memory();
        RegisterState left =
                switch (fault) {
                    case NO_IDS ->
                            remembering(state, new RecentWrites(List.of(), memory.forgotten()));
                    case IDS_EVICTED ->
                            remembering(state, new RecentWrites(memory.runs(), Ballot.NONE));
                    case NO_TOKENS ->
                            new RegisterState(state.version(), state.content(), null, memory);
                    case null, default -> state;
                };
        return new AcceptorRequest.Accept(accept.ballot(), left, accept.next());
    }

    static AcceptorReply answer(AcceptorReply answer, @Nullable RegisterFault fault) {
        if (fault == RegisterFault.GC_IDS
                && answer
                        instanceof AcceptorReply.Known(var ballot, var voted, var whole, var state)
                && state.memory().runs().isEmpty()) {
            return new AcceptorReply.Known(
                    ballot, voted, whole, remembering(state, RecentWrites.since(Ballot.NONE)));
        }
        return answer;
    }
}
