package coterie.cluster.membership;

import coterie.cluster.membership.log.MetadataLog;
import coterie.consensus.Voters;
import coterie.ring.NodeId;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Tracks for how long members have been unreachable or unable to vote. For the choice of voters, a
 * member that cannot store a vote counts as unreachable.
 */
final class ObservedMembers implements VoterSelector.MemberHealth {

    private final RingPort port;
    private final MetadataLog metadataLog;
    private final Map<NodeId, Long> unreachableSince = new TreeMap<>();
    private final Map<NodeId, Long> unableToVoteSince = new TreeMap<>();
    private final Map<NodeId, Long> lastReportNanos = new TreeMap<>();
    private long updatedNanos;
    private volatile SortedMap<NodeId, Long> unreachableNanos = Collections.emptySortedMap();

    ObservedMembers(RingPort port, MetadataLog metadataLog) {
        this.port = port;
        this.metadataLog = metadataLog;
    }

    void update(Set<NodeId> members, long maxReportAgeNanos, long nowNanos) {
        updatedNanos = nowNanos;
        unreachableSince.keySet().retainAll(members);
        unableToVoteSince.keySet().retainAll(members);
        for (NodeId member : members) {
            boolean isUnreachable = !port.isReachable(member);
            track(unreachableSince, member, isUnreachable);
            track(
                    unableToVoteSince,
                    member,
                    isUnreachable || port.healthOf(member).isDiskUnusable());
        }
        lastReportNanos.keySet().removeAll(unreachableSince.keySet());
        lastReportNanos.values().removeIf(reported -> nowNanos - reported > maxReportAgeNanos);
        SortedMap<NodeId, Long> durations = new TreeMap<>();
        unreachableSince.forEach((member, since) -> durations.put(member, nowNanos - since));
        unreachableNanos = durations;
    }

    private void track(Map<NodeId, Long> since, NodeId member, boolean holds) {
        if (holds) {
            since.putIfAbsent(member, updatedNanos);
        } else {
            since.remove(member);
        }
    }

    void onReport(NodeId member, long nowNanos) {
        lastReportNanos.put(member, nowNanos);
    }

    boolean areAllReachable() {
        return unreachableSince.isEmpty();
    }

    /**
     * If so, a proposal would end all leases: a voter that waits for its disk confirms no leader.
     */
    boolean isSickDiskInEveryMajority() {
        Voters voters = metadataLog.voters();
        return voters.nodes().stream().anyMatch(voter -> port.healthOf(voter).isDiskUnusable())
                && voters.nodes().stream().filter(this::isReachable).count() < voters.majority();
    }

    /** Callable from any thread. */
    long unreachableNanos(NodeId member) {
        return unreachableNanos.getOrDefault(member, 0L);
    }

    @Override
    public boolean isLongUnreachable(NodeId member) {
        Long since = unableToVoteSince.get(member);
        return since != null && updatedNanos - since > VoterSelector.MAX_UNREACHABLE_NANOS;
    }

    @Override
    public boolean isReachable(NodeId member) {
        return !unableToVoteSince.containsKey(member);
    }

    /**
     * Known only for a member that has reported recently. Any other member may have lost its disk
     * since, and could not vote under its old incarnation.
     */
    @Override
    public long incarnationOf(NodeId member) {
        return lastReportNanos.containsKey(member)
                ? metadataLog.incarnationOf(member)
                : Voters.UNKNOWN_INCARNATION;
    }
}
