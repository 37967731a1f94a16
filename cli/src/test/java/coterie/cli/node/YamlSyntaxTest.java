package coterie.cli.node;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.ArchivedClasses;
import coterie.cli.testkit.CliResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the YAML syntax that configuration files may use. In the test cases, a semicolon stands for
 * a line break.
 */
class YamlSyntaxTest {

    @TempDir private Path dir;

    private CliResult run(String command, byte[] yaml) throws IOException {
        Path file = Files.write(dir.resolve("node.yaml"), yaml);
        return CliResult.run(
                "config", command, "--config=" + file, "--id=n1", "--peer=127.0.0.1:1");
    }

    private CliResult run(String command, String yaml) throws IOException {
        return run(command, (yaml.replace(';', '\n') + "\n").getBytes(UTF_8));
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = " => ",
            quoteCharacter = '`',
            textBlock =
                    """
                    zone: &disk /srv/a;data: *disk => data: "/srv/a"
                    x-a: &a {zone: a};x-b: &b {zone: b};<<: [*a, *b] => zone: "a"
                    x-a: &a {max-age: 1h};hints:;  max-age: 2h;  <<: *a => hints.max-age: "2h"
                    hints.max-age: 2h;<<: {hints: {max-age: 1h}} => hints.max-age: "2h"
                    hints.enabled: &flag no;anti-entropy.enabled: *flag => anti-entropy.enabled: "false"
                    upgrade: {hold: On} => upgrade.hold: "true"
                    hints:;  # max-age: 1h;zone: ~ => zone: "default"
                    cluster:;- n1=h:1;- n2: h:2 => cluster: "n1=h:1,n2=h:2"
                    cluster: >;  n1=h:1,;  n2=h:2;  n3=h:3 => cluster: "n1=h:1,n2=h:2,n3=h:3"
                    storage.durability: |;  async => storage.durability: "async"
                    limits.requests: 1e3 => limits.requests: "1000"
                    partitions: 0o20 => partitions: "16"
                    partitions: !!int "0x20" => partitions: "32"
                    zone: !!str null => zone: "null"
                    %YAML 1.2;---;zone: a;...;---;# nothing => zone: "a"
                    \uFEFFdata: d;\uFEFFzone: a => zone: "a"
                    """)
    void standardYamlSyntaxIsSupported(String yaml, String setting) throws IOException {
        CliResult result = run("print", yaml);
        assertThat(result.assertSuccess()).contains("\n" + setting + " ");
        assertThat(result.err()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = " => ",
            quoteCharacter = '`',
            textBlock =
                    """
                    data: d;---;root-token-file: missing => yaml:3 and all later => # root-token-file:
                    data: d;---;]] not YAML => yaml:3 and all later => data: "d"
                    `  data: d;zone: a` => yaml:2 and all later => zone: "default"
                    data: d;log: {level: warn};log.level: debug => yaml:3 overrides => log.level: "debug"
                    data: *disk => has no anchor &disk => data: "disk"
                    data: !env DISK => the tag !env => data: "DISK"
                    data: ${DISK}/a => not expanded => data: "${DISK}/a"
                    data: d;zone: => yaml:2 has no value => zone: "default"
                    data: ~/a => not expanded => data: "~/a"
                    data: “a” => typographic quotes => data: "“a”"
                    data: d;limits.siblings: 0100 => octal, 64 => limits.siblings: "64"
                    """)
    void unsupportedOrAmbiguousYamlCausesOnlyWarning(String yaml, String warning, String setting)
            throws IOException {
        CliResult checked = run("check", yaml);
        assertThat(checked.assertSuccess()).contains("in order");
        assertThat(checked.err()).startsWith("coterie: warning: ").contains(warning);
        assertThat(run("print", yaml).assertSuccess()).contains("\n" + setting);
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = " => ",
            quoteCharacter = '`',
            textBlock =
                    """
                    data: d;root-token-file: => yaml:2 has no single value
                    data: d;<<: text => yaml:2 has a '<<' that is not a mapping
                    data: d;? [a];: b => yaml:2 has a list or mapping in place of a name
                    data: d;cluster: {n1: h:1, n1: h:2} => names n1 twice
                    data: !!binary ZA== => the tag !!binary
                    log:;\tlevel: info => yaml:2 is not YAML
                    """)
    void anErrorNamesItsLine(String yaml, String error) throws IOException {
        CliResult result = run("check", yaml);
        assertThat(result.status()).isEqualTo(2);
        assertThat(result.err()).contains(error);
    }

    @Test
    void nestingIsLimited() throws IOException {
        assertThat(run("print", "x-a: " + "[".repeat(50) + "]".repeat(50)).status()).isZero();
        assertThat(run("print", "x-a: " + "[".repeat(51) + "]".repeat(51)).err())
                .contains("more than 50 levels");
    }

    @Test
    void utf16FileFromPowerShellIsRead() throws IOException {
        assertThat(run("print", "zone: zürich\r\n".getBytes(UTF_16)).assertSuccess())
                .contains("\"zürich\"");
    }

    @Test
    @Tag("ci")
    void existingDataDirectoryNamedLikeYamlAliasIsKeptWithWarning() throws Exception {
        Files.createFile(Files.createDirectory(dir.resolve("disk")).resolve("coterie.folder"));
        Files.writeString(dir.resolve("node.yaml"), "zone: &disk new\ndata: *disk\n");
        List<String> command = new ArrayList<>(ArchivedClasses.javaCommand());
        command.addAll(List.of("coterie.cli.Main", "config", "print", "--config=node.yaml"));
        Process process =
                new ProcessBuilder(command)
                        .directory(dir.toFile())
                        .redirectErrorStream(true)
                        .start();
        assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
                .contains("data: \"disk\"", "move that directory to new");
    }
}
