package coterie.replication.register;

import org.jspecify.annotations.Nullable;

/** The result of a {@link Wish}. */
public sealed interface Outcome {

    /**
     * What the register held at one moment between the request and this. A write that an intent
     * keeps out gets the outline, and has changed nothing.
     */
    record Found(State state) implements Outcome {}

    /**
     * The write has taken effect.
     *
     * @param version null where there was nothing to delete
     */
    record Written(@Nullable Version version) implements Outcome {}

    /**
     * The condition did not hold at one moment between the request and this.
     *
     * @param present the version of the value that was there, or null
     */
    record ConditionFailed(@Nullable Version present) implements Outcome {}

    /** Another write has had this request id; nothing was changed. */
    enum IdInUse implements Outcome {
        ID_IN_USE
    }

    /**
     * Nothing was changed, because the write's receipt may be in the archive, or because receipts
     * must be archived first.
     *
     * @param seen all receipts up to their latest ballot
     */
    record AskArchive(Receipts seen) implements Outcome {}

    /**
     * A higher fencing token, or one of another lock, guards the key. Nothing was changed.
     *
     * @param by the token that the key has seen
     */
    record Fenced(Fence by) implements Outcome {}

    /** The write has taken effect, or may still do so, or never will. */
    enum Unknown implements Outcome {
        UNKNOWN
    }

    /**
     * Too few replicas were reachable. Nothing was changed, though a fencing token may have been
     * recorded.
     */
    enum NotDone implements Outcome {
        NOT_DONE
    }
}
