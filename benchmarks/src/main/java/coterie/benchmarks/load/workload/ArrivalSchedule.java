package coterie.benchmarks.load.workload;

import java.util.function.LongConsumer;

/**
 * The intended start times of the requests of one {@code ClientLoop}, in {@link System#nanoTime}.
 *
 * <p>Latency is measured from the intended start, not from the actual send. A server that stalls
 * for a second delays every request that was due in that second, and a generator that waited for it
 * would omit them all (Tene's "coordinated omission").
 */
public sealed interface ArrivalSchedule {

    /** Returns the intended start time of the next request. */
    long nextNanos(long now);

    /** Moves on to the next request, after the current one was sent or dropped. */
    void advance();

    /**
     * Drops the requests that are too late to be sent, and passes their intended start times to the
     * callback.
     */
    default void dropOverdue(long now, LongConsumer onDropped) {}

    /**
     * Drops the unsent requests that were due before {@code nanos}, and passes their intended start
     * times to the callback.
     */
    default void dropDueBefore(long nanos, LongConsumer onDropped) {}

    /** Each client sends its next request as soon as it has the response to its last one. */
    record ClosedLoop() implements ArrivalSchedule {
        @Override
        public long nextNanos(long now) {
            return now;
        }

        @Override
        public void advance() {}
    }

    /** Evenly spaced requests, independent of the responses, at each rate of a profile in turn. */
    final class FixedRate implements ArrivalSchedule {
        private static final double NANOS_PER_SECOND = 1e9;

        private final RateProfile profile;
        private final long maxDelayNanos;
        private int step;
        private long stepStartNanos;
        private long requestsInStep;

        /**
         * @param firstNanos when the first request is due
         * @param profile the rates; the last one continues indefinitely
         */
        public FixedRate(long firstNanos, RateProfile profile) {
            this.profile = profile;
            this.maxDelayNanos = profile.maxDelay().toNanos();
            this.stepStartNanos = firstNanos;
        }

        @Override
        public long nextNanos(long now) {
            RateProfile.Step current = profile.steps().get(step);
            long sinceStart = (long) (requestsInStep * (NANOS_PER_SECOND / current.perSecond()));
            if (step + 1 < profile.steps().size() && sinceStart >= current.duration().toNanos()) {
                stepStartNanos += current.duration().toNanos();
                step++;
                requestsInStep = 0;
                return stepStartNanos;
            }
            return stepStartNanos + sinceStart;
        }

        @Override
        public void advance() {
            requestsInStep++;
        }

        @Override
        public void dropOverdue(long now, LongConsumer onDropped) {
            dropDueBefore(now - maxDelayNanos, onDropped);
        }

        @Override
        public void dropDueBefore(long nanos, LongConsumer onDropped) {
            for (long next = nextNanos(nanos); next - nanos < 0; next = nextNanos(nanos)) {
                onDropped.accept(next);
                advance();
            }
        }
    }
}
