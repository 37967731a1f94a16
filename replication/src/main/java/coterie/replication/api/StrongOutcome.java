package coterie.replication.api;

import coterie.replication.register.Fence;
import coterie.replication.register.Version;
import coterie.storage.version.Content;
import org.jspecify.annotations.Nullable;

/** How a request to a strong key ended. */
public sealed interface StrongOutcome
        permits StrongOutcome.Found,
                StrongOutcome.Absent,
                StrongOutcome.Changed,
                StrongOutcome.ConditionFailed,
                StrongOutcome.Fenced,
                StrongOutcome.IdInUse,
                Failure {

    /** The key's value at one moment between request and answer. */
    record Found(Version version, Content content) implements StrongOutcome {}

    /** There was none. */
    enum Absent implements StrongOutcome {
        ABSENT
    }

    /**
     * The change has taken effect.
     *
     * @param version of what is there now, or of its deletion; null where nothing was to delete
     */
    record Changed(@Nullable Version version) implements StrongOutcome {}

    /**
     * The condition did not hold, and nothing was changed.
     *
     * @param present the version of the value that was there, or null where there was none
     */
    record ConditionFailed(@Nullable Version present) implements StrongOutcome {}

    /**
     * The key is guarded, and the request came with a lower token or with one of another lock.
     * Nothing was changed.
     *
     * @param by the highest token that has touched the key
     */
    record Fenced(Fence by) implements StrongOutcome {}

    /** Another change of the key has had this request id. Nothing was changed. */
    enum IdInUse implements StrongOutcome {
        ID_IN_USE
    }
}
