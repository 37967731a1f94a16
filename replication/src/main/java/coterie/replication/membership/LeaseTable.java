package coterie.replication.membership;

import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The leader's table of the members' leases. It determines when every member has reached an epoch
 * or can no longer hold a lease.
 *
 * <p>Each term of leadership starts with an empty table. Leases from earlier leaders are unknown,
 * but were requested before this leader took over: a grant needs a majority of the voters to
 * confirm the leader after the request, which is impossible once a majority follows a later leader.
 * After one full lease term they have therefore all expired.
 */
final class LeaseTable {

    private final LeaseTerm term;
    private final long ledSinceNanos;
    private final SortedMap<NodeId, Entry> entries = new TreeMap<>();

    /** When a member last requested a lease, and the epoch that it had reached. */
    private record Entry(long askedAtNanos, Epoch acknowledged) {}

    /**
     * @param ledSinceNanos when a majority followed this one, or later
     */
    LeaseTable(LeaseTerm term, long ledSinceNanos) {
        this.term = term;
        this.ledSinceNanos = ledSinceNanos;
    }

    /**
     * A member asks for a lease. To be noted before it is given.
     *
     * @param acknowledged the epoch that it has come to, with no request of an older one in flight
     */
    void asked(NodeId member, Epoch acknowledged, long nowNanos) {
        entries.put(member, new Entry(nowNanos, acknowledged));
    }

    /** Forgets all but these, and those whose leases may not have run out. */
    void retain(Collection<NodeId> members, long nowNanos) {
        entries.entrySet()
                .removeIf(entry ->
                        !members.contains(entry.getKey())
                                && isSurelyOver(entry.getValue(), nowNanos));
    }

    /**
     * Whether all that others have given has surely run out. Until then nothing may be concluded
     * from nobody being known to have a lease: somebody may who is no member any more.
     */
    boolean isPastOver(long nowNanos) {
        return isSurelyOver(null, nowNanos);
    }

    /**
     * Whether everybody has come to the epoch, or its lease has surely run out: the members, and
     * whoever was one when it was given a lease.
     */
    boolean mayPass(Collection<NodeId> members, Epoch epoch, long nowNanos) {
        return waitingFor(members, epoch, nowNanos).isEmpty();
    }

    /** Those for which {@link #mayPass} waits, in their order. */
    List<NodeId> waitingFor(Collection<NodeId> members, Epoch epoch, long nowNanos) {
        List<NodeId> waiting = new ArrayList<>();
        SortedSet<NodeId> all = new TreeSet<>(members);
        all.addAll(entries.keySet());
        for (NodeId member : all) {
            Entry entry = entries.get(member);
            boolean hasCome = entry != null && entry.acknowledged().compareTo(epoch) >= 0;
            if (!hasCome && !isSurelyOver(entry, nowNanos)) {
                waiting.add(member);
            }
        }
        return waiting;
    }

    private boolean isSurelyOver(@Nullable Entry entry, long nowNanos) {
        long since = ledSinceNanos;
        if (entry != null && entry.askedAtNanos() - since > 0) {
            since = entry.askedAtNanos();
        }
        return nowNanos - since > term.surelyOverNanos();
    }
}
