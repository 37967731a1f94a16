package coterie.cluster.membership;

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
    private final long leaderSinceNanos;
    private final SortedMap<NodeId, Entry> entries = new TreeMap<>();

    /** When a member last requested a lease, and the epoch that it had reached. */
    private record Entry(long requestedAtNanos, Epoch reachedEpoch) {}

    /**
     * @param leaderSinceNanos a time at or after this node's election by a majority
     */
    LeaseTable(LeaseTerm term, long leaderSinceNanos) {
        this.term = term;
        this.leaderSinceNanos = leaderSinceNanos;
    }

    /**
     * Records a lease request. Must be called before the lease is granted.
     *
     * @param reachedEpoch the epoch that the member has adopted, with no request of an older epoch
     *     in flight
     */
    void recordRequest(NodeId member, Epoch reachedEpoch, long nowNanos) {
        entries.put(member, new Entry(nowNanos, reachedEpoch));
    }

    /** Removes the entries of former members whose leases have certainly expired. */
    void removeExpiredNonMembers(Collection<NodeId> members, long nowNanos) {
        entries.entrySet()
                .removeIf(entry ->
                        !members.contains(entry.getKey())
                                && hasCertainlyExpired(entry.getValue(), nowNanos));
    }

    /**
     * Whether all leases from earlier leaders have certainly expired. Until then the table is
     * incomplete, because even a former member may hold a lease.
     */
    boolean haveEarlierLeasesExpired(long nowNanos) {
        return hasCertainlyExpired(null, nowNanos);
    }

    /**
     * Whether every node has reached the epoch, or its lease has certainly expired. This includes
     * former members that were granted a lease.
     */
    boolean canAdvanceRing(Collection<NodeId> members, Epoch epoch, long nowNanos) {
        return blockingNodes(members, epoch, nowNanos).isEmpty();
    }

    /** The nodes that keep {@link #canAdvanceRing} false, sorted by id. */
    List<NodeId> blockingNodes(Collection<NodeId> members, Epoch epoch, long nowNanos) {
        List<NodeId> waiting = new ArrayList<>();
        SortedSet<NodeId> nodes = new TreeSet<>(members);
        nodes.addAll(entries.keySet());
        for (NodeId member : nodes) {
            Entry entry = entries.get(member);
            boolean hasReachedEpoch = entry != null && entry.reachedEpoch().compareTo(epoch) >= 0;
            if (!hasReachedEpoch && !hasCertainlyExpired(entry, nowNanos)) {
                waiting.add(member);
            }
        }
        return waiting;
    }

    private boolean hasCertainlyExpired(@Nullable Entry entry, long nowNanos) {
        long startNanos = leaderSinceNanos;
        if (entry != null && entry.requestedAtNanos() - startNanos > 0) {
            startNanos = entry.requestedAtNanos();
        }
        return nowNanos - startNanos > term.grantorExpiryNanos();
    }
}
