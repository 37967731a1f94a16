package coterie.replication.register;

/**
 * What a replica knows of all strong keys of a partition together.
 *
 * @param epoch the last one to which it has come: it takes part in no earlier one any more
 * @param part which it has in that epoch
 * @param since the epoch in which it began to hold the partition, with nothing; registers of an
 *     earlier time count as gone
 * @param whole whether it has learned all that was chosen before
 * @param floor promised for every key of which it holds no register
 * @param high no lower than any ballot promised here: what a damaged register may have promised
 */
public record PartitionState(
        long epoch, Part part, long since, boolean whole, Ballot floor, Ballot high) {

    /** By how many rounds {@link #high} is raised, so that it is seldom stored. */
    static final int STRIDE = 256;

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
    public static PartitionState founding(long epoch, Part part) {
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
