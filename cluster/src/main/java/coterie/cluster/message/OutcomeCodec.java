package coterie.cluster.message;

import coterie.cluster.api.Failure;
import coterie.cluster.api.PartialRead;
import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.api.WriteOutcome;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.update.Change;
import coterie.storage.update.Observation;
import coterie.storage.version.CausalContext;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes a write's outcome, which the coordinator returns to the node that forwarded
 * the write.
 */
@SuppressWarnings("EnumOrdinal") // the enums are append-only, which a golden test enforces
public final class OutcomeCodec {

    private static final int WRITTEN = 0;
    private static final int TOO_MANY_SIBLINGS = 1;
    private static final int SIBLINGS_TOO_LARGE = 2;
    private static final int UNKNOWN_DOTS = 3;
    private static final int QUORUM_NOT_MET = 4;
    private static final int INVALID_QUORUM = 5;
    private static final int OVERLOADED = 6;
    private static final int STORAGE_FULL = 7;
    private static final int NOT_READY = 8;
    private static final int UNKNOWN_MEMBER = 9;

    /** A successful write to a last-write-wins bucket. */
    private static final int WRITTEN_WITH_TIMESTAMP = 10;

    private static final int NO_LEASE = 11;
    private static final int CONTENDED = 12;
    private static final int WRONG_TYPE = 13;
    private static final int CANCELLED = 14;
    private static final int ID_IN_USE = 15;
    private static final int UNSAFE_RESEND = 16;
    private static final int COUNTER_CHANGED = 17;

    private static final int PRESENT = 1;
    private static final int MIN_TARGET_BYTES = 3;
    private static final int MIN_REPORT_BYTES = MIN_TARGET_BYTES + 1;

    private static final List<Failure.Outcome> OUTCOMES = List.of(Failure.Outcome.values());
    private static final List<Failure.ReplicaState> STATES = List.of(Failure.ReplicaState.values());

    private static final List<PartialRead> PARTIAL_READS = List.of(PartialRead.values());

    private OutcomeCodec() {}

    public static void encode(WriteOutcome outcome, Output out) {
        switch (outcome) {
            case WriteOutcome.Written written -> {
                Long latestMillis = written.latestWriteMillis();
                out.u8(latestMillis == null ? WRITTEN : WRITTEN_WITH_TIMESTAMP);
                if (latestMillis != null) {
                    out.u64(latestMillis);
                }
                VersionCodec.encode(out, written.context());
                encode(written.receipt(), out);
                out.varint(written.siblingCount());
                if (written.partialRead() != null || !written.observed().isEmpty()) {
                    out.u8(written.partialRead() == null ? 0 : 1 + written.partialRead().ordinal());
                }
                if (!written.observed().isEmpty()) {
                    written.observed().encode(out);
                }
            }
            case WriteOutcome.NotTouched _ ->
                    throw new IllegalArgumentException("a touch is forwarded only after its read");
            case WriteOutcome.Rejected rejected -> encode(rejected.reason(), out);
            case Failure failure -> encode(failure, out);
        }
    }

    private static void encode(Change.WriteRejection reason, Output out) {
        switch (reason) {
            case Change.TooManySiblings rejected -> {
                out.u8(TOO_MANY_SIBLINGS);
                out.u32(rejected.limit());
            }
            case Change.SiblingsTooLarge rejected -> {
                out.u8(SIBLINGS_TOO_LARGE);
                out.u64(rejected.limitBytes());
            }
            case Change.WrongType _ -> out.u8(WRONG_TYPE);
            case Change.Cancelled _ -> out.u8(CANCELLED);
            case Change.IdInUse _ -> out.u8(ID_IN_USE);
            case Change.UnsafeResend _ -> out.u8(UNSAFE_RESEND);
            case Change.CounterChanged _ -> out.u8(COUNTER_CHANGED);
            case Change.UnissuedDot rejected -> {
                out.u8(UNKNOWN_DOTS);
                out.u64(rejected.lastIssued());
            }
        }
    }

    private static void encode(Failure failure, Output out) {
        switch (failure) {
            case Failure.QuorumNotMet quorumNotMet -> encode(quorumNotMet, out);
            case Failure.InvalidQuorum invalid -> {
                out.u8(INVALID_QUORUM);
                Integer required = invalid.required();
                out.u8(required != null ? PRESENT : 0);
                out.u32(invalid.n());
                out.u32(required != null ? required : 0);
                out.u32(invalid.members());
            }
            case Failure.Overloaded _ -> out.u8(OVERLOADED);
            case Failure.StorageFull _ -> out.u8(STORAGE_FULL);
            case Failure.NotReady notReady -> {
                out.u8(NOT_READY);
                out.text(notReady.reason());
            }
            case Failure.NoLease noLease -> {
                out.u8(NO_LEASE);
                MessageFields.putNode(out, noLease.node());
            }
            case Failure.Contended contended -> {
                out.u8(CONTENDED);
                MessageFields.putKey(out, contended.key());
            }
            case Failure.UnknownMember unknown -> {
                out.u8(UNKNOWN_MEMBER);
                MessageFields.putNode(out, unknown.node());
            }
        }
    }

    private static void encode(Failure.QuorumNotMet failure, Output out) {
        out.u8(QUORUM_NOT_MET);
        out.u8(failure.outcome().ordinal());
        out.u32(failure.required());
        out.u32(failure.received());
        out.varint(failure.replicas().size());
        for (Failure.ReplicaReport report : failure.replicas()) {
            putTarget(out, report.replica());
            out.u8(report.state().ordinal());
        }
    }

    private static void encode(QuorumReceipt receipt, Output out) {
        out.u32(receipt.required());
        MessageFields.putNode(out, receipt.coordinator());
        out.u64(receipt.epoch().value());
        out.varint(receipt.replicas().size());
        for (Target replica : receipt.replicas()) {
            putTarget(out, replica);
        }
    }

    private static void putTarget(Output out, Target target) {
        NodeId primary = target.fallbackFor();
        out.u8(primary != null ? PRESENT : 0);
        MessageFields.putNode(out, target.node());
        if (primary != null) {
            MessageFields.putNode(out, primary);
        }
    }

    private static Target readTarget(Input in) throws MalformedException {
        boolean isFallback = (in.u8() & PRESENT) != 0;
        NodeId node = MessageFields.readNode(in);
        return new Target(node, isFallback ? MessageFields.readNode(in) : null);
    }

    /** Returns null for an outcome that only a newer version knows. */
    public static @Nullable WriteOutcome decode(Input in) throws MalformedException {
        return switch (in.u8()) {
            case WRITTEN -> readWritten(null, in);
            case WRITTEN_WITH_TIMESTAMP -> readWritten(in.u64(), in);
            case TOO_MANY_SIBLINGS ->
                    new WriteOutcome.Rejected(new Change.TooManySiblings(in.u32()));
            case SIBLINGS_TOO_LARGE ->
                    new WriteOutcome.Rejected(new Change.SiblingsTooLarge(in.u64()));
            case UNKNOWN_DOTS -> new WriteOutcome.Rejected(new Change.UnissuedDot(in.u64()));
            case WRONG_TYPE -> new WriteOutcome.Rejected(Change.WrongType.WRONG_TYPE);
            case CANCELLED -> new WriteOutcome.Rejected(Change.Cancelled.CANCELLED);
            case ID_IN_USE -> new WriteOutcome.Rejected(Change.IdInUse.ID_IN_USE);
            case UNSAFE_RESEND -> new WriteOutcome.Rejected(Change.UnsafeResend.UNSAFE_RESEND);
            case COUNTER_CHANGED ->
                    new WriteOutcome.Rejected(Change.CounterChanged.COUNTER_CHANGED);
            case QUORUM_NOT_MET -> readQuorumNotMet(in);
            case INVALID_QUORUM -> readInvalidQuorum(in);
            case OVERLOADED -> Failure.Overloaded.OVERLOADED;
            case STORAGE_FULL -> Failure.StorageFull.FULL;
            case NOT_READY -> new Failure.NotReady(in.text());
            case NO_LEASE -> new Failure.NoLease(MessageFields.readNode(in));
            case CONTENDED -> new Failure.Contended(MessageFields.readKey(in));
            case UNKNOWN_MEMBER -> new Failure.UnknownMember(MessageFields.readNode(in));
            default -> null;
        };
    }

    private static WriteOutcome readWritten(@Nullable Long latestMillis, Input in)
            throws MalformedException {
        CausalContext context = VersionCodec.decodeContext(in);
        QuorumReceipt receipt = readReceipt(in);
        int siblingCount = Math.clamp(in.varint(), 0, Integer.MAX_VALUE);
        int partial = in.remaining() == 0 ? 0 : Math.min(in.u8(), PARTIAL_READS.size());
        return new WriteOutcome.Written(
                context,
                receipt,
                latestMillis,
                siblingCount,
                partial == 0 ? null : PARTIAL_READS.get(partial - 1),
                in.remaining() == 0 ? Observation.NONE : Observation.decode(in));
    }

    private static QuorumReceipt readReceipt(Input in) throws MalformedException {
        int required = in.u32();
        NodeId coordinator = MessageFields.readNode(in);
        Epoch epoch = new Epoch(in.u64());
        int count = in.count(MIN_TARGET_BYTES);
        List<Target> replicas = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            replicas.add(readTarget(in));
        }
        return new QuorumReceipt(replicas, required, coordinator, epoch);
    }

    private static Failure readInvalidQuorum(Input in) throws MalformedException {
        boolean hasRequired = (in.u8() & PRESENT) != 0;
        int n = in.u32();
        int required = in.u32();
        return new Failure.InvalidQuorum(n, hasRequired ? required : null, in.u32());
    }

    private static Failure readQuorumNotMet(Input in) throws MalformedException {
        Failure.Outcome outcome = outcome(in.u8());
        int required = in.u32();
        int received = in.u32();
        int count = in.count(MIN_REPORT_BYTES);
        List<Failure.ReplicaReport> reports = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            Target replica = readTarget(in);
            reports.add(new Failure.ReplicaReport(replica, state(in.u8())));
        }
        return new Failure.QuorumNotMet(required, received, reports, outcome);
    }

    /* An unknown ordinal from a newer version maps to the value with the weakest guarantee. */

    private static Failure.Outcome outcome(int ordinal) {
        return ordinal < OUTCOMES.size() ? OUTCOMES.get(ordinal) : Failure.Outcome.UNKNOWN;
    }

    private static Failure.ReplicaState state(int ordinal) {
        return ordinal < STATES.size() ? STATES.get(ordinal) : Failure.ReplicaState.FAILED;
    }
}
