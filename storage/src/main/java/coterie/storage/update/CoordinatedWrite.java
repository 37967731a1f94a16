package coterie.storage.update;

import coterie.storage.map.CounterRemovals;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.version.Actor;
import coterie.storage.version.Attempt;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.EntryCounts;
import coterie.storage.version.MapExpiry;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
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
 * @param attempt the client's attempt, or null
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
        RemovalPolicy removals)
        implements Update {

    /**
     * The maximum number of individual dots (those outside the vector clock) in a context returned
     * to a client. They take about 2 KB of HTTP header. A client reaches the limit by writing this
     * many times without reading, while another client's sibling exists.
     */
    static final int MAX_RESPONSE_SINGLE_DOTS = 256;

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
                RemovalPolicy.LOCAL);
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
        if (value instanceof Content
                && existing.withoutExpiredEntries(clusterMillis).hasMapEntries()) {
            return Change.WrongType.WRONG_TYPE;
        }
        CausalContext superseded = supersededContext(existing);
        if (removals.mayReadFirst() && wouldHideLoss(current)) {
            return Change.VersionMismatch.LOST_RECORD;
        }
        if (removals.mayReadFirst() && needsMissedWrites(existing, superseded)) {
            return Change.VersionMismatch.VERSION_MISMATCH;
        }
        if (attempt != null) {
            CausalContext known = existing.context().join(superseded);
            if (attempt.isCancelledIn(known)) {
                return Change.Cancelled.CANCELLED;
            }
            CausalContext cancellation = attempt.cancellationFor(known);
            superseded =
                    supersededContext(existing.withCancellation(cancellation)).join(cancellation);
        }
        if (superseded.greatestCounterOf(dotSource.incarnation()) > dotSource.lastCounter()) {
            return new Change.UnissuedDot(dotSource.lastCounter());
        }
        // The tag lets a resend cancel this attempt. A value that replaces one that the client has
        // not seen gets no tag, because cancelling it would lose both values.
        Attempt tag = lastWriteWins || overwrites ? null : attempt;
        if (!superseded.covers(existing.context())) {
            Siblings kept = existing.withoutCopiesHiddenBy(value);
            if (tag != null && countUnseen(kept, superseded) < countUnseen(existing, superseded)) {
                tag = null;
            }
            existing = kept;
        }
        Change.@Nullable WriteRejection rejection = checkLimits(existing, superseded);
        if (rejection != null) {
            return rejection;
        }
        Dot dot = freshDot(current, dotSource);
        Siblings updated =
                existing.write(
                        superseded,
                        new Sibling(dot, chooseTimestamp(current.siblings()), value, 0, tag));
        updated =
                removals.removeCounters(
                        existing,
                        updated,
                        superseded,
                        new CounterRemovals.Writer(
                                dot.actor(), dotSource::nextCounter, writtenAtMillis));
        boolean replacedAllSiblings =
                updated.values().size() - EntryCounts.of(updated.values()).removals() == 1;
        CausalContext clientContext =
                replacedAllSiblings ? updated.context() : boundedClientContext(superseded, dot);
        int maxReplicaCount =
                current instanceof RecordLookup.Found found
                        ? Math.max(replicaCount, found.record().replicaCount())
                        : replicaCount;
        return new Change.Store(
                new StoredRecord(updated, maxReplicaCount, dot.actor(), current.verified()),
                clientContext);
    }

    /**
     * Whether this replica may have missed writes that the coordinator must read first. A delete
     * must know the counter totals that it removes, and any write must know the counter removals
     * that it keeps. A plain value may replace a map that has expired here only if no other replica
     * has renewed that map.
     */
    private boolean needsMissedWrites(Siblings existing, CausalContext superseded) {
        return (value instanceof Content && existing.hasMapEntries())
                || ((value instanceof Tombstone || existing.hasCounters())
                        && !existing.context().covers(superseded));
    }

    /**
     * Whether the record is lost, and the write may be older than the values that were in it. A
     * context comes from a read before the loss, and the record may have cancelled an attempt.
     */
    private boolean wouldHideLoss(RecordLookup current) {
        return current.isLost()
                && !lastWriteWins
                && !overwrites
                && (context != null || attempt != null);
    }

    @Override
    public boolean replaces(Dot dot) {
        // A write above the size limit is accepted only if it shrinks the record. That check needs
        // the size of the old value, so its bytes must not be skipped.
        return value.sizeBytes() <= limits.maxBytes()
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

    private static long countUnseen(Siblings siblings, CausalContext seen) {
        return siblings.values().stream().filter(sibling -> !sibling.isCoveredBy(seen)).count();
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
            if (!sibling.isCoveredBy(superseded) && !sibling.value().isCounterRemoval()) {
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
                        && !sibling.value().isCounterRemoval()
                        && !sibling.isCoveredBy(context)) {
                    return new Change.TooManySiblings(values.size());
                }
            }
            CausalContext superseded = existing.context().join(context.without(prunedContext));
            if (removals.mayReadFirst() && !existing.context().covers(superseded)) {
                return Change.VersionMismatch.VERSION_MISMATCH;
            }
            Dot dot = freshDot(current, dotSource);
            List<Sibling> added = new ArrayList<>(values.size() + 1);
            for (Value value : values) {
                dot = added.isEmpty() ? dot : new Dot(dot.actor(), dotSource.nextCounter());
                added.add(new Sibling(dot, writtenAtMillis, value));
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
                    removals.removeCounters(
                            existing,
                            Siblings.of(superseded.withAllUpTo(dot), added),
                            superseded,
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
