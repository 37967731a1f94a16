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
 * @param seen the client's context, or null. Without a context, a delete covers everything on this
 *     replica, and a write covers the tombstones if there is nothing else, because the client
 *     intends to recreate the key
 * @param value the value to store
 * @param writtenAtMillis the coordinator's clock; with last-write-wins, the minimum timestamp of
 *     the write (see {@link HybridClock})
 * @param copies the request's N
 * @param limits the limits beyond which the write is rejected
 * @param lastWriteWins whether the write supersedes all siblings on this replica, seen or not, and
 *     gets a later timestamp than all of them
 * @param forgotten the context entries that all replicas have pruned but that the client may still
 *     send; they are ignored unless the record contains them again
 * @param clusterMillis the cluster time, or {@link Value#NO_TIME}. Siblings that have expired by
 *     then are dropped, so that they do not fill the key
 */
public record CoordinatedWrite(
        @Nullable CausalContext seen,
        Value value,
        long writtenAtMillis,
        int copies,
        SiblingLimits limits,
        boolean lastWriteWins,
        CausalContext forgotten,
        long clusterMillis)
        implements Update {

    /**
     * The most single dots in a context that a client gets, about 2 KB of a header. A client comes
     * to so many if it writes as often, and never reads, while somebody else's value stands beside.
     */
    static final int MAX_ANSWERED_SINGLES = 256;

    /** One of a key of which nothing was forgotten. */
    public CoordinatedWrite(
            @Nullable CausalContext seen,
            Value value,
            long writtenAtMillis,
            int copies,
            SiblingLimits limits,
            boolean lastWriteWins) {
        this(
                seen,
                value,
                writtenAtMillis,
                copies,
                limits,
                lastWriteWins,
                CausalContext.EMPTY,
                Value.NO_TIME);
    }

    /** One that supersedes what its client has seen. */
    public CoordinatedWrite(
            @Nullable CausalContext seen,
            Value value,
            long writtenAtMillis,
            int copies,
            SiblingLimits limits) {
        this(seen, value, writtenAtMillis, copies, limits, false);
    }

    @Override
    public Change apply(RecordLookup held, DotSource dots) {
        Siblings before = held.siblings().withoutExpired(clusterMillis);
        if (value instanceof Content && before.hasEntries()) {
            return Change.WrongType.WRONG_TYPE;
        }
        CausalContext covered = coveredOf(before);
        if (covered.greatestCounterOf(dots.incarnation()) > dots.last()) {
            return new Change.UnknownDots(dots.last());
        }
        Change.@Nullable WriteRejection rejection = overLimit(before, covered);
        if (rejection != null) {
            return rejection;
        }
        Dot dot = freshDot(held, dots);
        Siblings after = before.write(covered, new Sibling(dot, timeAfter(held.siblings()), value));
        boolean sawAll = after.values().size() == 1;
        CausalContext answer = sawAll ? after.context() : bounded(covered, dot);
        int most =
                held instanceof RecordLookup.Found found
                        ? Math.max(copies, found.record().copies())
                        : copies;
        return new Change.Store(
                new StoredRecord(after, most, dot.actor(), held.verified()), answer);
    }

    private CausalContext coveredOf(Siblings before) {
        CausalContext known =
                seen == null ? null : seen.without(forgotten.without(before.context()));
        if (lastWriteWins) {
            return known == null ? before.context() : before.context().join(known);
        }
        return known != null ? known : impliedBy(before);
    }

    private long timeAfter(Siblings before) {
        Sibling last = lastWriteWins ? before.lastWritten() : null;
        return last == null
                ? writtenAtMillis
                : Math.max(writtenAtMillis, HybridClock.after(last.writtenAtMillis()));
    }

    private CausalContext impliedBy(Siblings before) {
        return value instanceof Tombstone || before.isAbsent()
                ? before.context()
                : CausalContext.EMPTY;
    }

    private Change.@Nullable WriteRejection overLimit(Siblings before, CausalContext covered) {
        int count = 1;
        long bytes = value.sizeBytes();
        for (Sibling sibling : before.values()) {
            if (!covered.covers(sibling.dot())) {
                count++;
                bytes += sibling.value().sizeBytes();
            }
        }
        if (count > limits.count() && count > before.values().size()) {
            return new Change.TooManySiblings(limits.count());
        }
        return bytes > limits.bytes() && bytes > before.sizeBytes()
                ? new Change.SiblingsTooLarge(limits.bytes())
                : null;
    }

    /**
     * Under the record's actor if it has one of this incarnation, else as the birth of a new one.
     */
    static Dot freshDot(RecordLookup held, DotSource dots) {
        long counter = dots.next();
        Actor actor = held instanceof RecordLookup.Found found ? found.record().actor() : null;
        if (actor == null || actor.incarnation() != dots.incarnation()) {
            actor = new Actor(dots.incarnation(), counter);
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
    private static CausalContext bounded(CausalContext seen, Dot dot) {
        CausalContext withOwn = seen.withSingle(dot);
        return withOwn.singles().size() <= MAX_ANSWERED_SINGLES ? withOwn : seen;
    }

    /** A hint that was coordinated stands for a primary's acknowledgement. */
    @Override
    public boolean countedAfter(boolean before) {
        return true;
    }

    @Override
    public long sizeBytes() {
        return value.sizeBytes();
    }

    @Override
    public boolean mayUseReserve() {
        return value instanceof Tombstone;
    }
}
