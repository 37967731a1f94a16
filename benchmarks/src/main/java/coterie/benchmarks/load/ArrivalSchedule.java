package coterie.benchmarks.load;

import java.util.function.LongConsumer;

/**
 * The intended start times of the requests of one {@link ClientLoop}, in {@link System#nanoTime}.
 *
 * <p>Latency is measured from the intended start, not from the actual send. A server that stalls
 * for a second delays every request that was due in that second, and a generator that waited for it
 * would omit them all (Tene's "coordinated omission").
 */
sealed interface ArrivalSchedule {

    /** The intended start of the next request, should it be sent at {@code now}. */
    long nextNanos(long now);

    /** The next request has been sent. */
    void taken();

    /** Tells of each request that is too late to be sent at {@code now}, and will not be. */
    default void giveUpLate(long now, LongConsumer givenUp) {}

    /** Tells of each request that was due before {@code nanos} and has not been sent. */
    default void giveUpBefore(long nanos, LongConsumer givenUp) {}

    /** Each client sends its next request as soon as it has the response to its last one. */
    record ClosedLoop() implements ArrivalSchedule {
        @Override
        public long nextNanos(long now) {
            return now;
        }

        @Override
        public void taken() {}
    }

    /** Evenly spaced requests, independent of the responses, at each rate of a profile in turn. */
    final class FixedRate implements ArrivalSchedule {
        private static final double NANOS_PER_SECOND = 1e9;

        private final RateProfile profile;
        private final long latenessNanos;
        private int step;
        private long stepStartNanos;
        private long passed;

        /**
         * @param firstNanos when the first request is due
         * @param profile the last rate of which goes on for ever
         */
        FixedRate(long firstNanos, RateProfile profile) {
            this.profile = profile;
            this.latenessNanos = profile.lateness().toNanos();
            this.stepStartNanos = firstNanos;
        }

        @Override
        public long nextNanos(long now) {
            RateProfile.Step current = profile.steps().get(step);
            long sinceStart = (long) (passed * (NANOS_PER_SECOND / current.perSecond()));
            if (step + 1 < profile.steps().size() && sinceStart >= current.lasts().toNanos()) {
                stepStartNanos += current.lasts().toNanos();
                step++;
                passed = 0;
                return stepStartNanos;
            }
            return stepStartNanos + sinceStart;
        }

        @Override
        public void taken() {
            passed++;
        }

        @Override
        public void giveUpLate(long now, LongConsumer givenUp) {
            giveUpBefore(now - latenessNanos, givenUp);
        }

        @Override
        public void giveUpBefore(long nanos, LongConsumer givenUp) {
            for (long next = nextNanos(nanos); next - nanos < 0; next = nextNanos(nanos)) {
                givenUp.accept(next);
                taken();
            }
        }
    }
}
