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

    /** Writes it again from what the chapters' files say. */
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
        out.println("# What was measured");
        out.println();
        out.println(
                "Written by `./coterie bench report`. %s describes the method. The page of each part has all of"
                                .formatted(
                                        hasMethodPage
                                                ? "[Benchmarks](../benchmarks.md)"
                                                : "docs/benchmarks.md")
                        + " its figures,");
        out.println("with their spreads. Its command repeats the measurement.");
        out.println();
        out.println("- machine: " + distinct(headers, ResultHeader::machine));
        out.println("- commit: " + distinct(headers, ResultHeader::commit));
        Duration totalDuration =
                headers.values().stream()
                        .map(ResultHeader::duration)
                        .reduce(Duration.ZERO, Duration::plus);
        out.println("- took: " + formatDuration(totalDuration) + " in all");
        if (headers.values().stream().anyMatch(ResultHeader::isShort)) {
            out.println("- parts measured with `--short` are rough");
        }
        if (headers.values().stream().anyMatch(header -> header.commit().endsWith("-dirty"))) {
            out.println(
                    "- where the commit ends in `-dirty`, the sources were not those of any commit");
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

    /** As 1 h 2 min, 3 min 4 s, 5 s. */
    static String formatDuration(Duration duration) {
        if (duration.toHours() > 0) {
            return duration.toHours() + " h " + duration.toMinutesPart() + " min";
        }
        return duration.toMinutes() > 0
                ? duration.toMinutes() + " min " + duration.toSecondsPart() + " s"
                : duration.toSeconds() + " s";
    }
}
