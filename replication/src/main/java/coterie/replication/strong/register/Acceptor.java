package coterie.replication.strong.register;

import coterie.replication.strong.register.Register.Knowledge;
import org.jspecify.annotations.Nullable;

/**
 * The CASPaxos acceptor for one strong key, as rules over the stored state. The caller must store
 * and sync the new state before it sends the response, except for {@link VolatilePromises}.
 *
 * <p>A copy from another replica is stored if it is newer, regardless of promises, but never counts
 * as a vote. Counting it would break the promise, and rejecting it would leave a new replica
 * without the value.
 */
public final class Acceptor {

    private final boolean isSettled;
    private PartitionState partition;
    private @Nullable Register register;

    /**
     * @param register what is stored under the key, or null
     * @param isSettled whether the ring is not changing
     */
    public Acceptor(PartitionState partition, @Nullable Register register, boolean isSettled) {
        this.partition = partition;
        this.register = register != null && register.since() == partition.since() ? register : null;
        this.isSettled = isSettled;
    }

    /** One whose register cannot be read. It may have promised whatever anybody was promised. */
    public static Acceptor damaged(PartitionState partition, boolean isSettled) {
        Register lost =
                new Register(
                        partition.since(),
                        partition.high(),
                        Ballot.NONE,
                        false,
                        Knowledge.DAMAGED,
                        RegisterState.absent(partition.floor()));
        return new Acceptor(partition, lost, isSettled);
    }

    /** What is to be stored of the partition. */
    public PartitionState partition() {
        return partition;
    }

    /** What is to be stored under the key, or null for nothing. */
    public @Nullable Register register() {
        return register;
    }

    /** Answers, and becomes what is to be stored. */
    public AcceptorReply answer(AcceptorRequest request) {
        return switch (request) {
            case AcceptorRequest.Read.READ -> known(held());
            case AcceptorRequest.Read.OUTLINE -> known(held()).outline();
            case AcceptorRequest.Prepare(Ballot ballot) -> promise(held(), ballot);
            case AcceptorRequest.Accept accept -> vote(held(), accept);
            case AcceptorRequest.Copy(Ballot ballot, RegisterState state) ->
                    hear(held(), ballot, state);
            case AcceptorRequest.Hold(Ballot ballot) -> new AcceptorReply.Holds(holds(ballot));
            case AcceptorRequest.Drop(Ballot ballot) -> drop(ballot);
        };
    }

    /** An operator has accepted that its last vote is lost: it goes on from the newest copy. */
    public void salvage(AcceptorRequest.Copy newest) {
        Register held = held();
        if (held.knowledge() == Knowledge.DAMAGED) {
            Ballot promised = Ballot.max(held.promised(), newest.ballot());
            store(held, promised, newest.ballot(), false, Knowledge.WHOLE, newest.state());
        }
    }

    /** Where nothing is stored, the partition's floor is promised. */
    private Register held() {
        Register stored = register;
        return stored != null
                ? stored
                : new Register(
                        partition.since(),
                        partition.floor(),
                        Ballot.NONE,
                        false,
                        partition.whole() ? Knowledge.WHOLE : Knowledge.PARTIAL,
                        RegisterState.absent(partition.floor()));
    }

    private boolean isWhole(Register held) {
        return switch (held.knowledge()) {
            case WHOLE -> true;
            case PARTIAL -> partition.whole();
            case DAMAGED -> false;
        };
    }

    /** One that knows of no vote at all agrees with all who know of none. */
    private AcceptorReply.Known known(Register held) {
        boolean isWhole = isWhole(held);
        boolean voted = isWhole && (held.voted() || held.ballot().equals(Ballot.NONE));
        return new AcceptorReply.Known(held.ballot(), voted, isWhole, held.state());
    }

    private AcceptorReply promise(Register held, Ballot ballot) {
        if (!ballot.isAbove(held.promised())) {
            return new AcceptorReply.Refused(held.promised());
        }
        store(held, ballot, held.ballot(), held.voted(), held.knowledge(), held.state());
        return known(held);
    }

    private AcceptorReply vote(Register held, AcceptorRequest.Accept accept) {
        Ballot ballot = accept.ballot();
        boolean isRepeated = held.voted() && held.ballot().equals(ballot);
        boolean isPromisedMore =
                register == null
                        ? !ballot.isAbove(held.promised())
                        : held.promised().isAbove(ballot);
        if (isPromisedMore && !isRepeated) {
            return new AcceptorReply.Refused(held.promised());
        }
        boolean nextPromised = !held.promised().isAbove(accept.next());
        Ballot promised = nextPromised ? accept.next() : held.promised();
        store(held, promised, ballot, true, Knowledge.WHOLE, accept.state());
        return new AcceptorReply.Voted(nextPromised);
    }

    private AcceptorReply hear(Register held, Ballot ballot, RegisterState state) {
        boolean isNothingHeld = held.ballot().equals(Ballot.NONE);
        boolean mayBeForgotten = !isWhole(held) || !ballot.isAbove(partition.floor());
        boolean isRejected = isSettled && partition.whole() && isNothingHeld && mayBeForgotten;
        boolean isNewer = !isRejected && ballot.isAbove(held.ballot());
        if (isNewer) {
            Ballot promised = Ballot.max(held.promised(), ballot);
            store(held, promised, ballot, false, held.knowledge(), state);
        }
        return new AcceptorReply.Holds(isNewer);
    }

    private void store(
            Register held,
            Ballot promised,
            Ballot ballot,
            boolean voted,
            Knowledge knowledge,
            RegisterState state) {
        partition = partition.promising(promised);
        register = new Register(held.since(), promised, ballot, voted, knowledge, state);
    }

    private boolean holds(Ballot ballot) {
        Register held = register;
        return held != null
                && partition.whole()
                && isWhole(held)
                && held.voted()
                && held.ballot().equals(ballot)
                && held.state().mayBeForgotten();
    }

    /**
     * A tombstone goes, and so does a register that holds nothing but a promise. What it has
     * promised goes over to the floor, past the whole round, so that the tokens of locks grow on.
     */
    private AcceptorReply drop(Ballot ballot) {
        Register held = register;
        boolean isIt =
                held != null
                        && held.ballot().equals(ballot)
                        && held.state().mayBeForgotten()
                        && isWhole(held);
        if (held != null && isIt) {
            partition = partition.forgetting(held.promised());
            register = null;
        }
        return new AcceptorReply.Holds(isIt);
    }
}
