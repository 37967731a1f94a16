package coterie.ring;

/** The lifecycle state of a member in the ring. */
public enum MemberState {
    /** The member is receiving its first partitions. */
    JOINING,
    /** The member has weight 0, and owns no partitions until an operator changes that. */
    STANDBY,
    /** The member can own partitions, and is neither joining nor leaving. */
    ACTIVE,
    /** The member is running, and is transferring its partitions to other members. */
    LEAVING,
    /** The member is considered dead, and its replicas are being rebuilt on other members. */
    REMOVED
}
