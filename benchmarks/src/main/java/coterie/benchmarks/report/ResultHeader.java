package coterie.benchmarks.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The provenance of a benchmark's results, parsed from its Markdown file.
 *
 * @param command the command that was run
 * @param commit the commit of the sources
 * @param date when it finished
 * @param machine the machine that it ran on
 * @param duration its duration; zero if the file does not say
 * @param charts the Markdown lines that embed its charts
 */
record ResultHeader(
        String command,
        String commit,
        String date,
        String machine,
        Duration duration,
        List<String> charts) {
    private static final Pattern FIELD =
            Pattern.compile("- (command|commit|date|machine|took): (.*)");
    private static final Pattern CHART = Pattern.compile("!\\[[^]]*]\\([^)/]+\\.svg\\)");

    ResultHeader {
        charts = List.copyOf(charts);
    }

    /**
     * Reads an entry's result file. Returns empty if the file is missing, or lacks its commit or
     * command.
     */
    static Optional<ResultHeader> read(Path directory, ReportEntry entry) throws IOException {
        Path file = directory.resolve(entry.name() + ".md");
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        List<String> lines = Files.readAllLines(file);
        Map<String, String> fields = new HashMap<>();
        for (String line : lines) {
            Matcher matcher = FIELD.matcher(line);
            if (matcher.matches()) {
                fields.putIfAbsent(matcher.group(1), matcher.group(2));
            }
        }
        String command = fields.get("command");
        String commit = fields.get("commit");
        if (command == null || commit == null) {
            return Optional.empty();
        }
        return Optional.of(
                new ResultHeader(
                        command,
                        commit,
                        fields.getOrDefault("date", "unknown"),
                        // The load average describes this run, not the machine.
                        fields.getOrDefault("machine", "unknown")
                                .replaceFirst(", load average.*", ""),
                        parseDuration(fields.getOrDefault("took", "")),
                        lines.stream().filter(line -> CHART.matcher(line).matches()).toList()));
    }

    private static Duration parseDuration(String text) {
        return text.matches("\\d{1,9} s")
                ? Duration.ofSeconds(Long.parseLong(text.substring(0, text.length() - 2)))
                : Duration.ZERO;
    }

    boolean isShort() {
        return command.contains(" --short");
    }
}
