package coterie.cluster.register;

/**
 * The acceptor state that a replica shares among all strong keys of a partition.
 *
 * @param epoch the latest epoch that the replica has reached; it no longer takes part in earlier
 *     ones
 * @param role its role in that epoch
 * @param sinceEpoch the epoch in which it became a replica, starting empty; older registers count
 *     as absent
 * @param isComplete whether it has fetched everything that was chosen before it became a replica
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

    /**
     * The {@link #promiseCeiling} is raised in large steps, so that it rarely needs to be stored.
     */
    static final int CEILING_STEP_ROUNDS = 1 << 16;

    /** Whether a node is a primary of the partition. */
    public enum ReplicaRole {
        /** Not a primary in the current or the next ring. */
        NONE,
        /** A primary only in the next ring, during a ring change. */
        INCOMING,
        /** A primary in the current ring. */
        CURRENT
    }

    /**
     * The state of a node that has never voted. A current primary starts complete, because it has
     * no votes to lose.
     */
    public static PartitionState initial(long epoch, ReplicaRole role) {
        Ballot start = Ballot.startOf(epoch);
        return new PartitionState(epoch, role, epoch, role == ReplicaRole.CURRENT, start, start);
    }

    /**
     * Returns the state for a later epoch. A node that becomes a primary, or has a new disk, starts
     * empty. Proposers of the new epoch do not rely on its earlier promises.
     *
     * @param wasContinuousReplica whether it has been a primary, on this disk, in every epoch since
     *     this state's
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

    public PartitionState asComplete() {
        return new PartitionState(epoch, role, sinceEpoch, true, promiseFloor, promiseCeiling);
    }

    public PartitionState withPromise(Ballot ballot) {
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

    public PartitionState withFloorAbove(Ballot promised) {
        Ballot newFloor = promised.boundAfterRounds(1);
        return newFloor.isAbove(promiseFloor)
                ? new PartitionState(epoch, role, sinceEpoch, isComplete, newFloor, promiseCeiling)
                : this;
    }

    /**
     * An incoming replica may be incomplete, because a majority of the current ring's replicas
     * lists every key.
     */
    public boolean canServeScans() {
        return isComplete || role != ReplicaRole.CURRENT;
    }
}
