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
         * @param arguments that follow {@code ./coterie}
         */
        int run(List<String> arguments) throws IOException, InterruptedException;
    }

    private final Path directory;
    private final String commit;
    private final Launcher launcher;
    private final LongSupplier nanoTime;
    private final PrintWriter progress;

    /**
     * @param directory for what is written, and where it is looked for
     * @param commit of the sources; of one that ends in {@code -dirty} nothing counts as measured
     * @param nanoTime the clock that says how long a chapter took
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

    /** Those of the chapters that are not measured yet. */
    List<ReportEntry> missing(List<ReportEntry> chapters) throws IOException {
        List<ReportEntry> missing = new ArrayList<>();
        for (ReportEntry chapter : chapters) {
            if (!isMeasured(chapter)) {
                missing.add(chapter);
            }
        }
        return missing;
    }

    private boolean isMeasured(ReportEntry chapter) throws IOException {
        return !commit.endsWith("-dirty") && isWritten(chapter);
    }

    /** Whether its file names this commit and its command. */
    private boolean isWritten(ReportEntry chapter) throws IOException {
        return ResultHeader.read(directory, chapter)
                .filter(finding -> finding.commit().equals(commit))
                .filter(finding -> finding.command().equals(typed(chapter)))
                .isPresent();
    }

    /** Says what would be measured, in which order, and how long that takes. */
    void announce(List<ReportEntry> chapters) throws IOException {
        progress.printf(
                Locale.ROOT,
                "%d parts at commit %s, about %s in all, into %s%n",
                chapters.size(),
                commit,
                ReportIndex.written(estimate(chapters)),
                directory);
        for (ReportEntry chapter : chapters) {
            progress.printf(
                    "  %-12s about %-9s %s%n",
                    chapter.name(), ReportIndex.written(estimate(chapter)), typed(chapter));
        }
        progress.flush();
    }

    /**
     * Measures them and writes the page of contents after each.
     *
     * @param all of the page
     * @return the names of those that failed
     */
    List<String> measure(List<ReportEntry> chapters, List<ReportEntry> all)
            throws IOException, InterruptedException {
        ReportIndex contents = new ReportIndex(directory, all);
        contents.write();
        List<String> failed = new ArrayList<>();
        for (int i = 0; i < chapters.size(); i++) {
            ReportEntry chapter = chapters.get(i);
            progress.printf(
                    Locale.ROOT,
                    "%n%d of %d: %s, about %s%n",
                    i + 1,
                    chapters.size(),
                    chapter.name(),
                    ReportIndex.written(estimate(chapter)));
            progress.flush();
            long start = nanoTime.getAsLong();
            int status = launcher.run(chapter.command(directory.toString()));
            Duration took = Duration.ofNanos(nanoTime.getAsLong() - start);
            // It may have written nothing, or the sources may have moved on meanwhile.
            boolean isDone = status == 0 && isWritten(chapter);
            if (!isDone) {
                failed.add(chapter.name());
            }
            contents.write();
            progress.printf(
                    "%s %s after %s, about %s left%n",
                    chapter.name(),
                    isDone
                            ? "done"
                            : status == 0
                                    ? "FAILED (nothing of this commit)"
                                    : "FAILED (exit status " + status + ")",
                    ReportIndex.written(took),
                    ReportIndex.written(estimate(chapters.subList(i + 1, chapters.size()))));
            progress.flush();
        }
        return failed;
    }

    private Duration estimate(List<ReportEntry> chapters) throws IOException {
        Duration sum = Duration.ZERO;
        for (ReportEntry chapter : chapters) {
            sum = sum.plus(estimate(chapter));
        }
        return sum;
    }

    /** What the same command took the last time, if that is known. */
    private Duration estimate(ReportEntry chapter) throws IOException {
        return ResultHeader.read(directory, chapter)
                .filter(finding -> finding.command().equals(typed(chapter)))
                .map(ResultHeader::took)
                .filter(took -> !took.isZero())
                .orElse(chapter.estimate());
    }

    private String typed(ReportEntry chapter) {
        return TableOptions.typed(chapter.command(directory.toString()));
    }
}
