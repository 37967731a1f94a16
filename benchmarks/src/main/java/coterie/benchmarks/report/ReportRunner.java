package coterie.benchmarks.report;

import coterie.benchmarks.harness.TableOptions;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.LongSupplier;

/**
 * Runs the benchmarks of the report one after another. It skips a benchmark whose file names the
 * current commit and the same command, so an interrupted report resumes.
 */
final class ReportRunner {

    /** Runs a Coterie command in a child process and waits for it to exit. */
    @FunctionalInterface
    interface Launcher {
        /**
         * Returns the exit status.
         *
         * @param arguments the arguments of {@code ./coterie}
         */
        int run(List<String> arguments) throws IOException, InterruptedException;
    }

    private final Path directory;
    private final String commit;
    private final Launcher launcher;
    private final LongSupplier nanoTime;
    private final PrintWriter progress;

    /**
     * @param directory the directory of the result files
     * @param commit the commit of the sources; if it ends in {@code -dirty}, no existing results
     *     are reused
     * @param nanoTime the clock that times each benchmark
     */
    ReportRunner(
            Path directory,
            String commit,
            Launcher launcher,
            LongSupplier nanoTime,
            PrintWriter progress) {
        this.directory = directory;
        this.commit = commit;
        this.launcher = launcher;
        this.nanoTime = nanoTime;
        this.progress = progress;
    }

    /** Returns the entries that have no reusable results. */
    List<ReportEntry> entriesWithoutResults(List<ReportEntry> entries) throws IOException {
        List<ReportEntry> missing = new ArrayList<>();
        for (ReportEntry entry : entries) {
            if (!hasReusableResults(entry)) {
                missing.add(entry);
            }
        }
        return missing;
    }

    private boolean hasReusableResults(ReportEntry entry) throws IOException {
        return !commit.endsWith("-dirty") && hasCurrentResults(entry);
    }

    /** Whether the entry's result file names the current commit and the same command. */
    private boolean hasCurrentResults(ReportEntry entry) throws IOException {
        return ResultHeader.read(directory, entry)
                .filter(header -> header.commit().equals(commit))
                .filter(header -> header.command().equals(shellCommand(entry)))
                .isPresent();
    }

    /** Prints the benchmarks in order, with their estimated durations. */
    void printPlan(List<ReportEntry> entries) throws IOException {
        progress.printf(
                Locale.ROOT,
                "%d parts at commit %s, about %s in all, into %s%n",
                entries.size(),
                commit,
                ReportIndex.formatDuration(estimateDuration(entries)),
                directory);
        for (ReportEntry entry : entries) {
            progress.printf(
                    "  %-12s about %-9s %s%n",
                    entry.name(),
                    ReportIndex.formatDuration(estimateDuration(entry)),
                    shellCommand(entry));
        }
        progress.flush();
    }

    /**
     * Runs the benchmarks, and rewrites the index page after each.
     *
     * @param allEntries all entries of the index page
     * @return the names of the benchmarks that failed
     */
    List<String> measure(List<ReportEntry> entries, List<ReportEntry> allEntries)
            throws IOException, InterruptedException {
        ReportIndex index = new ReportIndex(directory, allEntries);
        index.write();
        List<String> failed = new ArrayList<>();
        for (int i = 0; i < entries.size(); i++) {
            ReportEntry entry = entries.get(i);
            progress.printf(
                    Locale.ROOT,
                    "%n%d of %d: %s, about %s%n",
                    i + 1,
                    entries.size(),
                    entry.name(),
                    ReportIndex.formatDuration(estimateDuration(entry)));
            progress.flush();
            long start = nanoTime.getAsLong();
            int status = launcher.run(entry.command(directory.toString()));
            Duration elapsed = Duration.ofNanos(nanoTime.getAsLong() - start);
            // The benchmark may have written nothing, or the commit may have changed while it ran.
            boolean succeeded = status == 0 && hasCurrentResults(entry);
            if (!succeeded) {
                failed.add(entry.name());
            }
            index.write();
            progress.printf(
                    "%s %s after %s, about %s left%n",
                    entry.name(),
                    succeeded
                            ? "done"
                            : status == 0
                                    ? "FAILED (no results for this commit)"
                                    : "FAILED (exit status " + status + ")",
                    ReportIndex.formatDuration(elapsed),
                    ReportIndex.formatDuration(
                            estimateDuration(entries.subList(i + 1, entries.size()))));
            progress.flush();
        }
        return failed;
    }

    private Duration estimateDuration(List<ReportEntry> entries) throws IOException {
        Duration sum = Duration.ZERO;
        for (ReportEntry entry : entries) {
            sum = sum.plus(estimateDuration(entry));
        }
        return sum;
    }

    /**
     * Returns the last duration of the same command, or the entry's estimate if that is unknown.
     */
    private Duration estimateDuration(ReportEntry entry) throws IOException {
        return ResultHeader.read(directory, entry)
                .filter(header -> header.command().equals(shellCommand(entry)))
                .map(ResultHeader::duration)
                .filter(elapsed -> !elapsed.isZero())
                .orElse(entry.estimatedDuration());
    }

    private String shellCommand(ReportEntry entry) {
        return TableOptions.shellCommand(entry.command(directory.toString()));
    }
}
