package coterie.replication.strong.transaction;

import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.StrongRequest.Change;
import coterie.replication.strong.register.Condition;
import coterie.replication.strong.register.IdealRegisters;
import coterie.replication.strong.register.Intent;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.strong.register.Version;
import coterie.replication.strong.transaction.TransactionHistory.Kind;
import coterie.ring.Key;
import coterie.storage.version.Content;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Carries one coordinator's steps to the registers, and falsifies them so that it seems to make a
 * {@link TransactionFault}.
 */
final class FaultyLine {

    private final TransactionFault fault;
    private final @Nullable Kind kind;
    private final TransactionWorld.Sending sending;
    private final IdealRegisters registers;
    private final Map<Key, StrongOutcome> remembered = new HashMap<>();

    FaultyLine(
            TransactionFault fault,
            @Nullable Kind kind,
            TransactionWorld.Sending sending,
            IdealRegisters registers) {
        this.fault = fault;
        this.kind = kind;
        this.sending = sending;
        this.registers = registers;
    }

    void carry(StrongRequest request, Version version, Consumer<StrongOutcome> answer) {
        sending.arrive(
                false,
                () ->
                        answer.accept(
                                switch (request.action()) {
                                    case StrongRequest.Read _, StrongRequest.Inspect _ ->
                                            read(request, version);
                                    case Change change when isRecord(request) ->
                                            record(request, change, version);
                                    case StrongRequest.Action action ->
                                            change(request, action, version);
                                }));
    }

    private static boolean isRecord(StrongRequest request) {
        return request.key().bucket().equals(TransactionRecord.BUCKET);
    }

    private StrongOutcome read(StrongRequest request, Version version) {
        StrongOutcome truth = sending.apply(request, version);
        StrongOutcome first = remembered.computeIfAbsent(request.key(), _ -> truth);
        return switch (fault) {
            case READS_ONCE -> kind == Kind.SNAPSHOT ? first : truth;
            case TRUSTS_PENDING ->
                    kind == Kind.SNAPSHOT
                                    && isRecord(request)
                                    && first instanceof StrongOutcome.Found found
                                    && TransactionRecord.decode(found.content()).isOpen()
                            ? first
                            : truth;
            case GONE_MEANS_ABORTED -> kind == Kind.READ ? first : truth;
            case SHOWS_UNDECIDED ->
                    kind == Kind.READ && truth instanceof StrongOutcome.Unresolved seen
                            ? StrongOutcome.of(seen.state().resolved(true))
                            : truth;
            case BLANK_IS_UNCHANGED ->
                    truth instanceof StrongOutcome.Unresolved seen
                                    && !seen.state().isPresent()
                                    && seen.state().intent() == null
                            ? new StrongOutcome.Unresolved(
                                    new IdealRegisters().state(request.key()), seen.epoch())
                            : truth;
            default -> truth;
        };
    }

    private StrongOutcome record(StrongRequest request, Change change, Version version) {
        TransactionRecord record = TransactionRecord.decode((Content) change.value());
        boolean isAbort = record.status() == TransactionRecord.Undecided.ABORTED;
        boolean isRejection = !record.isOpen() && !isAbort && !record.isCommitted();
        if ((fault == TransactionFault.RUNS_AGAIN && record.isOpen())
                || (fault == TransactionFault.COMMITS_UNASKED && record.isCommitted())) {
            return sending.apply(
                    with(request, new Change(Condition.Always.ALWAYS, change.value())), version);
        }
        if ((fault == TransactionFault.REFUSES_LIGHTLY && isRejection)
                || (fault == TransactionFault.STEALS_UNDECIDED && isAbort)) {
            return new StrongOutcome.Changed(version);
        }
        if (record.isOpen() && fault == TransactionFault.OPENS_ALONG) {
            return assumed(request, version);
        }
        if (record.isOpen()
                && (fault == TransactionFault.REPEATS_OPEN
                        || fault == TransactionFault.FORGOTTEN_RETURNS)) {
            // The two differ only in who makes the copy, the coordinator or the register.
            applyLate(request, version);
        }
        return sending.apply(request, version);
    }

    private StrongOutcome change(
            StrongRequest request, StrongRequest.Action action, Version version) {
        RegisterState before = registers.state(request.key());
        Intent there = before.intent();
        if (action instanceof StrongRequest.Intend intend
                && there == null
                && intend.condition().holds(before)) {
            if (fault == TransactionFault.CHECKS_WITHOUT_HOLDING
                    && intend.intent().next() == null
                    && kind == Kind.TRANSACTION) {
                return new StrongOutcome.Changed(version);
            }
            if (fault == TransactionFault.COMMITS_EARLY) {
                return assumed(request, version);
            }
            if (fault == TransactionFault.INSTALLS_BLINDLY) {
                applyLate(request, version);
            }
        }
        if (fault == TransactionFault.OVERWRITES_INTENT && action instanceof Change) {
            registers.states().put(request.key(), before.resolved(false));
        }
        if (fault == TransactionFault.RESOLVES_BLINDLY
                && action instanceof StrongRequest.Resolve resolve
                && there != null) {
            return sending.apply(
                    with(
                            request,
                            new StrongRequest.Resolve(there.attempt(), resolve.isCommitted())),
                    version);
        }
        return sending.apply(request, version);
    }

    /** Acknowledges a change that is still on its way. */
    private StrongOutcome assumed(StrongRequest request, Version version) {
        sending.arrive(
                false,
                () -> {
                    var _ = sending.apply(request, version);
                });
        return new StrongOutcome.Changed(version);
    }

    private void applyLate(StrongRequest request, Version version) {
        sending.arrive(
                true,
                () -> {
                    var _ = sending.apply(request, version);
                });
    }

    private static StrongRequest with(StrongRequest request, StrongRequest.Action action) {
        return new StrongRequest(request.key(), action, request.fence(), request.timeoutNanos());
    }
}
