package coterie.benchmarks.load.workload;

import java.time.Duration;
import java.util.List;

/**
 * An open-loop load as a sequence of request rates, each with a duration.
 *
 * @param steps at least one, in order
 * @param maxDelay how long a request may wait for an idle client; after that it is dropped, and
 *     counts as a failure at the time when it was due
 */
public record RateProfile(List<Step> steps, Duration maxDelay) {

    /**
     * One rate.
     *
     * @param perSecond requests per second, above 0
     */
    public record Step(Duration duration, double perSecond) {
        /**
         * @throws IllegalArgumentException if the rate is not above 0
         */
        public Step {
            if (!(perSecond > 0)) {
                throw new IllegalArgumentException("a rate must be above 0, not " + perSecond);
            }
        }
    }

    /**
     * @throws IllegalArgumentException if there is no step
     */
    public RateProfile {
        steps = List.copyOf(steps);
        if (steps.isEmpty()) {
            throw new IllegalArgumentException("a profile must have a step");
        }
    }

    /** Returns an endless profile with one rate, in which requests may wait indefinitely. */
    public static RateProfile constant(double perSecond) {
        Duration forever = Duration.ofNanos(Long.MAX_VALUE / 2);
        return new RateProfile(List.of(new Step(forever, perSecond)), forever);
    }

    public Duration totalDuration() {
        return steps.stream().map(Step::duration).reduce(Duration.ZERO, Duration::plus);
    }

    /** Returns the profile of one of several loops that share the load equally. */
    public RateProfile dividedBy(int loops) {
        return new RateProfile(
                steps.stream()
                        .map(step -> new Step(step.duration(), step.perSecond() / loops))
                        .toList(),
                maxDelay);
    }
}
