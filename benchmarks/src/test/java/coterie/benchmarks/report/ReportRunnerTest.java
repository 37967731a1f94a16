package coterie.benchmarks.report;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.harness.TableOptions;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
class ReportRunnerTest {
    private static final String COMMIT = "0123456789ab";

    @TempDir private Path directory;
    private final StringWriter err = new StringWriter();
    private final List<List<String>> launched = new ArrayList<>();
    private final List<ReportEntry> entries =
            List.of(entry("prices"), entry("parts"), entry("growth"));

    @Test
    void everyBenchmarkIsRunAndLinkedFromIndex() throws Exception {
        ReportRunner runner = runner(COMMIT);

        List<String> failed = runner.measure(entries, entries);

        assertThat(failed).isEmpty();
        assertThat(launched).first().isEqualTo(List.of("bench", "prices", "--output=" + directory));
        assertThat(launched).hasSize(3);
        assertThat(indexPage())
                .contains(
                        "- commit: " + COMMIT + "\n",
                        "- machine: 2 cores (Test CPU)\n",
                        "- took: 3 min 9 s in all")
                .contains(
                        "| [Benchmark prices](prices.md) | 2026-11-21T20:00:00Z | "
                                + COMMIT
                                + " | 1 min 3 s | `./coterie")
                .contains(
                        "## Benchmark growth", "![a chart](growth-cost.svg)", "[CSV](growth.csv)");
        assertThat(err.toString()).contains("1 of 3: prices, about 4 min", "growth done");
    }

    @Test
    void resultsOfSameCommitAreReused() throws Exception {
        runner(COMMIT).measure(entries.subList(0, 2), entries);

        assertThat(runner(COMMIT).entriesWithoutResults(entries))
                .containsExactly(entries.getLast());
        assertThat(runner("abcdef012345").entriesWithoutResults(entries)).isEqualTo(entries);
        assertThat(indexPage()).contains("| Benchmark growth | not measured | | | |");
    }

    @Test
    void benchmarkRunsAgainWhenItsCommandChanges() throws Exception {
        runner(COMMIT).measure(entries, entries);
        ReportEntry changedEntry =
                new ReportEntry(
                        "prices",
                        "Benchmark prices",
                        "?",
                        List.of("bench", "prices", "--runs=9"),
                        Duration.ZERO);

        assertThat(runner(COMMIT).entriesWithoutResults(List.of(changedEntry)))
                .containsExactly(changedEntry);
    }

    @Test
    void resultsOfDirtyCommitAreNeverReused() throws Exception {
        ReportRunner runner = runner(COMMIT + "-dirty");
        runner.measure(entries, entries);

        assertThat(runner.entriesWithoutResults(entries)).isEqualTo(entries);
        assertThat(indexPage())
                .contains("- commit: " + COMMIT + "-dirty", "the sources had uncommitted changes");
    }

    @Test
    void failedBenchmarkIsReportedAndOthersStillRun() throws Exception {
        ReportRunner.Launcher failing =
                arguments -> arguments.contains("parts") ? 3 : writeResults(arguments, COMMIT);

        List<String> failed = runner(COMMIT, failing).measure(entries, entries);

        assertThat(failed).containsExactly("parts");
        assertThat(indexPage())
                .contains("| Benchmark parts | not measured |", "[Benchmark growth](growth.md)");
        assertThat(err.toString()).contains("parts FAILED (exit status 3)");
    }

    @Test
    void benchmarkFailsWhenCommitChangesDuringRun() throws Exception {
        ReportRunner.Launcher atOtherCommit = arguments -> writeResults(arguments, "abcdef012345");

        assertThat(runner(COMMIT, atOtherCommit).measure(entries, entries)).hasSize(3);
        assertThat(err.toString()).contains("prices FAILED (no results for this commit)");
    }

    @Test
    void benchmarkFailsWhenItWritesNoResults() throws Exception {
        assertThat(runner(COMMIT, _ -> 0).measure(entries, entries)).hasSize(3);
    }

    @Test
    void estimateUsesLastDurationOfSameCommand() throws Exception {
        runner(COMMIT).printPlan(entries);
        assertThat(err.toString())
                .contains("3 parts at commit " + COMMIT + ", about 12 min 0 s in all");

        runner(COMMIT).measure(entries.subList(0, 1), entries);
        runner("abcdef012345").printPlan(entries);

        assertThat(err.toString())
                .contains("3 parts at commit abcdef012345, about 9 min 3 s in all");
    }

    private String indexPage() throws IOException {
        return Files.readString(directory.resolve("README.md"));
    }

    private static ReportEntry entry(String name) {
        return new ReportEntry(
                name,
                "Benchmark " + name,
                "A description.",
                List.of("bench", name),
                Duration.ofMinutes(4));
    }

    private ReportRunner runner(String commit) {
        return runner(commit, arguments -> writeResults(arguments, commit));
    }

    private ReportRunner runner(String commit, ReportRunner.Launcher launcher) {
        return new ReportRunner(directory, commit, launcher, () -> 0, new PrintWriter(err));
    }

    /** Writes a result file like that of a real benchmark. */
    private int writeResults(List<String> arguments, String commit) throws IOException {
        launched.add(arguments);
        String name = arguments.get(1);
        Files.writeString(
                directory.resolve(name + ".md"),
                """
                - command: %s
                - commit: %s
                - date: 2026-11-21T20:00:00Z
                - took: 63 s
                - machine: 2 cores (Test CPU), load average 1.0 at the end

                | a | table |

                ![a chart](%s-cost.svg)
                """
                        .formatted(TableOptions.shellCommand(arguments), commit, name));
        return 0;
    }
}
