package coterie.cluster.api;

import coterie.cluster.bucket.BucketProperties;
import coterie.storage.update.Observation;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import org.jspecify.annotations.Nullable;

/** The result of a client's read. */
public sealed interface ReadOutcome permits ReadOutcome.Read, Failure {

    /**
     * The merged record of the replicas, or only its winning sibling with last-write-wins.
     *
     * @param siblings absent ({@link Siblings#isAbsent}) if the key was never written or only
     *     tombstones remain
     * @param latestWriteMillis with last-write-wins, the greatest write time of the merged record,
     *     if any; otherwise null
     * @param shortfall what the read has reached, if it has missed an expected quorum; otherwise
     *     null
     * @param lacksOnlyMajority whether, despite a shortfall, it has met its own R with primaries
     *     and overlapped the bucket's w. It can then have missed only hinted writes, like any
     *     complete read, so the shortfall matters only to a write that relies on it
     * @param isObservable whether every member accepts a context with an {@link Observation}
     */
    record Read(
            Siblings siblings,
            QuorumReceipt receipt,
            @Nullable Long latestWriteMillis,
            Failure.@Nullable QuorumNotMet shortfall,
            boolean lacksOnlyMajority,
            boolean isObservable)
            implements ReadOutcome {

        public Read(
                Siblings siblings,
                QuorumReceipt receipt,
                @Nullable Long latestWriteMillis,
                Failure.@Nullable QuorumNotMet shortfall,
                boolean lacksOnlyMajority) {
            this(siblings, receipt, latestWriteMillis, shortfall, lacksOnlyMajority, false);
        }

        public Read(Siblings siblings, QuorumReceipt receipt, @Nullable Long latestWriteMillis) {
            this(siblings, receipt, latestWriteMillis, null, false);
        }

        /** Creates a result without a write time, for a bucket that keeps siblings. */
        public Read(Siblings siblings, QuorumReceipt receipt) {
            this(siblings, receipt, null);
        }

        /** What a client reads: all siblings or the last written one, unless they have expired. */
        public Read visibleToClient(BucketProperties bucket, long nowMillis, boolean observable) {
            boolean lastWriteWins = bucket.conflict() == BucketProperties.Conflict.LAST_WRITE_WINS;
            return new Read(
                    siblings.visibleAt(nowMillis, lastWriteWins),
                    receipt,
                    lastWriteWins ? maxSiblingWriteMillis() : latestWriteMillis,
                    shortfall,
                    lacksOnlyMajority,
                    observable);
        }

        /** What the client's context says besides its dots. */
        public Observation observed() {
            return isObservable ? Observation.of(siblings) : Observation.NONE;
        }

        /**
         * Adds the latest write time but keeps all siblings, for inspecting one replica in a
         * last-write-wins bucket.
         */
        public Read withLatestWriteMillis() {
            return new Read(
                    siblings,
                    receipt,
                    maxSiblingWriteMillis(),
                    shortfall,
                    lacksOnlyMajority,
                    isObservable);
        }

        public Read withShortfall(Failure.QuorumNotMet missed) {
            return new Read(siblings, receipt, latestWriteMillis, missed, false, isObservable);
        }

        /** Whether the read may have missed writes that it was meant to find. */
        public boolean isPartial() {
            return shortfall != null;
        }

        public @Nullable PartialRead partialRead() {
            return shortfall == null ? null : PartialRead.of(shortfall);
        }

        public Coverage coverage() {
            return shortfall == null ? Coverage.COMPLETE : Coverage.despite(shortfall, true);
        }

        /** Marks a write that relies on this read as partial, if this read is. */
        public WriteOutcome qualify(WriteOutcome outcome) {
            return outcome.after(partialRead());
        }

        private @Nullable Long maxSiblingWriteMillis() {
            Sibling last = siblings.lastWritten();
            return last == null ? null : last.writtenAtMillis();
        }
    }
}
