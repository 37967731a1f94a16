package coterie.cluster.api;

import coterie.storage.update.Change;
import coterie.storage.update.Observation;
import coterie.storage.version.CausalContext;
import org.jspecify.annotations.Nullable;

/** The result of a client's write. */
public sealed interface WriteOutcome
        permits WriteOutcome.Written, WriteOutcome.Rejected, WriteOutcome.NotTouched, Failure {

    /**
     * W replicas have stored the write durably.
     *
     * @param context the context for the client's next write, which covers this write and those
     *     that the client had seen
     * @param latestWriteMillis the write's timestamp in a last-write-wins bucket, otherwise null
     * @param siblingCount how many siblings a read of the coordinator would return, or 0 if it is
     *     unknown or a map
     * @param partialRead null unless the read before the write reached too few primaries, so that
     *     earlier values may survive
     * @param observed what a read with this context would have seen
     */
    record Written(
            CausalContext context,
            QuorumReceipt receipt,
            @Nullable Long latestWriteMillis,
            int siblingCount,
            @Nullable PartialRead partialRead,
            Observation observed)
            implements WriteOutcome {

        public Written(
                CausalContext context,
                QuorumReceipt receipt,
                @Nullable Long latestWriteMillis,
                int siblingCount,
                @Nullable PartialRead partialRead) {
            this(context, receipt, latestWriteMillis, siblingCount, partialRead, Observation.NONE);
        }

        public Written(
                CausalContext context, QuorumReceipt receipt, @Nullable Long latestWriteMillis) {
            this(context, receipt, latestWriteMillis, 0, null);
        }

        /** Creates a result without a timestamp, for a bucket that keeps siblings. */
        public Written(CausalContext context, QuorumReceipt receipt) {
            this(context, receipt, null);
        }

        public boolean isPartial() {
            return partialRead != null;
        }

        public Written asPartial(PartialRead read) {
            return new Written(context, receipt, latestWriteMillis, siblingCount, read, observed);
        }
    }

    /** The coordinating replica rejected the write. Nothing was changed anywhere. */
    record Rejected(Change.WriteRejection reason) implements WriteOutcome {}

    /**
     * A touch has changed nothing. It has read no value, a map, or siblings that it cannot renew.
     */
    record NotTouched(ReadOutcome.Read read) implements WriteOutcome {}

    /** Marks a successful write as partial, if the read that it relies on was. */
    default WriteOutcome after(@Nullable PartialRead read) {
        return read != null && this instanceof Written written ? written.asPartial(read) : this;
    }
}
