package coterie.simulator.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/**
 * Checks the command's usage errors, and that the transcripts in the documentation match its
 * output.
 */
@Tag("ci")
class SimulateCommandTest {

    private static final Pattern DOCUMENTED_EXAMPLE =
            Pattern.compile("```sh\n\\./coterie simulate (.*)\n```\n\n```text\n([^`]+)```");

    private static String run(int status, String arguments) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        assertThat(
                        new CommandLine(new SimulateCommand())
                                .setOut(out)
                                .setErr(out)
                                .execute(arguments.split(" ", -1)))
                .isEqualTo(status);
        return text.toString();
    }

    @Test
    void documentedTranscriptsMatchCommandOutput() throws IOException {
        Path root = Path.of(Objects.requireNonNull(System.getProperty("coterie.root")));
        String page = Files.readString(root.resolve("docs/internals/atomic-commit.md"));

        assertThat(DOCUMENTED_EXAMPLE.matcher(page).results())
                .hasSize(4)
                .allSatisfy(example ->
                        assertThat(run(0, example.group(1))).isEqualTo(example.group(2)));
    }

    @Test
    void invalidOptionCombinationsAreUsageErrors() {
        assertThat(run(2, "--trace")).startsWith("Missing required option: '--seeds=A..B'");
        assertThat(run(2, "--scenario partition")).startsWith("--scenario needs --protocol");
        assertThat(run(2, "--protocol 2pc --seeds 1")).startsWith("--seeds does not go with");
    }
}
