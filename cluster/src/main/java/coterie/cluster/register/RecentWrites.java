package coterie.cluster.register;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A register's recent writes. A proposer that received no votes uses them to find out whether its
 * write took effect.
 *
 * @param ranges the versions of the writes, oldest first
 * @param evictedUpTo the highest ballot of a write that has been evicted
 */
public record RecentWrites(List<VersionRange> ranges, Ballot evictedUpTo) {

    /**
     * Older ranges are evicted beyond this limit, but those of the latest round are always kept.
     */
    static final int MAX_RANGES = 4;

    /** Consecutively numbered writes of one proposer in one ballot. */
    public record VersionRange(Ballot ballot, long runId, long first, long last) {

        private boolean contains(Version version) {
            return runId == version.runId()
                    && first <= version.number()
                    && version.number() <= last;
        }

        private boolean isFollowedBy(Version version, Ballot writeBallot) {
            return ballot.equals(writeBallot)
                    && runId == version.runId()
                    && version.number() == last + 1;
        }
    }

    public RecentWrites {
        ranges = List.copyOf(ranges);
    }

    public static RecentWrites empty(Ballot evictedUpTo) {
        return new RecentWrites(List.of(), evictedUpTo);
    }

    /** The ballot in which the write took effect, or null if it is not among these. */
    public @Nullable Ballot ballotOf(Version version) {
        for (VersionRange range : ranges) {
            if (range.contains(version)) {
                return range.ballot();
            }
        }
        return null;
    }

    /** Returns a copy that includes the write. */
    RecentWrites plus(Version version, Ballot ballot) {
        List<VersionRange> newRanges = new ArrayList<>(ranges);
        if (!newRanges.isEmpty() && newRanges.getLast().isFollowedBy(version, ballot)) {
            VersionRange last = newRanges.removeLast();
            newRanges.add(new VersionRange(ballot, last.runId(), last.first(), version.number()));
            return new RecentWrites(newRanges, evictedUpTo);
        }
        newRanges.add(
                new VersionRange(ballot, version.runId(), version.number(), version.number()));
        Ballot newEvictedUpTo = evictedUpTo;
        while (newRanges.size() > MAX_RANGES && !newRanges.getFirst().ballot().equals(ballot)) {
            newEvictedUpTo = Ballot.max(newEvictedUpTo, newRanges.removeFirst().ballot());
        }
        return new RecentWrites(newRanges, newEvictedUpTo);
    }
}
