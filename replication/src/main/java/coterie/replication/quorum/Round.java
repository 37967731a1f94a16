package coterie.replication.quorum;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaReport;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.bucket.ExtraQuorum;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import coterie.ring.Target;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The quorum state of one round of a request: the key's replicas in the active rings, and the state
 * of each node that was contacted. All quorum arithmetic is in this class.
 *
 * <p>A replica set has N <em>positions</em>, one per primary. A position is filled by the primary's
 * response or, in a sloppy quorum, by the response of a fallback that replaces it. Each node fills
 * at most one position.
 *
 * <p>During a ring change, a write needs a quorum in each ring. A node that is a primary in both
 * counts in both (as in the joint quorums of Lamport, Malkhi and Zhou, "Vertical Paxos", PODC 2009,
 * §3).
 *
 * <p>With several regions, a write also goes to the replicas outside its replica sets. They are
 * tracked so that they get a hint if they fail, but they never count, and have no fallbacks.
 *
 * <p>An {@linkplain ExtraQuorum expected} set has no positions, and no effect on {@link #progress}.
 */
public final class Round {

    private final List<ReplicaSet> replicaSets;
    private final List<ReplicaSet> expectedSets;
    private final List<NodeId> primaries;
    private List<NodeId> recipients;

    /** The state of each contacted node, in the order in which the states last changed. */
    private ReplicaReport[] reports = {};

    /** Null until it is computed after a change. */
    private @Nullable QuorumProgress knownProgress;

    /** Null until it is computed after a change. */
    private @Nullable List<ReplicaSet> knownUncoveredSets;

    /**
     * @param replicaSets one set for each ring and each value of N; the request needs a quorum in
     *     all of them
     */
    Round(List<ReplicaSet> replicaSets) {
        this(replicaSets, List.of());
    }

    private Round(List<ReplicaSet> replicaSets, List<ReplicaSet> expectedSets) {
        this.replicaSets = replicaSets;
        this.expectedSets = expectedSets;
        this.primaries = union(replicaSets);
        this.recipients = primaries;
    }

    /**
     * Adds the replicas in other regions that receive the write without counting for its quorum.
     */
    void addRecipients(List<NodeId> replicas) {
        recipients = Stream.concat(primaries.stream(), replicas.stream()).distinct().toList();
    }

    /**
     * Creates the round of a request.
     *
     * @param lists the key's preference lists, one for each ring that the request uses
     */
    public static Round of(List<PreferenceList> lists, QuorumSpec quorum) {
        if (lists.size() == 1 && quorum.extras().isEmpty()) {
            return new Round(List.of(ReplicaSet.of(lists.getFirst(), quorum)));
        }
        List<ReplicaSet> replicaSets = new ArrayList<>(lists.size());
        List<ReplicaSet> expectedSets = new ArrayList<>(quorum.extras().size());
        for (PreferenceList list : lists) {
            replicaSets.add(ReplicaSet.of(list, quorum));
            for (ExtraQuorum extra : quorum.extras()) {
                (extra.isRequired() ? replicaSets : expectedSets).add(ReplicaSet.of(list, extra));
            }
        }
        return new Round(replicaSets, expectedSets);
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
     * Records the state of the target's node.
     *
     * @param state {@code PENDING} when the request is sent; {@code OK} after a successful
     *     response; {@code TIMEOUT} if the response is overdue but may still arrive; {@code
     *     UNVERIFIED} if the response may lack writes, so that it counts only as a last resort in a
     *     sloppy quorum; otherwise the reason for the failure
     */
    public void setState(Target target, ReplicaState state) {
        int count = 0;
        for (ReplicaReport report : reports) {
            if (!report.replica().node().equals(target.node())) {
                reports[count++] = report;
            }
        }
        if (count == reports.length) {
            reports = Arrays.copyOf(reports, count + 1);
        }
        reports[count] = new ReplicaReport(target, state);
        knownProgress = null;
        knownUncoveredSets = null;
    }

    /** Records the state of a node that was already contacted. */
    public void setState(NodeId node, ReplicaState state) {
        setState(targetOf(node), state);
    }

    /** Returns a copy in which the target's node has this state. */
    public Round withState(Target target, ReplicaState state) {
        Round copy = new Round(replicaSets, expectedSets);
        copy.recipients = recipients;
        copy.reports = reports.clone();
        copy.setState(target, state);
        return copy;
    }

    /** Marks all pending nodes as timed out. Their responses may still arrive, and then count. */
    public void markPendingTimedOut() {
        for (int i = 0; i < reports.length; i++) {
            if (reports[i].state() == ReplicaState.PENDING) {
                reports[i] = new ReplicaReport(reports[i].replica(), ReplicaState.TIMEOUT);
            }
        }
        knownProgress = null;
        knownUncoveredSets = null;
    }

    /**
     * Returns {@code MET} if every replica set has its quorum, {@code IMPOSSIBLE} if some set can
     * no longer reach it, and otherwise {@code PENDING}.
     */
    public QuorumProgress progress() {
        if (knownProgress == null) {
            knownProgress = computeProgress();
        }
        return knownProgress;
    }

    private QuorumProgress computeProgress() {
        QuorumProgress progress = QuorumProgress.MET;
        for (int i = 0; i < replicaSets.size(); i++) {
            QuorumProgress setProgress = progress(replicaSets.get(i));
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
     * The number of a replica set's positions in each state.
     *
     * @param unverified positions whose response may lack writes; always 0 unless the quorum is
     *     sloppy
     */
    private record PositionCounts(int filled, int pending, int timedOut, int unverified) {

        /**
         * The responses that count now. Unverified responses count only when no position is
         * pending.
         */
        int received() {
            return pending == 0 ? filled + unverified : filled;
        }

        /** The highest number of responses that can still be reached. */
        int possible() {
            return filled + pending + timedOut + unverified;
        }
    }

    private PositionCounts countPositions(ReplicaSet set) {
        int filled = 0;
        int pending = 0;
        int timedOut = 0;
        int unverified = 0;
        for (int i = 0; i < set.primaries().size(); i++) {
            switch (positionState(set.primaries().get(i))) {
                case OK -> filled++;
                case PENDING -> pending++;
                case TIMEOUT -> timedOut++;
                case UNVERIFIED -> unverified += set.quorum().isSloppy() ? 1 : 0;
                case UNREACHABLE,
                        OVERLOADED,
                        FULL,
                        NOT_READY,
                        FAILED,
                        NO_LEASE,
                        DATA_LOST,
                        UNDECIDED -> {}
            }
        }
        return new PositionCounts(filled, pending, timedOut, unverified);
    }

    /**
     * Returns the state of the primary's position, which is also {@code PENDING} before any node is
     * contacted.
     */
    private ReplicaState positionState(NodeId primary) {
        ReplicaReport report = bestReportFor(primary);
        return report == null ? ReplicaState.PENDING : report.state();
    }

    /**
     * Returns the highest-ranked report among the primary and its fallbacks, or null if none of
     * them was contacted.
     */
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
            case UNREACHABLE, OVERLOADED, FULL, NOT_READY, FAILED, NO_LEASE, DATA_LOST, UNDECIDED ->
                    report.replica().isPrimary() ? 1 : 0;
        };
    }

    /** Whether no further response can fill a position. */
    boolean isComplete() {
        for (int i = 0; i < recipients.size(); i++) {
            NodeId recipient = recipients.get(i);
            ReplicaState state = positionState(recipient);
            if (state == ReplicaState.PENDING || state == ReplicaState.TIMEOUT) {
                return false;
            }
        }
        return true;
    }

    /** Counts the positions of the first replica set that are filled or have a pending request. */
    int receivedOrPendingCount() {
        int count = 0;
        for (int i = 0; i < quorum().n(); i++) {
            ReplicaReport report = bestReportFor(primaries.get(i));
            count += report != null && isOkOrPending(report.state()) ? 1 : 0;
        }
        return count;
    }

    private static boolean isOkOrPending(ReplicaState state) {
        return state == ReplicaState.OK || state == ReplicaState.PENDING;
    }

    /**
     * Returns the primaries whose position has neither a response nor a pending request: no node
     * was contacted for it, or all have timed out or failed.
     */
    public List<NodeId> primariesNeedingFallback() {
        return primaries.stream().filter(this::needsFallback).toList();
    }

    boolean needsFallback(NodeId node) {
        ReplicaReport report = bestReportFor(node);
        return primaries.contains(node)
                && (report == null
                        || !(isOkOrPending(report.state())
                                || report.state() == ReplicaState.UNVERIFIED));
    }

    /**
     * Returns the next fallback that may replace the primary, or null if none remains. All
     * coordinators use the same order, so that a read queries the fallbacks that a write used.
     */
    public @Nullable Target nextFallbackFor(NodeId primary, Predicate<NodeId> isEligible) {
        for (ReplicaSet set : replicaSets) {
            for (NodeId fallback : set.fallbacks()) {
                if (!recipients.contains(fallback)
                        && !wasContacted(fallback)
                        && isEligible.test(fallback)) {
                    return new Target(fallback, primary);
                }
            }
        }
        return null;
    }

    public boolean wasContacted(NodeId node) {
        return stateOf(node) != null;
    }

    /** The node's own state in whichever role, or null if it was not contacted. */
    public @Nullable ReplicaState stateOf(NodeId node) {
        for (ReplicaReport report : reports) {
            if (report.replica().node().equals(node)) {
                return report.state();
            }
        }
        return null;
    }

    /**
     * Returns the role in which the node was contacted: as a primary, or as the fallback for one.
     */
    Target targetOf(NodeId node) {
        for (ReplicaReport report : reports) {
            if (report.replica().node().equals(node)) {
                return report.replica();
            }
        }
        throw new IllegalStateException(node + " was not contacted");
    }

    /** Returns the targets that were contacted for a position and may still respond. */
    List<Target> awaitedTargets() {
        List<Target> awaited = new ArrayList<>(reports.length);
        for (ReplicaReport report : reports) {
            boolean canStillRespond =
                    report.state() == ReplicaState.PENDING
                            || report.state() == ReplicaState.TIMEOUT;
            if (canStillRespond && recipients.contains(report.replica().intendedPrimary())) {
                awaited.add(report.replica());
            }
        }
        return awaited;
    }

    /** The quorum of the first replica set, which is the one reported to clients. */
    public Quorum quorum() {
        return replicaSets.getFirst().quorum();
    }

    /** The primaries of all replica sets, starting with those of the first set. */
    public List<NodeId> primaries() {
        return primaries;
    }

    /** The primaries, followed by the replicas that receive a write without counting. */
    List<NodeId> recipients() {
        return recipients;
    }

    /** Whether the primary, or a fallback for it, has responded successfully. */
    boolean isPositionFilled(NodeId primary) {
        return positionState(primary) == ReplicaState.OK;
    }

    /**
     * Returns the targets whose responses count towards the quorum, in order of arrival. Unverified
     * responses come last, if they are needed.
     */
    List<Target> countedTargets() {
        List<Target> counted = new ArrayList<>(reports.length);
        addBestTargets(ReplicaState.OK, counted);
        if (quorum().isSloppy() && counted.size() < quorum().required()) {
            addBestTargets(ReplicaState.UNVERIFIED, counted);
        }
        return Collections.unmodifiableList(counted);
    }

    private void addBestTargets(ReplicaState state, List<Target> targets) {
        for (ReplicaReport report : reports) {
            NodeId primary = report.replica().intendedPrimary();
            if (report.state() == state
                    && primaries.contains(primary)
                    && Objects.equals(report, bestReportFor(primary))) {
                targets.add(report.replica());
            }
        }
    }

    /** Builds the receipt that tells the client which replicas responded. */
    public QuorumReceipt receipt(NodeId coordinator, Epoch epoch) {
        return new QuorumReceipt(countedTargets(), quorum().required(), coordinator, epoch);
    }

    /**
     * Builds the failure for the client, with the counts of the first replica set that lacks its
     * quorum.
     */
    public Failure.QuorumNotMet quorumNotMet(Failure.Outcome outcome) {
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

    /**
     * The failure of a read, with the counts of the first required or expected set that lacks its
     * quorum. A read does not wait for an expected node that is down or silent, so this names such
     * nodes even if they were never contacted.
     */
    public Failure.QuorumNotMet incompleteRead(Predicate<NodeId> isReachable) {
        if (progress() != QuorumProgress.MET) {
            return quorumNotMet(Failure.Outcome.NOTHING_DONE);
        }
        return expectedSets.stream()
                .filter(set -> set.count(this::stateOf, ReplicaState.OK) < set.quorum().required())
                .findFirst()
                .map(set -> set.quorumNotMet(this::stateOf, isReachable))
                .orElseGet(() -> quorumNotMet(Failure.Outcome.NOTHING_DONE));
    }

    /**
     * The failure of a write that nobody has applied. It blames full disks only if they alone
     * prevent the quorum.
     */
    Failure notApplied() {
        for (ReplicaSet set : replicaSets) {
            long withSpace =
                    set.primaries().stream()
                            .filter(primary -> positionState(primary) != ReplicaState.FULL)
                            .count();
            if (withSpace < set.quorum().required()) {
                return Failure.StorageFull.FULL;
            }
        }
        return quorumNotMet(Failure.Outcome.NOTHING_DONE);
    }

    /** The expected sets whose primaries have not responded in sufficient numbers. */
    List<ReplicaSet> uncoveredSets() {
        if (expectedSets.isEmpty()) {
            return expectedSets;
        }
        if (knownUncoveredSets == null) {
            knownUncoveredSets = new ArrayList<>(expectedSets);
            knownUncoveredSets.removeIf(set -> set.isCoveredBy(this::stateOf));
        }
        return knownUncoveredSets;
    }

    /**
     * Whether an expected set lacks its quorum, for a request that discards unverified responses.
     */
    public boolean lacksVerifiedExpectedQuorum() {
        return expectedSets.stream()
                .anyMatch(
                        set -> set.count(this::stateOf, ReplicaState.OK) < set.quorum().required());
    }

    boolean hasVerifiedPrimaryInEachSet() {
        return allSets().allMatch(set -> set.count(this::stateOf, ReplicaState.OK) > 0);
    }

    /** The primaries of the required and the expected sets. A node may appear more than once. */
    Stream<NodeId> allPrimaries() {
        return allSets().flatMap(set -> set.primaries().stream());
    }

    private Stream<ReplicaSet> allSets() {
        return Stream.concat(replicaSets.stream(), expectedSets.stream());
    }

    /** Whether every required set has its quorum, or responses from all its primaries. */
    boolean areRequiredSetsCovered() {
        return replicaSets.stream().allMatch(set -> set.isCoveredBy(this::stateOf));
    }

    /** Whether the request's own quorum is met without fallbacks. */
    boolean hasEnoughPrimaries() {
        return replicaSets.getFirst().isCoveredBy(this::stateOf);
    }

    /** The primaries of the {@link #uncoveredSets} that have neither responded nor failed. */
    public List<NodeId> expectedNodes() {
        List<ReplicaSet> uncovered = uncoveredSets();
        return uncovered.isEmpty()
                ? List.of()
                : union(uncovered).stream().filter(this::mayRespond).toList();
    }

    /** Whether the node has neither responded nor failed, which includes one not yet contacted. */
    boolean mayRespond(NodeId node) {
        ReplicaState state = stateOf(node);
        return state == null || state == ReplicaState.PENDING || state == ReplicaState.TIMEOUT;
    }

    /** Whether the request needs a quorum in more than one replica set. */
    public boolean isJointQuorum() {
        return replicaSets.size() > 1;
    }

    /** The largest N of any required replica set. */
    public int maxReplicaCount() {
        int largestN = 0;
        for (ReplicaSet set : replicaSets) {
            largestN = Math.max(largestN, set.quorum().n());
        }
        return largestN;
    }
}
