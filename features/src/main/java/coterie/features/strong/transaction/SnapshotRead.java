package coterie.features.strong.transaction;

import coterie.cluster.api.Failure;
import coterie.cluster.api.SnapshotOutcome;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.environment.Event;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.storage.memory.Reservation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a consistent snapshot of several strong keys. It rereads them until two rounds agree, which
 * proves that all values were current between those rounds. If concurrent writes keep changing the
 * keys, it locks them with a transaction that writes nothing.
 */
final class SnapshotRead {

    private static final int MAX_ROUNDS = 3;

    private final DeadlineScope scope;
    private final Transactions transactions;

    private final List<Key> keys;
    private final Consumer<SnapshotOutcome> listener;
    private final SortedMap<Key, StrongOutcome.Found> values = new TreeMap<>();
    private final Map<Key, Revision> revisions = new HashMap<>();
    private Reservation memory;
    private long valueBytes;
    private long reservedBytes;
    private @Nullable SnapshotOutcome rejection;

    /** A marker that changes with every write to a key. */
    private sealed interface Revision {}

    private record Written(Version version) implements Revision {}

    /**
     * The revision of a key without a version. A key that was written, deleted and purged looks
     * unwritten, but its replicas then report a higher {@code evictedUpTo} ballot or another epoch.
     */
    private record Unwritten(Ballot evictedUpTo, Epoch epoch) implements Revision {}

    SnapshotRead(
            TransactionEnvironment context,
            Transactions transactions,
            List<Key> keys,
            long timeoutNanos,
            Consumer<SnapshotOutcome> listener) {
        this.scope = new DeadlineScope(context, timeoutNanos, this::respond);
        this.transactions = transactions;
        this.memory = scope.memory();
        this.keys = keys;
        this.listener = listener;
    }

    void start() {
        scope.giveUpIfOverloaded(() -> respond(Failure.Overloaded.OVERLOADED));
        readRound(1);
    }

    private void readRound(int roundNumber) {
        Map<Key, Revision> before = Map.copyOf(revisions);
        readAll(
                scope,
                () -> {
                    if (revisions.equals(before)) {
                        scope.end();
                        respond(outcome());
                    } else if (roundNumber < MAX_ROUNDS) {
                        readRound(roundNumber + 1);
                    } else {
                        scope.end();
                        scope.recordEvent(Event.SNAPSHOT_LOCKED_KEYS);
                        transactions.holdKeys(
                                keys,
                                Math.max(0, scope.remainingNanos()),
                                this::readAll,
                                result ->
                                        respond(
                                                result instanceof Failure failure
                                                        ? failure
                                                        : outcome()));
                    }
                });
    }

    private void readAll(DeadlineScope readScope, Runnable onDone) {
        dropValues();
        memory = readScope.memory();
        DeadlineScope.forEachConcurrently(
                keys,
                (key, onKeyDone) -> {
                    if (rejection != null) {
                        onKeyDone.run();
                    } else {
                        new IntentResolver(readScope)
                                .read(key, observed -> recordRead(key, observed, onKeyDone));
                    }
                },
                onDone);
    }

    private void recordRead(Key key, StrongOutcome.RawRegister observed, Runnable onKeyDone) {
        RegisterState state = observed.state();
        Version version = state.version();
        revisions.put(
                key,
                version == null
                        ? new Unwritten(state.recentWrites().evictedUpTo(), observed.epoch())
                        : new Written(version));
        if (StrongOutcome.of(state) instanceof StrongOutcome.Found found && rejection == null) {
            addValue(key, found);
        }
        if (rejection != null && scope.isOpen()) {
            // The other reads need not finish. Those under locks do, so that the locks are
            // released.
            scope.end();
            respond(rejection);
            return;
        }
        onKeyDone.run();
    }

    private void addValue(Key key, StrongOutcome.Found found) {
        valueBytes += found.content().sizeBytes();
        if (valueBytes > SnapshotOutcome.MAX_BYTES) {
            rejection = SnapshotOutcome.TooLarge.TOO_LARGE;
        } else if (!memory.tryAdd(found.content().heapBytes())) {
            rejection = Failure.Overloaded.OVERLOADED;
        } else {
            reservedBytes += found.content().heapBytes();
            values.put(key, found);
            return;
        }
        dropValues();
    }

    private void dropValues() {
        memory.release(reservedBytes);
        reservedBytes = 0;
        valueBytes = 0;
        values.clear();
    }

    private SnapshotOutcome outcome() {
        return rejection != null ? rejection : new SnapshotOutcome.Taken(new TreeMap<>(values));
    }

    private void respond(SnapshotOutcome outcome) {
        dropValues();
        listener.accept(outcome);
    }
}
