package coterie.http.admin;

import coterie.cluster.message.TransferStatus;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.document.ChangeDocument;
import coterie.ring.Epoch;
import coterie.ring.IncomingReplica;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.PendingRingChange.Step;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The known progress of one step of a ring change. It never decreases, although a new leader counts
 * no copies as finished until the members have reported to it.
 *
 * @param epoch the epoch of the step
 * @param copiesTotal the replicas that the change creates, all in its first step
 * @param copiesLeft how many of them are not known to be finished
 * @param dependencies the members without which the step cannot finish
 * @param optionalMembers those of them that an operator may tell it to continue without
 * @param baseline the first progress report, from which the rate is computed
 * @param latestReport the latest progress report, or null before the first
 */
record StepProgress(
        Epoch epoch,
        int copiesTotal,
        int copiesLeft,
        SortedMap<NodeId, Dependency> dependencies,
        Set<NodeId> optionalMembers,
        @Nullable Baseline baseline,
        @Nullable TransferStatus latestReport) {

    /** The number of remaining copies at one point in time. */
    record Baseline(int copiesLeft, long nanos) {}

    /** The reason why a step depends on a member. */
    enum Dependency {
        /** The member must copy the data of its new replicas. */
        COPY,
        /** Other members verify their new replicas against this member. */
        COMPARE,
        /** The member is leaving, and must first hand over its data. */
        HAND_OVER
    }

    /**
     * The progress of a step before the first report, computed by comparing the old and the new
     * ring.
     */
    static StepProgress initial(ClusterMetadata metadata, PendingRingChange pendingChange) {
        Membership membership = metadata.membership();
        Set<NodeId> skipped = membership.missedChanges().skipped();
        List<IncomingReplica> incomingReplicas =
                IncomingReplica.between(membership.ring(), pendingChange.targetRing()).stream()
                        .filter(replica -> !skipped.contains(replica.node()))
                        .toList();
        SortedMap<NodeId, Dependency> dependencies =
                findDependencies(membership, pendingChange, incomingReplicas);
        dependencies.keySet().removeAll(skipped);
        Set<NodeId> optionalMembers = new TreeSet<>(dependencies.keySet());
        optionalMembers.removeAll(membership.membersNeededByChange(metadata.largestConfiguredN()));
        boolean isCopying = pendingChange.step() == Step.BEGIN && !pendingChange.isCancelled();
        return new StepProgress(
                membership.epoch(),
                incomingReplicas.size(),
                isCopying ? incomingReplicas.size() : 0,
                Collections.unmodifiableSortedMap(dependencies),
                optionalMembers,
                null,
                null);
    }

    private static SortedMap<NodeId, Dependency> findDependencies(
            Membership membership,
            PendingRingChange pendingChange,
            List<IncomingReplica> incomingReplicas) {
        SortedMap<NodeId, Dependency> dependencies = new TreeMap<>();
        if (pendingChange.isCancelled()) {
            return dependencies;
        }
        List<NodeId> departing = pendingChange.change().departingMembers();
        boolean abandonsDeparting = pendingChange.change().treatsDepartingAsDead();
        switch (pendingChange.step()) {
            case BEGIN -> {
                for (IncomingReplica incoming : incomingReplicas) {
                    incoming.sources(membership.ring())
                            .forEach(
                                    source -> dependencies.putIfAbsent(source, Dependency.COMPARE));
                    dependencies.put(incoming.node(), Dependency.COPY);
                }
                if (abandonsDeparting) {
                    dependencies.keySet().removeAll(departing);
                }
            }
            case SWITCH -> {
                if (!abandonsDeparting) {
                    departing.forEach(member -> dependencies.put(member, Dependency.HAND_OVER));
                }
            }
        }
        return dependencies;
    }

    /** Returns a copy that includes a progress report from the leader. */
    StepProgress withReport(TransferStatus report, long nanos) {
        TransferStatus previous = latestReport == null ? report : latestReport;
        return new StepProgress(
                epoch,
                copiesTotal,
                Math.min(copiesLeft, report.fetchesLeft()),
                dependencies,
                optionalMembers,
                baseline == null ? new Baseline(report.fetchesLeft(), nanos) : baseline,
                new TransferStatus(
                        epoch,
                        report.fetchesLeft(),
                        report.handoversLeft(),
                        report.dropsLeft(),
                        Math.max(previous.keysFetched(), report.keysFetched()),
                        Math.max(previous.bytesFetched(), report.bytesFetched()),
                        report.running()));
    }

    /**
     * The members that the step still depends on. Empty once all replicas are copied, unless the
     * step includes a handover.
     */
    SortedMap<NodeId, Dependency> pendingDependencies() {
        boolean isCopyComplete = latestReport != null && copiesLeft == 0;
        return isCopyComplete && !dependencies.containsValue(Dependency.HAND_OVER)
                ? Collections.emptySortedMap()
                : dependencies;
    }

    /** The progress for the API, or null before the first report. */
    ChangeDocument.@Nullable Progress document(long nowNanos) {
        if (latestReport == null) {
            return null;
        }
        return new ChangeDocument.Progress(
                copiesTotal,
                copiesLeft,
                latestReport.handoversLeft(),
                latestReport.keysFetched(),
                latestReport.bytesFetched(),
                secondsLeft(nowNanos));
    }

    /**
     * Extrapolates the rate since the first report. Returns null if no copy has finished since
     * then.
     */
    private @Nullable Long secondsLeft(long nowNanos) {
        if (copiesLeft == 0) {
            return 0L;
        }
        int copiesDone = baseline == null ? 0 : baseline.copiesLeft() - copiesLeft;
        return baseline == null || copiesDone <= 0
                ? null
                : TimeUnit.NANOSECONDS.toSeconds(
                        (long) ((double) (nowNanos - baseline.nanos()) / copiesDone * copiesLeft));
    }
}
