package coterie.replication.transport.message;

import coterie.ring.Epoch;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;

/** A message by which members detect that a data directory was restored from an older copy. */
public sealed interface RollbackMessage extends NodeMessage {

    /**
     * What a member knows of purges. Both fields are in purge time, which the members share.
     *
     * @param watermarkMillis the latest time at which a purged tombstone was stored, or 0
     */
    record PurgeReport(long nowMillis, long watermarkMillis) {

        /** Stands for the report of a release before 0.9.0. */
        public static final PurgeReport NONE = new PurgeReport(0, 0);
    }

    /**
     * Asks a member to return, or to store, the sender's latest process run. It goes to the first
     * shard, and the reply is {@link WitnessReply}.
     *
     * @param runId the random id of the run to store, or 0 for a pure query
     * @param checkpoint the run's progress counter
     * @param position as in {@link PositionReport}
     * @param runOrder as in {@link PositionReport}, or 0 if unknown
     */
    record WitnessRequest(
            Epoch epoch,
            long runId,
            long checkpoint,
            long position,
            long runOrder,
            PurgeReport purges)
            implements RollbackMessage {

        @Override
        public void encode(Output out) {
            out.u64(runId);
            out.u64(checkpoint);
            out.u64(position);
            out.u64(runOrder);
            out.u64(purges.nowMillis);
            out.u64(purges.watermarkMillis);
        }

        static WitnessRequest decode(Epoch epoch, Input in) throws MalformedException {
            long runId = in.u64();
            long checkpoint = in.u64();
            if (in.remaining() == 0) {
                return new WitnessRequest(epoch, runId, checkpoint, 0, 0, PurgeReport.NONE);
            }
            long position = in.u64();
            long runOrder = in.u64();
            PurgeReport purges =
                    in.remaining() == 0 ? PurgeReport.NONE : new PurgeReport(in.u64(), in.u64());
            return new WitnessRequest(epoch, runId, checkpoint, position, runOrder, purges);
        }
    }

    /**
     * The reply to {@link WitnessRequest}: the requester's latest run that the responder has
     * recorded.
     *
     * @param runId the run's id, or 0 if none is recorded
     * @param checkpoint the run's progress counter
     * @param position as in {@link PositionReport}
     * @param runOrder as in {@link PositionReport}, or 0 if unknown
     * @param guessedPurgeMillis what a release before 0.9.0 kept instead of a watermark, or 0. Such
     *     a release sends it in the watermark's place
     */
    record WitnessReply(
            Epoch epoch,
            long runId,
            long checkpoint,
            long position,
            long runOrder,
            PurgeReport purges,
            long guessedPurgeMillis)
            implements RollbackMessage {

        public WitnessReply(
                Epoch epoch, long runId, long checkpoint, long position, long runOrder) {
            this(epoch, runId, checkpoint, position, runOrder, PurgeReport.NONE, 0);
        }

        /**
         * The position in a response of version 0.2.0, which does not know {@link PositionReport}.
         */
        public static final long POSITION_NOT_SUPPORTED = -1;

        @Override
        public void encode(Output out) {
            out.u64(runId);
            out.u64(checkpoint);
            out.u64(position);
            out.u64(runOrder);
            out.u64(purges.watermarkMillis);
            out.u64(purges.nowMillis);
            out.u64(guessedPurgeMillis);
        }

        static WitnessReply decode(Epoch epoch, Input in) throws MalformedException {
            long runId = in.u64();
            long checkpoint = in.u64();
            if (in.remaining() == 0) {
                return new WitnessReply(epoch, runId, checkpoint, POSITION_NOT_SUPPORTED, 0);
            }
            long position = in.u64();
            long runOrder = in.u64();
            long purgedMillis = in.remaining() == 0 ? 0 : in.u64();
            boolean isGuess = in.remaining() == 0;
            PurgeReport purges =
                    isGuess ? PurgeReport.NONE : new PurgeReport(in.u64(), purgedMillis);
            return new WitnessReply(
                    epoch,
                    runId,
                    checkpoint,
                    position,
                    runOrder,
                    purges,
                    isGuess ? purgedMillis : in.u64());
        }
    }

    /**
     * Reports the sender's storage position. It is sent before writes are acknowledged, and has no
     * reply.
     *
     * @param runId the random id of the sender's current run
     * @param position the sum of its shards' durable commit numbers
     * @param runOrder a number that increases with each of the sender's runs
     */
    record PositionReport(Epoch epoch, long runId, long position, long runOrder)
            implements RollbackMessage {

        static final int BYTES = 3 * Long.BYTES;

        @Override
        public void encode(Output out) {
            out.u64(runId);
            out.u64(position);
            out.u64(runOrder);
        }

        static PositionReport decode(Epoch epoch, Input in) throws MalformedException {
            return new PositionReport(epoch, in.u64(), in.u64(), in.u64());
        }
    }
}
