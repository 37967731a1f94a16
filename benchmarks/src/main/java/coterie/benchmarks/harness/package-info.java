/**
 * Code that all benchmarks share: {@link coterie.benchmarks.harness.BenchmarkCommand} and its
 * options, {@link coterie.benchmarks.harness.Runs} for medians and spreads, {@link
 * coterie.benchmarks.harness.ResultTable} for output, and temporary directories and ports.
 *
 * <p>This package must not depend on any benchmark.
 */
@NullMarked
package coterie.benchmarks.harness;

import org.jspecify.annotations.NullMarked;
