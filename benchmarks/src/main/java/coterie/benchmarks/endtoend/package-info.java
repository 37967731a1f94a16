/**
 * The benchmarks of server processes: {@code ./coterie bench outside} and {@code peers}.
 *
 * <p>In reading order: {@link coterie.benchmarks.endtoend.EndToEndCommand} runs {@link
 * coterie.benchmarks.endtoend.SickNodeExperiment}, {@link
 * coterie.benchmarks.endtoend.MemoryExperiment}, {@link
 * coterie.benchmarks.endtoend.ColdDataExperiment} and {@link
 * coterie.benchmarks.endtoend.BaselineExperiment}, and {@link
 * coterie.benchmarks.endtoend.StoreComparisonCommand} runs {@link
 * coterie.benchmarks.endtoend.StoreComparison}. All share a {@link
 * coterie.benchmarks.endtoend.Testbed}. Their results are {@link
 * coterie.benchmarks.endtoend.ExperimentResult}s, which {@link
 * coterie.benchmarks.endtoend.ExperimentReport} prints.
 *
 * <p>This package must not depend on the internals of the load generator or of a node.
 */
@NullMarked
package coterie.benchmarks.endtoend;

import org.jspecify.annotations.NullMarked;
