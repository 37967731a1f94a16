package coterie.storage.update;

import coterie.storage.map.CounterRemovals;
import coterie.storage.map.MapEntry;
import coterie.storage.map.SeenCounters;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.version.Actor;
import coterie.storage.version.Attempt;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.EntryCounts;
import coterie.storage.version.ExpiringCopies;
import coterie.storage.version.FinishedWrites;
import coterie.storage.version.MapExpiry;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An update that applies a client's write or delete at the coordinating replica. It issues a new
 * dot, and supersedes the siblings that the client has seen.
 *
 * @param context the client's context, or null. Without a context, a delete covers everything on
 *     this replica, and a write covers the tombstones if there is nothing else, because the client
 *     intends to recreate the key
 * @param value the value to store
 * @param writtenAtMillis the coordinator's clock; with last-write-wins, the minimum timestamp of
 *     the write (see {@link HybridClock})
 * @param replicaCount the request's N
 * @param limits the limits beyond which the write is rejected
 * @param lastWriteWins whether the write supersedes all siblings on this replica, seen or not, and
 *     gets a later timestamp than all of them
 * @param prunedContext the context entries that all replicas have pruned but that the client may
 *     still send; they are ignored unless the record contains them again
 * @param clusterMillis the cluster time, or {@link Value#NO_TIME}. Siblings that have expired by
 *     then are dropped, so that they do not fill the key
 * @param overwrites whether the write supersedes all siblings on this replica, as well as its
 *     context
 * @param attempt the client's attempt, or null. It must be null with {@code lastWriteWins} or
 *     {@code overwrites}, because cancelling such a write would lose what it has replaced
 * @param observed what the read of the context has seen
 * @param keepsExpiry whether the value takes the observed expiry, if there is one
 */
public record CoordinatedWrite(
        @Nullable CausalContext context,
        Value value,
        long writtenAtMillis,
        int replicaCount,
        SiblingLimits limits,
        boolean lastWriteWins,
        CausalContext prunedContext,
        long clusterMillis,
        boolean overwrites,
        @Nullable Attempt attempt,
        RemovalPolicy removals,
        Observation observed,
        boolean keepsExpiry)
        implements Update {

    /**
     * The maximum number of individual dots (those outside the vector clock) in a context returned
     * to a client. They take about 2 KB of HTTP header. A client reaches the limit by writing this
     * many times without reading, while another client's sibling exists.
     */
    static final int MAX_RESPONSE_SINGLE_DOTS = 256;

    /**
     * Hidden copies of an expiring value stay until they are this many, if removing them takes a
     * read.
     */
    private static final int MAX_HIDDEN_COPIES = 3;

    /** Creates a write with no pruned context entries and no cluster time. */
    public CoordinatedWrite(
            @Nullable CausalContext context,
            Value value,
            long writtenAtMillis,
            int replicaCount,
            SiblingLimits limits,
            boolean lastWriteWins) {
        this(
                context,
                value,
                writtenAtMillis,
                replicaCount,
                limits,
                lastWriteWins,
                CausalContext.EMPTY,
                Value.NO_TIME,
                false,
                null,
                RemovalPolicy.LOCAL,
                Observation.NONE,
                false);
    }

    /** Creates a write for a bucket that keeps siblings. */
    public CoordinatedWrite(
            @Nullable CausalContext context,
            Value value,
            long writtenAtMillis,
            int replicaCount,
            SiblingLimits limits) {
        this(context, value, writtenAtMillis, replicaCount, limits, false);
    }

    @Override
    public Change apply(RecordLookup current, DotSource dotSource) {
        Siblings existing = current.siblings().withoutExpired(clusterMillis);
        CausalContext superseded = supersededContext(existing);
        if (removals.mayReadFirst() && wouldHideLoss(current)) {
            return Change.VersionMismatch.LOST_RECORD;
        }
        if (attempt != null) {
            CausalContext known = existing.context().join(superseded);
            if (attempt.isCancelledIn(known)) {
                return Change.Cancelled.CANCELLED;
            }
            EarlierAttempt earlier = EarlierAttempt.of(attempt, current.siblings());
            if (earlier != EarlierAttempt.NONE) {
                return repeat(attempt, earlier, current);
            }
            CausalContext cancellation = attempt.cancellationFor(known);
            superseded =
                    supersededContext(existing.withCancellation(cancellation)).join(cancellation);
        }
        if (value instanceof Content
                && existing.withoutExpiredEntries(clusterMillis).hasMapEntries()) {
            return Change.WrongType.WRONG_TYPE;
        }
        if (removals.mayReadFirst() && needsMissedWrites(existing, supersededContext(existing))) {
            return Change.VersionMismatch.VERSION_MISMATCH;
        }
        if (superseded.greatestCounterOf(dotSource.incarnation()) > dotSource.lastCounter()) {
            return new Change.UnissuedDot(dotSource.lastCounter());
        }
        Attempt tag = lastWriteWins || overwrites ? null : attempt;
        if (!superseded.covers(existing.context())) {
            existing = withoutOtherOverwrites(existing);
            Siblings kept = ExpiringCopies.withoutHiddenBy(existing, value);
            long hidden = countUnseen(existing, superseded) - countUnseen(kept, superseded);
            // If this attempt is late, a resend cancels it, and the copies that it has replaced
            // would be lost with it. A read from a majority finds the cancellation first. Below
            // cluster version 0.11, the value gets no tag instead.
            if (tag == null || hidden == 0 || !tag.hasDigest() || !removals.mayReadFirst()) {
                existing = kept;
                tag = hidden > 0 && tag != null && !tag.hasDigest() ? null : tag;
            } else if (hidden >= MAX_HIDDEN_COPIES || checkLimits(existing, superseded) != null) {
                return Change.VersionMismatch.VERSION_MISMATCH;
            }
        }
        Change.@Nullable WriteRejection rejection = checkLimits(existing, superseded);
        return rejection != null ? rejection : store(current, existing, superseded, tag, dotSource);
    }

    private static long countUnseen(Siblings siblings, CausalContext seen) {
        return siblings.values().stream().filter(sibling -> !sibling.isCoveredBy(seen)).count();
    }

    /**
     * Changes nothing, because another attempt of this write has taken effect. The record is still
     * replicated, since that attempt may not have reached W replicas.
     */
    private Change repeat(Attempt own, EarlierAttempt earlier, RecordLookup current) {
        if (earlier == EarlierAttempt.OTHER_WRITE) {
            return Change.IdInUse.ID_IN_USE;
        }
        if (removals.mayReadFirst()
                || !(current instanceof RecordLookup.Found(StoredRecord record))) {
            return Change.VersionMismatch.VERSION_MISMATCH; // the values may have been skipped
        }
        // The context of an overwrite is from a read that may have followed the earlier attempt.
        CausalContext seen = context == null || own.overwrites() ? CausalContext.EMPTY : context;
        Siblings siblings = record.siblings();
        Sibling stored = EarlierAttempt.valueOf(own, siblings);
        if (stored != null) {
            seen =
                    isOnlySibling(siblings)
                            ? siblings.context()
                            : boundedClientContext(seen, stored.dot());
        }
        return new Change.Store(record, seen);
    }

    /**
     * Lets an overwrite replace concurrent ones, which would otherwise become siblings. A resend
     * cannot cancel this attempt at the cost of a later overwrite, because the read of that one has
     * found the cancellation.
     */
    private Siblings withoutOtherOverwrites(Siblings existing) {
        return attempt != null && attempt.overwrites()
                ? existing.without(sibling -> sibling.tag() != null && sibling.tag().overwrites())
                : existing;
    }

    private Change store(
            RecordLookup current,
            Siblings existing,
            CausalContext superseded,
            @Nullable Attempt tag,
            DotSource dotSource) {
        CounterRemovals.Plan plan =
                RemovalPolicy.plan(existing, superseded, observed.counters(), nowMillis());
        if (plan == null && value instanceof Tombstone) {
            return removals.mayReadFirst()
                    ? Change.VersionMismatch.VERSION_MISMATCH
                    : Change.CounterChanged.COUNTER_CHANGED;
        }
        Dot dot = freshDot(current, dotSource);
        Siblings updated = existing.write(superseded, newSibling(dot, tag, current.siblings()));
        updated =
                RemovalPolicy.complete(
                        existing,
                        updated.withFinished(finishedBy(current.siblings(), updated)),
                        superseded,
                        plan == null ? new CounterRemovals.Plan() : plan,
                        new CounterRemovals.Writer(
                                dot.actor(), dotSource::nextCounter, writtenAtMillis));
        CausalContext clientContext =
                isOnlySibling(updated) ? updated.context() : boundedClientContext(superseded, dot);
        int maxReplicaCount =
                current instanceof RecordLookup.Found found
                        ? Math.max(replicaCount, found.record().replicaCount())
                        : replicaCount;
        return new Change.Store(
                new StoredRecord(updated, maxReplicaCount, dot.actor(), current.verified()),
                clientContext);
    }

    private static boolean isOnlySibling(Siblings siblings) {
        EntryCounts counts = EntryCounts.of(siblings.values());
        return siblings.values().size() - counts.removals() - counts.receipts() == 1;
    }

    private Sibling newSibling(Dot dot, @Nullable Attempt tag, Siblings before) {
        // A delete is among the finished writes at once. Its tombstone has no digest, or it would
        // count as a late copy.
        Attempt stored =
                tag != null && value instanceof Tombstone
                        ? new Attempt(tag.id(), tag.number())
                        : tag;
        Sibling sibling = new Sibling(dot, chooseTimestamp(before), value, 0, stored);
        return keepsExpiry && observed.expiry() != null && value instanceof Content
                ? observed.expiry().applyTo(sibling)
                : sibling;
    }

    /** Adds the writes whose values this one replaces, and this one if it is a delete. */
    private FinishedWrites finishedBy(Siblings before, Siblings after) {
        List<Long> fingerprints = new ArrayList<>(observed.writes());
        if (!before.isLargeMap()) {
            List<Sibling> replaced = new ArrayList<>(before.values());
            replaced.removeIf(sibling -> hasDot(after, sibling.dot()));
            fingerprints.addAll(Observation.fingerprintsOf(replaced));
        }
        if (attempt != null && attempt.hasDigest()) {
            fingerprints.removeIf(fingerprint -> fingerprint == attempt.fingerprint());
            if (value instanceof Tombstone) {
                fingerprints.add(attempt.fingerprint());
            }
        }
        return fingerprints.isEmpty()
                ? FinishedWrites.NONE
                : before.finished()
                        .plus(fingerprints, Math.max(nowMillis(), observed.finishedMillis() + 1));
    }

    private static boolean hasDot(Siblings siblings, Dot dot) {
        for (int i = 0; i < siblings.values().size(); i++) {
            if (siblings.values().get(i).dot().equals(dot)) {
                return true;
            }
        }
        return false;
    }

    private long nowMillis() {
        return clusterMillis == Value.NO_TIME ? writtenAtMillis : clusterMillis;
    }

    /**
     * Whether this replica may have missed writes that the coordinator must read first. A delete
     * must know the counter totals that it removes, and any write must know the counter removals
     * and receipts that it keeps. A plain value may replace a map that has expired here only if no
     * other replica has renewed that map.
     */
    private boolean needsMissedWrites(Siblings existing, CausalContext superseded) {
        return (value instanceof Content && existing.hasMapEntries())
                || ((value instanceof Tombstone || existing.hasCounters())
                        && !existing.context().covers(superseded));
    }

    /**
     * Whether the key may be lost, and the write may be older than its lost values. A context comes
     * from a read before the loss, and the record may have cancelled an attempt. A replica that
     * lacks the record of which a context tells cannot know of the loss.
     */
    private boolean wouldHideLoss(RecordLookup current) {
        if (lastWriteWins || overwrites || (attempt != null && attempt.overwrites())) {
            return false;
        }
        return current.isLost()
                ? attempt != null || context != null
                : context != null && !context.isEmpty() && current.siblings().hasNoWrite();
    }

    @Override
    public boolean replaces(Dot dot) {
        // A write above the size limit is accepted only if it shrinks the record. That check needs
        // the size of the old value, so its bytes must not be skipped. Nor may they be if a
        // repeated attempt must keep them.
        return value.sizeBytes() <= limits.maxBytes()
                && (attempt == null || !attempt.hasDigest() || removals.mayReadFirst())
                && (lastWriteWins
                        || overwrites
                        || (context != null && context.covers(dot) && !prunedContext.covers(dot)));
    }

    private CausalContext supersededContext(Siblings existing) {
        CausalContext clientContext =
                context == null ? null : context.without(prunedContext.without(existing.context()));
        if (lastWriteWins || overwrites) {
            return clientContext == null
                    ? existing.context()
                    : existing.context().join(clientContext);
        }
        return clientContext != null ? clientContext : defaultContext(existing);
    }

    private long chooseTimestamp(Siblings existing) {
        Sibling latestSibling = lastWriteWins ? existing.lastWritten() : null;
        return latestSibling == null
                ? writtenAtMillis
                : Math.max(writtenAtMillis, HybridClock.after(latestSibling.writtenAtMillis()));
    }

    private CausalContext defaultContext(Siblings existing) {
        return value instanceof Tombstone
                        || existing.withoutExpiredEntries(clusterMillis).isAbsent()
                ? existing.context()
                : CausalContext.EMPTY;
    }

    private Change.@Nullable WriteRejection checkLimits(
            Siblings existing, CausalContext superseded) {
        int count = 1;
        long bytes = value.sizeBytes();
        for (Sibling sibling : existing.values()) {
            if (!sibling.isCoveredBy(superseded) && !sibling.value().outlivesMap()) {
                count++;
                bytes += sibling.value().sizeBytes();
            }
        }
        if (count > limits.maxCount() && count > existing.values().size()) {
            return new Change.TooManySiblings(limits.maxCount());
        }
        return bytes > limits.maxBytes() && bytes > existing.sizeBytes()
                ? new Change.SiblingsTooLarge(limits.maxBytes())
                : null;
    }

    /**
     * Issues a dot under the record's actor if that actor belongs to the current incarnation, and
     * otherwise under a new actor.
     */
    static Dot freshDot(RecordLookup current, DotSource dotSource) {
        long counter = dotSource.nextCounter();
        Actor actor = current instanceof RecordLookup.Found found ? found.record().actor() : null;
        if (actor == null || actor.incarnation() != dotSource.incarnation()) {
            actor = new Actor(dotSource.incarnation(), counter);
        }
        return new Dot(actor, counter);
    }

    /**
     * Returns the context for a client that has not seen every sibling: its previous context plus
     * the new dot alone. A vector clock entry for the new dot would also cover other clients'
     * earlier writes.
     *
     * <p>If the result would be too large, the new dot is omitted, so this write becomes a sibling
     * of the client's next write. Omitting an older dot would be unsafe: a context that covers a
     * write must cover everything that the write superseded, or the result of merging would depend
     * on the order of arrival.
     */
    private static CausalContext boundedClientContext(CausalContext context, Dot dot) {
        CausalContext withNewDot = context.withSingleDot(dot);
        return withNewDot.singleDots().size() <= MAX_RESPONSE_SINGLE_DOTS ? withNewDot : context;
    }

    /**
     * A write that a fallback coordinates is stored as a hint, which counts in place of a primary's
     * acknowledgement.
     */
    @Override
    public boolean countsTowardsQuorum(boolean wasCounted) {
        return true;
    }

    @Override
    public long sizeBytes() {
        return value.heapBytes();
    }

    @Override
    public boolean canUseReservedSpace() {
        return value instanceof Tombstone;
    }

    /**
     * An update that gives a key all its values at once, at a primary. The limits on siblings and
     * maps do not apply, because merges take a key beyond them. It never adds to other values, so
     * repeating it cannot grow the key.
     *
     * @param values plain values, tombstones and map entries; at least one
     * @param mapExpiresAtMillis the expiry of the map entries, or {@link Value#NEVER}
     * @param context must cover every value that a read of this replica would return
     * @param prunedContext as for {@link CoordinatedWrite}
     * @param clusterMillis the cluster time, which a map needs, or {@link Value#NO_TIME}
     */
    public record Restore(
            List<Value> values,
            long mapExpiresAtMillis,
            CausalContext context,
            CausalContext prunedContext,
            long writtenAtMillis,
            int replicaCount,
            long clusterMillis,
            RemovalPolicy removals)
            implements Update {

        @Override
        public Change apply(RecordLookup current, DotSource dotSource) {
            Siblings existing = current.siblings();
            if (context.greatestCounterOf(dotSource.incarnation()) > dotSource.lastCounter()) {
                return new Change.UnissuedDot(dotSource.lastCounter());
            }
            for (Sibling sibling : existing.visibleAt(clusterMillis, false).values()) {
                if (!sibling.isTombstone()
                        && !sibling.value().outlivesMap()
                        && !sibling.isCoveredBy(context)) {
                    return new Change.TooManySiblings(values.size());
                }
            }
            CausalContext superseded = existing.context().join(context.without(prunedContext));
            if (removals.mayReadFirst() && !existing.context().covers(superseded)) {
                return Change.VersionMismatch.VERSION_MISMATCH;
            }
            Dot dot = freshDot(current, dotSource);
            int state = existing.context().hashCode();
            List<Sibling> added = new ArrayList<>(values.size() + 1);
            for (Value value : values) {
                dot = added.isEmpty() ? dot : new Dot(dot.actor(), dotSource.nextCounter());
                added.add(withOwnId(new Sibling(dot, writtenAtMillis, value), state));
            }
            if (mapExpiresAtMillis != Value.NEVER) {
                dot = new Dot(dot.actor(), dotSource.nextCounter());
                added.add(
                        MapExpiry.of(List.of())
                                .nextMarker(
                                        dot,
                                        superseded.withAllUpTo(dot),
                                        clusterMillis,
                                        mapExpiresAtMillis));
            }
            Siblings restored =
                    RemovalPolicy.complete(
                            existing,
                            existing.with(superseded.withAllUpTo(dot), added)
                                    .withFinished(
                                            existing.finished()
                                                    .plus(
                                                            Observation.fingerprintsOf(
                                                                    existing.values()),
                                                            writtenAtMillis)),
                            superseded,
                            Objects.requireNonNull(
                                    RemovalPolicy.plan(
                                            existing,
                                            superseded,
                                            SeenCounters.NONE,
                                            clusterMillis)),
                            new CounterRemovals.Writer(
                                    dot.actor(), dotSource::nextCounter, writtenAtMillis));
            int maxReplicaCount =
                    current instanceof RecordLookup.Found found
                            ? Math.max(replicaCount, found.record().replicaCount())
                            : replicaCount;
            return new Change.Store(
                    new StoredRecord(restored, maxReplicaCount, dot.actor(), current.verified()),
                    restored.context());
        }

        /**
         * A restored counter has a request id, so that concurrent restores of one state count once.
         * A map hides the ids that it has removed, so a later restore needs another id.
         *
         * @param state identifies what the restore replaces
         */
        private static Sibling withOwnId(Sibling sibling, int state) {
            MapEntry entry = sibling.value().isCounterTotal() ? MapEntry.of(sibling) : null;
            if (entry == null || !entry.hasRequestId()) {
                return sibling;
            }
            String id = entry.text() + "." + Integer.toHexString(state);
            Value counter =
                    MapEntry.counter(entry.field(), id, entry.total().longValueExact()).toContent();
            return new Sibling(sibling.dot(), sibling.writtenAtMillis(), counter);
        }

        @Override
        public long sizeBytes() {
            return values.stream().mapToLong(Value::sizeBytes).sum();
        }

        @Override
        public boolean canUseReservedSpace() {
            return false;
        }
    }
}
