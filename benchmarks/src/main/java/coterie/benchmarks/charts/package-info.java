/**
 * SVG charts of benchmark results: line charts with linear or logarithmic axes, and grouped bar
 * charts. The same data produces the same file on every machine, because no clock, system font or
 * window system is used. A chart therefore changes in version control only if its data does.
 *
 * <p>No library is used because the available ones draw the system's fonts as outlines. That makes
 * files ten times as large and different on each machine, and fails on a server without fonts. Each
 * chart has its own background, light or dark according to the reader's preference.
 *
 * <p>Read {@link coterie.benchmarks.charts.LineChart} and {@link
 * coterie.benchmarks.charts.BarChart} first, then {@link coterie.benchmarks.charts.Scale}, which
 * maps values to positions, {@link coterie.benchmarks.charts.ChartLayout} and {@link
 * coterie.benchmarks.charts.SvgBuilder}.
 *
 * <p>This package knows nothing about what is measured, or about any file but the one that it
 * writes.
 */
@NullMarked
package coterie.benchmarks.charts;

import org.jspecify.annotations.NullMarked;
