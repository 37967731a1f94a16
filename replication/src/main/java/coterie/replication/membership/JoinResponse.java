package coterie.replication.membership;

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
        /** The request makes no sense. */
        MALFORMED(1),
        /** Members of this cluster speak or store in other formats. */
        OTHER_FORMAT(2),
        /** The data directory of whoever asks belongs to another cluster. */
        OTHER_CLUSTER(3),
        /** A member has that id, at another address. */
        ID_IN_USE(4),
        /** A member had that id before; it is never given again. */
        ID_USED_BEFORE(5),
        /** A member is found at that address. */
        ADDRESS_IN_USE(6),
        /** Another change of the ring is in progress; it can be asked again after that. */
        CHANGE_IN_PROGRESS(7),
        /** No majority of the voters has agreed in time; the same request can be asked again. */
        NOT_COMMITTED(8),
        /** The cluster does not grant it, as the member to be replaced is none. */
        REJECTED(9);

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

        /** Whether the same request may be answered otherwise soon. */
        public boolean isRetryable() {
            return this == CHANGE_IN_PROGRESS || this == NOT_COMMITTED;
        }
    }
}
