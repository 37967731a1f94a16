package coterie.replication.register;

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
        State state = register.state();
        return new Register(
                register.since(),
                register.promised(),
                register.ballot(),
                register.voted(),
                register.knowledge(),
                new State(state.version(), state.content(), null, state.memory()));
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

    private static State remembering(State state, Memory memory) {
        return new State(state.version(), state.content(), state.fence(), memory);
    }

    static Question.Accept accept(Question.Accept accept, @Nullable RegisterFault fault) {
        State state = accept.state();
        Memory memory = state.memory();
        State left =
                switch (fault) {
                    case NO_IDS -> remembering(state, new Memory(List.of(), memory.forgotten()));
                    case IDS_EVICTED -> remembering(state, new Memory(memory.runs(), Ballot.NONE));
                    case NO_TOKENS -> new State(state.version(), state.content(), null, memory);
                    case null, default -> state;
                };
        return new Question.Accept(accept.ballot(), left, accept.next());
    }

    static Answer answer(Answer answer, @Nullable RegisterFault fault) {
        if (fault == RegisterFault.GC_IDS
                && answer instanceof Answer.Known(var ballot, var voted, var whole, var state)
                && state.memory().runs().isEmpty()) {
            return new Answer.Known(
                    ballot, voted, whole, remembering(state, Memory.since(Ballot.NONE)));
        }
        return answer;
    }
}
