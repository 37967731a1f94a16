package coterie.replication.quorum;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaReport;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.bucket.ExtraQuorum;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import coterie.ring.Target;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The replicas of a key in one ring, and how many of them must respond.
 *
 * @param primaries exactly N nodes
 * @param fallbacks the nodes that may replace primaries, in order; empty for a strict quorum
 */
public record ReplicaSet(Quorum quorum, List<NodeId> primaries, List<NodeId> fallbacks) {

    public ReplicaSet {
        if (primaries.size() != quorum.n()) {
            throw new IllegalArgumentException(
                    "primary count " + primaries.size() + " differs from the N of " + quorum);
        }
    }

    /**
     * Takes the first N primaries of the list. If the list has fewer, N is reduced to their number.
     */
    public static ReplicaSet of(PreferenceList list, QuorumSpec spec) {
        Quorum quorum = spec.resolve(list.n());
        return new ReplicaSet(
                quorum,
                quorum.n() == list.n() ? list.primaries() : list.primaries().subList(0, quorum.n()),
                spec.isSloppy() ? list.fallbacks() : List.of());
    }

    public static ReplicaSet of(PreferenceList list, ExtraQuorum extra) {
        Quorum quorum = extra.resolve(list.size());
        return new ReplicaSet(quorum, list.all().subList(0, quorum.n()), List.of());
    }

    /**
     * Whether the responses of the primaries themselves suffice. If all have responded, they need
     * not be verified: a write that one has lost is on another, if it still exists.
     */
    public boolean isCoveredBy(Function<NodeId, @Nullable ReplicaState> states) {
        int verified = count(states, ReplicaState.OK);
        return verified >= quorum.required()
                || verified + count(states, ReplicaState.UNVERIFIED) == quorum.n();
    }

    /** The failure of a read that has stopped waiting for this set's quorum. */
    public Failure.QuorumNotMet quorumNotMet(
            Function<NodeId, @Nullable ReplicaState> states, Predicate<NodeId> isReachable) {
        List<ReplicaReport> reports = new ArrayList<>(primaries.size());
        for (NodeId primary : primaries) {
            ReplicaState state = states.apply(primary);
            if (state == null || state == ReplicaState.PENDING) {
                state = isReachable.test(primary) ? ReplicaState.TIMEOUT : ReplicaState.UNREACHABLE;
            }
            reports.add(new ReplicaReport(Target.primary(primary), state));
        }
        return new Failure.QuorumNotMet(
                quorum.required(),
                count(states, ReplicaState.OK),
                reports,
                Failure.Outcome.NOTHING_DONE);
    }

    int count(Function<NodeId, @Nullable ReplicaState> states, ReplicaState state) {
        int count = 0;
        for (NodeId primary : primaries) {
            count += states.apply(primary) == state ? 1 : 0;
        }
        return count;
    }
}
