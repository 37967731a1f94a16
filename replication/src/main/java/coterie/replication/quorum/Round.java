package coterie.replication.quorum;

import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaReport;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumReceipt;
import coterie.replication.api.QuorumSpec;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import coterie.ring.Target;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The immutable quorum state of one round of a request: the key's replicas in the active rings, and
 * the status of each node that was contacted. All quorum arithmetic is in this class.
 *
 * <p>There are N places, one per primary. A place is filled by the primary's response or, in a
 * sloppy quorum, by that of a fallback that replaces it. Each node fills at most one place.
 *
 * <p>During a ring change, a write needs a quorum in each ring. A node that is a primary in both
 * counts in both (as in the joint quorums of Lamport, Malkhi and Zhou, "Vertical Paxos", PODC 2009,
 * §3).
 */
final class Round {

    private final List<ReplicaSet> replicaSets;
    private final List<NodeId> primaries;
    private final ReplicaReport[] reports;

    /**
     * @param replicaSets of each of which the quorum must answer: one for each ring and each N
     */
    Round(List<ReplicaSet> replicaSets) {
        this(replicaSets, union(replicaSets), new ReplicaReport[0]);
    }

    private Round(List<ReplicaSet> replicaSets, List<NodeId> primaries, ReplicaReport[] reports) {
        this.replicaSets = replicaSets;
        this.primaries = primaries;
        this.reports = reports;
    }

    /**
     * @param lists the key's preference lists, one for each ring that the request goes by
     */
    static Round of(List<PreferenceList> lists, QuorumSpec quorum) {
        List<ReplicaSet> replicaSets = new ArrayList<>(lists.size());
        for (PreferenceList list : lists) {
            replicaSets.add(ReplicaSet.of(list, quorum));
            for (int n : quorum.earlierN().values()) {
                replicaSets.add(ReplicaSet.majorityOf(list, n));
            }
        }
        return new Round(replicaSets);
    }

    private static List<NodeId> union(List<ReplicaSet> replicaSets) {
        List<NodeId> first = replicaSets.getFirst().primaries();
        if (replicaSets.size() == 1) {
            return first;
        }
        List<NodeId> union = new ArrayList<>(first);
        for (ReplicaSet set : replicaSets) {
            set.primaries().stream().filter(node -> !union.contains(node)).forEach(union::add);
        }
        return union;
    }

    /**
     * The next round, in which the target's node stands so.
     *
     * @param state {@code PENDING} when it is asked; {@code OK} when it has answered; {@code
     *     TIMEOUT} when it is silent and may answer yet; {@code UNVERIFIED} when its answer counts
     *     only where no better one can come, and not at all in a strict quorum; else why no answer
     *     will come
     */
    Round withState(Target target, ReplicaState state) {
        ReplicaReport[] updated =
                Arrays.copyOf(reports, reports.length + (wasContacted(target.node()) ? 0 : 1));
        int count = 0;
        for (ReplicaReport report : reports) {
            if (!report.replica().node().equals(target.node())) {
                updated[count++] = report;
            }
        }
        updated[count] = new ReplicaReport(target, state);
        return new Round(replicaSets, primaries, updated);
    }

    /** The next round, in which a node stands so that was asked. */
    Round withState(NodeId node, ReplicaState state) {
        return withState(targetOf(node), state);
    }

    /** The next round, in which all who were to have answered by now are silent. */
    Round markPendingTimedOut() {
        ReplicaReport[] updated = reports.clone();
        for (int i = 0; i < updated.length; i++) {
            if (updated[i].state() == ReplicaState.PENDING) {
                updated[i] = new ReplicaReport(updated[i].replica(), ReplicaState.TIMEOUT);
            }
        }
        return new Round(replicaSets, primaries, updated);
    }

    /** How the request stands. */
    QuorumProgress progress() {
        QuorumProgress progress = QuorumProgress.MET;
        for (ReplicaSet set : replicaSets) {
            QuorumProgress setProgress = progress(set);
            if (setProgress == QuorumProgress.IMPOSSIBLE) {
                return setProgress;
            }
            progress = setProgress == QuorumProgress.MET ? progress : setProgress;
        }
        return progress;
    }

    private QuorumProgress progress(ReplicaSet set) {
        int required = set.quorum().required();
        PositionCounts counts = countPositions(set);
        if (counts.received() >= required) {
            return QuorumProgress.MET;
        }
        return counts.possible() < required ? QuorumProgress.IMPOSSIBLE : QuorumProgress.PENDING;
    }

    /**
     * The number of a replica set's places in each state.
     *
     * @param unverified places with a possibly incomplete reply, in a sloppy quorum
     */
    private record PositionCounts(int filled, int pending, int timedOut, int unverified) {

        /** How many answers there are. Unsure ones count where nobody else is awaited. */
        int received() {
            return pending == 0 ? filled + unverified : filled;
        }

        /** How many answers there can be yet. */
        int possible() {
            return filled + pending + timedOut + unverified;
        }
    }

    private PositionCounts countPositions(ReplicaSet set) {
        int filled = 0;
        int pending = 0;
        int timedOut = 0;
        int unverified = 0;
        for (NodeId primary : set.primaries()) {
            switch (positionState(primary)) {
                case OK -> filled++;
                case PENDING -> pending++;
                case TIMEOUT -> timedOut++;
                case UNVERIFIED -> unverified += set.quorum().isSloppy() ? 1 : 0;
                case UNREACHABLE, OVERLOADED, FULL, NOT_READY, FAILED, NO_LEASE -> {}
            }
        }
        return new PositionCounts(filled, pending, timedOut, unverified);
    }

    /** How the primary's place stands; {@code PENDING} where nobody was asked, too. */
    private ReplicaState positionState(NodeId primary) {
        ReplicaReport report = bestReportFor(primary);
        return report == null ? ReplicaState.PENDING : report.state();
    }

    /** Of those who were asked for the place, the one that promises most; null for nobody. */
    private @Nullable ReplicaReport bestReportFor(NodeId primary) {
        ReplicaReport best = null;
        for (ReplicaReport report : reports) {
            if (report.replica().intendedPrimary().equals(primary)
                    && (best == null || rank(report) > rank(best))) {
                best = report;
            }
        }
        return best;
    }

    private static int rank(ReplicaReport report) {
        return switch (report.state()) {
            case OK -> 5;
            case PENDING -> 4;
            case UNVERIFIED -> 3;
            case TIMEOUT -> 2;
            case UNREACHABLE, OVERLOADED, FULL, NOT_READY, FAILED, NO_LEASE ->
                    report.replica().isPrimary() ? 1 : 0;
        };
    }

    /** Whether no answer can come any more that would fill a place. */
    boolean isComplete() {
        for (NodeId primary : primaries) {
            ReplicaState state = positionState(primary);
            if (state == ReplicaState.PENDING || state == ReplicaState.TIMEOUT) {
                return false;
            }
        }
        return true;
    }

    /** How many places of the first set are filled, or will be if whoever was asked answers. */
    int receivedOrPendingCount() {
        int count = 0;
        for (NodeId primary : replicaSets.getFirst().primaries()) {
            ReplicaReport report = bestReportFor(primary);
            count += report != null && isOkOrPending(report.state()) ? 1 : 0;
        }
        return count;
    }

    private static boolean isOkOrPending(ReplicaState state) {
        return state == ReplicaState.OK || state == ReplicaState.PENDING;
    }

    /**
     * The primaries in whose place another node is to be asked: nobody was, or whoever was is
     * silent or has failed.
     */
    List<NodeId> primariesNeedingFallback() {
        List<NodeId> needingFallback = new ArrayList<>(0);
        for (NodeId primary : primaries) {
            ReplicaReport report = bestReportFor(primary);
            if (report == null
                    || !(isOkOrPending(report.state())
                            || report.state() == ReplicaState.UNVERIFIED)) {
                needingFallback.add(primary);
            }
        }
        return needingFallback;
    }

    /**
     * The next fallback that may take the primary's place, or null if none is left. The order is
     * the same at every coordinator, so that a read finds those on whom a write fell back.
     */
    @Nullable Target nextFallbackFor(NodeId primary, Predicate<NodeId> isEligible) {
        for (ReplicaSet set : replicaSets) {
            for (NodeId fallback : set.fallbacks()) {
                if (!primaries.contains(fallback)
                        && !wasContacted(fallback)
                        && isEligible.test(fallback)) {
                    return new Target(fallback, primary);
                }
            }
        }
        return null;
    }

    boolean wasContacted(NodeId node) {
        for (ReplicaReport report : reports) {
            if (report.replica().node().equals(node)) {
                return true;
            }
        }
        return false;
    }

    /** In which place the node was asked. */
    Target targetOf(NodeId node) {
        for (ReplicaReport report : reports) {
            if (report.replica().node().equals(node)) {
                return report.replica();
            }
        }
        throw new IllegalStateException(node + " was not asked");
    }

    /** Those who were asked for a place and may still answer. */
    List<Target> awaitedTargets() {
        List<Target> awaited = new ArrayList<>(reports.length);
        for (ReplicaReport report : reports) {
            boolean canStillRespond =
                    report.state() == ReplicaState.PENDING
                            || report.state() == ReplicaState.TIMEOUT;
            if (canStillRespond && primaries.contains(report.replica().intendedPrimary())) {
                awaited.add(report.replica());
            }
        }
        return awaited;
    }

    /** The quorum of the first set, by which clients know the request. */
    Quorum quorum() {
        return replicaSets.getFirst().quorum();
    }

    /** All that have a place: those of the first set, then the others. */
    List<NodeId> primaries() {
        return primaries;
    }

    /** Whether the primary's place is filled. */
    boolean isPositionFilled(NodeId primary) {
        return positionState(primary) == ReplicaState.OK;
    }

    /** Whose answers count, in the order in which they came. */
    List<Target> countedTargets() {
        List<Target> counted = new ArrayList<>(reports.length);
        List<Target> unverified = new ArrayList<>(0);
        for (ReplicaReport report : reports) {
            NodeId primary = report.replica().intendedPrimary();
            if (primaries.contains(primary) && report.equals(bestReportFor(primary))) {
                switch (report.state()) {
                    case OK -> counted.add(report.replica());
                    case UNVERIFIED -> unverified.add(report.replica());
                    default -> {}
                }
            }
        }
        if (quorum().isSloppy() && counted.size() < quorum().required()) {
            counted.addAll(unverified);
        }
        return List.copyOf(counted);
    }

    /** On what an answer rests that is given now. */
    QuorumReceipt receipt(NodeId coordinator, Epoch epoch) {
        return new QuorumReceipt(countedTargets(), quorum().required(), coordinator, epoch);
    }

    /** The failure to tell the client, as things stand. */
    Failure.QuorumNotMet quorumNotMet(Failure.Outcome outcome) {
        List<ReplicaReport> primaryReports = new ArrayList<>(primaries.size());
        for (NodeId primary : primaries) {
            ReplicaReport report = bestReportFor(primary);
            primaryReports.add(
                    report != null && report.state() == ReplicaState.OK
                            ? report
                            : new ReplicaReport(Target.primary(primary), positionState(primary)));
        }
        ReplicaSet firstUnmet = replicaSets.getFirst();
        for (ReplicaSet set : replicaSets.reversed()) {
            firstUnmet = progress(set) == QuorumProgress.MET ? firstUnmet : set;
        }
        return new Failure.QuorumNotMet(
                firstUnmet.quorum().required(),
                countPositions(firstUnmet).received(),
                List.copyOf(primaryReports),
                outcome);
    }

    /** Whether it needs a quorum in more than one set. */
    boolean isJointQuorum() {
        return replicaSets.size() > 1;
    }

    /** How many primaries the largest set has. */
    int maxReplicaCount() {
        int largestN = 0;
        for (ReplicaSet set : replicaSets) {
            largestN = Math.max(largestN, set.quorum().n());
        }
        return largestN;
    }
}
