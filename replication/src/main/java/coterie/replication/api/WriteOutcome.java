package coterie.replication.api;

import coterie.storage.Change;
import coterie.storage.version.CausalContext;
import org.jspecify.annotations.Nullable;

/** The result of a client's write. */
public sealed interface WriteOutcome permits WriteOutcome.Written, WriteOutcome.Rejected, Failure {

    /**
     * W replicas hold it durably.
     *
     * @param context for the client's next write: covers what it has seen and what it wrote
     * @param latestWriteMillis the time of the write where the last write wins, null elsewhere
     */
    record Written(CausalContext context, QuorumReceipt receipt, @Nullable Long latestWriteMillis)
            implements WriteOutcome {

        /** In a bucket that keeps siblings. */
        public Written(CausalContext context, QuorumReceipt receipt) {
            this(context, receipt, null);
        }
    }

    /** The coordinating replica rejected the write. Nothing was changed anywhere. */
    record Rejected(Change.WriteRejection reason) implements WriteOutcome {}
}
