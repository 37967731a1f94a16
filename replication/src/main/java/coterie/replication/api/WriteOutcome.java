package coterie.replication.api;

import coterie.storage.Change;
import coterie.storage.version.CausalContext;
import org.jspecify.annotations.Nullable;

/** The result of a client's write. */
public sealed interface WriteOutcome permits WriteOutcome.Written, WriteOutcome.Rejected, Failure {

    /**
     * W replicas have stored the write durably.
     *
     * @param context the context for the client's next write, which covers this write and those
     *     that the client had seen
     * @param latestWriteMillis the write's timestamp in a last-write-wins bucket, otherwise null
     */
    record Written(CausalContext context, QuorumReceipt receipt, @Nullable Long latestWriteMillis)
            implements WriteOutcome {

        /** Creates a result without a timestamp, for a bucket that keeps siblings. */
        public Written(CausalContext context, QuorumReceipt receipt) {
            this(context, receipt, null);
        }
    }

    /** The coordinating replica rejected the write. Nothing was changed anywhere. */
    record Rejected(Change.WriteRejection reason) implements WriteOutcome {}
}
