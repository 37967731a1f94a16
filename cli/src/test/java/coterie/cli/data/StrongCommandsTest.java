package coterie.cli.data;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.Ended;
import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands with {@code --strong}, run against a server that has strong keys in memory. */
class StrongCommandsTest {

    @TempDir private Path directory;

    @AutoClose private final ApiServer api = new ApiServer(3, new FakeStrongKeys());

    private Ended run(String... arguments) {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.add("--url");
        all.add("http://127.0.0.1:" + api.port());
        return Ended.of(all.toArray(String[]::new));
    }

    private Ended strong(String... arguments) {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.add("--strong");
        return run(all.toArray(String[]::new));
    }

    @Test
    void aValueGoesInAndComesBack() {
        assertThat(strong("put", "b", "a/%25 ü", "grüße")).isEqualTo(new Ended(0, "", ""));
        assertThat(strong("get", "b", "a/%25 ü", "--timeout-ms", "900"))
                .isEqualTo(new Ended(0, "grüße", ""));
        assertThat(strong("keys", "b", "--prefix", "a")).isEqualTo(new Ended(0, "a/%25 ü\n", ""));
        assertThat(run("get", "b", "a/%25 ü").status()).isEqualTo(1);
        assertThat(strong("delete", "b", "a/%25 ü")).isEqualTo(new Ended(0, "", ""));
        Ended gone = strong("get", "b", "a/%25 ü");
        assertThat(gone.status()).isEqualTo(1);
        assertThat(gone.err()).startsWith("not-found: there is no value under 'b/a%2F");
    }

    @Test
    void theDocumentOfAKeyHasTheVersionOnWhichAWriteMayDepend() {
        strong("put", "b", "k", "{\"n\":1}", "--json");
        assertThat(strong("get", "b", "k", "--json").out())
                .isEqualTo(
                        "{\"bucket\":\"b\",\"key\":\"k\",\"version\":\"c0ffee-1\",\"siblings\":"
                                + "[{\"contentType\":\"application/json\",\"json\":{\"n\":1}}]}\n");
        assertThat(strong("put", "b", "k", "2", "--if-version", "c0ffee-1").status()).isZero();
        assertThat(strong("put", "b", "k", "3", "--if-version", "c0ffee-1"))
                .isEqualTo(
                        new Ended(
                                1,
                                "",
                                "precondition-failed: If-Match is \"c0ffee-1\", but the value under"
                                        + " 'b/k' has the version c0ffee-2\n"));
        assertThat(strong("delete", "b", "k", "--if-version", "c0ffee-1").status()).isEqualTo(1);
        assertThat(strong("delete", "b", "k", "--if-version", "c0ffee-2").status()).isZero();
    }

    @Test
    void aWriteMayDependOnThereBeingNothing() {
        assertThat(strong("put", "b", "k", "1", "--if-absent").status()).isZero();
        assertThat(strong("put", "b", "k", "2", "--if-absent").err())
                .startsWith("precondition-failed: If-None-Match is *");
        assertThat(strong("put", "b", "k", "2", "--if-version", "x").err())
                .startsWith("bad-request: If-Match is '\"x\"'");
        assertThat(strong("get", "b", "k").out()).isEqualTo("1");
    }

    @Test
    void whatIsExportedIsImportedIntoEitherKeySpace() throws IOException {
        Path pretty =
                Files.writeString(directory.resolve("pretty"), " {\"n\": 1.10,\n \"x\": []}\n");
        strong("put", "from", "pretty", "@" + pretty, "--json");
        strong("put", "from", "text", "grüße");
        strong("put", "from", "%FF%00", "odd key");
        Ended exported = strong("export", "from");
        assertThat(exported.err()).isEmpty();
        assertThat(exported.out().lines()).hasSize(3);
        String file = Files.writeString(directory.resolve("lines"), exported.out()).toString();

        assertThat(strong("import", "to", file).err())
                .isEqualTo("imported 3: 3 stored, 0 unchanged\n");
        assertThat(strong("import", "to", file).err())
                .isEqualTo("imported 3: 0 stored, 3 unchanged\n");
        assertThat(strong("get", "to", "pretty").out()).isEqualTo(Files.readString(pretty));
        assertThat(strong("keys", "to").out()).isEqualTo("pretty\ntext\n%FF\u0000\n");
        assertThat(run("import", "to", file).err())
                .isEqualTo("imported 3: 3 stored, 0 unchanged\n");
        assertThat(run("get", "to", "text").out()).isEqualTo("grüße");
    }

    @Test
    void aLineOfSiblingsIsRejectedAndOneOfADeleteDeletes() throws IOException {
        run("put", "b", "s", "one");
        run("put", "b", "s", "two");
        Path siblings = Files.writeString(directory.resolve("siblings"), run("export", "b").out());
        assertThat(strong("import", "b", siblings.toString()))
                .isEqualTo(
                        new Ended(
                                1,
                                "",
                                "imported 0: 0 stored, 0 unchanged\n"
                                        + "bad-line: there are 2 values, but a strong key has one"
                                        + " (line 1)\n"));
        strong("put", "b", "gone", "x");
        Path gone =
                Files.writeString(
                        directory.resolve("gone"),
                        "{\"key\":\"gone\",\"siblings\":[{\"deleted\":true}]}\n".repeat(2));
        assertThat(strong("import", "b", gone.toString()).err())
                .isEqualTo("imported 2: 1 stored, 1 unchanged\n");
        assertThat(strong("get", "b", "gone").status()).isEqualTo(1);
    }

    @Test
    void optionsOfOneKeySpaceAreWrongUsageInTheOther() {
        for (String option : new String[] {"--n", "--r", "--quorum", "--context", "--replica"}) {
            assertWrong(
                    strong("get", "b", "k", option, "1"),
                    option + " cannot be combined with --strong");
        }
        for (String option : new String[] {"--n", "--w", "--quorum", "--context"}) {
            String expected = option + " cannot be combined with --strong";
            assertWrong(strong("put", "b", "k", "x", option, "1"), expected);
            assertWrong(strong("delete", "b", "k", option, "1"), expected);
            assertWrong(strong("import", "b", "no-file", option, "1"), expected);
        }
        assertWrong(strong("export", "b", "--r", "1"), "--r cannot be combined with --strong");
        assertWrong(run("put", "b", "k", "x", "--if-absent"), "--if-absent needs --strong");
        assertWrong(run("delete", "b", "k", "--if-version", "1-1"), "--if-version needs --strong");
        assertWrong(
                strong("put", "b", "k", "x", "--if-absent", "--if-version", "1-1"),
                "--if-version and --if-absent cannot be combined");
    }

    private static void assertWrong(Ended ended, String message) {
        assertThat(ended.status()).as(ended.err()).isEqualTo(2);
        assertThat(ended.err()).startsWith("coterie: " + message + "\n");
    }

    @Test
    void theHelpNamesTheOptions() {
        assertThat(Ended.of("put", "--help").out())
                .contains("--strong", "--if-version", "--if-absent");
    }
}
