package coterie.features.strong.register;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.Register;
import coterie.cluster.register.Register.VoteIntegrity;
import coterie.cluster.register.RegisterState;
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
     * @param register the key's stored register, or null
     * @param isRingSettled whether no ring change is in progress
     */
    public Acceptor(PartitionState partition, @Nullable Register register, boolean isRingSettled) {
        this.partition = partition;
        this.register =
                register != null && register.sinceEpoch() == partition.sinceEpoch()
                        ? register
                        : null;
        this.isRingSettled = isRingSettled;
    }

    /**
     * Creates an acceptor whose register is unreadable. It assumes that it has promised the
     * partition's highest ballot.
     */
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

    /** The partition state that the caller must store. */
    public PartitionState partition() {
        return partition;
    }

    /** The register that the caller must store, or null if the key should have none. */
    public @Nullable Register register() {
        return register;
    }

    /** Applies the request to this acceptor's state, and returns the reply. */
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

    /**
     * Replaces a corrupt register with the newest copy, after an operator has accepted the loss of
     * its last vote.
     */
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

    /**
     * A key without a register counts as having promised {@link PartitionState#promiseFloor}, the
     * partition's default promise.
     */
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

    /**
     * A complete replica without any vote counts as having voted for the empty state, so that a
     * quorum can agree on an unwritten key.
     */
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
     * Removes a tombstone, or a register that holds only a promise. Raises the partition's floor
     * above the entire round of that promise, so that the promise is kept and the key's ballots
     * keep increasing.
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
