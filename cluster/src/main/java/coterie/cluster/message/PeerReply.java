package coterie.cluster.message;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.RequestTrace;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.update.UpdateOutcome;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The reply to the {@link PeerRequest} with the same id. */
@SuppressWarnings("EnumOrdinal") // the enum is append-only, which a test enforces
public non-sealed interface PeerReply extends Message {

    /**
     * The siblings are durable at the replica.
     *
     * @param position the replica's storage position, if a report is due
     */
    record Stored(long id, Epoch epoch, @Nullable PositionReport position) implements PeerReply {

        public Stored(long id, Epoch epoch) {
            this(id, epoch, null);
        }

        @Override
        public void encode(Output out) {
            if (position != null) {
                position.encode(out);
            }
        }

        static Stored decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new Stored(
                    id,
                    epoch,
                    in.remaining() < PositionReport.BYTES
                            ? null
                            : PositionReport.decode(epoch, in));
        }
    }

    /**
     * An empty acknowledgement. It shows that a probed shard is alive, or ends a long poll for
     * changes.
     */
    record Ack(long id, Epoch epoch) implements PeerReply {

        @Override
        public void encode(Output out) {}
    }

    /** The request was not served, and nothing was changed. */
    record Refused(long id, Epoch epoch, Reason reason) implements PeerReply {

        @Override
        public void encode(Output out) {
            out.u8(reason.ordinal());
        }

        static Refused decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new Refused(id, epoch, Reason.of(in.u8()));
        }
    }

    /**
     * Why a request was not served. The names are for operators, the ordinals go over the wire:
     * append only.
     */
    enum Reason {
        /** The node does not know this kind of request; it may be older than the sender. */
        UNSUPPORTED,
        /** The node is starting or draining. */
        NOT_READY,
        /** A queue is full. */
        OVERLOADED,
        /** The disk or LMDB's memory map is full. */
        FULL,
        /** The request's deadline had passed. */
        EXPIRED,
        /** The node's disk failed; whether the siblings are kept is unknown. */
        STORAGE_FAILED,
        /**
         * The request does not fit the receiver, for example because of a different partition count
         * or a partition that it does not hold.
         */
        MISDIRECTED,
        /** The sender has a different ring epoch. */
        OTHER_EPOCH,
        /** The partition has a loss that no operator has accepted. */
        DATA_LOST;

        private static final List<Reason> ALL = List.of(values());

        /**
         * An unknown ordinal from a newer version maps to the reason with the weakest guarantee.
         */
        public static Reason of(int ordinal) {
            return ordinal < ALL.size() ? ALL.get(ordinal) : STORAGE_FAILED;
        }

        /** The reason to report for an update that did not become durable. */
        public static Reason of(UpdateOutcome outcome) {
            return switch (outcome) {
                case UpdateOutcome.Durable _,
                        UpdateOutcome.Failed _,
                        UpdateOutcome.InvalidWrite _ ->
                        STORAGE_FAILED;
                case UpdateOutcome.Rejected rejected ->
                        switch (rejected.cause()) {
                            case OVERLOADED -> OVERLOADED;
                            case FULL -> FULL;
                            case EXPIRED -> EXPIRED;
                            case DIVERGED -> STORAGE_FAILED;
                            case CLOSED -> NOT_READY;
                        };
            };
        }

        /** The state to record for a replica that rejected a request with this reason. */
        public ReplicaState toReplicaState() {
            return switch (this) {
                case OVERLOADED -> ReplicaState.OVERLOADED;
                case FULL -> ReplicaState.FULL;
                case DATA_LOST -> ReplicaState.DATA_LOST;
                case NOT_READY -> ReplicaState.NOT_READY;
                case EXPIRED -> ReplicaState.TIMEOUT;
                case UNSUPPORTED, STORAGE_FAILED, MISDIRECTED, OTHER_EPOCH -> ReplicaState.FAILED;
            };
        }
    }

    /** The trace steps of a forwarded request. Its reply follows with the same id. */
    record TraceSteps(long id, Epoch epoch, List<RequestTrace.Step> steps) implements PeerReply {

        @Override
        public void encode(Output out) {
            out.varint(steps.size());
            for (RequestTrace.Step step : steps) {
                out.text(step.from().value());
                out.text(step.to().value());
                out.text(step.description());
                out.u64(step.atNanos());
                out.u64(step.nanos());
                out.text(step.response());
            }
        }

        static TraceSteps decode(long id, Epoch epoch, Input in) throws MalformedException {
            List<RequestTrace.Step> steps = new ArrayList<>();
            for (int remaining = in.count(2 * Long.BYTES); remaining > 0; remaining--) {
                steps.add(
                        new RequestTrace.Step(
                                new NodeId(in.text()),
                                new NodeId(in.text()),
                                in.text(),
                                in.u64(),
                                in.u64(),
                                in.text()));
            }
            return new TraceSteps(id, epoch, steps);
        }
    }
}
