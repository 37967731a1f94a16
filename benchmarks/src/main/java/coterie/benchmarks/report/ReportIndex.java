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
    private final List<ReportEntry> chapters;

    ReportIndex(Path directory, List<ReportEntry> chapters) {
        this.directory = directory;
        this.chapters = List.copyOf(chapters);
    }

    /** Writes it again from what the chapters' files say. */
    void write() throws IOException {
        Map<ReportEntry, ResultHeader> findings = new LinkedHashMap<>();
        for (ReportEntry chapter : chapters) {
            ResultHeader.read(directory, chapter)
                    .ifPresent(finding -> findings.put(chapter, finding));
        }
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        beginning(findings, out);
        table(findings, out);
        findings.forEach((chapter, finding) -> chapter(chapter, finding, out));
        out.flush();
        Files.createDirectories(directory);
        Files.writeString(directory.resolve(NAME), text.toString());
    }

    private void beginning(Map<ReportEntry, ResultHeader> findings, PrintWriter out) {
        boolean isExplained = Files.exists(directory.resolve("../benchmarks.md"));
        out.println("# What was measured");
        out.println();
        out.println(
                "Written by `./coterie bench report`. %s describes the method. The page of each part has all of"
                                .formatted(
                                        isExplained
                                                ? "[Benchmarks](../benchmarks.md)"
                                                : "docs/benchmarks.md")
                        + " its figures,");
        out.println("with their spreads. Its command repeats the measurement.");
        out.println();
        out.println("- machine: " + distinct(findings, ResultHeader::machine));
        out.println("- commit: " + distinct(findings, ResultHeader::commit));
        Duration took =
                findings.values().stream()
                        .map(ResultHeader::took)
                        .reduce(Duration.ZERO, Duration::plus);
        out.println("- took: " + written(took) + " in all");
        if (findings.values().stream().anyMatch(ResultHeader::isShort)) {
            out.println("- parts measured with `--short` are rough");
        }
        if (findings.values().stream().anyMatch(finding -> finding.commit().endsWith("-dirty"))) {
            out.println(
                    "- where the commit ends in `-dirty`, the sources were not those of any commit");
        }
    }

    private static String distinct(
            Map<ReportEntry, ResultHeader> findings, Function<ResultHeader, String> fact) {
        return findings.isEmpty()
                ? "–"
                : findings.values().stream().map(fact).distinct().collect(Collectors.joining("; "));
    }

    private void table(Map<ReportEntry, ResultHeader> findings, PrintWriter out) {
        out.println();
        out.println("| part | date | commit | took | command |");
        out.println("| --- | --- | --- | --- | --- |");
        for (ReportEntry chapter : chapters) {
            ResultHeader finding = findings.get(chapter);
            if (finding == null) {
                out.printf("| %s | not measured | | | |%n", chapter.title());
            } else {
                out.printf(
                        "| [%s](%s.md) | %s | %s | %s | `%s` |%n",
                        chapter.title(),
                        chapter.name(),
                        finding.date(),
                        finding.commit(),
                        written(finding.took()),
                        finding.command());
            }
        }
    }

    private static void chapter(ReportEntry chapter, ResultHeader finding, PrintWriter out) {
        out.printf("%n## %s%n%n", chapter.title());
        out.printf(
                "%s [Tables](%s.md), [CSV](%s.csv).%n",
                chapter.question(), chapter.name(), chapter.name());
        finding.charts().forEach(chart -> out.printf("%n%s%n", chart));
    }

    /** As 1 h 2 min, 3 min 4 s, 5 s. */
    static String written(Duration duration) {
        if (duration.toHours() > 0) {
            return duration.toHours() + " h " + duration.toMinutesPart() + " min";
        }
        return duration.toMinutes() > 0
                ? duration.toMinutes() + " min " + duration.toSecondsPart() + " s"
                : duration.toSeconds() + " s";
    }
}
