/**
 * The {@code ./coterie bench report} command. It runs each benchmark in its own process, with the
 * launcher's flags, and then writes an index page of the results.
 *
 * <p>Read {@link coterie.benchmarks.report.ReportEntry} first, which lists the benchmarks, then
 * {@link coterie.benchmarks.report.ReportRunner}, which runs the missing ones, and {@link
 * coterie.benchmarks.report.ReportIndex}, which writes the page. {@link
 * coterie.benchmarks.report.ResultHeader} is parsed from a benchmark's own output; no other state
 * is kept between runs.
 *
 * <p>This package knows the benchmarks' command lines and the headers of their Markdown, but not
 * their figures.
 */
@NullMarked
package coterie.benchmarks.report;

import org.jspecify.annotations.NullMarked;
