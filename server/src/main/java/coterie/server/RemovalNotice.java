package coterie.server;

/**
 * A notice that this node is no longer a member of its cluster and must stop.
 *
 * @param message the message for the operator
 */
public record RemovalNotice(Kind kind, String message) {

    /** The reason why the node is no longer a member. */
    public enum Kind {
        /** It has left, or was replaced while alive, and its data are handed over. */
        LEFT_GRACEFULLY,
        /** It was given up, or has come back after it left; what it holds can win nothing. */
        REMOVED,
        /** It founded a cluster that was founded before; its disk has forgotten that. */
        BOOTSTRAPPED_AGAIN,
        /**
         * Another process runs as this node, perhaps from the directory that this one's is a copy
         * of.
         */
        DUPLICATE_PROCESS
    }
}
