package coterie.http.keys;

import coterie.cluster.api.PartialRead;
import coterie.cluster.api.WriteOutcome;
import coterie.http.edge.Expiry;
import coterie.http.edge.Subrequests;
import coterie.http.protocol.Json;
import coterie.http.protocol.Problem;
import coterie.ring.Key;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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
 * @param isPartial false if a read lacks only the majority that a write with its context needs
 */
record KeyResult(
        int status,
        @Nullable Key key,
        @Nullable String context,
        @Nullable Siblings siblings,
        @Nullable Problem problem,
        long expiresAtMillis,
        WriteOutcome.@Nullable Written written,
        @Nullable PartialRead partialRead,
        boolean isPartial)
        implements Subrequests.Result {
    KeyResult(
            int status,
            @Nullable Key key,
            @Nullable String context,
            @Nullable Siblings siblings,
            @Nullable Problem problem) {
        this(status, key, context, siblings, problem, Value.NEVER, null, null, false);
    }

    KeyResult withStatus(int other) {
        return new KeyResult(
                other,
                key,
                context,
                siblings,
                problem,
                expiresAtMillis,
                written,
                partialRead,
                isPartial);
    }

    KeyResult expiringAt(long millis) {
        return new KeyResult(
                status, key, context, siblings, problem, millis, written, partialRead, isPartial);
    }

    KeyResult withPartialRead(@Nullable PartialRead read, boolean lacksOnlyMajority) {
        return read == null
                ? this
                : new KeyResult(
                        status,
                        key,
                        context,
                        siblings,
                        problem,
                        expiresAtMillis,
                        written,
                        read,
                        !lacksOnlyMajority);
    }

    /** The response headers that describe this result. */
    List<Map.Entry<CharSequence, String>> headers() {
        List<Map.Entry<CharSequence, String>> headers = new ArrayList<>(2);
        if (context != null) {
            headers.add(Map.entry(RequestHeaders.CONTEXT, context));
        }
        if (expiresAtMillis != Value.NEVER) {
            headers.add(Map.entry(Expiry.EXPIRES, Json.formatTime(expiresAtMillis)));
        }
        if (written != null && written.siblingCount() > 0) {
            headers.add(
                    Map.entry(RequestHeaders.SIBLINGS, Integer.toString(written.siblingCount())));
        }
        if (isPartial) {
            headers.add(Map.entry(RequestHeaders.PARTIAL, "true"));
        }
        if (partialRead != null) {
            headers.add(Map.entry(ReadResponseWriter.PARTIAL_READ, Json.enumLabel(partialRead)));
        }
        if (problem != null) {
            problem.headers().forEach((name, value) -> headers.add(Map.entry(name, value)));
        }
        return headers;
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
