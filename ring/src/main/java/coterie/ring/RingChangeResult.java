package coterie.ring;

/** The result of requesting a ring change. */
public sealed interface RingChangeResult {

    /**
     * The change was accepted.
     *
     * @param newMembership the membership from the next epoch on
     */
    record Accepted(Membership newMembership) implements RingChangeResult {}

    /**
     * The change was rejected, and nothing has changed.
     *
     * @param detail a message for the operator, which states what is wrong and what is allowed
     */
    record Rejected(Reason reason, String detail) implements RingChangeResult {}

    /**
     * The reason for a rejection. The ordinals are part of the wire format, so only append
     * constants.
     */
    enum Reason {
        /** The change refers to a node that is not a member. */
        UNKNOWN_MEMBER,
        /** The change conflicts with the current membership or with a change in progress. */
        CONFLICT,
        /** The change is invalid regardless of the cluster's state. */
        INVALID
    }
}
