package coterie.replication.rollback;

import static coterie.cluster.message.MessageTable.row;

import coterie.cluster.message.MessageTable;
import coterie.cluster.message.NodeMessage;
import coterie.cluster.message.PositionReport;
import coterie.ring.Epoch;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;

/** A message by which members detect that a data directory was restored from an older copy. */
public sealed interface RollbackMessage extends NodeMessage {

    static MessageTable messages() {
        return MessageTable.of(
                row(0xA3, WitnessRequest.class, (_, epoch, in) -> WitnessRequest.decode(epoch, in)),
                row(0xA4, WitnessReply.class, (_, epoch, in) -> WitnessReply.decode(epoch, in)));
    }

    /**
     * What a member knows of purges. Both fields are in purge time, which the members share.
     *
     * @param watermarkMillis the latest time at which a purged tombstone was stored, or 0
     */
    record PurgeReport(long nowMillis, long watermarkMillis) {

        /** Knows of no purge, and has no time. */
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
            return new WitnessRequest(
                    epoch,
                    in.u64(),
                    in.u64(),
                    in.u64(),
                    in.u64(),
                    new PurgeReport(in.u64(), in.u64()));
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
     * @param guessedPurgeMillis what a release before 0.9.0 left in the directory instead of a
     *     watermark, or 0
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
            long position = in.u64();
            long runOrder = in.u64();
            long watermarkMillis = in.u64();
            PurgeReport purges = new PurgeReport(in.u64(), watermarkMillis);
            return new WitnessReply(epoch, runId, checkpoint, position, runOrder, purges, in.u64());
        }
    }
}
