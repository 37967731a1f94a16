package coterie.cli.endtoend.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the manual's programs that use no client library. */
@Tag("ci")
class PlainHttpExamplesTest {

    @TempDir private Path directory;

    @ParameterizedTest
    @CsvSource({"python, python3, example.py", "js, node, example.mjs"})
    void theExamplesInOtherLanguagesRun(String language, String program, String file)
            throws Exception {
        ClientShell shell = new ClientShell(directory, Map.of());
        assumeTrue(
                shell.command("command -v " + program).start().waitFor() == 0,
                program + " is not installed");
        String page = Files.readString(ClientShell.ROOT.resolve("docs/clients.md"));
        String example = page.replaceFirst("(?s).*?```" + language + "\n(.*?)```.*", "$1");
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(directory.resolve("data"), 3, new SettingSources())
                        .awaitClusterId()) {
            cluster.run(0, "put", "lists", "ann", "[\"milk\"]", "--json").assertSuccess();
            cluster.run(0, "put", "lists", "ann", "[\"rice\"]").assertSuccess();
            Files.writeString(
                    directory.resolve(file),
                    example.replace("http://127.0.0.1:8101", cluster.url(0)));

            shell.assertSucceeds(program + " " + file + " >output.txt");

            assertThat(directory.resolve("output.txt")).hasContent("milk, rice, tea");
            assertThat(cluster.run(0, "get", "lists", "ann").assertSuccess().replace(" ", ""))
                    .isEqualTo("[\"milk\",\"rice\",\"tea\"]");
        }
    }
}
