package coterie.replication.strong.register;

import org.jspecify.annotations.Nullable;

/** The result of a {@link RegisterOperation}. */
public sealed interface RegisterResult {

    /**
     * What the register held at one moment between the request and this. A write that an intent
     * keeps out gets the outline, and has changed nothing.
     */
    record Found(RegisterState state) implements RegisterResult {}

    /**
     * The write has taken effect.
     *
     * @param version null where there was nothing to delete
     */
    record Written(@Nullable Version version) implements RegisterResult {}

    /**
     * The condition did not hold at one moment between the request and this.
     *
     * @param currentVersion the version of the value that was there, or null
     */
    record ConditionFailed(@Nullable Version currentVersion) implements RegisterResult {}

    /** Another write has had this request id; nothing was changed. */
    enum IdInUse implements RegisterResult {
        ID_IN_USE
    }

    /**
     * Nothing was changed, because the write's receipt may be in the archive, or because receipts
     * must be archived first.
     *
     * @param receipts all receipts up to their latest ballot
     */
    record CheckArchive(Receipts receipts) implements RegisterResult {}

    /**
     * A higher fencing token, or one of another lock, guards the key. Nothing was changed.
     *
     * @param recordedToken the token that the key has seen
     */
    record Fenced(FencingToken recordedToken) implements RegisterResult {}

    /** The write has taken effect, or may still do so, or never will. */
    enum Unknown implements RegisterResult {
        UNKNOWN
    }

    /**
     * Too few replicas were reachable. Nothing was changed, though a fencing token may have been
     * recorded.
     */
    enum NotDone implements RegisterResult {
        NOT_DONE
    }

    /** The value has an expiry, and the node has no cluster time. The write was not applied. */
    enum NoClusterTime implements RegisterResult {
        NO_CLUSTER_TIME
    }
}
