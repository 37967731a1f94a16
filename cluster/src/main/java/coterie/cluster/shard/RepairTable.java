package coterie.cluster.shard;

import static coterie.storage.row.PendingRepair.Reason.POSSIBLE_DATA_LOSS;

import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.PendingRepairChange;
import coterie.storage.PendingRepairChange.MarkPending;
import coterie.storage.PendingRepairChange.MarkRepaired;
import coterie.storage.StorageEngine;
import coterie.storage.row.PendingRepair;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Reads and changes a shard's stored pending repairs, without interpreting them. */
final class RepairTable {
    private static final NodeId LOWEST_NAME = new NodeId("-");

    private final StorageEngine engine;

    /**
     * The changes that are not durable yet. The storage drops a change that it cannot store, so
     * {@link #retry} repeats these.
     */
    private final Map<PendingRepairChange, Runnable> unsaved = new LinkedHashMap<>();

    RepairTable(StorageEngine engine) {
        this.engine = engine;
    }

    boolean has(PendingRepair row) {
        return engine.pendingRepairs().containsKey(row);
    }

    /** The commit that last recorded the row, or 0. */
    long commitOf(PendingRepair row) {
        return engine.pendingRepairs().getOrDefault(row, 0L);
    }

    /** Each row with the commit that last recorded it. Thread-safe. */
    SortedMap<PendingRepair, Long> rows(Predicate<PendingRepair> filter) {
        SortedMap<PendingRepair, Long> rows = new TreeMap<>(engine.pendingRepairs());
        rows.keySet().removeIf(filter.negate());
        return rows;
    }

    /** The rows about this shard's own replica. */
    Stream<PendingRepair> rowsOf(PartitionId partition) {
        return engine
                .pendingRepairs()
                .tailMap(new PendingRepair(partition, LOWEST_NAME, POSSIBLE_DATA_LOSS))
                .keySet()
                .stream()
                .takeWhile(row -> row.partition().equals(partition));
    }

    List<PendingRepair> unsavedRows() {
        return unsaved.keySet().stream()
                .flatMap(change ->
                        change instanceof MarkPending mark
                                ? Stream.of(mark.pendingRepair())
                                : Stream.empty())
                .toList();
    }

    /**
     * Returns the change that clears a marker, whichever commit recorded it. It cannot erase newer
     * damage, because the storage marks damage only while the shard is closed.
     */
    static PendingRepairChange clearing(PendingRepair marker) {
        return new MarkRepaired(marker, Long.MAX_VALUE);
    }

    void clear(PendingRepair marker) {
        if (has(marker)) {
            apply(clearing(marker), () -> {});
        }
    }

    /** Submits the change once. If the storage drops it, {@code onDurable} never runs. */
    void apply(PendingRepairChange change, Runnable onDurable) {
        engine.updatePendingRepairs(change, onDurable);
    }

    void applyAll(Collection<? extends PendingRepairChange> changes, Runnable onDurable) {
        forAll(changes, this::apply, onDurable);
    }

    /** Repeats the change until it is durable. Returns false if the same is being saved already. */
    boolean save(PendingRepairChange change, Runnable onDurable) {
        boolean isNew = unsaved.putIfAbsent(change, onDurable) == null;
        if (isNew) {
            submit(change);
        }
        return isNew;
    }

    void saveAll(Collection<? extends PendingRepairChange> changes, Runnable onDurable) {
        forAll(changes, this::save, onDurable);
    }

    void retry() {
        List.copyOf(unsaved.keySet()).forEach(this::submit);
    }

    private void submit(PendingRepairChange change) {
        apply(change, () -> Optional.ofNullable(unsaved.remove(change)).ifPresent(Runnable::run));
    }

    private static void forAll(
            Collection<? extends PendingRepairChange> changes,
            BiConsumer<PendingRepairChange, Runnable> store,
            Runnable onDurable) {
        List<PendingRepairChange> remaining = new ArrayList<>(changes);
        changes.forEach(change ->
                store.accept(
                        change,
                        () -> {
                            if (remaining.remove(change) && remaining.isEmpty()) {
                                onDurable.run();
                            }
                        }));
        if (changes.isEmpty()) {
            onDurable.run();
        }
    }
}
