package coterie.storage.update;

import static java.util.Objects.requireNonNull;

import coterie.storage.map.CounterRemovals;
import coterie.storage.map.EntrySearch;
import coterie.storage.map.IdBlock;
import coterie.storage.map.IdSpace;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapReceipts;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.SeenCounters;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.version.Actor;
import coterie.storage.version.Attempt;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.EntryCopies;
import coterie.storage.version.EntryCounts;
import coterie.storage.version.EntryLayout;
import coterie.storage.version.EntrySelection;
import coterie.storage.version.MapExpiry;
import coterie.storage.version.MapPatch;
import coterie.storage.version.Receipt;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An update that applies a client's map update at a primary. Each new entry gets a fresh dot, and
 * supersedes the entries with the same identity. The context returned to the client excludes those
 * new dots.
 *
 * @param readSiblings the result of the read that precedes some updates, or {@link Siblings#NONE}.
 *     The siblings are merged in, because merging only their context would remove every entry that
 *     this replica lacks
 * @param readSelection what a majority has of the update's {@link EntrySelection}, or {@link
 *     Siblings#NONE}. If the update needs entries that this replica lacks, the result is a {@link
 *     Change.VersionMismatch}
 * @param context the client's context, to which removals are limited, or null
 * @param seenCounters what the read of that context has seen of the counters
 * @param writtenAtMillis the coordinator's clock
 * @param replicaCount the request's N
 * @param clusterMillis the cluster time, or {@link Value#NO_TIME} unless the update {@linkplain
 *     MapUpdate#needsClusterTime needs it}
 * @param idMillis the latest possible cluster time, so that a clock step cannot expire a request id
 *     early
 * @param maxSingleIds how many ids get entries of their own before {@link IdBlock}s are used.
 *     Blocks are a last resort, because an increment sends its whole block
 * @param attempt the client's attempt, or null. It must be null for an increment
 */
public record MapWrite(
        MapUpdate update,
        Siblings readSiblings,
        Siblings readSelection,
        @Nullable CausalContext context,
        SeenCounters seenCounters,
        long writtenAtMillis,
        int replicaCount,
        long clusterMillis,
        long idMillis,
        int maxSingleIds,
        @Nullable Attempt attempt)
        implements Update {

    /**
     * An expiry that moves back by at most this much does not count as shortened. Renewals that
     * overtake each other cause such steps, which are within the error of the clocks, and must not
     * cost a scan of the map's counters.
     */
    private static final long MAX_REORDERING_MILLIS = 1_000;

    /** The estimated size of an encoded removal. */
    private static final long REMOVAL_BYTES = 16;

    /**
     * An update keeps the entries of this many of the latest ended markers, unless it needs their
     * space. Its read may have missed a renewal, and removing the entries would then remove them
     * from the renewed map too.
     */
    public static final int MAX_ENDED_MARKERS = 4;

    public IdSpace idSpace() {
        return IdSpace.of(update.maxBytes());
    }

    /**
     * The time by which the update judges expiry. Without cluster time, it is the coordinator's
     * clock, so that the update ignores the same entries as a read at that node.
     */
    private long nowMillis() {
        return clusterMillis == Value.NO_TIME ? writtenAtMillis : clusterMillis;
    }

    /** An entry that has no dot yet. */
    private record Draft(MapEntry entry, long timestampMillis, @Nullable Attempt tag) {}

    /** An increment with a request id. */
    private static final class IdIncrement {
        final IdBlock.IdHash id;
        final long amount;
        boolean counterExists;

        IdIncrement(MapEntry entry) {
            id = IdBlock.IdHash.of(entry.text());
            amount = entry.total().longValueExact();
        }
    }

    @Override
    public Change apply(RecordLookup current, DotSource dotSource) {
        // Make the coordinator read the key first if corruption has destroyed the map here, or if
        // the update needs entries that this replica lacks. An update of a lost map would create a
        // new one, and hide the loss.
        if ((current.isLost() && readSiblings.context().isEmpty())
                || needsMissedEntries(current.siblings())) {
            return Change.VersionMismatch.VERSION_MISMATCH;
        }
        if (readSiblings
                        .context()
                        .join(readSelection.context())
                        .greatestCounterOf(dotSource.incarnation())
                > dotSource.lastCounter()) {
            dotSource.renewIncarnation();
        }
        Siblings merged =
                readSiblings.context().isEmpty()
                        ? current.siblings()
                        : current.siblings().merge(readSiblings);
        if (attempt != null && attempt.isCancelledIn(merged.context())) {
            return Change.Cancelled.CANCELLED;
        }
        if (cancellationFor(merged).greatestCounterOf(dotSource.incarnation())
                > dotSource.lastCounter()) {
            return new Change.UnissuedDot(dotSource.lastCounter());
        }
        Siblings existing = merged.withoutExpired(clusterMillis);
        StoredRecord record = current instanceof RecordLookup.Found found ? found.record() : null;
        Actor actor = record == null ? null : record.actor();
        Actor activeActor =
                actor != null && actor.incarnation() == dotSource.incarnation() ? actor : null;
        int maxReplicaCount =
                record == null ? replicaCount : Math.max(replicaCount, record.replicaCount());

        StoredRecord base = new StoredRecord(existing, maxReplicaCount, actor, current.verified());
        Receipt earlier =
                update.receipt() == null ? null : MapReceipts.find(existing, update.receipt());
        if (earlier != null) {
            return repeat(base, earlier.equals(update.receipt()));
        }
        MapExpiry stored = MapExpiry.of(existing.values());
        MapExpiry expiry = stored.at(nowMillis());
        if (readSiblings.context().isEmpty()
                && (readSelection.context().isEmpty() || update.expiresAtMillis().isEmpty())) {
            // This update has not read the map's expiry, so keep the entries that have expired
            // here: another
            // replica may have renewed them. If the update is rejected while they are there, make
            // the coordinator read the key, so that its retry can free them.
            Change change = new Edit(base, existing, expiry, activeActor).apply(current, dotSource);
            return change instanceof Change.WriteRejection && expiry.hasEndedGeneration()
                    ? Change.VersionMismatch.VERSION_MISMATCH
                    : change;
        }
        // If the update does not fit, free more of the expired generations, the oldest first, and
        // try again.
        for (int spared = MAX_ENDED_MARKERS; ; spared /= 2) {
            Siblings kept =
                    existing.withoutEndedGenerations(stored.at(clusterMillis).sparing(spared));
            Change change = new Edit(base, kept, expiry, activeActor).apply(current, dotSource);
            if (change instanceof Change.Store || spared == 0 || !expiry.hasEndedGeneration()) {
                return change;
            }
        }
    }

    /**
     * Changes nothing, because the request id has been used. For the same update, it still returns
     * the record to be replicated, since the earlier attempt may not have reached W replicas.
     */
    private static Change repeat(StoredRecord base, boolean isSameUpdate) {
        Siblings siblings = base.siblings();
        return isSameUpdate
                ? new Change.Store(base, siblings.context(), MapPatch.between(siblings, siblings))
                : Change.IdInUse.ID_IN_USE;
    }

    /**
     * Whether the coordinator must read the whole map first, because this replica has missed a
     * receipt for the update's id, an assignment that it must replace, or a change of the expiry. A
     * replica of a large, busy map is usually a few patches behind. It is spared that read if its
     * new marker takes precedence over the missed ones anyway.
     */
    private boolean needsMissedEntries(Siblings local) {
        if (local.context().covers(readSelection.context())) {
            return false;
        }
        for (Sibling sibling : readSelection.values()) {
            if (!sibling.value().isExpiryMarker() && !local.context().covers(sibling.dot())) {
                return true;
            }
        }
        if (update.expiresAtMillis().isEmpty()) {
            return false;
        }
        MapExpiry own = MapExpiry.of(local.values()).at(nowMillis());
        MapExpiry read = MapExpiry.of(readSelection.values()).at(nowMillis());
        return !local.isLargeMap()
                || update.expiresOnlyIfNew()
                || !own.canOverrule(read, nowMillis(), update.expiresAtMillis().orElseThrow());
    }

    private CausalContext cancellationFor(Siblings siblings) {
        Attempt own = attemptAsTag();
        return own == null ? CausalContext.EMPTY : own.cancellationFor(siblings.context());
    }

    /**
     * An update with a receipt needs no tag, and cancels nothing. Its attempt only shows whether a
     * resend has cancelled it before the cluster had receipts.
     */
    private @Nullable Attempt attemptAsTag() {
        return update.receipt() == null ? attempt : null;
    }

    /** One application of the update. */
    private final class Edit {
        private final StoredRecord base;

        /**
         * The siblings before this attempt cancels the earlier ones. Without the entries of those
         * attempts, a resend might find the map empty and drop its expiry, or seem to grow the map
         * beyond a limit.
         */
        private final Siblings before;

        private final Siblings existing;
        private final MapExpiry expiry;
        private final @Nullable Actor activeActor;
        private final OptionalLong newExpiry;
        private final boolean keepsExpiry;
        private final boolean usesBlocks;
        private final Map<MapEntry.Identity, Draft> drafts;
        private final Map<String, IdIncrement> idIncrements = new HashMap<>();
        private final Set<MapEntry.Identity> removed = new HashSet<>();
        private final Set<String> cleared = new HashSet<>();
        private final List<Sibling> superseded = new ArrayList<>();

        /** The subtotals of the cleared fields, and those that go with an ended generation. */
        private final List<Sibling> clearedTotals = new ArrayList<>();

        private final List<Sibling> expiredTotals = new ArrayList<>();

        /** This actor's latest running total and latest block of each incremented counter. */
        private final Map<String, Sibling> ownTotals = new HashMap<>();

        private final Map<String, Sibling> ownBlocks = new HashMap<>();

        Edit(StoredRecord base, Siblings before, MapExpiry expiry, @Nullable Actor activeActor) {
            this.base = base;
            this.before = before;
            this.existing = before.withCancellation(cancellationFor(before));
            this.expiry = expiry;
            // An update without an expiry keeps the map's expiry, unless the map is empty: the
            // update then starts a new map, which must not inherit it.
            this.newExpiry =
                    update.expiresOnlyIfNew() && !expiry.leavesNothingOf(before.values())
                            ? OptionalLong.empty()
                            : update.expiresAtMillis();
            this.keepsExpiry =
                    newExpiry.isEmpty()
                            && !expiry.liveMarkers().isEmpty()
                            && !expiry.leavesNothingOf(before.values());
            boolean involvesExpiry =
                    newExpiry.isPresent() || MapExpiry.hasMarkers(base.siblings().values());
            this.drafts =
                    drafts(
                            involvesExpiry ? expiry.sinceMillis(nowMillis()) : Long.MIN_VALUE,
                            before.isLargeMap());
            this.activeActor = activeActor;
            if (before.values().size() < base.siblings().values().size()) {
                Set<Dot> kept = new HashSet<>(Siblings.dotsOf(before.values()));
                base.siblings().values().stream()
                        .filter(sibling ->
                                sibling.value().isCounterTotal() && !kept.contains(sibling.dot()))
                        .forEach(expiredTotals::add);
            }
            update.removedFields().forEach(cleared::add);
            update.removed().forEach(entry -> removed.add(entry.identity()));
            for (MapEntry entry : update.added()) {
                if (entry.hasRequestId()) {
                    idIncrements.put(entry.field(), new IdIncrement(entry));
                }
            }
            this.usesBlocks = !idIncrements.isEmpty() && !hasRoomForSingleIds();
        }

        private boolean hasRoomForSingleIds() {
            EntryCounts counts = EntryCounts.of(existing.values());
            return counts.idEntries() + idIncrements.size() <= maxSingleIds
                    && counts.idBytes() < update.maxBytes();
        }

        Change apply(RecordLookup current, DotSource dotSource) {
            for (Sibling sibling : EntrySearch.affectedBy(update, existing)) {
                if (sibling.value().isExpiryMarker() || sibling.value().outlivesMap()) {
                    continue;
                }
                MapEntry entry = MapEntry.of(sibling);
                IdBlock block = entry == null ? IdBlock.of(sibling) : null;
                // An entry is removed even if it has expired here. Otherwise a renewal that arrives
                // late would bring back what this update removes.
                boolean isRemoved =
                        entry != null
                                ? remove(sibling, entry)
                                : block != null && remove(sibling, block);
                if (expiry.hasExpired(sibling)) {
                    continue;
                }
                if (entry == null && block == null && !sibling.isTombstone()) {
                    return Change.WrongType.WRONG_TYPE;
                }
                Boolean isSameIncrement = compareWithIncrement(entry, block);
                if (isSameIncrement != null) {
                    return repeat(base, isSameIncrement);
                }
                if (entry != null
                        && attemptAsTag() != null
                        && (context == null || !sibling.isCoveredBy(context))) {
                    // The new entry may replace this one, which the client has not seen. Remove its
                    // tag, because a resend that cancelled it would lose both.
                    drafts.computeIfPresent(
                            entry.identity(),
                            (_, draft) -> new Draft(draft.entry(), draft.timestampMillis(), null));
                }
                if (entry != null && !isRemoved) {
                    visit(sibling, entry);
                } else if (block != null && !isRemoved) {
                    visit(sibling, block);
                } else if (sibling.isTombstone()) {
                    superseded.add(sibling);
                }
            }
            CounterRemovals.Plan plan =
                    context == null || clearedTotals.isEmpty()
                            ? seenCounters.plan(
                                    clearedTotals, existing.context(), existing, nowMillis())
                            : seenCounters.plan(
                                    clearedTotals,
                                    context,
                                    existing.withoutExpiredEntries(nowMillis()),
                                    nowMillis());
            if (plan == null) {
                return Change.CounterChanged.COUNTER_CHANGED;
            }
            expiredTotals.forEach(plan::addExpired);
            superseded.addAll(plan.whole());
            return store(current, plan, dotSource);
        }

        /**
         * Recognises an increment that was stored without a receipt.
         *
         * @return whether it has this update's amount, or null if it has another request id
         */
        private @Nullable Boolean compareWithIncrement(
                @Nullable MapEntry entry, @Nullable IdBlock block) {
            if (entry != null) {
                Draft draft = entry.hasRequestId() ? drafts.get(entry.identity()) : null;
                return draft == null ? null : draft.entry().total().equals(entry.total());
            }
            IdIncrement increment = block == null ? null : idIncrements.get(block.field());
            OptionalLong amount =
                    block == null || increment == null
                            ? OptionalLong.empty()
                            : block.amountOf(increment.id);
            if (increment == null || amount.isEmpty()) {
                return null;
            }
            return amount.getAsLong() == increment.amount;
        }

        private void visit(Sibling sibling, MapEntry entry) {
            if (entry.isRunningTotal() && sibling.dot().actor().equals(activeActor)) {
                ownTotals.put(entry.field(), sibling);
                return;
            }
            Draft draft =
                    entry.kind() == MapEntry.Kind.COUNTER ? null : drafts.get(entry.identity());
            if (draft == null) {
                return;
            }
            long millis =
                    entry.kind() == MapEntry.Kind.REGISTER
                            ? Math.max(
                                    draft.timestampMillis(),
                                    HybridClock.after(sibling.writtenAtMillis()))
                            : draft.timestampMillis();
            drafts.put(entry.identity(), new Draft(draft.entry(), millis, draft.tag()));
            // With a receipt, the new entry may be dropped as a late copy. It must then not have
            // replaced an entry that was written after another attempt, or both would be lost.
            if (update.receipt() == null
                    || readSiblings.context().covers(sibling.dot())
                    || readSelection.context().covers(sibling.dot())) {
                superseded.add(sibling);
            }
        }

        private void visit(Sibling sibling, IdBlock block) {
            IdIncrement increment = idIncrements.get(block.field());
            if (increment != null) {
                increment.counterExists = true;
                if (sibling.dot().actor().equals(activeActor)) {
                    ownBlocks.put(block.field(), sibling);
                }
            }
        }

        /** Returns whether the update removes the whole entry. */
        private boolean remove(Sibling sibling, MapEntry entry) {
            return (cleared.contains(entry.field()) || removed.contains(entry.identity()))
                    && removeIfSeen(sibling);
        }

        private boolean remove(Sibling sibling, IdBlock block) {
            return cleared.contains(block.field()) && removeIfSeen(sibling);
        }

        /**
         * Without a context, a removal takes all that this replica has after its read. It could
         * otherwise take part of a concurrent update.
         */
        private boolean removeIfSeen(Sibling sibling) {
            boolean isSeen = context == null || context.covers(sibling.dot());
            if (sibling.value().isCounterTotal()) {
                clearedTotals.add(sibling);
            } else if (isSeen) {
                superseded.add(sibling);
            }
            return isSeen;
        }

        private Change store(RecordLookup current, CounterRemovals.Plan plan, DotSource dotSource) {
            Dot dot = CoordinatedWrite.freshDot(current, dotSource);
            List<Sibling> added = new ArrayList<>(drafts.size());
            for (Draft draft : drafts.values()) {
                dot = added.isEmpty() ? dot : new Dot(dot.actor(), dotSource.nextCounter());
                added.add(toSibling(draft, dot));
            }
            supersedeMarkers();
            if (update.receipt() != null) {
                dot = added.isEmpty() ? dot : new Dot(dot.actor(), dotSource.nextCounter());
                added.add(toReceiptBlock(update.receipt(), dot));
            }
            if (newExpiry.isPresent()) {
                dot = added.isEmpty() ? dot : new Dot(dot.actor(), dotSource.nextCounter());
                added.add(
                        expiry.nextMarker(
                                        dot,
                                        existing.context()
                                                .join(readSelection.context())
                                                .withAllUpTo(dot),
                                        nowMillis(),
                                        newExpiry.getAsLong())
                                .withTag(receiptTag()));
            }
            if (added.isEmpty()) {
                // An update that only removes entries still needs a dot. Otherwise replicas would
                // have equal contexts but different entries, which a merge reports as divergence.
                added.add(new Sibling(dot, writtenAtMillis, Tombstone.TOMBSTONE));
            }
            superseded.addAll(EntryCopies.of(superseded, existing.values()));
            MapPatch patch =
                    new MapPatch(
                            existing.context(),
                            superseded.stream().map(Sibling::dot).sorted().distinct().toList(),
                            existing.with(existing.context().withAllUpTo(dot), added));
            Siblings updated = patch.applyTo(existing);
            if (!plan.isEmpty() || shortensExpiry()) {
                updated = withRemovals(updated, plan, dot.actor(), dotSource);
                patch = MapPatch.between(existing, updated);
            }
            boolean mayAddCounter = false;
            for (IdIncrement increment : idIncrements.values()) {
                mayAddCounter |= !increment.counterExists;
            }
            Change.WriteRejection rejection =
                    MapLimits.check(
                            before,
                            updated,
                            update.maxBytes(),
                            idSpace(),
                            mayAddCounter,
                            update.receipt() != null);
            if (rejection != null) {
                return rejection;
            }
            return new Change.Store(
                    new StoredRecord(updated, base.replicaCount(), dot.actor(), base.verified()),
                    existing.context(),
                    existing.isLargeMap()
                                    && updated.isLargeMap()
                                    && !removesFoldedTotal()
                                    && !isResend()
                                    && existing.values().size() == base.siblings().values().size()
                            ? patch
                            : null);
        }

        private Sibling toReceiptBlock(Receipt receipt, Dot dot) {
            long millis = idMillis == Value.NO_TIME ? writtenAtMillis : idMillis;
            Sibling open = MapReceipts.openBlock(existing, activeActor, millis);
            if (open != null) {
                superseded.add(open);
                millis = Math.max(millis, open.writtenAtMillis());
            }
            superseded.addAll(MapReceipts.surplus(existing, idSpace(), clusterMillis));
            return new Sibling(dot, millis, MapReceipts.append(open, receipt));
        }

        private boolean shortensExpiry() {
            return newExpiry.orElse(Value.NEVER) < expiry.expiresAtMillis() - MAX_REORDERING_MILLIS
                    && existing.hasCounters();
        }

        private Siblings withRemovals(
                Siblings updated, CounterRemovals.Plan plan, Actor actor, DotSource dotSource) {
            long millis = Math.max(nowMillis(), expiry.sinceMillis(nowMillis()));
            CounterRemovals.Writer writer =
                    new CounterRemovals.Writer(actor, dotSource::nextCounter, millis);
            Siblings recorded = CounterRemovals.record(existing, updated, plan, writer);
            return shortensExpiry()
                    ? CounterRemovals.recordForExpiry(recorded, expiry, writer)
                    : recorded;
        }

        /**
         * Replaces the live expiry markers, unless the update keeps the expiry. It then leaves them
         * alone instead of writing a copy, because a copy would survive a concurrent delete, and
         * make the key's next map expire.
         */
        private void supersedeMarkers() {

            if (!keepsExpiry) {
                superseded.addAll(expiry.liveMarkers());
            }
        }

        /**
         * Returns the write time for a new entry. If the update keeps the map's expiry, no marker
         * covers the entry, and it expires only if it was written before the generation's end. The
         * time is capped so that this holds even if the coordinator's clock is fast.
         */
        private long writeTime(long millis) {
            return keepsExpiry ? Math.min(millis, expiry.endMillis() - 1) : millis;
        }

        /**
         * Whether the update removes a folded total, and must therefore send the whole record. A
         * replica that has missed the fold still holds the total's parts, and a patch would not
         * remove them.
         */
        private boolean removesFoldedTotal() {
            return superseded.stream().anyMatch(sibling -> sibling.value().revision() > 0);
        }

        /**
         * Whether this is a resend, which must send the whole record. Its patch would build on the
         * cancellation of the earlier attempts, and the other replicas would wait for that in vain.
         */
        private boolean isResend() {
            Attempt own = attemptAsTag();
            return own != null && own.isResend();
        }

        private Sibling toSibling(Draft draft, Dot dot) {
            MapEntry entry = draft.entry();
            IdIncrement increment =
                    usesBlocks && entry.hasRequestId() ? idIncrements.get(entry.field()) : null;
            if (increment != null) {
                return toBlock(draft, increment.id, dot);
            }
            Sibling total = entry.isRunningTotal() ? ownTotals.get(entry.field()) : null;
            Content content =
                    total == null
                            ? entry.toContent()
                            : extend(
                                    total,
                                    entry.plus(requireNonNull(MapEntry.of(total))).toContent());
            return new Sibling(dot, writeTime(draft.timestampMillis()), content, 0, draft.tag());
        }

        private Sibling toBlock(Draft draft, IdBlock.IdHash id, Dot dot) {
            String field = draft.entry().field();
            long amount = draft.entry().total().longValueExact();
            Sibling latest = ownBlocks.get(field);
            IdBlock block = latest == null ? null : IdBlock.of(latest);
            if (latest == null || block == null || !block.isOpen(latest, idMillis)) {
                return new Sibling(
                        dot,
                        writeTime(draft.timestampMillis()),
                        IdBlock.empty(field).plus(id, amount).toContent());
            }
            return new Sibling(
                    dot,
                    writeTime(Math.max(draft.timestampMillis(), latest.writtenAtMillis())),
                    extend(latest, block.plus(id, amount).toContent()));
        }

        /** Replaces a share with its next version. */
        private Content extend(Sibling share, Content next) {
            superseded.add(share);
            return EntryLayout.extending(share, next);
        }
    }

    private Map<MapEntry.Identity, Draft> drafts(long minMillis, boolean isLargeMap) {
        Map<MapEntry.Identity, Draft> drafts = new LinkedHashMap<>();
        Attempt tag = update.receipt() == null ? attempt : receiptTag();
        for (MapEntry entry : update.added()) {
            // Removed ids hide the late copies of an increment. A tag lets a merge drop them too,
            // so that they do not keep an empty map alive, but would slow down a busy counter.
            drafts.put(
                    entry.identity(),
                    new Draft(
                            entry,
                            Math.max(minMillis, entry.hasRequestId() ? idMillis : writtenAtMillis),
                            entry.kind() == MapEntry.Kind.COUNTER && isLargeMap ? null : tag));
        }
        return drafts;
    }

    private @Nullable Attempt receiptTag() {
        return update.receipt() == null ? null : update.receipt().toTag();
    }

    @Override
    public long sizeBytes() {
        long bytes =
                readSiblings.heapBytes()
                        + REMOVAL_BYTES * (update.removed().size() + update.removedFields().size());
        for (MapEntry entry : update.added()) {
            bytes += entry.field().length() + entry.text().length();
        }
        return bytes;
    }

    @Override
    public boolean canUseReservedSpace() {
        return update.added().isEmpty();
    }
}
