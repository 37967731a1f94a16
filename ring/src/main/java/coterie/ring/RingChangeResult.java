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
        /** It names somebody who is no member. */
        UNKNOWN_MEMBER,
        /** It does not go together with what is, or with what is in progress. */
        CONFLICT,
        /** It makes no sense whatever is. */
        INVALID
    }
}
