/**
 * What all benchmarks share: {@code BenchmarkCommand} and its options, {@code Runs} for medians and
 * spreads, {@code Table} for output, and temporary directories and ports.
 *
 * <p>It must not know any benchmark.
 */
@NullMarked
package coterie.benchmarks.harness;

import org.jspecify.annotations.NullMarked;
