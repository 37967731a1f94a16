package coterie.simulator.cluster;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.ExpectedVersion;
import coterie.storage.Hint;
import coterie.storage.HintCount;
import coterie.storage.HintScan;
import coterie.storage.Merge;
import coterie.storage.Page;
import coterie.storage.PendingRepairChange;
import coterie.storage.Purge;
import coterie.storage.RecordLookup;
import coterie.storage.RemoveDeliveredHint;
import coterie.storage.SharedRecord;
import coterie.storage.Slot;
import coterie.storage.StorageEngine;
import coterie.storage.StoredRecord;
import coterie.storage.TableScan;
import coterie.storage.Update;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
import coterie.storage.version.CausalContext;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Injects the scenario's {@link PlantedFault} between a node and one of its storage engines. These
 * faults concern hints, pending repairs and the purging of tombstones.
 */
final class EngineFaultInjector {

    /** How long a tombstone stands where nothing but time decides. */
    private static final long TOMBSTONE_NANOS = 300 * Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final Machine machine;
    private final PlantedFault fault;

    EngineFaultInjector(SimulatedCluster cluster, NodeId node) {
        this.cluster = cluster;
        this.machine = cluster.machine(node);
        this.fault = cluster.scenario().fault();
    }

    /** An engine has been opened. */
    void opened(StorageEngine engine) {
        if (fault == PlantedFault.DROPS_HINTS) {
            for (HintCount count : engine.hintCounts()) {
                HintScan all = new HintScan(count.target(), 0, Integer.MAX_VALUE, Long.MAX_VALUE);
                engine.scan(
                        all,
                        page -> {
                            if (page != null) {
                                page.entries().forEach(entry -> drop(engine, count, entry));
                            }
                        });
            }
        }
    }

    private static void drop(StorageEngine engine, HintCount count, HintScan.Entry entry) {
        ExpectedVersion expected = ExpectedVersion.of(entry.key(), entry.hint().record());
        engine.update(
                new Slot.Hint(count.target(), entry.key()),
                new RemoveDeliveredHint(expected),
                _ -> {});
    }

    /** What the engine is asked in place of this. */
    Update instead(Slot slot, Update update) {
        if (fault == PlantedFault.REMOVES_CHANGED_HINTS
                && update instanceof RemoveDeliveredHint
                && slot instanceof Slot.Hint place) {
            Hint hint = machine.disks().hint(place.target(), place.key());
            return hint == null
                    ? update
                    : new RemoveDeliveredHint(ExpectedVersion.of(place.key(), hint.record()));
        }
        return fault == PlantedFault.MERGES_BY_WALL_CLOCK
                        && update instanceof Merge merge
                        && slot instanceof Slot.Own(Key key)
                ? byWallClock(merge, machine.durably(key).siblings())
                : update;
    }

    private static Update byWallClock(Merge merge, Siblings held) {
        Siblings both;
        try {
            both = held.merge(merge.record().siblings());
        } catch (DivergedException _) {
            return merge;
        }
        if (both.values().size() < 2) {
            return merge;
        }
        Sibling last =
                Collections.max(both.values(), Comparator.comparingLong(Sibling::writtenAtMillis));
        Siblings alone = Siblings.of(both.context(), List.of(last));
        return new Merge(new SharedRecord(alone, merge.record().copies()), merge.complete());
    }

    /** What the node is told that it holds. */
    RecordLookup trusted(RecordLookup held) {
        return fault == PlantedFault.TRUSTS_UNVERIFIED
                        && held instanceof RecordLookup.Found(StoredRecord record)
                ? new RecordLookup.Found(
                        new StoredRecord(record.siblings(), record.copies(), record.actor(), true))
                : held;
    }

    /** What the node is told of its trees. */
    @Nullable TreeView remembered(TreeQuery query, @Nullable TreeView view) {
        if (view == null || fault != PlantedFault.TRUSTS_STALE_TREES) {
            return view;
        }
        if (view.trusted()) {
            machine.trees().put(query, view);
        }
        return machine.trees().getOrDefault(query, view);
    }

    /** What the node is shown of its hints. */
    @SuppressWarnings("unchecked") // the page of a HintScan
    <P> @Nullable P shown(TableScan<P> scan, @Nullable P page) {
        if (page != null && scan instanceof HintScan && fault == PlantedFault.UNCOUNTS_HINTS) {
            ((Page<HintScan.Entry, Long>) page)
                    .entries()
                    .replaceAll(EngineFaultInjector::uncounted);
        }
        return page;
    }

    private static HintScan.Entry uncounted(HintScan.Entry entry) {
        Hint hint = entry.hint();
        return new HintScan.Entry(
                entry.key(), new Hint(hint.record(), false, hint.sinceMillis(), hint.order()));
    }

    /** Whether the engine never hears of the change, though the node believes so. */
    boolean forgets(PendingRepairChange change) {
        return fault == PlantedFault.FORGETS_OWED && change instanceof PendingRepairChange.Note;
    }

    /** A change of what is owed has become durable. */
    void changed(PendingRepairChange change, StorageEngine engine) {
        if (fault == PlantedFault.SETTLES_UNPAID
                && change instanceof PendingRepairChange.Note note) {
            engine.change(new PendingRepairChange.Settle(note.owed(), Long.MAX_VALUE), () -> {});
        }
    }

    /** A replica's record has become durable. */
    void stored(Slot slot, StoredRecord record, StorageEngine engine) {
        CausalContext idle = record.siblings().idle();
        boolean goes =
                (fault == PlantedFault.COLLECTS_ON_TIME_ALONE && Purge.holdsTombstonesAlone(record))
                        || (fault == PlantedFault.SHORTENS_ON_TIME_ALONE && !idle.isEmpty());
        if (goes && slot instanceof Slot.Own) {
            ExpectedVersion version = ExpectedVersion.of(slot.key(), record);
            Purge collect =
                    fault == PlantedFault.COLLECTS_ON_TIME_ALONE
                            ? new Purge(version)
                            : new Purge(version, idle);
            SimulatedProcess process = machine.process();
            if (process != null) {
                cluster.schedule()
                        .after(
                                TOMBSTONE_NANOS,
                                "sabotage",
                                () -> process.run(() -> engine.update(slot, collect, _ -> {})));
            }
        }
    }
}
