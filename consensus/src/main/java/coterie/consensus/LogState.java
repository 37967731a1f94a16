package coterie.consensus;

/**
 * The durable state that a node needs to resume its participation in a log. It includes the node's
 * promises, in a form specific to the protocol.
 */
public interface LogState {

    /** Returns the snapshot on which the stored entries build. */
    Snapshot snapshot();

    /**
     * Returns the log's generation, or {@link Generation#NONE} if the node has not received the log
     * yet.
     */
    default Generation generation() {
        return snapshot().generation();
    }

    /** Returns the state after the write has been applied. */
    LogState with(Write write);

    /**
     * A change to persist. Writes may be stored one at a time, in order: any prefix that survives a
     * crash is a valid state.
     */
    interface Write {}
}
