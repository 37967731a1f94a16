package coterie.replication.register;

import coterie.storage.version.Content;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** What somebody wants of a strong key. */
public sealed interface Wish {

    /** The lock's token with which it comes, or null. */
    @Nullable Fence fence();

    /** To know what it holds. */
    record Read(@Nullable Fence fence) implements Wish {}

    /**
     * To change it.
     *
     * @param version by which the write is known from now on
     * @param content null to delete what is there
     * @param once null where the client gave no request id
     */
    record Write(
            Version version,
            Condition condition,
            @Nullable Content content,
            @Nullable Fence fence,
            @Nullable Once once)
            implements Wish {

        /** One without a request id. */
        public Write(
                Version version,
                Condition condition,
                @Nullable Content content,
                @Nullable Fence fence) {
            this(version, condition, content, fence, null);
        }
    }

    /**
     * Lets a write take effect only where there is no receipt of it.
     *
     * @param checked it is known that no receipt up to this ballot has the id
     */
    record Once(RequestId id, Ballot checked) {}

    /**
     * To have the replicas vote for the value anew, which repairs those that lack it.
     *
     * @param receipts what becomes of the receipts; it may be applied more than once
     */
    record Rewrite(UnaryOperator<Receipts> receipts) implements Wish {

        @Override
        public @Nullable Fence fence() {
            return null;
        }
    }

    /** To put a transaction's intent on it, if the condition holds. */
    record Intend(Intent intent, Condition condition, @Nullable Fence fence) implements Wish {}

    /** To take away the intent of this try, if it is still there, and keep its value or not. */
    record Resolve(Version attempt, boolean isCommitted) implements Wish {
        @Override
        public @Nullable Fence fence() {
            return null;
        }
    }
}
