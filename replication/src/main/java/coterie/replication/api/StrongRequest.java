package coterie.replication.api;

import coterie.replication.register.Condition;
import coterie.replication.register.Fence;
import coterie.ring.Key;
import coterie.storage.version.Content;
import org.jspecify.annotations.Nullable;

/**
 * A client's request to a strong key, a key space of its own beside that of {@link GetRequest} and
 * {@link PutRequest}.
 *
 * @param change null to read the key
 * @param fence the lock's token with which it comes, or null. A client chooses for itself to be
 *     fenced: without a token its request is let through, whatever has touched the key
 * @param timeoutNanos after which the request fails, from when the node takes it
 */
public record StrongRequest(
        Key key, @Nullable Change change, @Nullable Fence fence, long timeoutNanos) {

    /** The most bytes of a value whatever the settings say: each promise rewrites and sends it. */
    public static final int MAX_VALUE_BYTES = 4 << 20;

    /**
     * What is to become of the key.
     *
     * @param condition without which nothing is changed
     * @param content null to delete what is there
     * @param requestId under which it takes effect once, however often it is sent; or null
     */
    public record Change(
            Condition condition, @Nullable Content content, @Nullable String requestId) {

        /** One without a request id. */
        public Change(Condition condition, @Nullable Content content) {
            this(condition, content, null);
        }
    }

    /** Whether it does no harm to carry it out twice. */
    public boolean isRepeatable() {
        return change == null || change.requestId() != null;
    }

    /** The same, with so much time left. */
    public StrongRequest within(long nanos) {
        return new StrongRequest(key, change, fence, nanos);
    }
}
