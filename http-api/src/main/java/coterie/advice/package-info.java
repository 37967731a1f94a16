/**
 * Predicts the latency and read staleness of each R and W in a running cluster.
 *
 * <p>Start with {@code WriteSampler} (the measurements), {@code WarsModel} (the model) and {@code
 * Advice}. This package does not depend on HTTP.
 */
@NullMarked
package coterie.advice;

import org.jspecify.annotations.NullMarked;
