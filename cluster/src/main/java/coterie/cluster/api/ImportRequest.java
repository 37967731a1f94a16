package coterie.cluster.api;

import coterie.ring.Key;
import coterie.storage.version.CausalContext;
import org.jspecify.annotations.Nullable;

/**
 * Makes an ordinary key have exactly these values, whatever kind of value it has now.
 *
 * @param context the writes that the read of the key must include, or null
 * @param keepsExisting whether a key with other values is left unchanged
 * @param mayExceedLimits whether the limits on siblings are waived
 */
public record ImportRequest(
        Key key,
        KeyWrite.Restore values,
        @Nullable CausalContext context,
        WriteOptions options,
        boolean keepsExisting,
        boolean mayExceedLimits,
        long timeoutNanos) {}
