package coterie.replication.scan;

import coterie.replication.api.Coverage;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.RangeOutcome;
import coterie.replication.shard.ShardContext;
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
 * @param missedAtStart the member may catch up while the page is read
 */
record ClusterCoverage(ShardContext shard, @Nullable Integer n, MissedChanges missedAtStart) {

    ClusterCoverage(ShardContext shard, @Nullable Integer n) {
        this(shard, n, shard.rings().metadata().membership().missedChanges());
    }

    Consumer<ListOutcome> ofListing(Consumer<ListOutcome> listener) {
        return outcome ->
                listener.accept(
                        outcome instanceof ListOutcome.Listed page
                                ? new ListOutcome.Listed(
                                        page.keys(),
                                        page.next(),
                                        withRegions(withMissedChanges(page.coverage())))
                                : outcome);
    }

    Consumer<RangeOutcome> ofRange(Consumer<RangeOutcome> listener) {
        return outcome ->
                listener.accept(
                        outcome instanceof RangeOutcome.Page page
                                ? new RangeOutcome.Page(
                                        page.entries(),
                                        page.next(),
                                        withRegions(withMissedChanges(page.coverage())))
                                : outcome);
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
        if (!ring.hasSeveralRegions()) {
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
