package coterie.http.keys;

import coterie.cluster.api.PartialRead;
import coterie.cluster.api.WriteOutcome;
import coterie.http.edge.Subrequests;
import coterie.http.protocol.Problem;
import coterie.ring.Key;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import org.jspecify.annotations.Nullable;

/**
 * The result of one request within a batch or a prefix delete.
 *
 * @param key null if the request named no valid key
 * @param context the token for the client's next write, or null
 * @param siblings the values that a read found, or null
 * @param expiresAtMillis when the written value expires, or {@link Value#NEVER}
 * @param written the outcome of a put, delete or touch of an ordinary key, or null
 * @param partialRead what the read reached if that was too little, or null
 */
record KeyResult(
        int status,
        @Nullable Key key,
        @Nullable String context,
        @Nullable Siblings siblings,
        @Nullable Problem problem,
        long expiresAtMillis,
        WriteOutcome.@Nullable Written written,
        @Nullable PartialRead partialRead)
        implements Subrequests.Result {
    KeyResult(
            int status,
            @Nullable Key key,
            @Nullable String context,
            @Nullable Siblings siblings,
            @Nullable Problem problem) {
        this(status, key, context, siblings, problem, Value.NEVER, null, null);
    }

    KeyResult expiringAt(long millis) {
        return new KeyResult(status, key, context, siblings, problem, millis, written, partialRead);
    }

    KeyResult withPartialRead(@Nullable PartialRead read) {
        return new KeyResult(
                status, key, context, siblings, problem, expiresAtMillis, written, read);
    }

    static KeyResult written(Key key, @Nullable String context) {
        return new KeyResult(204, key, context, null, null);
    }

    static KeyResult failed(@Nullable Key key, Problem problem) {
        return new KeyResult(problem.code().status(), key, null, null, problem);
    }

    @Override
    public long bytes() {
        return siblings == null ? 0 : siblings.heapBytes();
    }

    @Override
    public long valueBytes() {
        return siblings == null ? 0 : siblings.sizeBytes();
    }

    @Override
    public int siblingCount() {
        if (siblings != null) {
            return countSiblings(siblings);
        }
        return written == null ? 0 : written.siblingCount();
    }

    /** The entries of a map do not count. */
    static int countSiblings(Siblings siblings) {
        return (siblings.isAbsent() || siblings.hasMapEntries()) ? 0 : siblings.values().size();
    }
}
