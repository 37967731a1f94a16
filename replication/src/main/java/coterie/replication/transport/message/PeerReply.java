package coterie.replication.transport.message;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.RequestTrace;
import coterie.replication.api.WriteOutcome;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.storage.ChangePosition;
import coterie.storage.ChangeScan;
import coterie.storage.SharedRecord;
import coterie.storage.Stamp;
import coterie.storage.StoredRecord;
import coterie.storage.UpdateOutcome;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.ChangeCodec;
import coterie.storage.codec.VersionCodec;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The reply to the {@link PeerRequest} with the same id. */
@SuppressWarnings("EnumOrdinal") // the enum promises to be appended to only, and a test holds it
public sealed interface PeerReply extends Message
        permits PeerReply.TraceSteps,
                PeerReply.ReadReply,
                PeerReply.Stored,
                PeerReply.Delivered,
                PeerReply.Forwarded,
                PeerReply.Keys,
                PeerReply.RangePage,
                PeerReply.Present,
                PeerReply.Reported,
                PeerReply.Refused,
                PeerReply.ChangePage,
                PeerReply.Stamped,
                RegisterReply,
                RepairReply {

    /**
     * The replica's record of a key.
     *
     * @param verified whether a strict read may count this reply
     * @param isKnown whether it holds what {@link PeerRequest.Read#known} stands for; the record is
     *     left empty then
     */
    record ReadReply(long id, Epoch epoch, SharedRecord record, boolean verified, boolean isKnown)
            implements PeerReply {

        static final int KIND = 0x81;
        private static final int VERIFIED = 1;
        private static final int KNOWN = 2;

        /** One with the record. */
        public ReadReply(long id, Epoch epoch, SharedRecord record, boolean verified) {
            this(id, epoch, record, verified, false);
        }

        /** The same for whoever has the record. */
        public ReadReply asKnown() {
            return new ReadReply(id, epoch, new SharedRecord(Siblings.NONE, 0), verified, true);
        }

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            out.u8((verified ? VERIFIED : 0) | (isKnown ? KNOWN : 0));
            out.u8(record.copies());
            VersionCodec.encode(out, record.siblings());
        }

        static ReadReply decode(long id, Epoch epoch, Input in) throws MalformedException {
            int flags = in.u8();
            int copies = MessageFields.atMost(StoredRecord.MAX_COPIES, in.u8(), "replicas");
            return new ReadReply(
                    id,
                    epoch,
                    new SharedRecord(VersionCodec.decodeSiblings(in), copies),
                    (flags & VERIFIED) != 0,
                    (flags & KNOWN) != 0);
        }
    }

    /** The siblings are durable at the replica. */
    record Stored(long id, Epoch epoch) implements PeerReply {

        static final int KIND = 0x82;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {}
    }

    /**
     * The hint is durable at the replica.
     *
     * @param pauseMillis how long the sender is to wait before it sends the next one
     */
    record Delivered(long id, Epoch epoch, int pauseMillis) implements PeerReply {

        static final int KIND = 0x87;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            out.u32(pauseMillis);
        }

        static Delivered decode(long id, Epoch epoch, Input in) throws MalformedException {
            return new Delivered(id, epoch, MessageFields.count(in));
        }
    }

    /** The result of a forwarded write. */
    record Forwarded(long id, Epoch epoch, WriteOutcome outcome) implements PeerReply {

        static final int KIND = 0x83;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            OutcomeCodec.encode(outcome, out);
        }

        /** Null where the outcome is one of a newer version. */
        static @Nullable Forwarded decode(long id, Epoch epoch, Input in)
                throws MalformedException {
            WriteOutcome outcome = OutcomeCodec.decode(in);
            return outcome == null ? null : new Forwarded(id, epoch, outcome);
        }
    }

    /**
     * Live keys in byte order.
     *
     * @param resumeAfter where the next step begins, or null at the end of the partition
     * @param complete whether the replica still knows all that it was ever told of them
     */
    @SuppressWarnings("ArrayRecordComponent") // a message, compared by nobody
    record Keys(
            long id,
            Epoch epoch,
            List<byte[]> keys,
            byte @Nullable [] resumeAfter,
            boolean complete)
            implements PeerReply {

        static final int KIND = 0x84;

        private static final int WITH_RESUME = 1;

        /** Some may be missing. Nodes of 1.0 neither say nor hear it. */
        private static final int INCOMPLETE = 2;

        private static final int MIN_KEY_BYTES = 2;

        /** Those of a replica that has forgotten nothing. */
        public Keys(long id, Epoch epoch, List<byte[]> keys, byte @Nullable [] resumeAfter) {
            this(id, epoch, keys, resumeAfter, true);
        }

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            out.u8((resumeAfter != null ? WITH_RESUME : 0) | (complete ? 0 : INCOMPLETE));
            out.varint(keys.size());
            for (byte[] key : keys) {
                MessageFields.putBytes(out, key);
            }
            if (resumeAfter != null) {
                MessageFields.putBytes(out, resumeAfter);
            }
        }

        static Keys decode(long id, Epoch epoch, Input in) throws MalformedException {
            int flags = in.u8();
            int count = in.count(MIN_KEY_BYTES);
            List<byte[]> keys = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                keys.add(MessageFields.bytes(in));
            }
            byte @Nullable [] resumeAfter =
                    (flags & WITH_RESUME) != 0 ? MessageFields.bytes(in) : null;
            return new Keys(id, epoch, keys, resumeAfter, (flags & INCOMPLETE) == 0);
        }
    }

    /**
     * The first keys of a range on one replica, in the requested order.
     *
     * @param hasMore whether the range has keys after the last row
     * @param counts whether the page counts towards the quorum
     */
    record RangePage(long id, Epoch epoch, List<RangeRow> rows, boolean hasMore, boolean counts)
            implements PeerReply {

        static final int KIND = 0x8C;

        private static final int HAS_MORE = 1;
        private static final int COUNTS = 2;

        public RangePage {
            if (hasMore && rows.isEmpty()) {
                throw new IllegalArgumentException("an empty page must be the last");
            }
        }

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            out.u8((hasMore ? HAS_MORE : 0) | (counts ? COUNTS : 0));
            out.varint(rows.size());
            rows.forEach(row -> row.encode(out));
        }

        static RangePage decode(long id, Epoch epoch, Input in) throws MalformedException {
            int flags = in.u8();
            List<RangeRow> rows = new ArrayList<>();
            for (int left = MessageFields.atMost(RangeFetch.MAX_ROWS, in.count(1), "rows");
                    left > 0;
                    left--) {
                rows.add(RangeRow.decode(in));
            }
            return new RangePage(id, epoch, rows, (flags & HAS_MORE) != 0, (flags & COUNTS) != 0);
        }
    }

    /** Acknowledges a probe of a shard. */
    record Present(long id, Epoch epoch) implements PeerReply {

        static final int KIND = 0x8A;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {}
    }

    /** A node's status report. */
    record Reported(long id, Epoch epoch, String text) implements PeerReply {

        static final int KIND = 0x8B;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            out.text(text);
        }
    }

    /** The request was not served, and nothing was changed. */
    record Refused(long id, Epoch epoch, Reason reason) implements PeerReply {

        static final int KIND = 0x86;

        @Override
        public int kind() {
            return KIND;
        }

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
        /** Disk or map is full. */
        FULL,
        /** The request's time had passed. */
        EXPIRED,
        /** The node's disk failed; whether the siblings are kept is unknown. */
        STORAGE_FAILED,
        /**
         * The request does not make sense to the receiver: another partition count, a partition it
         * does not hold.
         */
        MISDIRECTED,
        /** The sender goes by another ring. */
        OTHER_EPOCH;

        private static final List<Reason> ALL = List.of(values());

        /** A reason of a newer version might mean anything, and this one promises the least. */
        static Reason of(int ordinal) {
            return ordinal < ALL.size() ? ALL.get(ordinal) : STORAGE_FAILED;
        }

        /** Why an update that did not become durable did not. */
        public static Reason of(UpdateOutcome outcome) {
            return switch (outcome) {
                case UpdateOutcome.Durable _, UpdateOutcome.Failed _, UpdateOutcome.Refused _ ->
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

        /** What it says of the replica that gave it. */
        public ReplicaState state() {
            return switch (this) {
                case OVERLOADED -> ReplicaState.OVERLOADED;
                case FULL -> ReplicaState.FULL;
                case NOT_READY -> ReplicaState.NOT_READY;
                case EXPIRED -> ReplicaState.TIMEOUT;
                case UNSUPPORTED, STORAGE_FAILED, MISDIRECTED, OTHER_EPOCH -> ReplicaState.FAILED;
            };
        }
    }

    /** The trace steps of a forwarded request. Its reply follows with the same id. */
    record TraceSteps(long id, Epoch epoch, List<RequestTrace.Step> steps) implements PeerReply {
        static final int KIND = 0xC0;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            out.varint(steps.size());
            for (RequestTrace.Step step : steps) {
                out.text(step.from().value());
                out.text(step.to().value());
                out.text(step.what());
                out.u64(step.atNanos());
                out.u64(step.nanos());
                out.text(step.answer());
            }
        }

        static TraceSteps decode(long id, Epoch epoch, Input in) throws MalformedException {
            List<RequestTrace.Step> steps = new ArrayList<>();
            for (int left = in.count(2 * Long.BYTES); left > 0; left--) {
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

    /**
     * A page of a shard's change index.
     *
     * @param shards the number of shards of the node
     * @param isComplete whether the shard had every write that it ever acknowledged, and was in the
     *     request's epoch
     */
    record ChangePage(long id, Epoch epoch, int shards, boolean isComplete, ChangeScan.Result page)
            implements PeerReply {
        private static final int COMPLETE = 1;
        private static final int AT_END = 2;
        private static final int INDEXED = 4;
        static final int KIND = 0xD0;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            out.u8(shards - 1);
            out.u8(
                    (isComplete ? COMPLETE : 0)
                            | (page.isAtEnd() ? AT_END : 0)
                            | (page.isIndexed() ? INDEXED : 0));
            ChangeCodec.put(out, page.from());
            out.varint(page.to());
            out.varint(page.entries().size());
            for (ChangeScan.Entry entry : page.entries()) {
                out.varint(entry.position());
                MessageFields.putKey(out, entry.key());
                ChangeCodec.put(out, entry.stamp());
                VersionCodec.encode(out, entry.context());
            }
        }

        static ChangePage decode(long id, Epoch epoch, Input in) throws MalformedException {
            int shards = in.u8() + 1;
            int flags = in.u8();
            ChangePosition from = ChangeCodec.position(in);
            long to = ChangeCodec.number(in);
            List<ChangeScan.Entry> entries = new ArrayList<>();
            for (int left = MessageFields.atMost(ChangeScan.MAX_ROWS, in.count(1), "rows");
                    left > 0;
                    left--) {
                entries.add(
                        new ChangeScan.Entry(
                                ChangeCodec.number(in),
                                MessageFields.key(in),
                                ChangeCodec.stamp(in),
                                VersionCodec.decodeContext(in)));
            }
            return new ChangePage(
                    id,
                    epoch,
                    shards,
                    (flags & COMPLETE) != 0,
                    new ChangeScan.Result(
                            from, entries, to, (flags & AT_END) != 0, (flags & INDEXED) != 0));
        }
    }

    /** A stamp for each key of the request. */
    record Stamped(long id, Epoch epoch, List<Stamp> stamps) implements PeerReply {
        static final int KIND = 0xD1;

        @Override
        public int kind() {
            return KIND;
        }

        @Override
        public void encode(Output out) {
            out.varint(stamps.size());
            stamps.forEach(stamp -> ChangeCodec.put(out, stamp));
        }

        static Stamped decode(long id, Epoch epoch, Input in) throws MalformedException {
            List<Stamp> stamps = new ArrayList<>();
            for (int left = in.count(3 * Long.BYTES); left > 0; left--) {
                stamps.add(ChangeCodec.stamp(in));
            }
            return new Stamped(id, epoch, stamps);
        }
    }
}
