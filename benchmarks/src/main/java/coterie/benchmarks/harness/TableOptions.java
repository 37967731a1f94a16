package coterie.benchmarks.harness;

import coterie.benchmarks.charts.Chart;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The command-line options that say where a benchmark writes its tables. */
public final class TableOptions {
    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec spec;

    @Option(
            names = "--output",
            paramLabel = "DIR",
            description = "Also write the results to this directory, as Markdown and CSV.")
    private @Nullable Path output;

    /** Made by the command line. */
    public TableOptions() {}

    /**
     * A command as it would be typed.
     *
     * @param arguments that follow {@code ./coterie}
     */
    public static String shellCommand(List<String> arguments) {
        return arguments.stream()
                .map(word -> word.matches("[\\w./=,:-]+") ? word : "'" + word + "'")
                .collect(Collectors.joining(" ", "./coterie ", ""));
    }

    /** Whether they go to files, too. */
    public boolean hasOutputDirectory() {
        return output != null;
    }

    /**
     * Prints the circumstances and the table, and writes both, the CSV, and the charts, where that
     * was asked. The Markdown shows the charts below the tables. It is written last: where it names
     * a commit, all of the files are of that commit.
     *
     * @param name of the files, without their endings
     * @param charts by what stands behind {@code name-} in the names of their files, in the order
     *     in which they are shown
     */
    public void write(
            String name,
            Consumer<PrintWriter> markdown,
            Consumer<PrintWriter> csv,
            Map<String, ? extends Chart> charts)
            throws IOException, InterruptedException {
        CommandLine command = Objects.requireNonNull(spec).commandLine();
        String shellCommand = shellCommand(command.getParseResult().originalArgs());
        StringWriter text = new StringWriter();
        PrintWriter writer = new PrintWriter(text);
        RunMetadata.of(shellCommand).forEach(line -> writer.println("- " + line));
        markdown.accept(writer);
        writer.flush();
        PrintWriter out = command.getOut();
        out.print(text);
        out.flush();
        Path directory = output;
        if (directory != null) {
            Files.createDirectories(directory);
            try (PrintWriter file =
                    new PrintWriter(
                            Files.newBufferedWriter(
                                    directory.resolve(name + ".csv"), StandardCharsets.UTF_8))) {
                csv.accept(file);
            }
            for (Map.Entry<String, ? extends Chart> chart : charts.entrySet()) {
                String file = name + "-" + chart.getKey() + ".svg";
                chart.getValue().write(directory.resolve(file));
                writer.printf("%n![%s](%s)%n", chart.getValue().title(), file);
            }
            writer.flush();
            Files.writeString(directory.resolve(name + ".md"), text.toString());
        }
    }
}
