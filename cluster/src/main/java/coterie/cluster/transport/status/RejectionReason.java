package coterie.cluster.transport.status;

/**
 * The reason why a node rejects a handshake. The codes go over the wire and never change; append
 * only.
 */
public enum RejectionReason {
    /** A reason that this version does not know. */
    OTHER(0),
    /** The first frame was not a valid handshake. */
    MALFORMED(1),
    /** One side's release is too old, or the protocol's major version differs. */
    INCOMPATIBLE_VERSION(2),
    /** The peer belongs to another cluster. */
    OTHER_CLUSTER(3),
    /** The peer is neither a current nor a former member. */
    UNKNOWN_NODE(4),
    /** The peer claims this node's own id. */
    SAME_NODE(5),
    /** A different node responded at the peer's address. */
    OTHER_NODE(6),
    /** The handshake timed out. */
    TIMEOUT(7),
    /** Too many handshakes, or requests from non-members, are already pending. */
    OVERLOADED(8),
    /** The peer has left the cluster or was removed, and its id cannot be reused. */
    FORMER_MEMBER(9),
    /**
     * A non-member's request got no response: it had no handler or timed out, or the response was
     * too large.
     */
    NO_ANSWER(10),
    /** The peer was configured with a different list of initial members. */
    OTHER_INITIAL_MEMBERS(11),
    /** Another process with the peer's id is already connected. */
    DUPLICATE_PROCESS(12),
    /** The peer lacks the cluster's secret, or a certificate for its node id. */
    UNTRUSTED(13),
    /** Another data directory has taken the place of the peer's. */
    REPLACED_DIRECTORY(14);

    private final int code;

    RejectionReason(int code) {
        this.code = code;
    }

    public int code() {
        return code;
    }

    public static RejectionReason of(int code) {
        for (RejectionReason reason : values()) {
            if (reason.code == code) {
                return reason;
            }
        }
        return OTHER;
    }
}
