package coterie.storage.update;

/** The outcome of an update at this replica. */
public sealed interface UpdateOutcome {

    /** The update is durable, to the degree that the engine's durability setting guarantees. */
    record Durable(Change change) implements UpdateOutcome {}

    /** The write violates a rule such as the sibling limit. Nothing changed. */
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
        /** The writer's queue is full. */
        OVERLOADED,
        /** The disk is full. */
        FULL,
        /** The caller stopped waiting before the update was applied. */
        EXPIRED,
        /** The update contradicts the stored record, which indicates corruption or a bug. */
        DIVERGED,
        /** The engine is closed, or has stopped after a disk failure. */
        CLOSED
    }
}
