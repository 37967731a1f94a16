/**
 * Draws the messages of a protocol as SVG. The charts of the benchmarks use the same {@code
 * SvgBuilder}.
 */
@NullMarked
package coterie.simulator.command.svg;

import org.jspecify.annotations.NullMarked;
