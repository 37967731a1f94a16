package coterie.benchmarks.report;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Writes the report's index page, with links to all results and their charts. */
final class ReportIndex {
    private static final String NAME = "README.md";

    private final Path directory;
    private final List<ReportEntry> entries;

    ReportIndex(Path directory, List<ReportEntry> entries) {
        this.directory = directory;
        this.entries = List.copyOf(entries);
    }

    /** Regenerates the page from the benchmarks' result files. */
    void write() throws IOException {
        Map<ReportEntry, ResultHeader> headers = new LinkedHashMap<>();
        for (ReportEntry entry : entries) {
            ResultHeader.read(directory, entry).ifPresent(header -> headers.put(entry, header));
        }
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        printIntroduction(headers, out);
        printTable(headers, out);
        headers.forEach((entry, header) -> printSection(entry, header, out));
        out.flush();
        Files.createDirectories(directory);
        Files.writeString(directory.resolve(NAME), text.toString());
    }

    private void printIntroduction(Map<ReportEntry, ResultHeader> headers, PrintWriter out) {
        boolean hasMethodPage = Files.exists(directory.resolve("../benchmarks.md"));
        out.println("# Benchmark results");
        out.println();
        out.println(
                "Written by `./coterie bench report`. %s describes the method. Each result page has all of"
                                .formatted(
                                        hasMethodPage
                                                ? "[Benchmarks](../benchmarks.md)"
                                                : "docs/benchmarks.md")
                        + " its figures,");
        out.println("their spreads, and the command that reproduces them.");
        out.println();
        out.println("- machine: " + distinct(headers, ResultHeader::machine));
        out.println("- commit: " + distinct(headers, ResultHeader::commit));
        Duration totalDuration =
                headers.values().stream()
                        .map(ResultHeader::duration)
                        .reduce(Duration.ZERO, Duration::plus);
        out.println("- took: " + formatDuration(totalDuration) + " in all");
        if (headers.values().stream().anyMatch(ResultHeader::isShort)) {
            out.println("- results measured with `--short` are approximate");
        }
        if (headers.values().stream().anyMatch(header -> header.commit().endsWith("-dirty"))) {
            out.println("- `-dirty` means that the sources had uncommitted changes");
        }
    }

    private static String distinct(
            Map<ReportEntry, ResultHeader> headers, Function<ResultHeader, String> field) {
        return headers.isEmpty()
                ? "–"
                : headers.values().stream().map(field).distinct().collect(Collectors.joining("; "));
    }

    private void printTable(Map<ReportEntry, ResultHeader> headers, PrintWriter out) {
        out.println();
        out.println("| part | date | commit | took | command |");
        out.println("| --- | --- | --- | --- | --- |");
        for (ReportEntry entry : entries) {
            ResultHeader header = headers.get(entry);
            if (header == null) {
                out.printf("| %s | not measured | | | |%n", entry.title());
            } else {
                out.printf(
                        "| [%s](%s.md) | %s | %s | %s | `%s` |%n",
                        entry.title(),
                        entry.name(),
                        header.date(),
                        header.commit(),
                        formatDuration(header.duration()),
                        header.command());
            }
        }
    }

    private static void printSection(ReportEntry entry, ResultHeader header, PrintWriter out) {
        out.printf("%n## %s%n%n", entry.title());
        out.printf(
                "%s [Tables](%s.md), [CSV](%s.csv).%n",
                entry.description(), entry.name(), entry.name());
        header.charts().forEach(chart -> out.printf("%n%s%n", chart));
    }

    /** Formats a duration like "1 h 2 min", "3 min 4 s" or "5 s". */
    static String formatDuration(Duration duration) {
        if (duration.toHours() > 0) {
            return duration.toHours() + " h " + duration.toMinutesPart() + " min";
        }
        return duration.toMinutes() > 0
                ? duration.toMinutes() + " min " + duration.toSecondsPart() + " s"
                : duration.toSeconds() + " s";
    }
}
