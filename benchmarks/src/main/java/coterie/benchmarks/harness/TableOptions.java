package coterie.benchmarks.harness;

import coterie.simulator.command.svg.Chart;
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

    /** Called by picocli. */
    public TableOptions() {}

    /**
     * Formats a command line, quoting arguments for a shell.
     *
     * @param arguments the arguments of {@code ./coterie}
     */
    private static String shellCommand(List<String> arguments) {
        return arguments.stream()
                .map(word -> word.matches("[\\w./=,:-]+") ? word : "'" + word + "'")
                .collect(Collectors.joining(" ", "./coterie ", ""));
    }

    public boolean hasOutputDirectory() {
        return output != null;
    }

    /**
     * Prints the run's metadata and the Markdown tables. With {@code --output}, also writes the
     * CSV, the charts, and a Markdown file that shows the charts below the tables. The Markdown
     * file is written last, so the commit that it names applies to all the files.
     *
     * @param name the base name of the files
     * @param charts the charts in display order; each is written to {@code name-key.svg}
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
