/**
 * {@link coterie.benchmarks.charts.BarGridChart} draws measurements as SVG.
 *
 * <p>The same data produces the same file on every machine, because no clock, system font or window
 * system is used. Tests can therefore check that the manual's charts are current. Each chart has
 * its own background, light or dark according to the reader's preference.
 */
@NullMarked
package coterie.benchmarks.charts;

import org.jspecify.annotations.NullMarked;
