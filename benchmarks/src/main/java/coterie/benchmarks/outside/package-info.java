/**
 * The end-to-end benchmark {@code ./coterie bench outside}. It measures what clients of three
 * {@code serve} processes observe: by value size, by key count, up to saturation, under overload,
 * and with a dead node.
 *
 * <p>In reading order: {@link coterie.benchmarks.outside.OutsideCommand} parses the options. The
 * experiments are {@link coterie.benchmarks.outside.ValueSizeExperiment}, {@link
 * coterie.benchmarks.outside.KeyCountExperiment}, {@link
 * coterie.benchmarks.outside.RateCurveExperiment}, {@link
 * coterie.benchmarks.outside.OverloadExperiment} and {@link
 * coterie.benchmarks.outside.DeadNodeExperiment}, and {@link
 * coterie.benchmarks.outside.ExperimentSize} sets their size. Their results are {@link
 * coterie.benchmarks.outside.ExperimentResult}s, which {@link
 * coterie.benchmarks.outside.OutsideTable} prints.
 *
 * <p>This package must not depend on the internals of the load generator or of a node.
 */
@NullMarked
package coterie.benchmarks.outside;

import org.jspecify.annotations.NullMarked;
