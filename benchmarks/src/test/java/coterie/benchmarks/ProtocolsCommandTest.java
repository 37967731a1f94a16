package coterie.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.Main;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
class ProtocolsCommandTest {
    private static final Path PAGE =
            Path.of(
                    Objects.requireNonNull(System.getProperty("coterie.root")),
                    "docs/protocols.md");

    @TempDir private Path directory;

    private static String run(int status, String... arguments) {
        StringWriter output = new StringWriter();
        assertThat(
                        Main.commands()
                                .setOut(new PrintWriter(output, true))
                                .setErr(new PrintWriter(output, true))
                                .execute(arguments))
                .as("%s", output)
                .isEqualTo(status);
        return output.toString();
    }

    @Test
    void aDashReadsThePageFromStandardInput() {
        InputStream originalInput = System.in;
        System.setIn(InputStream.nullInputStream());
        try {
            assertThat(run(2, "bench", "protocols", "--into=-"))
                    .contains("standard input lacks the lines");
        } finally {
            System.setIn(originalInput);
        }
    }

    @Test
    void documentedTablesMatchGeneratedTables() throws IOException {
        Path copy = Files.writeString(directory.resolve("page.md"), "a page without markers");
        assertThat(run(2, "bench", "protocols", "--into=" + copy)).contains("lacks the lines");
        Files.writeString(copy, Files.readString(PAGE).replace("| raft | 3 |", "stale"));

        assertThat(run(0, "bench", "protocols", "--into=" + copy)).contains("| raft | 3 |");
        assertThat(Files.readString(copy)).isEqualTo(Files.readString(PAGE));
    }
}
