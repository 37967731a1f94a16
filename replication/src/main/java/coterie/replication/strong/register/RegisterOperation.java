package coterie.replication.strong.register;

import coterie.storage.version.Value;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** An operation that a proposer applies to a strong key's register. */
public sealed interface RegisterOperation {

    /** The lock's token with which it comes, or null. */
    @Nullable FencingToken fence();

    /** Reads the register. */
    record Read(@Nullable FencingToken fence) implements RegisterOperation {}

    /**
     * Writes or deletes the value.
     *
     * @param version the id of this write
     * @param value the new content, or a tombstone to delete the key
     * @param once null where the client gave no request id
     */
    record Write(
            Version version,
            Condition condition,
            Value value,
            @Nullable FencingToken fence,
            @Nullable Once once)
            implements RegisterOperation {

        /** One without a request id. */
        public Write(
                Version version, Condition condition, Value value, @Nullable FencingToken fence) {
            this(version, condition, value, fence, null);
        }
    }

    /**
     * Lets a write take effect only where there is no receipt of it.
     *
     * @param checked it is known that no receipt up to this ballot has the id
     */
    record Once(RequestId id, Ballot checked) {}

    /**
     * Has the acceptors vote for the current value again, which repairs those that lack it.
     *
     * @param receipts transforms the receipts; it may be applied more than once
     */
    record Rewrite(UnaryOperator<Receipts> receipts) implements RegisterOperation {

        @Override
        public @Nullable FencingToken fence() {
            return null;
        }
    }

    /** Places a transaction's intent, if the condition holds. */
    record Intend(Intent intent, Condition condition, @Nullable FencingToken fence)
            implements RegisterOperation {}

    /** Removes this attempt's intent, if it is still there, and applies or discards its value. */
    record Resolve(Version attempt, boolean isCommitted) implements RegisterOperation {
        @Override
        public @Nullable FencingToken fence() {
            return null;
        }
    }
}
