package coterie.replication.scan;

import coterie.replication.api.Coverage;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.RangeOutcome;
import coterie.replication.shard.ShardContext;
import coterie.ring.Member;
import coterie.ring.Ring;
import java.util.function.Consumer;

/**
 * Names the unreachable regions in each page of ordinary keys. Such a region keeps acknowledging
 * writes, which no quorum on this side can find.
 */
record RegionCoverage(ShardContext shard) {

    Consumer<ListOutcome> ofListing(Consumer<ListOutcome> listener) {
        return outcome ->
                listener.accept(
                        outcome instanceof ListOutcome.Listed page
                                ? new ListOutcome.Listed(
                                        page.keys(), page.next(), addTo(page.coverage()))
                                : outcome);
    }

    Consumer<RangeOutcome> ofRange(Consumer<RangeOutcome> listener) {
        return outcome ->
                listener.accept(
                        outcome instanceof RangeOutcome.Page page
                                ? new RangeOutcome.Page(
                                        page.entries(), page.next(), addTo(page.coverage()))
                                : outcome);
    }

    private Coverage addTo(Coverage coverage) {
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
