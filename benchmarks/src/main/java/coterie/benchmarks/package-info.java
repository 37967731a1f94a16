/**
 * The command {@code bench}: load tests, micro-benchmarks and comparisons with other stores.
 *
 * <p>No other module depends on it.
 */
@NullMarked
package coterie.benchmarks;

import org.jspecify.annotations.NullMarked;
