package coterie.benchmarks.load;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The statistics of one client loop, with a separate {@link OperationStats} for each interval of
 * its measurement window.
 */
final class IntervalStats {
    private final MeasurementWindow window;
    private final long intervalNanos;
    private final List<OperationStats> intervals = new ArrayList<>();

    /**
     * @param intervalNanos length of all intervals but the last, which may be shorter; at least 1
     * @param absentIsFailure as in {@link OperationStats}
     */
    IntervalStats(MeasurementWindow window, long intervalNanos, boolean absentIsFailure) {
        this.window = window;
        this.intervalNanos = intervalNanos;
        long length = window.endNanos() - window.startNanos();
        long count = length / intervalNanos + (length % intervalNanos == 0 ? 0 : 1);
        for (long i = 0; i < count; i++) {
            intervals.add(new OperationStats(absentIsFailure));
        }
    }

    /** Records the whole window in existing statistics. */
    IntervalStats(MeasurementWindow window, OperationStats stats) {
        this.window = window;
        this.intervalNanos = window.endNanos() - window.startNanos();
        intervals.add(stats);
    }

    /** Returns statistics with one interval that spans the window. */
    static IntervalStats singleInterval(MeasurementWindow window, boolean absentIsFailure) {
        return new IntervalStats(window, window.endNanos() - window.startNanos(), absentIsFailure);
    }

    /**
     * Returns the statistics of the interval that contains this intended start time, or null if it
     * is outside the window.
     */
    @Nullable OperationStats at(long intendedNanos) {
        return window.contains(intendedNanos)
                ? intervals.get((int) ((intendedNanos - window.startNanos()) / intervalNanos))
                : null;
    }

    /**
     * Adds the statistics of another thread, which must have finished and used the same intervals.
     */
    void add(IntervalStats other) {
        for (int i = 0; i < intervals.size(); i++) {
            intervals.get(i).add(other.intervals.get(i));
        }
    }

    /** Returns the statistics of each interval, in chronological order. */
    List<OperationStats> intervals() {
        return List.copyOf(intervals);
    }
}
