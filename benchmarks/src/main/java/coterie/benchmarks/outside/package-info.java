/**
 * The end-to-end benchmark {@code ./coterie bench outside}. It measures what clients of three
 * {@code serve} processes observe: by value size, by key count, up to saturation, under overload,
 * and with a dead node.
 *
 * <p>In reading order: {@link coterie.benchmarks.outside.OutsideCommand} parses the options. The
 * experiments are {@link coterie.benchmarks.outside.Sizes}, {@link
 * coterie.benchmarks.outside.KeyCounts}, {@link coterie.benchmarks.outside.RateCurve}, {@link
 * coterie.benchmarks.outside.Overload} and {@link coterie.benchmarks.outside.DeadNode}, and {@link
 * coterie.benchmarks.outside.Scale} sets their size. Their results are {@link
 * coterie.benchmarks.outside.Section}s, which {@link coterie.benchmarks.outside.OutsideTable}
 * prints.
 *
 * <p>This package must not depend on the internals of the load generator or of a node.
 */
@NullMarked
package coterie.benchmarks.outside;

import org.jspecify.annotations.NullMarked;
