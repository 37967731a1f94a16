package coterie.advice;

import org.jspecify.annotations.Nullable;

/** What is known about whether a setting is fresh enough. */
enum Evidence {
    OVERLAP("overlap", null),
    MEASURED_FRESH("measured", null),
    MEASURED_STALE("measured", "too stale"),
    PREDICTED_FRESH("prediction", null),
    PREDICTED_STALE("prediction", "too stale"),
    UNKNOWN_CHECKS(null, "inconclusive checks"),
    FEW_CHECKS(null, "too few checked reads"),
    FEW_SAMPLES(null, "too few samples");

    private final @Nullable String source;
    private final @Nullable String doubt;

    Evidence(@Nullable String source, @Nullable String doubt) {
        this.source = source;
        this.doubt = doubt;
    }

    /** The value of {@link Advice.Setting#decidedBy}. */
    @Nullable String source() {
        return source;
    }

    /** The value of {@link Advice.Setting#passedOver}, or null if the setting is fresh enough. */
    @Nullable String doubt() {
        return doubt;
    }
}
