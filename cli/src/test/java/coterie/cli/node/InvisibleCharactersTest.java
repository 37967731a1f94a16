package coterie.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cluster.transport.TestCertificateAuthority;
import coterie.security.Pem;
import coterie.security.Secrets;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Text from web pages and from Windows has characters that an operator cannot see. */
class InvisibleCharactersTest {
    private static final String NO_BREAK_SPACE = "<U+00A0 no-break space>";
    private static final String TOKEN = "0123456789abcdef0123456789abcdef";

    @TempDir private Path dir;

    private CliResult check(String yaml, String flag) throws IOException {
        Path file =
                Files.writeString(dir.resolve("node.yaml"), "data: d\r\n" + yaml + "\nid: n1\n");
        return CliResult.run("config", "check", "--config=" + file, "--peer=127.0.0.1:1", flag);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "zone:_a",
                "zone: a_",
                "_zone: a",
                "zone: a_# rack",
                "hints: {max-age: 1h_}",
                "hints: max-age:_1h",
                "_"
            })
    void aNoBreakSpaceInTheSettingsIsNamedWithItsLine(String line) throws IOException {
        assertThat(check(line.replace('_', '\u00a0'), "--insecure").err())
                .contains("node.yaml:2 contains the invisible character " + NO_BREAK_SPACE);
    }

    @Test
    void aSettingKeepsItsMeaningAndACommentIsIgnored() throws IOException {
        assertThat(check("# a\u00a0b\nzone: a\t# c\u00a0d", "--insecure").err()).isEmpty();

        CliResult result = check("", "--zone=a\u200b");

        assertThat(result.status()).isZero();
        assertThat(result.err()).contains("--zone contains", "<U+200B zero width space>");
    }

    @Test
    void errorsShowThem() {
        assertThat(CliResult.run("setup", dir + "/c", "n1=a\u00a0b").err())
                .contains("a" + NO_BREAK_SPACE + "b");
        assertThat(CliResult.run("status\u00a0--json").err()).contains(NO_BREAK_SPACE);
        assertThat(CliResult.run("status", "--json\r").err()).contains("<U+000D carriage return");
        assertThat(CliResult.run("status", "--url=http://127.0.0.1:1\r").err()).contains("<U+000D");
    }

    @Test
    @Tag("ci")
    void setupAcceptsAListOfHostsFromWindows() {
        CliResult.run("setup", dir.toString(), "\ufeffn1=a\r", "n2=b\r/z\u00a0\r", "\r")
                .assertSuccess();

        assertThat(dir.resolve("b/initial-members")).hasContent("n1=a:9101,n2=b:9101");
        assertThat(dir.resolve("b/coterie.yaml")).content().contains("zone: 'z'");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void tokensAndCertificatesAreReadInAnyUnicodeEncoding(Charset charset) throws Exception {
        var ca = TestCertificateAuthority.named("ca").root();
        for (String mark : List.of("", "\ufeff")) {
            Path token =
                    Files.writeString(dir.resolve("token"), mark + TOKEN + "\u00a0\r\n", charset);
            Path pem =
                    Files.writeString(
                            dir.resolve("pem"),
                            mark + ca.getCertificatePEM() + ca.getPrivateKeyPEM(),
                            charset);

            assertThat(Secrets.read(token).lines()).containsExactly(TOKEN);
            assertThat(Pem.keyManagers(Pem.certificates(pem), pem).getKeyManagers()).hasSize(1);
        }
    }

    @Test
    void oneInsideASecretIsNamedWithoutTheSecret() throws IOException {
        Path file = Files.writeString(dir.resolve("token"), TOKEN + "\u00a0" + TOKEN);

        assertThat(check("", "--root-token-file=" + file).err())
                .contains(NO_BREAK_SPACE)
                .doesNotContain(TOKEN);
    }

    @Test
    @Tag("ci")
    void oneInsideTheTokenVariableIsNamed() {
        Map<String, String> variables = Map.of("COTERIE_TOKEN", TOKEN + "\r" + TOKEN);
        try (NodeUnderTest command =
                NodeUnderTest.start(
                        dir, List.of(), variables, "status", "--url=http://127.0.0.1:1")) {
            assertThat(command.exitStatus()).isEqualTo(2);
            assertThat(command.stderr())
                    .contains("COTERIE_TOKEN contains", "<U+000D")
                    .doesNotContain(TOKEN);
        }
    }
}
