/**
 * Measures how often reads are stale, by asking the remaining replicas after a sample of them.
 * Start with {@code ReadChecker}.
 */
@NullMarked
package coterie.features.staleness;

import org.jspecify.annotations.NullMarked;
