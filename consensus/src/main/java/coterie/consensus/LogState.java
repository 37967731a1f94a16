package coterie.consensus;

/**
 * The durable state that a node needs to resume its participation in a log. It includes the node's
 * promises, in a form specific to the protocol.
 */
public interface LogState {

    /** What came before the entries. */
    Snapshot snapshot();

    /** Which life of the log it is of; {@link Generation#NONE} if it has not heard of any. */
    default Generation generation() {
        return snapshot().generation();
    }

    /** What is on disk once this has been stored. */
    LogState with(Write write);

    /**
     * A change to persist. Writes may be stored one at a time, in order: any prefix that survives a
     * crash is a valid state.
     */
    interface Write {}
}
