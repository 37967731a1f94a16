package coterie.replication.register;

import org.jspecify.annotations.Nullable;

/** What became of a {@link Wish}. */
public sealed interface Outcome {

    /** What the register held at one moment between the request and this. */
    record Found(State state) implements Outcome {}

    /**
     * The write has taken effect.
     *
     * @param version null where there was nothing to delete
     */
    record Written(@Nullable Version version) implements Outcome {}

    /** The condition did not hold at one moment between the request and this. */
    record ConditionFailed(State state) implements Outcome {}

    /**
     * The key is guarded, by a higher token or by another lock, and the request changed nothing.
     *
     * @param by what has touched the key
     */
    record Fenced(Fence by) implements Outcome {}

    /** The write has taken effect, or may still do so, or never will. */
    enum Unknown implements Outcome {
        UNKNOWN
    }

    /** Too few replicas were in reach. Nothing was changed, though a token may be recorded. */
    enum NotDone implements Outcome {
        NOT_DONE
    }
}
