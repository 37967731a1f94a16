package coterie.storage;

/** The outcome of an update at this replica. */
public sealed interface UpdateOutcome {

    /** The update is durable, to the degree that the engine's durability setting guarantees. */
    record Durable(Change change) implements UpdateOutcome {}

    /** The update's own rules rejected the write. Nothing changed. */
    record InvalidWrite(Change.WriteRejection reason) implements UpdateOutcome {}

    /** The engine did not accept the update. Nothing changed. */
    record Rejected(Cause cause) implements UpdateOutcome {}

    /**
     * The commit failed after {@link UpdateListener#onApplied} had exposed the record. The record
     * may exist on other nodes, or on this node after a restart.
     */
    record Failed(String detail) implements UpdateOutcome {}

    /** The reason why the engine rejected an update. */
    enum Cause {
        /** The queue of the writer is full. */
        OVERLOADED,
        /** Disk or map is full. */
        FULL,
        /** Nobody waited for it any more. */
        EXPIRED,
        /** It contradicts what is held, which no correct history brings about. */
        DIVERGED,
        /** The engine is closed, or has stopped because its disk is damaged. */
        CLOSED
    }
}
