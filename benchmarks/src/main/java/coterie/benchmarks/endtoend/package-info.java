/**
 * The end-to-end benchmark {@code ./coterie bench outside}. It measures what clients of three
 * {@code serve} processes observe: by value size, by key count, up to saturation, under overload,
 * and with a dead or sick node.
 *
 * <p>In reading order: {@link coterie.benchmarks.endtoend.EndToEndCommand} parses the options. The
 * experiments are {@link coterie.benchmarks.endtoend.ValueSizeExperiment}, {@link
 * coterie.benchmarks.endtoend.KeyCountExperiment}, {@link
 * coterie.benchmarks.endtoend.RateCurveExperiment}, {@link
 * coterie.benchmarks.endtoend.OverloadExperiment} and {@link
 * coterie.benchmarks.endtoend.DeadNodeExperiment}, and {@link
 * coterie.benchmarks.endtoend.ExperimentSize} sets their size. Their results are {@link
 * coterie.benchmarks.endtoend.ExperimentResult}s, which {@link
 * coterie.benchmarks.endtoend.ExperimentReport} prints.
 *
 * <p>This package must not depend on the internals of the load generator or of a node.
 */
@NullMarked
package coterie.benchmarks.endtoend;

import org.jspecify.annotations.NullMarked;
