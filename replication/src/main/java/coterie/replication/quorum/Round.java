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

    private final List<ReplicaSet> sets;
    private final List<NodeId> primaries;
    private final ReplicaReport[] asked;

    /**
     * @param sets of each of which the quorum must answer: one for each ring and each N
     */
    Round(List<ReplicaSet> sets) {
        this(sets, union(sets), new ReplicaReport[0]);
    }

    private Round(List<ReplicaSet> sets, List<NodeId> primaries, ReplicaReport[] asked) {
        this.sets = sets;
        this.primaries = primaries;
        this.asked = asked;
    }

    /**
     * @param lists the key's preference lists, one for each ring that the request goes by
     */
    static Round of(List<PreferenceList> lists, QuorumSpec terms) {
        List<ReplicaSet> sets = new ArrayList<>(lists.size());
        for (PreferenceList list : lists) {
            sets.add(ReplicaSet.of(list, terms));
            for (int n : terms.earlierN().values()) {
                sets.add(ReplicaSet.majorityOf(list, n));
            }
        }
        return new Round(sets);
    }

    private static List<NodeId> union(List<ReplicaSet> sets) {
        List<NodeId> first = sets.getFirst().primaries();
        if (sets.size() == 1) {
            return first;
        }
        List<NodeId> union = new ArrayList<>(first);
        for (ReplicaSet set : sets) {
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
    Round with(Target target, ReplicaState state) {
        ReplicaReport[] next =
                Arrays.copyOf(asked, asked.length + (wasAsked(target.node()) ? 0 : 1));
        int count = 0;
        for (ReplicaReport report : asked) {
            if (!report.replica().node().equals(target.node())) {
                next[count++] = report;
            }
        }
        next[count] = new ReplicaReport(target, state);
        return new Round(sets, primaries, next);
    }

    /** The next round, in which a node stands so that was asked. */
    Round with(NodeId node, ReplicaState state) {
        return with(targetOf(node), state);
    }

    /** The next round, in which all who were to have answered by now are silent. */
    Round late() {
        ReplicaReport[] next = asked.clone();
        for (int i = 0; i < next.length; i++) {
            if (next[i].state() == ReplicaState.PENDING) {
                next[i] = new ReplicaReport(next[i].replica(), ReplicaState.TIMEOUT);
            }
        }
        return new Round(sets, primaries, next);
    }

    /** How the request stands. */
    QuorumProgress progress() {
        QuorumProgress progress = QuorumProgress.MET;
        for (ReplicaSet set : sets) {
            QuorumProgress here = progress(set);
            if (here == QuorumProgress.IMPOSSIBLE) {
                return here;
            }
            progress = here == QuorumProgress.MET ? progress : here;
        }
        return progress;
    }

    private QuorumProgress progress(ReplicaSet set) {
        int required = set.quorum().required();
        Places places = places(set);
        if (places.received() >= required) {
            return QuorumProgress.MET;
        }
        return places.possible() < required ? QuorumProgress.IMPOSSIBLE : QuorumProgress.PENDING;
    }

    /**
     * The number of a replica set's places in each state.
     *
     * @param unsure places with a possibly incomplete reply, in a sloppy quorum
     */
    private record Places(int filled, int pending, int silent, int unsure) {

        /** How many answers there are. Unsure ones count where nobody else is awaited. */
        int received() {
            return pending == 0 ? filled + unsure : filled;
        }

        /** How many answers there can be yet. */
        int possible() {
            return filled + pending + silent + unsure;
        }
    }

    private Places places(ReplicaSet set) {
        int filled = 0;
        int pending = 0;
        int silent = 0;
        int unsure = 0;
        for (NodeId primary : set.primaries()) {
            switch (stateOf(primary)) {
                case OK -> filled++;
                case PENDING -> pending++;
                case TIMEOUT -> silent++;
                case UNVERIFIED -> unsure += set.quorum().isSloppy() ? 1 : 0;
                case UNREACHABLE, OVERLOADED, FULL, NOT_READY, FAILED, NO_LEASE -> {}
            }
        }
        return new Places(filled, pending, silent, unsure);
    }

    /** How the primary's place stands; {@code PENDING} where nobody was asked, too. */
    private ReplicaState stateOf(NodeId primary) {
        ReplicaReport report = reportOn(primary);
        return report == null ? ReplicaState.PENDING : report.state();
    }

    /** Of those who were asked for the place, the one that promises most; null for nobody. */
    private @Nullable ReplicaReport reportOn(NodeId primary) {
        ReplicaReport best = null;
        for (ReplicaReport report : asked) {
            if (report.replica().place().equals(primary)
                    && (best == null || promise(report) > promise(best))) {
                best = report;
            }
        }
        return best;
    }

    private static int promise(ReplicaReport report) {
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
            ReplicaState state = stateOf(primary);
            if (state == ReplicaState.PENDING || state == ReplicaState.TIMEOUT) {
                return false;
            }
        }
        return true;
    }

    /** How many places of the first set are filled, or will be if whoever was asked answers. */
    int expected() {
        int places = 0;
        for (NodeId primary : sets.getFirst().primaries()) {
            ReplicaReport report = reportOn(primary);
            places += report != null && isPromising(report.state()) ? 1 : 0;
        }
        return places;
    }

    private static boolean isPromising(ReplicaState state) {
        return state == ReplicaState.OK || state == ReplicaState.PENDING;
    }

    /**
     * The primaries in whose place another node is to be asked: nobody was, or whoever was is
     * silent or has failed.
     */
    List<NodeId> deserted() {
        List<NodeId> deserted = new ArrayList<>(0);
        for (NodeId primary : primaries) {
            ReplicaReport report = reportOn(primary);
            if (report == null
                    || !(isPromising(report.state())
                            || report.state() == ReplicaState.UNVERIFIED)) {
                deserted.add(primary);
            }
        }
        return deserted;
    }

    /**
     * The next fallback that may take the primary's place, or null if none is left. The order is
     * the same at every coordinator, so that a read finds those on whom a write fell back.
     */
    @Nullable Target standInFor(NodeId primary, Predicate<NodeId> mayAsk) {
        for (ReplicaSet set : sets) {
            for (NodeId fallback : set.fallbacks()) {
                if (!primaries.contains(fallback) && !wasAsked(fallback) && mayAsk.test(fallback)) {
                    return new Target(fallback, primary);
                }
            }
        }
        return null;
    }

    boolean wasAsked(NodeId node) {
        for (ReplicaReport report : asked) {
            if (report.replica().node().equals(node)) {
                return true;
            }
        }
        return false;
    }

    /** In which place the node was asked. */
    Target targetOf(NodeId node) {
        for (ReplicaReport report : asked) {
            if (report.replica().node().equals(node)) {
                return report.replica();
            }
        }
        throw new IllegalStateException(node + " was not asked");
    }

    /** Those who were asked for a place and may still answer. */
    List<Target> awaited() {
        List<Target> awaited = new ArrayList<>(asked.length);
        for (ReplicaReport report : asked) {
            boolean mayAnswer =
                    report.state() == ReplicaState.PENDING
                            || report.state() == ReplicaState.TIMEOUT;
            if (mayAnswer && primaries.contains(report.replica().place())) {
                awaited.add(report.replica());
            }
        }
        return awaited;
    }

    /** The quorum of the first set, by which clients know the request. */
    Quorum quorum() {
        return sets.getFirst().quorum();
    }

    /** All that have a place: those of the first set, then the others. */
    List<NodeId> primaries() {
        return primaries;
    }

    /** Whether the primary's place is filled. */
    boolean isFilled(NodeId primary) {
        return stateOf(primary) == ReplicaState.OK;
    }

    /** Whose answers count, in the order in which they came. */
    List<Target> counted() {
        List<Target> counted = new ArrayList<>(asked.length);
        List<Target> unsure = new ArrayList<>(0);
        for (ReplicaReport report : asked) {
            NodeId place = report.replica().place();
            if (primaries.contains(place) && report.equals(reportOn(place))) {
                switch (report.state()) {
                    case OK -> counted.add(report.replica());
                    case UNVERIFIED -> unsure.add(report.replica());
                    default -> {}
                }
            }
        }
        if (quorum().isSloppy() && counted.size() < quorum().required()) {
            counted.addAll(unsure);
        }
        return List.copyOf(counted);
    }

    /** On what an answer rests that is given now. */
    QuorumReceipt evidence(NodeId coordinator, Epoch epoch) {
        return new QuorumReceipt(counted(), quorum().required(), coordinator, epoch);
    }

    /** The failure to tell the client, as things stand. */
    Failure.QuorumNotMet notMet(Failure.Outcome outcome) {
        List<ReplicaReport> reports = new ArrayList<>(primaries.size());
        for (NodeId primary : primaries) {
            ReplicaReport report = reportOn(primary);
            reports.add(
                    report != null && report.state() == ReplicaState.OK
                            ? report
                            : new ReplicaReport(Target.primary(primary), stateOf(primary)));
        }
        ReplicaSet lacking = sets.getFirst();
        for (ReplicaSet set : sets.reversed()) {
            lacking = progress(set) == QuorumProgress.MET ? lacking : set;
        }
        return new Failure.QuorumNotMet(
                lacking.quorum().required(),
                places(lacking).received(),
                List.copyOf(reports),
                outcome);
    }

    /** Whether it needs a quorum in more than one set. */
    boolean isJoint() {
        return sets.size() > 1;
    }

    /** How many primaries the largest set has. */
    int copies() {
        int most = 0;
        for (ReplicaSet set : sets) {
            most = Math.max(most, set.quorum().n());
        }
        return most;
    }
}
