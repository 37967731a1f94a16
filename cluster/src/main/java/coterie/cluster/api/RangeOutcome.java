package coterie.cluster.api;

import coterie.ring.Key;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The result of a range read. */
public sealed interface RangeOutcome permits RangeOutcome.Page, Failure {

    /**
     * Live keys in the requested order. For each key of the range up to {@code next}, the page
     * shows a state that a single-key read could have returned during the request.
     *
     * @param entries may be fewer than the limit, or none, even if more keys follow
     * @param next the last key examined, which may be deleted; null at the end of the range
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Page(List<Entry> entries, byte @Nullable [] next, Coverage coverage)
            implements RangeOutcome {}

    /** A key with its ordinary or its strong value. */
    record Entry(
            Key key,
            ReadOutcome.@Nullable Read ordinaryValue,
            StrongOutcome.@Nullable Found strongValue) {

        /** Whether the key has a value, as all entries of a page do. */
        public boolean isLive() {
            return strongValue != null
                    || (ordinaryValue != null && !ordinaryValue.siblings().isAbsent());
        }

        /** The size of its values. */
        public long sizeBytes() {
            return (ordinaryValue == null ? 0 : ordinaryValue.siblings().sizeBytes())
                    + (strongValue == null ? 0 : strongValue.content().sizeBytes());
        }
    }
}
