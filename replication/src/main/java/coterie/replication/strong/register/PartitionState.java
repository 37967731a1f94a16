package coterie.replication.strong.register;

/**
 * The acceptor state that a replica shares among all strong keys of a partition.
 *
 * @param epoch the latest epoch that the replica has reached; it no longer takes part in earlier
 *     ones
 * @param part its role in that epoch
 * @param since the epoch in which it became a replica, starting empty; older registers count as
 *     absent
 * @param whole whether it has learned everything that was chosen before
 * @param floor the ballot promised for every key without a register
 * @param high an upper bound on all ballots promised here, which a corrupt register and a restarted
 *     replica are assumed to have promised
 */
public record PartitionState(
        long epoch, Part part, long since, boolean whole, Ballot floor, Ballot high) {

    /** By how many rounds {@link #high} is raised, so that it is seldom stored. */
    static final int STRIDE = 1 << 16;

    /** Whether a node is a primary of the partition. */
    public enum Part {
        /** By no ring in force. */
        NONE,
        /** By the ring to which the cluster passes. */
        COMING,
        /** By the ring that is. */
        MEMBER
    }

    /** Of a node that has never voted: as a member it has no vote to remember, and is whole. */
    public static PartitionState initial(long epoch, Part part) {
        Ballot start = Ballot.startOf(epoch);
        return new PartitionState(epoch, part, epoch, part == Part.MEMBER, start, start);
    }

    /**
     * The same in a later epoch. Whoever comes into a list begins with nothing, and so does one
     * that has a new disk. Nobody who goes by the epoch holds it to what it promised before.
     *
     * @param hasKept whether it has been in a list, on this disk, in all epochs since its last
     */
    public PartitionState comeTo(long next, Part now, boolean hasKept) {
        if (next <= epoch) {
            return this;
        }
        if (now == Part.NONE) {
            return new PartitionState(next, now, since, false, floor, high);
        }
        boolean stays = part != Part.NONE && hasKept;
        Ballot start = Ballot.startOf(next);
        return stays
                ? new PartitionState(next, now, since, whole, floor, high)
                : new PartitionState(next, now, next, false, start, start);
    }

    /** It has learned all that was chosen before. */
    public PartitionState completed() {
        return new PartitionState(epoch, part, since, true, floor, high);
    }

    PartitionState promising(Ballot ballot) {
        return ballot.isAbove(high)
                ? new PartitionState(epoch, part, since, whole, floor, ballot.pastRounds(STRIDE))
                : this;
    }

    PartitionState forgetting(Ballot promised) {
        Ballot past = promised.pastRounds(1);
        return past.isAbove(floor)
                ? new PartitionState(epoch, part, since, whole, past, high)
                : this;
    }
}
