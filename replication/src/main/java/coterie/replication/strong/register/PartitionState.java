package coterie.replication.strong.register;

/**
 * The acceptor state that a replica shares among all strong keys of a partition.
 *
 * @param epoch the latest epoch that the replica has reached; it no longer takes part in earlier
 *     ones
 * @param role its role in that epoch
 * @param sinceEpoch the epoch in which it became a replica, starting empty; older registers count
 *     as absent
 * @param isComplete whether it has learned everything that was chosen before
 * @param promiseFloor the ballot promised for every key without a register
 * @param promiseCeiling an upper bound on all ballots promised here, which a corrupt register and a
 *     restarted replica are assumed to have promised
 */
public record PartitionState(
        long epoch,
        ReplicaRole role,
        long sinceEpoch,
        boolean isComplete,
        Ballot promiseFloor,
        Ballot promiseCeiling) {

    /** By how many rounds {@link #promiseCeiling} is raised, so that it is seldom stored. */
    static final int CEILING_STEP_ROUNDS = 1 << 16;

    /** Whether a node is a primary of the partition. */
    public enum ReplicaRole {
        /** By no ring in force. */
        NONE,
        /** By the ring to which the cluster passes. */
        INCOMING,
        /** By the ring that is. */
        CURRENT
    }

    /** Of a node that has never voted: as a member it has no vote to remember, and is whole. */
    public static PartitionState initial(long epoch, ReplicaRole role) {
        Ballot start = Ballot.startOf(epoch);
        return new PartitionState(epoch, role, epoch, role == ReplicaRole.CURRENT, start, start);
    }

    /**
     * The same in a later epoch. Whoever comes into a list begins with nothing, and so does one
     * that has a new disk. Nobody who goes by the epoch holds it to what it promised before.
     *
     * @param wasContinuousReplica whether it has been in a list, on this disk, in all epochs since
     *     its last
     */
    public PartitionState advanceTo(
            long newEpoch, ReplicaRole newRole, boolean wasContinuousReplica) {
        if (newEpoch <= epoch) {
            return this;
        }
        if (newRole == ReplicaRole.NONE) {
            return new PartitionState(
                    newEpoch, newRole, sinceEpoch, false, promiseFloor, promiseCeiling);
        }
        boolean keepsRegisters = role != ReplicaRole.NONE && wasContinuousReplica;
        Ballot start = Ballot.startOf(newEpoch);
        return keepsRegisters
                ? new PartitionState(
                        newEpoch, newRole, sinceEpoch, isComplete, promiseFloor, promiseCeiling)
                : new PartitionState(newEpoch, newRole, newEpoch, false, start, start);
    }

    /** It has learned all that was chosen before. */
    public PartitionState asComplete() {
        return new PartitionState(epoch, role, sinceEpoch, true, promiseFloor, promiseCeiling);
    }

    PartitionState withPromise(Ballot ballot) {
        return ballot.isAbove(promiseCeiling)
                ? new PartitionState(
                        epoch,
                        role,
                        sinceEpoch,
                        isComplete,
                        promiseFloor,
                        ballot.boundAfterRounds(CEILING_STEP_ROUNDS))
                : this;
    }

    PartitionState withFloorAbove(Ballot promised) {
        Ballot newFloor = promised.boundAfterRounds(1);
        return newFloor.isAbove(promiseFloor)
                ? new PartitionState(epoch, role, sinceEpoch, isComplete, newFloor, promiseCeiling)
                : this;
    }
}
