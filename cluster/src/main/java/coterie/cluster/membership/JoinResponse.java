package coterie.cluster.membership;

import coterie.consensus.Snapshot;
import coterie.ring.ClusterId;

/** A member's response to a {@link JoinRequest}. */
public sealed interface JoinResponse {

    /**
     * The node is now a member.
     *
     * @param cluster the cluster that it joined
     * @param logSnapshot the snapshot from which the node starts, which includes its own membership
     */
    record Joined(ClusterId cluster, Snapshot logSnapshot) implements JoinResponse {}

    /**
     * This request did not make the node a member.
     *
     * @param detail an explanation for the operator
     */
    record Rejected(Reason reason, String detail) implements JoinResponse {}

    /** Why a node did not become a member. The codes go over the wire and never change. */
    enum Reason {
        /** A reason that this version does not know. */
        OTHER(0),
        /** The request could not be decoded. */
        MALFORMED(1),
        /** The cluster uses incompatible message or storage formats. */
        OTHER_FORMAT(2),
        /** The joining node's data directory belongs to another cluster. */
        OTHER_CLUSTER(3),
        /** A member at another address has the same id. */
        ID_IN_USE(4),
        /** A former member had the same id, and ids are never reused. */
        ID_USED_BEFORE(5),
        /** Another member has the same address. */
        ADDRESS_IN_USE(6),
        /** Another ring change is in progress. The request can be retried afterwards. */
        CHANGE_IN_PROGRESS(7),
        /**
         * A majority of the voters did not commit the join in time, an upgrade is not final yet, or
         * a member's disk does not work. The request can be retried.
         */
        NOT_COMMITTED(8),
        /** The ring change is invalid, for example because the node to replace is not a member. */
        REJECTED(9),
        /** Another data directory has taken the place of the joining node's. */
        REPLACED_DIRECTORY(10);

        private final int code;

        Reason(int code) {
            this.code = code;
        }

        int code() {
            return code;
        }

        static Reason of(int code) {
            for (Reason reason : values()) {
                if (reason.code == code) {
                    return reason;
                }
            }
            return OTHER;
        }

        /** Whether the same request may succeed soon. */
        public boolean isRetryable() {
            return this == CHANGE_IN_PROGRESS || this == NOT_COMMITTED;
        }
    }
}
