package coterie.features.scan;

import coterie.cluster.api.Coverage;
import coterie.cluster.api.Failure;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Member;
import coterie.ring.MissedChanges;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Adds to a page of ordinary keys what no reply can show. An unreachable region keeps acknowledging
 * writes, which no quorum on this side can find. A member that has missed a ring change may have
 * the only copy of a write with a large N.
 *
 * @param n the request's own N, or null
 * @param promisedKind the request's kind of quorum if the page must be complete, or null
 * @param namesRegions whether an unreachable region can have writes that the request wants
 * @param missedAtStart the member may catch up while the page is read
 */
record ClusterCoverage(
        ShardContext shard,
        @Nullable Integer n,
        Quorum.@Nullable Kind promisedKind,
        boolean namesRegions,
        MissedChanges missedAtStart) {
    ClusterCoverage(
            ShardContext shard,
            @Nullable Integer n,
            Quorum.@Nullable Kind promisedKind,
            boolean namesRegions) {
        this(
                shard,
                n,
                promisedKind,
                namesRegions,
                shard.rings().metadata().membership().missedChanges());
    }

    Consumer<ListOutcome> ofListing(Consumer<ListOutcome> listener) {
        return outcome -> {
            if (outcome instanceof ListOutcome.Listed page) {
                complete(
                        page.coverage(),
                        listener,
                        coverage ->
                                listener.accept(
                                        new ListOutcome.Listed(
                                                page.keys(),
                                                page.next(),
                                                coverage,
                                                page.values())));
            } else {
                listener.accept(outcome);
            }
        };
    }

    Consumer<RangeOutcome> ofRange(Consumer<RangeOutcome> listener) {
        return outcome -> {
            if (outcome instanceof RangeOutcome.Page page) {
                complete(
                        page.coverage(),
                        listener,
                        coverage ->
                                listener.accept(
                                        new RangeOutcome.Page(
                                                page.entries(), page.next(), coverage)));
            } else {
                listener.accept(outcome);
            }
        };
    }

    /** Without a lease, the ring may have moved the keys away from the replicas that were read. */
    private void complete(
            Coverage ofReplies, Consumer<? super Failure> onFailure, Consumer<Coverage> onPage) {
        Coverage coverage = withRegions(withMissedChanges(ofReplies));
        if (promisedKind != null && !shard.mayServe(promisedKind)) {
            onFailure.accept(shard.noLease());
        } else if (promisedKind != null && coverage.isPartial()) {
            onFailure.accept(
                    new Failure.NotReady(
                            "the page could miss a write with N = %s until %s are up and have caught up"
                                    .formatted(n, coverage.missingReplicas())));
        } else {
            onPage.accept(coverage);
        }
    }

    private Coverage withMissedChanges(Coverage coverage) {
        return coverage.and(despite(missedAtStart))
                .and(despite(shard.rings().metadata().membership().missedChanges()));
    }

    private Coverage despite(MissedChanges missed) {
        List<NodeId> members = n == null ? List.of() : missed.membersAffecting(n);
        return new Coverage(members, !members.isEmpty());
    }

    private Coverage withRegions(Coverage coverage) {
        Ring ring = shard.rings().readRing();
        if (!namesRegions || !ring.hasSeveralRegions()) {
            return coverage;
        }
        return coverage.and(
                Coverage.withoutRegions(
                        ring.regions().stream()
                                .filter(region ->
                                        ring.members(region).stream()
                                                .noneMatch(this::isReachableOwner))
                                .toList()));
    }

    private boolean isReachableOwner(Member member) {
        return member.weight() > 0
                && (member.id().equals(shard.self()) || shard.isReachable(member.id()));
    }
}
