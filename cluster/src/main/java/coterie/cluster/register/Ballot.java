package coterie.cluster.register;

/**
 * A CASPaxos ballot number. At most one state is ever proposed in a ballot.
 *
 * <p>The epoch is the most significant part, so a new ring supersedes all earlier promises. The run
 * id is chosen at random each time a node starts, so no two proposers, and no two runs of one
 * proposer, share a ballot.
 *
 * @param epoch the ring epoch of the proposal
 * @param round a counter that the proposer raises above all rounds that it has seen
 * @param runId the id of the proposer's process run; positive, except in a ballot that only serves
 *     as a bound
 */
public record Ballot(long epoch, long round, long runId) implements Comparable<Ballot> {

    /** The lowest ballot, which an unwritten register has. */
    public static final Ballot NONE = new Ballot(0, 0, 0);

    /**
     * @throws IllegalArgumentException if a component is negative
     */
    public Ballot {
        if (epoch < 0 || round < 0 || runId < 0) {
            throw new IllegalArgumentException(
                    "negative component in ballot " + epoch + "." + round + "." + runId);
        }
    }

    /** Returns a lower bound for all ballots of the epoch. */
    public static Ballot startOf(long epoch) {
        return new Ballot(epoch, 0, 0);
    }

    /** Returns a bound that is just below all ballots of round {@code round + rounds}. */
    Ballot boundAfterRounds(long rounds) {
        return new Ballot(epoch, round + rounds, 0);
    }

    public boolean isAbove(Ballot other) {
        return compareTo(other) > 0;
    }

    public static Ballot max(Ballot first, Ballot second) {
        return first.isAbove(second) ? first : second;
    }

    @Override
    public int compareTo(Ballot other) {
        if (epoch != other.epoch) {
            return Long.compare(epoch, other.epoch);
        }
        return round != other.round
                ? Long.compare(round, other.round)
                : Long.compare(runId, other.runId);
    }

    @Override
    public String toString() {
        return epoch + "." + round + "." + Long.toHexString(runId);
    }
}
