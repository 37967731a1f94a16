/**
 * Load tests, micro-benchmarks and the commands that run long simulations.
 *
 * <p>No other module depends on it.
 */
@NullMarked
package coterie.benchmarks;

import org.jspecify.annotations.NullMarked;
