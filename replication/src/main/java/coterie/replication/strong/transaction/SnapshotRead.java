package coterie.replication.strong.transaction;

import coterie.replication.api.Failure;
import coterie.replication.api.SnapshotOutcome;
import coterie.replication.api.StrongOutcome;
import coterie.replication.shard.Event;
import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.strong.register.Version;
import coterie.ring.Epoch;
import coterie.ring.Key;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a consistent snapshot of several strong keys. It rereads them until two rounds agree, which
 * proves that all values were current between those rounds. If writers leave no such gap, it holds
 * the keys with a transaction that changes nothing.
 */
final class SnapshotRead {

    private static final int MAX_ROUNDS = 3;

    private final DeadlineScope task;
    private final Transactions transactions;
    private final List<Key> keys;
    private final Consumer<SnapshotOutcome> listener;
    private final SortedMap<Key, StrongOutcome.Found> values = new TreeMap<>();
    private final Map<Key, Revision> revisions = new HashMap<>();
    private long bytes;
    private @Nullable SnapshotOutcome rejection;

    /** A marker that changes with every write to a key. */
    private sealed interface Revision {}

    private record Written(Version version) implements Revision {}

    /**
     * The revision of a key without a version. A key that was written, deleted and purged looks
     * unwritten, but its replicas then report a higher forgotten ballot or another epoch.
     */
    private record Blank(Ballot forgotten, Epoch epoch) implements Revision {}

    SnapshotRead(
            TransactionEnvironment site,
            Transactions transactions,
            List<Key> keys,
            long timeoutNanos,
            Consumer<SnapshotOutcome> listener) {
        this.task = new DeadlineScope(site, timeoutNanos, this::answer);
        this.transactions = transactions;
        this.keys = keys;
        this.listener = listener;
    }

    void start() {
        round(1);
    }

    private void round(int number) {
        Map<Key, Revision> before = Map.copyOf(revisions);
        readAll(
                task,
                () -> {
                    if (rejection != null || revisions.equals(before)) {
                        task.end();
                        answer(outcome());
                    } else if (number < MAX_ROUNDS) {
                        round(number + 1);
                    } else {
                        task.end();
                        task.happened(Event.SNAPSHOT_HELD_KEYS);
                        transactions.hold(
                                keys,
                                Math.max(0, task.remainingNanos()),
                                this::readAll,
                                held ->
                                        answer(
                                                held instanceof Failure failure
                                                        ? failure
                                                        : outcome()));
                    }
                });
    }

    private void readAll(DeadlineScope within, Runnable done) {
        dropValues();
        DeadlineScope.forEach(
                keys,
                (key, over) -> {
                    if (rejection != null) {
                        over.run();
                    } else {
                        new IntentResolver(within).read(key, seen -> note(key, seen, over));
                    }
                },
                done);
    }

    private void note(Key key, StrongOutcome.Unresolved seen, Runnable over) {
        RegisterState state = seen.state();
        Version version = state.version();
        revisions.put(
                key,
                version == null
                        ? new Blank(state.memory().forgotten(), seen.epoch())
                        : new Written(version));
        if (StrongOutcome.of(state) instanceof StrongOutcome.Found found && rejection == null) {
            keep(key, found);
        }
        over.run();
    }

    private void keep(Key key, StrongOutcome.Found found) {
        values.put(key, found);
        bytes += found.content().sizeBytes();
        boolean hasRoom = transactions.countSnapshotBytes(found.content().sizeBytes());
        if (bytes > SnapshotOutcome.MAX_BYTES || !hasRoom) {
            rejection =
                    bytes > SnapshotOutcome.MAX_BYTES
                            ? SnapshotOutcome.TooLarge.TOO_LARGE
                            : Failure.Overloaded.OVERLOADED;
            dropValues();
        }
    }

    private void dropValues() {
        boolean _ = transactions.countSnapshotBytes(-bytes);
        bytes = 0;
        values.clear();
    }

    private SnapshotOutcome outcome() {
        return rejection != null ? rejection : new SnapshotOutcome.Taken(new TreeMap<>(values));
    }

    private void answer(SnapshotOutcome outcome) {
        dropValues();
        listener.accept(outcome);
    }
}
