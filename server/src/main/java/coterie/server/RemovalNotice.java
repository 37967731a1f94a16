package coterie.server;

/**
 * A notice that this node can no longer act as a member of its cluster, and must stop.
 *
 * @param message the explanation for the operator
 */
public record RemovalNotice(Kind kind, String message) {

    /** The reason why the node must stop. */
    public enum Kind {
        /** The node left, or was replaced while running, and has handed over its data. */
        LEFT_GRACEFULLY,
        /**
         * The node was removed, had its data directory replaced, or was restarted after it left.
         * The cluster no longer accepts its data.
         */
        REMOVED,
        /** The node lost its data directory, and bootstrapped a cluster that already exists. */
        BOOTSTRAPPED_AGAIN,
        /**
         * Another process runs with this node's id, possibly because the data directory was copied.
         */
        DUPLICATE_PROCESS,
        /** The node could not close its storage in order to use a recovered shard. */
        RESTART_FAILED
    }
}
