/**
 * SVG charts: {@link coterie.benchmarks.charts.BarGridChart} for measurements, and {@link
 * coterie.benchmarks.charts.SequenceChart} for the messages of a protocol. {@link
 * coterie.benchmarks.charts.SvgBuilder} writes both.
 *
 * <p>The same data produces the same file on every machine, because no clock, system font or window
 * system is used. Tests can therefore check that the manual's charts are current. Each chart has
 * its own background, light or dark according to the reader's preference.
 *
 * <p>This package knows nothing about what is measured, or about any file but the one that it
 * writes.
 */
@NullMarked
package coterie.benchmarks.charts;

import org.jspecify.annotations.NullMarked;
