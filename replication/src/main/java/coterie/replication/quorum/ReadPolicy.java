package coterie.replication.quorum;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.version.CausalContext;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides the next step of a read from its replies so far. It has no state and no effects.
 *
 * @param minContext the context that the result must cover, or null
 * @param rankedPrimaries the primaries of the required quorums, the fastest first
 * @param isResponsive whether a node is likely to reply soon, so that it is asked first
 * @param isReachable whether a node can reply at all, so that it is worth waiting for
 */
record ReadPolicy(
        ReadPurpose purpose,
        @Nullable CausalContext minContext,
        List<NodeId> rankedPrimaries,
        Predicate<NodeId> isResponsive,
        Predicate<NodeId> isReachable) {

    sealed interface Step {}

    record Ask(Target target) implements Step {}

    enum Verdict implements Step {
        WAIT,
        RESPOND,
        FAIL
    }

    /** What the remaining time allows the read to wait for. */
    enum WaitScope {
        EXPECTED_QUORUMS,
        REQUIRED_QUORUMS,
        NOTHING
    }

    /**
     * @param hedges how many replies to ask for beyond the quorum, because others are late
     */
    Step decide(Round round, ReadReplies replies, int hedges, WaitScope waitScope) {
        QuorumProgress progress = round.progress();
        boolean lacksContext = lacksContext(round, replies);
        boolean mayBeLost = mayBeLost(round, replies);
        if (waitScope != WaitScope.NOTHING) {
            // An empty fallback or a damaged copy does not show that the key is absent.
            boolean doubtsAbsence = mayBeLost || dependsOnEmptyFallback(round, replies);
            boolean expectsMore =
                    waitScope == WaitScope.EXPECTED_QUORUMS
                            && !round.uncoveredSets().isEmpty()
                            && (progress != QuorumProgress.IMPOSSIBLE || !purpose.needsQuorum());
            int wanted = lacksContext ? round.quorum().n() : round.quorum().required() + hedges;
            Target target =
                    round.isJointQuorum() || round.receivedOrPendingCount() < wanted
                            ? nextForQuorum(round)
                            : null;
            if (target == null && doubtsAbsence) {
                target = firstUncontacted(round, rankedPrimaries, isReachable);
            }
            if (target == null && mayBeLost) {
                target = firstUncontacted(round, round.allPrimaries().toList(), isReachable);
            }
            if (target == null && expectsMore) {
                target = nextForExpectedQuorum(round, hedges);
            }
            if (target != null) {
                return new Ask(target);
            }
            boolean mayLearnMore =
                    switch (progress) {
                        case PENDING -> true;
                        case IMPOSSIBLE ->
                                !purpose.needsQuorum() && !round.awaitedTargets().isEmpty();
                        case MET ->
                                lacksContext
                                        ? !round.isComplete()
                                        : doubtsAbsence
                                                && awaitsAny(
                                                        round,
                                                        mayBeLost
                                                                ? round.allPrimaries().toList()
                                                                : rankedPrimaries);
                    };
            if ((mayLearnMore || (expectsMore && awaitsExpectedNode(round)))
                    && (mayBeLost || isWorthWaiting(round))) {
                return Verdict.WAIT;
            }
        }
        boolean hasEnough =
                (progress == QuorumProgress.MET && !lacksContext) || !purpose.needsQuorum();
        return hasEnough && !mayBeLost ? Verdict.RESPOND : Verdict.FAIL;
    }

    /**
     * A sloppy read prefers responsive primaries, then fallbacks for unresponsive or failed
     * primaries, and finally the unresponsive primaries.
     */
    private @Nullable Target nextForQuorum(Round round) {
        if (round.quorum().isSloppy()) {
            Target responsive = firstUncontacted(round, rankedPrimaries, isResponsive);
            if (responsive != null) {
                return responsive;
            }
            for (NodeId primary : round.primariesNeedingFallback()) {
                Target fallback = round.nextFallbackFor(primary, isResponsive);
                if (fallback != null) {
                    return fallback;
                }
            }
        }
        return firstUncontacted(round, rankedPrimaries, _ -> true);
    }

    private @Nullable Target nextForExpectedQuorum(Round round, int hedges) {
        for (ReplicaSet set : round.uncoveredSets()) {
            int asked =
                    set.count(round::stateOf, ReplicaState.OK)
                            + set.count(round::stateOf, ReplicaState.PENDING);
            Target target = null;
            if (set.quorum().n() > rankedPrimaries.size()
                    && round.progress() != QuorumProgress.PENDING) {
                // The extra replicas of a larger earlier n are asked only once the request's own
                // quorum is decided. Until then they may be needed as fallbacks.
                target = firstUncontacted(round, set.primaries(), isReachable);
            } else if (asked < set.quorum().required() + hedges) {
                target =
                        firstUncontacted(
                                round, rankedPrimaries, isReachable.and(set.primaries()::contains));
            }
            if (target != null) {
                return target;
            }
        }
        return null;
    }

    private static @Nullable Target firstUncontacted(
            Round round, List<NodeId> nodes, Predicate<NodeId> isEligible) {
        for (int i = 0; i < nodes.size(); i++) {
            NodeId node = nodes.get(i);
            if (!round.wasContacted(node) && isEligible.test(node)) {
                return Target.primary(node);
            }
        }
        return null;
    }

    /**
     * Whether the read should wait for a node of an expected quorum. If the reply is optional, it
     * waits only for a responsive node. For the read that precedes a write, the first R primaries
     * are not optional, because clients treat a write without them as an error.
     */
    private boolean awaitsExpectedNode(Round round) {
        boolean isOptional = purpose.needsQuorum() || round.hasEnoughPrimaries();
        for (NodeId node : round.expectedNodes()) {
            if (isReachable.test(node) && (!isOptional || isResponsive.test(node))) {
                return true;
            }
        }
        return false;
    }

    private boolean isWorthWaiting(Round round) {
        return purpose != ReadPurpose.FIND_LOSS
                || round.awaitedTargets().stream().map(Target::node).anyMatch(isResponsive);
    }

    private boolean awaitsAny(Round round, List<NodeId> nodes) {
        for (NodeId node : nodes) {
            if (round.mayRespond(node) && isReachable.test(node)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Whether the quorum is met, but its replies do not cover the client's context. That includes
     * empty replies, because the write may be in a hint. {@link ClusterContextRead} then finds out
     * whether it was purged instead.
     */
    boolean lacksContext(Round round, ReadReplies replies) {
        return minContext != null
                && round.progress() == QuorumProgress.MET
                && !replies.merged().context().covers(minContext);
    }

    /** Whether the read has found nothing, and corruption may be the reason. */
    boolean mayBeLost(Round round, ReadReplies replies) {
        return purpose.failsOnLoss()
                && replies.merged().context().isEmpty()
                && (!replies.primariesWithLoss().isEmpty()
                        || (!replies.undecidedPrimaries().isEmpty()
                                && !round.hasVerifiedPrimaryInEachSet()));
    }

    private static boolean dependsOnEmptyFallback(Round round, ReadReplies replies) {
        if (replies.emptyFallbacks().isEmpty()) {
            return false;
        }
        Round without = round;
        for (NodeId fallback : replies.emptyFallbacks()) {
            without = without.withState(round.targetOf(fallback), ReplicaState.FAILED);
        }
        return without.progress() != QuorumProgress.MET;
    }
}
