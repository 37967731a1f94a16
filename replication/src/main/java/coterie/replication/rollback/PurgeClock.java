package coterie.replication.rollback;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Converts a node's wall clock readings into <em>purge time</em>, which all members share.
 *
 * <p>Purge time is a hybrid logical clock. It begins at the wall clock, advances with the monotonic
 * clock, and jumps ahead to any later time that a member reports. It never goes back, so it orders
 * events on different machines even if a wall clock is wrong. Tombstones and hints carry wall clock
 * readings, so a node remembers by how much the two clocks differed in each period.
 *
 * @param millis the purge time at the last reading, or 0 if there was none
 * @param periods oldest first; just one unless a clock has jumped
 */
public record PurgeClock(long millis, List<Period> periods) {

    public static final PurgeClock NONE = new PurgeClock(0, List.of());

    /**
     * The limit on stored periods. To add another, the clock merges the two adjacent periods with
     * the closest offsets.
     */
    static final int MAX_PERIODS = 16;

    /** Offsets that differ by no more than this belong to one period. */
    static final long RESOLUTION_MILLIS = 1_000;

    /** While the wall clock was in this range, purge time was ahead of it by these offsets. */
    record Period(long firstWallMillis, long lastWallMillis, long minOffset, long maxOffset) {

        Period union(Period other) {
            return new Period(
                    Math.min(firstWallMillis, other.firstWallMillis),
                    Math.max(lastWallMillis, other.lastWallMillis),
                    Math.min(minOffset, other.minOffset),
                    Math.max(maxOffset, other.maxOffset));
        }

        long spread() {
            return maxOffset - minOffset;
        }

        long distanceTo(long wallMillis) {
            return Math.max(0, Math.max(firstWallMillis - wallMillis, wallMillis - lastWallMillis));
        }
    }

    public PurgeClock {
        periods = List.copyOf(periods);
    }

    /**
     * Adds a reading of both clocks.
     *
     * @param elapsedMillis the time since the last reading, at any point of which the wall clock
     *     may have jumped
     */
    PurgeClock withReading(long wallMillis, long purgeMillis, long elapsedMillis) {
        long offset = purgeMillis - wallMillis;
        Period latest = new Period(wallMillis - elapsedMillis, wallMillis, offset, offset);
        List<Period> updated = new ArrayList<>(periods);
        if (!updated.isEmpty()) {
            Period last = updated.removeLast();
            if (last.union(latest).spread() <= RESOLUTION_MILLIS) {
                latest = last.union(latest);
            } else {
                updated.add(
                        new Period(
                                last.firstWallMillis,
                                last.lastWallMillis + elapsedMillis,
                                last.minOffset,
                                last.maxOffset));
            }
        }
        if (updated.size() >= MAX_PERIODS) {
            mergeClosest(updated);
        }
        updated.add(latest);
        return new PurgeClock(purgeMillis, updated);
    }

    private static void mergeClosest(List<Period> periods) {
        int best = 1;
        for (int i = 2; i < periods.size(); i++) {
            if (periods.get(i - 1).union(periods.get(i)).spread()
                    < periods.get(best - 1).union(periods.get(best)).spread()) {
                best = i;
            }
        }
        Period removed = periods.remove(best);
        periods.set(best - 1, periods.get(best - 1).union(removed));
    }

    /** The latest purge time at which the wall clock can have shown {@code wallMillis}. */
    long latestAt(long wallMillis) {
        return wallMillis + nearest(wallMillis).mapToLong(Period::maxOffset).max().orElse(0);
    }

    /** The earliest purge time at which the wall clock can have shown {@code wallMillis}. */
    long earliestAt(long wallMillis) {
        return wallMillis + nearest(wallMillis).mapToLong(Period::minOffset).min().orElse(0);
    }

    /**
     * Returns the periods that contain the wall time, or else the closest ones. There can be
     * several, because a clock that was set back shows the same time again.
     */
    private Stream<Period> nearest(long wallMillis) {
        long distance =
                periods.stream().mapToLong(period -> period.distanceTo(wallMillis)).min().orElse(0);
        return periods.stream().filter(period -> period.distanceTo(wallMillis) == distance);
    }

    void encode(Output out) {
        out.u64(millis);
        out.varint(periods.size());
        for (Period period : periods) {
            out.u64(period.firstWallMillis);
            out.u64(period.lastWallMillis);
            out.u64(period.minOffset);
            out.u64(period.maxOffset);
        }
    }

    static PurgeClock decode(Input in) throws MalformedException {
        long millis = in.u64();
        List<Period> periods = new ArrayList<>();
        for (int remaining = in.count(4 * Long.BYTES); remaining > 0; remaining--) {
            periods.add(new Period(in.u64(), in.u64(), in.u64(), in.u64()));
        }
        return new PurgeClock(millis, periods);
    }
}
