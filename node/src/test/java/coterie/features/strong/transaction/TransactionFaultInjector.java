package coterie.features.strong.transaction;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.StrongRequest.Change;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Intent;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.features.strong.register.InMemoryRegisters;
import coterie.features.strong.transaction.TransactionHistory.Kind;
import coterie.ring.Key;
import coterie.storage.version.Content;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Delivers one coordinator's requests to the registers, and alters requests or responses to
 * simulate a {@link TransactionFault}.
 */
final class TransactionFaultInjector {

    private final TransactionFault fault;
    private final @Nullable Kind kind;
    private final TransactionSimulation.SimulatedCoordinator coordinator;
    private final InMemoryRegisters registers;
    private final Map<Key, StrongOutcome> firstReads = new HashMap<>();

    TransactionFaultInjector(
            TransactionFault fault,
            @Nullable Kind kind,
            TransactionSimulation.SimulatedCoordinator coordinator,
            InMemoryRegisters registers) {
        this.fault = fault;
        this.kind = kind;
        this.coordinator = coordinator;
        this.registers = registers;
    }

    void deliver(StrongRequest request, Version version, Consumer<StrongOutcome> listener) {
        coordinator.runAfterNetworkDelay(
                false,
                () ->
                        listener.accept(
                                switch (request.action()) {
                                    case StrongRequest.Read _, StrongRequest.Inspect _ ->
                                            read(request, version);
                                    case Change change when isRecord(request) ->
                                            writeRecord(request, change, version);
                                    case StrongRequest.Action action ->
                                            writeKey(request, action, version);
                                }));
    }

    private static boolean isRecord(StrongRequest request) {
        return request.key().bucket().equals(TransactionRecord.BUCKET);
    }

    private StrongOutcome read(StrongRequest request, Version version) {
        StrongOutcome actual = coordinator.apply(request, version);
        StrongOutcome firstRead = firstReads.computeIfAbsent(request.key(), _ -> actual);
        return switch (fault) {
            case SNAPSHOT_READS_ONCE -> kind == Kind.SNAPSHOT ? firstRead : actual;
            case SNAPSHOT_CACHES_OPEN_RECORD ->
                    kind == Kind.SNAPSHOT
                                    && isRecord(request)
                                    && firstRead instanceof StrongOutcome.Found found
                                    && TransactionRecord.decode(found.content()).isOpen()
                            ? firstRead
                            : actual;
            case MISSING_RECORD_MEANS_ABORTED -> kind == Kind.READ ? firstRead : actual;
            case READS_UNCOMMITTED ->
                    kind == Kind.READ && actual instanceof StrongOutcome.RawRegister unresolved
                            ? StrongOutcome.of(unresolved.state().withIntentResolved(true))
                            : actual;
            case PURGED_KEY_LOOKS_UNCHANGED ->
                    actual instanceof StrongOutcome.RawRegister unresolved
                                    && !unresolved.state().isPresent()
                                    && unresolved.state().intent() == null
                            ? new StrongOutcome.RawRegister(
                                    new InMemoryRegisters().state(request.key()),
                                    unresolved.epoch())
                            : actual;
            default -> actual;
        };
    }

    private StrongOutcome writeRecord(StrongRequest request, Change change, Version version) {
        TransactionRecord record = TransactionRecord.decode((Content) change.value());
        boolean isAbort = record.status() == TransactionRecord.Undecided.ABORTED;
        boolean isRejection = !record.isOpen() && !isAbort && !record.isCommitted();
        if ((fault == TransactionFault.REOPENS_DECIDED_RECORD && record.isOpen())
                || (fault == TransactionFault.COMMITS_UNCONDITIONALLY && record.isCommitted())) {
            return coordinator.apply(
                    withAction(request, new Change(Condition.Always.ALWAYS, change.value())),
                    version);
        }
        if ((fault == TransactionFault.REJECTION_NOT_RECORDED && isRejection)
                || (fault == TransactionFault.REMOVES_INTENT_WITHOUT_ABORT && isAbort)) {
            return new StrongOutcome.Changed(version);
        }
        if (record.isOpen() && fault == TransactionFault.INTENTS_BEFORE_OPEN) {
            return acknowledgeEarly(request, version);
        }
        if (record.isOpen()
                && (fault == TransactionFault.REPEATS_OPEN
                        || fault == TransactionFault.REOPENS_PURGED_RECORD)) {
            // These two faults differ only in whether the coordinator
            // or the register duplicates the write.
            applyLate(request, version);
        }
        return coordinator.apply(request, version);
    }

    private StrongOutcome writeKey(
            StrongRequest request, StrongRequest.Action action, Version version) {
        RegisterState before = registers.state(request.key());
        Intent existingIntent = before.intent();
        if (action instanceof StrongRequest.PlaceIntent intend
                && existingIntent == null
                && intend.condition().isMetBy(before)) {
            if (fault == TransactionFault.CHECKS_WITHOUT_HOLDING
                    && intend.intent().newValue() == null
                    && kind == Kind.TRANSACTION) {
                return new StrongOutcome.Changed(version);
            }
            if (fault == TransactionFault.COMMITS_EARLY) {
                return acknowledgeEarly(request, version);
            }
            if (fault == TransactionFault.REPEATS_INTENT) {
                applyLate(request, version);
            }
        }
        if (fault == TransactionFault.OVERWRITES_INTENT && action instanceof Change) {
            registers.states().put(request.key(), before.withIntentResolved(false));
        }
        if (fault == TransactionFault.RESOLVES_ANY_INTENT
                && action instanceof StrongRequest.ResolveIntent resolve
                && existingIntent != null) {
            return coordinator.apply(
                    withAction(
                            request,
                            new StrongRequest.ResolveIntent(
                                    existingIntent.attempt(), resolve.isCommitted())),
                    version);
        }
        return coordinator.apply(request, version);
    }

    /** Acknowledges a write before it is applied. */
    private StrongOutcome acknowledgeEarly(StrongRequest request, Version version) {
        coordinator.runAfterNetworkDelay(
                false,
                () -> {
                    var _ = coordinator.apply(request, version);
                });
        return new StrongOutcome.Changed(version);
    }

    private void applyLate(StrongRequest request, Version version) {
        coordinator.runAfterNetworkDelay(
                true,
                () -> {
                    var _ = coordinator.apply(request, version);
                });
    }

    private static StrongRequest withAction(StrongRequest request, StrongRequest.Action action) {
        return new StrongRequest(
                request.key(), action, request.fencingToken(), request.timeoutNanos());
    }
}
