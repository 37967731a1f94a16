package coterie.replication.strong.register;

import coterie.replication.strong.register.Register.VoteIntegrity;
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

    private final boolean isRingSettled;
    private PartitionState partition;
    private @Nullable Register register;

    /**
     * @param register what is stored under the key, or null
     * @param isRingSettled whether the ring is not changing
     */
    public Acceptor(PartitionState partition, @Nullable Register register, boolean isRingSettled) {
        this.partition = partition;
        this.register =
                register != null && register.sinceEpoch() == partition.sinceEpoch()
                        ? register
                        : null;
        this.isRingSettled = isRingSettled;
    }

    /** One whose register cannot be read. It may have promised whatever anybody was promised. */
    public static Acceptor forCorruptRegister(PartitionState partition, boolean isRingSettled) {
        Register placeholder =
                new Register(
                        partition.sinceEpoch(),
                        partition.promiseCeiling(),
                        Ballot.NONE,
                        false,
                        VoteIntegrity.CORRUPT,
                        RegisterState.absent(partition.promiseFloor()));
        return new Acceptor(partition, placeholder, isRingSettled);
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
    public AcceptorReply handle(AcceptorRequest request) {
        return switch (request) {
            case AcceptorRequest.Read.READ -> stateReply(registerOrEmpty());
            case AcceptorRequest.Read.WITHOUT_VALUE ->
                    stateReply(registerOrEmpty()).withoutValues();
            case AcceptorRequest.Prepare(Ballot ballot) -> promise(registerOrEmpty(), ballot);
            case AcceptorRequest.Accept accept -> vote(registerOrEmpty(), accept);
            case AcceptorRequest.Copy(Ballot ballot, RegisterState state) ->
                    storeCopy(registerOrEmpty(), ballot, state);
            case AcceptorRequest.CheckTombstone(Ballot ballot) ->
                    new AcceptorReply.Confirmation(holdsTombstone(ballot));
            case AcceptorRequest.PurgeTombstone(Ballot ballot) -> purge(ballot);
        };
    }

    /** An operator has accepted that its last vote is lost: it goes on from the newest copy. */
    public void salvage(AcceptorRequest.Copy newest) {
        Register current = registerOrEmpty();
        if (current.voteIntegrity() == VoteIntegrity.CORRUPT) {
            Ballot promised = Ballot.max(current.promised(), newest.ballot());
            store(
                    current,
                    promised,
                    newest.ballot(),
                    false,
                    VoteIntegrity.COMPLETE,
                    newest.state());
        }
    }

    /** Where nothing is stored, the partition's floor is promised. */
    private Register registerOrEmpty() {
        Register stored = register;
        return stored != null
                ? stored
                : new Register(
                        partition.sinceEpoch(),
                        partition.promiseFloor(),
                        Ballot.NONE,
                        false,
                        partition.isComplete() ? VoteIntegrity.COMPLETE : VoteIntegrity.PARTIAL,
                        RegisterState.absent(partition.promiseFloor()));
    }

    private boolean isComplete(Register current) {
        return switch (current.voteIntegrity()) {
            case COMPLETE -> true;
            case PARTIAL -> partition.isComplete();
            case CORRUPT -> false;
        };
    }

    /** One that knows of no vote at all agrees with all who know of none. */
    private AcceptorReply.CurrentState stateReply(Register current) {
        boolean isComplete = isComplete(current);
        boolean voted = isComplete && (current.voted() || current.ballot().equals(Ballot.NONE));
        return new AcceptorReply.CurrentState(current.ballot(), voted, isComplete, current.state());
    }

    private AcceptorReply promise(Register current, Ballot ballot) {
        if (!ballot.isAbove(current.promised())) {
            return new AcceptorReply.Refused(current.promised());
        }
        store(
                current,
                ballot,
                current.ballot(),
                current.voted(),
                current.voteIntegrity(),
                current.state());
        return stateReply(current);
    }

    private AcceptorReply vote(Register current, AcceptorRequest.Accept accept) {
        Ballot ballot = accept.ballot();
        boolean isRepeated = current.voted() && current.ballot().equals(ballot);
        boolean breaksPromise =
                register == null
                        ? !ballot.isAbove(current.promised())
                        : current.promised().isAbove(ballot);
        if (breaksPromise && !isRepeated) {
            return new AcceptorReply.Refused(current.promised());
        }
        boolean nextPromised = !current.promised().isAbove(accept.nextBallot());
        Ballot promised = nextPromised ? accept.nextBallot() : current.promised();
        store(current, promised, ballot, true, VoteIntegrity.COMPLETE, accept.state());
        return new AcceptorReply.Voted(nextPromised);
    }

    private AcceptorReply storeCopy(Register current, Ballot ballot, RegisterState state) {
        boolean isEmpty = current.ballot().equals(Ballot.NONE);
        boolean mayHaveBeenPurged =
                !isComplete(current) || !ballot.isAbove(partition.promiseFloor());
        boolean isRejected =
                isRingSettled && partition.isComplete() && isEmpty && mayHaveBeenPurged;
        boolean isNewer = !isRejected && ballot.isAbove(current.ballot());
        if (isNewer) {
            Ballot promised = Ballot.max(current.promised(), ballot);
            store(current, promised, ballot, false, current.voteIntegrity(), state);
        }
        return new AcceptorReply.Confirmation(isNewer);
    }

    private void store(
            Register current,
            Ballot promised,
            Ballot ballot,
            boolean voted,
            VoteIntegrity voteIntegrity,
            RegisterState state) {
        partition = partition.withPromise(promised);
        register =
                new Register(current.sinceEpoch(), promised, ballot, voted, voteIntegrity, state);
    }

    private boolean holdsTombstone(Ballot ballot) {
        Register current = register;
        return current != null
                && partition.isComplete()
                && isComplete(current)
                && current.voted()
                && current.ballot().equals(ballot)
                && current.state().isPurgeable();
    }

    /**
     * A tombstone goes, and so does a register that holds nothing but a promise. What it has
     * promised goes over to the floor, past the whole round, so that the tokens of locks grow on.
     */
    private AcceptorReply purge(Ballot ballot) {
        Register current = register;
        boolean canPurge =
                current != null
                        && current.ballot().equals(ballot)
                        && current.state().isPurgeable()
                        && isComplete(current);
        if (current != null && canPurge) {
            partition = partition.withFloorAbove(current.promised());
            register = null;
        }
        return new AcceptorReply.Confirmation(canPurge);
    }
}
