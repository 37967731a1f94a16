package coterie.storage;

import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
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
 */
public record CoordinatedWrite(
        @Nullable CausalContext context,
        Value value,
        long writtenAtMillis,
        int replicaCount,
        SiblingLimits limits,
        boolean lastWriteWins,
        CausalContext prunedContext,
        long clusterMillis)
        implements Update {

    /**
     * The most single dots in a context that a client gets, about 2 KB of a header. A client comes
     * to so many if it writes as often, and never reads, while somebody else's value stands beside.
     */
    static final int MAX_RESPONSE_SINGLE_DOTS = 256;

    /** One of a key of which nothing was forgotten. */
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
                Value.NO_TIME);
    }

    /** One that supersedes what its client has seen. */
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
        if (value instanceof Content && existing.hasMapEntries()) {
            return Change.WrongType.WRONG_TYPE;
        }
        CausalContext superseded = supersededContext(existing);
        if (superseded.greatestCounterOf(dotSource.incarnation()) > dotSource.lastCounter()) {
            return new Change.UnissuedDot(dotSource.lastCounter());
        }
        Change.@Nullable WriteRejection rejection = checkLimits(existing, superseded);
        if (rejection != null) {
            return rejection;
        }
        Dot dot = freshDot(current, dotSource);
        Siblings updated =
                existing.write(
                        superseded, new Sibling(dot, chooseTimestamp(current.siblings()), value));
        boolean replacedAllSiblings = updated.values().size() == 1;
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

    private CausalContext supersededContext(Siblings existing) {
        CausalContext clientContext =
                context == null ? null : context.without(prunedContext.without(existing.context()));
        if (lastWriteWins) {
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
        return value instanceof Tombstone || existing.isAbsent()
                ? existing.context()
                : CausalContext.EMPTY;
    }

    private Change.@Nullable WriteRejection checkLimits(
            Siblings existing, CausalContext superseded) {
        int count = 1;
        long bytes = value.sizeBytes();
        for (Sibling sibling : existing.values()) {
            if (!superseded.covers(sibling.dot())) {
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
     * Under the record's actor if it has one of this incarnation, else as the birth of a new one.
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
     * What a client that has not seen every sibling may claim: what it had seen and its own write
     * alone. A vector entry for the new dot would claim the dots of others' writes below it.
     *
     * <p>Where that would be too long, the new write is left out, and shows as a sibling of the
     * client's next one. An older dot must not be left out: what covers a write has to cover all
     * that the write superseded, or replicas that learn of both in another order end up with other
     * siblings.
     */
    private static CausalContext boundedClientContext(CausalContext context, Dot dot) {
        CausalContext withNewDot = context.withSingleDot(dot);
        return withNewDot.singleDots().size() <= MAX_RESPONSE_SINGLE_DOTS ? withNewDot : context;
    }

    /** A hint that was coordinated stands for a primary's acknowledgement. */
    @Override
    public boolean countsTowardsQuorum(boolean wasCounted) {
        return true;
    }

    @Override
    public long sizeBytes() {
        return value.sizeBytes();
    }

    @Override
    public boolean canUseReservedSpace() {
        return value instanceof Tombstone;
    }
}
