package coterie.replication.api;

import coterie.replication.register.Condition;
import coterie.replication.register.Fence;
import coterie.ring.Key;
import coterie.storage.version.Value;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A client's request to change several strong keys, all or none.
 *
 * @param id which has one outcome, however often it is sent
 * @param parts 1 to {@value #MAX_KEYS}, each of another key; kept in the order of the keys
 * @param fence the lock's token with which it comes, or null
 * @param timeoutNanos after which the request fails, from when the node takes it
 */
public record TransactionRequest(
        String id, List<Part> parts, @Nullable Fence fence, long timeoutNanos) {

    /** The most keys of a transaction or a snapshot. */
    public static final int MAX_KEYS = 64;

    /** The most bytes of all new values together. */
    public static final int MAX_BYTES = 4 << 20;

    /** The most bytes of a transaction in JSON: room for those values in base64, and their keys. */
    public static final int MAX_DOCUMENT_BYTES = 2 * MAX_BYTES;

    public TransactionRequest {
        parts = parts.stream().sorted(Comparator.comparing(Part::key)).toList();
    }

    /**
     * What must hold of one key, and what it becomes.
     *
     * @param next null where it is only checked
     */
    public record Part(Key key, Condition condition, @Nullable Value next) {}

    /** The same, with so much time left. */
    public TransactionRequest within(long nanos) {
        return new TransactionRequest(id, parts, fence, nanos);
    }
}
