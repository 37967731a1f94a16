package coterie.consensus.paxos;

import coterie.ring.NodeId;

/**
 * A Paxos ballot (proposal number) of the log. Ballots are unique across nodes, because each
 * contains its proposer's id. A node never reuses a ballot for a different purpose, because it
 * durably promises the ballot to itself before sending it.
 *
 * @param round 1 or more, or 0 in {@link #NONE} and in a {@link PreVote}
 * @param node the proposer
 */
public record Ballot(long round, NodeId node) implements Comparable<Ballot> {

    /** A placeholder that is lower than every real ballot. */
    public static final Ballot NONE = new Ballot(0, new NodeId("-"));

    /**
     * @throws IllegalArgumentException if the round is negative
     */
    public Ballot {
        if (round < 0) {
            throw new IllegalArgumentException("round " + round + " is below 0");
        }
    }

    /** Whether a message with this ballot belongs to a {@link PreVote}. */
    public boolean isPreVote() {
        return round == 0;
    }

    public boolean isBelow(Ballot other) {
        return compareTo(other) < 0;
    }

    static Ballot max(Ballot first, Ballot second) {
        return first.isBelow(second) ? second : first;
    }

    /** Orders by round, then by node. */
    @Override
    public int compareTo(Ballot other) {
        int byRound = Long.compare(round, other.round);
        return byRound != 0 ? byRound : node.compareTo(other.node);
    }

    /** For example, {@code 3.n1}. */
    @Override
    public String toString() {
        return round + "." + node;
    }
}
