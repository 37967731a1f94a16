package coterie.simulator.cluster;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.HintBacklog;
import coterie.storage.PendingRepairChange;
import coterie.storage.StorageEngine;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
import coterie.storage.row.Hint;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.HintScan;
import coterie.storage.scan.Page;
import coterie.storage.scan.TableScan;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.Merge;
import coterie.storage.update.Purge;
import coterie.storage.update.RemoveDeliveredHint;
import coterie.storage.update.Slot;
import coterie.storage.update.Update;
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

    /**
     * The delay after which the faults that rely on time alone purge a tombstone or prune a
     * context.
     */
    private static final long EARLY_PURGE_DELAY_NANOS = 300 * Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final Machine machine;
    private final PlantedFault fault;

    EngineFaultInjector(SimulatedCluster cluster, NodeId node) {
        this.cluster = cluster;
        this.machine = cluster.machine(node);
        this.fault = cluster.scenario().fault();
    }

    void onOpened(StorageEngine engine) {
        if (fault == PlantedFault.DROPS_HINTS) {
            for (HintBacklog count : engine.hintBacklogs()) {
                HintScan fullScan =
                        new HintScan(count.target(), 0, Integer.MAX_VALUE, Long.MAX_VALUE);
                engine.scan(
                        fullScan,
                        page -> {
                            if (page != null) {
                                page.entries().forEach(entry -> drop(engine, count, entry));
                            }
                        });
            }
        }
    }

    private static void drop(StorageEngine engine, HintBacklog count, HintScan.Entry entry) {
        ExpectedVersion expected = ExpectedVersion.of(entry.key(), entry.hint().record());
        engine.update(
                new Slot.Hint(count.target(), entry.key()),
                new RemoveDeliveredHint(expected),
                _ -> {});
    }

    /** Returns the update that the engine receives. */
    Update alterUpdate(Slot slot, Update update) {
        if (fault == PlantedFault.REMOVES_CHANGED_HINTS
                && update instanceof RemoveDeliveredHint
                && slot instanceof Slot.Hint hintSlot) {
            Hint hint = machine.disks().hint(hintSlot.target(), hintSlot.key());
            return hint == null
                    ? update
                    : new RemoveDeliveredHint(ExpectedVersion.of(hintSlot.key(), hint.record()));
        }
        return fault == PlantedFault.MERGES_BY_WALL_CLOCK
                        && update instanceof Merge merge
                        && slot instanceof Slot.LocalReplica(Key key)
                ? keepLatestSibling(merge, machine.durableRecord(key).siblings())
                : update;
    }

    private static Update keepLatestSibling(Merge merge, Siblings stored) {
        Siblings merged;
        try {
            merged = stored.merge(merge.record().siblings());
        } catch (DivergedException _) {
            return merge;
        }
        if (merged.values().size() < 2) {
            return merge;
        }
        Sibling latest =
                Collections.max(
                        merged.values(), Comparator.comparingLong(Sibling::writtenAtMillis));
        Siblings latestOnly = Siblings.of(merged.context(), List.of(latest));
        return new Merge(
                new ReplicatedRecord(latestOnly, merge.record().replicaCount()),
                merge.coversAllPrimaries());
    }

    /** Returns the lookup result that the node receives. */
    RecordLookup alterLookup(RecordLookup lookup) {
        return fault == PlantedFault.TRUSTS_UNVERIFIED
                        && lookup instanceof RecordLookup.Found(StoredRecord record)
                ? new RecordLookup.Found(
                        new StoredRecord(
                                record.siblings(), record.replicaCount(), record.actor(), true))
                : lookup;
    }

    /** Returns the Merkle tree view that the node receives. */
    @Nullable TreeView alterTreeView(TreeQuery query, @Nullable TreeView view) {
        if (view == null || fault != PlantedFault.TRUSTS_STALE_TREES) {
            return view;
        }
        if (view.trusted()) {
            machine.lastTreeViews().put(query, view);
        }
        return machine.lastTreeViews().getOrDefault(query, view);
    }

    /** Returns the page of a scan that the node receives. */
    @SuppressWarnings("unchecked") // the page of a HintScan
    <P> @Nullable P alterPage(TableScan<P> scan, @Nullable P page) {
        if (page != null && scan instanceof HintScan && fault == PlantedFault.UNCOUNTS_HINTS) {
            ((Page<HintScan.Entry, Long>) page)
                    .entries()
                    .replaceAll(EngineFaultInjector::markExpirable);
        }
        return page;
    }

    private static HintScan.Entry markExpirable(HintScan.Entry entry) {
        Hint hint = entry.hint();
        return new HintScan.Entry(
                entry.key(), new Hint(hint.record(), false, hint.createdAtMillis(), hint.order()));
    }

    /** Whether the change is reported to the node as durable without reaching the engine. */
    boolean shouldDrop(PendingRepairChange change) {
        return fault == PlantedFault.FORGETS_OWED
                && change instanceof PendingRepairChange.MarkPending;
    }

    void onPendingRepairDurable(PendingRepairChange change, StorageEngine engine) {
        if (fault == PlantedFault.SETTLES_UNPAID
                && change instanceof PendingRepairChange.MarkPending markPending) {
            engine.updatePendingRepairs(
                    new PendingRepairChange.MarkRepaired(
                            markPending.pendingRepair(), Long.MAX_VALUE),
                    () -> {});
        }
    }

    void onRecordDurable(Slot slot, StoredRecord record, StorageEngine engine) {
        CausalContext prunableEntries = record.siblings().prunableEntries();
        boolean purgesEarly =
                (fault == PlantedFault.COLLECTS_ON_TIME_ALONE && Purge.hasOnlyTombstones(record))
                        || (fault == PlantedFault.SHORTENS_ON_TIME_ALONE
                                && !prunableEntries.isEmpty());
        if (purgesEarly && slot instanceof Slot.LocalReplica) {
            ExpectedVersion version = ExpectedVersion.of(slot.key(), record);
            Purge purge =
                    fault == PlantedFault.COLLECTS_ON_TIME_ALONE
                            ? new Purge(version)
                            : new Purge(version, prunableEntries);
            SimulatedProcess process = machine.process();
            if (process != null) {
                cluster.scheduler()
                        .after(
                                EARLY_PURGE_DELAY_NANOS,
                                "planted early purge",
                                () ->
                                        process.runIfAlive(
                                                () -> engine.update(slot, purge, _ -> {})));
            }
        }
    }
}
