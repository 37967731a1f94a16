package coterie.cluster.membership;

import coterie.cluster.message.LeaseGrant;
import coterie.cluster.message.RingReport;
import coterie.cluster.message.TransferStatus;
import coterie.consensus.LogNotification;
import coterie.ring.Epoch;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Grants ring leases on the leader. It responds to a member's report after a majority of the voters
 * has confirmed its leadership since the report arrived.
 *
 * <p>A lease is granted only to a member at the newest epoch that the leader then knows, which
 * covers every epoch chosen before the report arrived. So once every member has reached an epoch or
 * lost its lease, no member at an older epoch gets a lease again, and the condition stays true.
 */
final class LeaseGrantor {

    private final LeaseTerm leaseTerm;
    private final PendingReplicaCounts pendingReplicas;
    private final SortedMap<NodeId, PendingReport> oldestReports = new TreeMap<>();
    private final SortedMap<NodeId, PendingReport> newestReports = new TreeMap<>();
    private final SortedMap<NodeId, TransferStatus> transfers = new TreeMap<>();
    private final ClockSurvey steadyClocks = new ClockSurvey();
    private final ClockSurvey wallClocks = new ClockSurvey();
    private long leadershipTerm;
    private LeaseTable leaseTable;
    private Epoch epochReachedByAll = Epoch.FIRST;

    private record PendingReport(RingReport report, long receivedAtNanos) {}

    /** A response and its recipient. */
    record OutgoingGrant(NodeId to, LeaseGrant grant) {}

    LeaseGrantor(LeaseTerm leaseTerm, long nowNanos, PendingReplicaCounts pendingReplicas) {
        this.leaseTerm = leaseTerm;
        this.pendingReplicas = pendingReplicas;
        this.leaseTable = new LeaseTable(leaseTerm, nowNanos);
    }

    /**
     * Holds a member's report until leadership is confirmed. Only the member's oldest and newest
     * unanswered reports are kept.
     */
    void onReport(NodeId member, RingReport report, long nowNanos) {
        steadyClocks.recordClock(member, report.steadyMillis(), nowNanos);
        wallClocks.recordClock(member, report.wallMillis(), nowNanos);
        PendingReport request = new PendingReport(report, nowNanos);
        if (oldestReports.putIfAbsent(member, request) != null) {
            newestReports.put(member, request);
        }
    }

    /**
     * Called when this node is confirmed as the leader, and has applied everything chosen before
     * the confirmation's time.
     *
     * @param membership the current membership
     * @param epochAdoptedAtNanos when this node adopted the membership's epoch
     * @return the replies to send
     */
    List<OutgoingGrant> onLeadershipConfirmed(
            LogNotification.LeadershipConfirmed confirmation,
            Membership membership,
            long epochAdoptedAtNanos,
            long nowNanos) {
        if (confirmation.term() != leadershipTerm) {
            leadershipTerm = confirmation.term();
            leaseTable = new LeaseTable(leaseTerm, nowNanos);
            epochReachedByAll = Epoch.FIRST;
            transfers.clear();
        }
        Set<NodeId> members = membership.states().keySet();
        oldestReports.keySet().retainAll(members);
        newestReports.keySet().retainAll(members);
        transfers.keySet().retainAll(members);
        leaseTable.removeExpiredNonMembers(members, confirmation.sinceNanos());
        SortedMap<NodeId, PendingReport> confirmedReports =
                takeReportsReceivedBy(confirmation.sinceNanos());
        confirmedReports.forEach(
                (member, request) -> recordReport(member, request, membership.epoch()));
        if (canAdvanceRing(membership, confirmation.sinceNanos(), epochAdoptedAtNanos)) {
            epochReachedByAll = membership.epoch();
        }
        if (confirmedReports.isEmpty()) {
            return List.of();
        }
        TransferStatus totalProgress = totalProgress(membership);
        long clusterMillis =
                steadyClocks.clusterMillis(membership.states(), leaseTerm.nanos(), nowNanos);
        long majorityMillis =
                wallClocks.clusterMillis(membership.states(), leaseTerm.nanos(), nowNanos);
        List<OutgoingGrant> grants = new ArrayList<>();
        confirmedReports.forEach((member, request) -> {
            boolean isGranted = hasReachedEpoch(request, membership.epoch());
            long number = request.report().reportNumber();
            grants.add(
                    new OutgoingGrant(
                            member,
                            new LeaseGrant(
                                    number,
                                    isGranted,
                                    epochReachedByAll,
                                    confirmation.nextSlot(),
                                    totalProgress,
                                    clusterMillis,
                                    majorityMillis)));
        });
        return List.copyOf(grants);
    }

    private SortedMap<NodeId, PendingReport> takeReportsReceivedBy(long nanos) {
        SortedMap<NodeId, PendingReport> confirmedReports = new TreeMap<>();
        oldestReports.forEach((member, request) -> {
            if (nanos - request.receivedAtNanos() >= 0) {
                confirmedReports.put(member, request);
            }
        });
        for (NodeId member : confirmedReports.keySet()) {
            oldestReports.remove(member);
            PendingReport next = newestReports.remove(member);
            if (next != null) {
                oldestReports.put(member, next);
            }
        }
        return confirmedReports;
    }

    /** A lease must be recorded before it is granted. */
    private void recordReport(NodeId member, PendingReport request, Epoch epoch) {
        transfers.put(member, request.report().transfers());
        if (hasReachedEpoch(request, epoch)) {
            leaseTable.recordRequest(member, request.report().epoch(), request.receivedAtNanos());
        }
    }

    private static boolean hasReachedEpoch(PendingReport request, Epoch epoch) {
        return request.report().epoch().compareTo(epoch) >= 0;
    }

    /**
     * Whether every member has reached the newest epoch, or its lease has certainly expired.
     *
     * <p>This is evaluated at the last time at which this node was certainly the leader, and only
     * for an epoch that it knew then. A later leader may have granted leases since, but not to a
     * member that is behind that epoch. The result is false until this node has led for a full
     * lease term, because the leases of earlier leaders are unknown.
     */
    boolean canAdvanceRing(Membership membership, long confirmedAtNanos, long epochAdoptedAtNanos) {
        return confirmedAtNanos - epochAdoptedAtNanos >= 0
                && leaseTable.haveEarlierLeasesExpired(confirmedAtNanos)
                && leaseTable.canAdvanceRing(
                        membership.states().keySet(), membership.epoch(), confirmedAtNanos);
    }

    /** Each member's last reported transfer progress. */
    SortedMap<NodeId, TransferStatus> transfers() {
        return transfers;
    }

    /** A member that has not reported in this epoch counts as having fetched nothing. */
    private TransferStatus totalProgress(Membership membership) {
        Epoch epoch = membership.epoch();
        SortedMap<NodeId, Integer> unreported =
                new TreeMap<>(pendingReplicas.countsFor(membership));
        unreported.keySet().removeAll(membership.missedChanges().skipped());
        TransferStatus sum = TransferStatus.idle(epoch);
        for (Map.Entry<NodeId, TransferStatus> entry : transfers.entrySet()) {
            if (entry.getValue().epoch().equals(epoch)) {
                unreported.remove(entry.getKey());
                sum = sum.plus(entry.getValue(), LeaseGrant.MAX_LISTED_TRANSFERS);
            }
        }
        return sum.plusFetches(unreported.values().stream().mapToInt(Integer::intValue).sum());
    }
}
