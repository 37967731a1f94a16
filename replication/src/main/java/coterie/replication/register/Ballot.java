package coterie.replication.register;

/**
 * The number of a proposal. There is one state for each, ever.
 *
 * <p>The epoch stands in front, so that all that was promised by an earlier ring is void. The life
 * is drawn at random at each start of a node, so that no two proposers, and no two lives of one,
 * use the same ballot.
 *
 * @param epoch of the ring by which it is proposed
 * @param round which the proposer raises above all that it has met
 * @param life of the proposer, above 0 but in a bound
 */
public record Ballot(long epoch, long round, long life) implements Comparable<Ballot> {

    /** Below every other: that of a register which nobody has written. */
    public static final Ballot NONE = new Ballot(0, 0, 0);

    /**
     * @throws IllegalArgumentException where a part is negative
     */
    public Ballot {
        if (epoch < 0 || round < 0 || life < 0) {
            throw new IllegalArgumentException("ballot " + epoch + "." + round + "." + life);
        }
    }

    /** Below all ballots of the epoch. */
    public static Ballot startOf(long epoch) {
        return new Ballot(epoch, 0, 0);
    }

    /** Above all ballots of so many rounds from this one on, and below those of the next one. */
    Ballot pastRounds(long rounds) {
        return new Ballot(epoch, round + rounds, 0);
    }

    public boolean isAbove(Ballot other) {
        return compareTo(other) > 0;
    }

    static Ballot max(Ballot one, Ballot other) {
        return one.isAbove(other) ? one : other;
    }

    @Override
    public int compareTo(Ballot other) {
        if (epoch != other.epoch) {
            return Long.compare(epoch, other.epoch);
        }
        return round != other.round
                ? Long.compare(round, other.round)
                : Long.compare(life, other.life);
    }

    @Override
    public String toString() {
        return epoch + "." + round + "." + Long.toHexString(life);
    }
}
