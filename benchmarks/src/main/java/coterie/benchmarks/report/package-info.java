/**
 * The {@code ./coterie bench report} command. It runs each benchmark in its own process, with the
 * launcher's flags, and then writes an index page of the results.
 *
 * <p>Read {@link coterie.benchmarks.report.Chapter} first, which lists the benchmarks, then {@link
 * coterie.benchmarks.report.Report}, which runs the missing ones, and {@link
 * coterie.benchmarks.report.Contents}, which writes the page. {@link
 * coterie.benchmarks.report.Finding} is parsed from a benchmark's own output; no other state is
 * kept between runs.
 *
 * <p>This package knows the benchmarks' command lines and the headers of their Markdown, but not
 * their figures.
 */
@NullMarked
package coterie.benchmarks.report;

import org.jspecify.annotations.NullMarked;
