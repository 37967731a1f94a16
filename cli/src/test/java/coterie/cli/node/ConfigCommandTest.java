package coterie.cli.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.CliResult;
import coterie.security.Secrets;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigCommandTest {

    @TempDir private Path directory;

    private CliResult run(String command, String yaml) throws IOException {
        return CliResult.run(
                "config",
                command,
                "--config",
                Files.writeString(directory.resolve("node.yaml"), yaml).toString());
    }

    @Test
    void aDashReadsTheSettingsFromStandardInput() {
        InputStream before = System.in;
        try {
            System.setIn(new ByteArrayInputStream("partitions: 16".getBytes(UTF_8)));
            assertThat(CliResult.run("config", "print", "--config", "-").assertSuccess())
                    .containsPattern("partitions: \"16\" +# \\(standard input\\):1");
        } finally {
            System.setIn(before);
        }
    }

    @Test
    void everyErrorIsListedWithItsLineAndAllowedValues() throws IOException {
        CliResult result =
                run(
                        "check",
                        """
                        id: N_1
                        http: nowhere
                        hints:
                          max-ag: [1, 2]
                          enabled: maybe
                        partitions: 100
                        limits.siblings: [3]
                        tls.cert: missing.pem
                        """);
        assertThat(result.status()).isEqualTo(2);
        assertThat(result.err())
                .containsPattern("yaml:1.*invalid id")
                .containsPattern("yaml:2.*HOST:PORT")
                .containsPattern("yaml:4.*hints.max-age")
                .containsPattern("yaml:5.*true nor false")
                .containsPattern("yaml:6.*power of two")
                .containsPattern("yaml:7.*1 to 10000")
                .containsPattern("yaml:8.*no such file")
                .contains("--data is missing", "--peer is missing", "--tls.key is missing");
    }

    @Test
    void printedConfigIsValidInputAndContainsNoSecret() throws IOException {
        String secret = "s".repeat(Secrets.MIN_LENGTH);
        String printed =
                run(
                                "print",
                                "id: 007\ndata: 'a \"b\" # c'\npeer: 0.0.0.0:1\nsecret-file: "
                                        + Files.writeString(directory.resolve("s"), secret))
                        .assertSuccess();
        assertThat(printed)
                .containsPattern("id: \"007\" +# .*yaml:1")
                .containsPattern("ring.lease: \"10s\" +# default")
                .doesNotContain(secret);
        assertThat(run("check", printed).assertSuccess()).contains("007 are in order");
    }

    private String secretFile(String setting, String content) throws IOException {
        return setting + ": " + Files.writeString(directory.resolve(setting), content) + "\n";
    }

    @Test
    void eachExposedPortNeedsItsOwnProtectionOrInsecure() throws IOException {
        String node = "id: n1\ndata: " + directory + "\n";
        String peer = node + "cluster: n1=192.0.2.1:9101\n";
        String http = node + "peer: localhost:1\nhttp: 0.0.0.0:2\n";
        String secret = secretFile("secret-file", "s".repeat(Secrets.MIN_LENGTH));
        String token = secretFile("root-token-file", "t".repeat(Secrets.MIN_LENGTH));

        CliResult openToClients = run("check", http + secret);
        assertThat(openToClients.status()).isEqualTo(2);
        assertThat(openToClients.err())
                .contains("not on loopback", "openssl rand", "--root-token-file", "--insecure");
        CliResult openToPeers = run("check", peer + token);
        assertThat(openToPeers.status()).isEqualTo(2);
        assertThat(openToPeers.err())
                .contains("not on loopback", "openssl rand", "--secret-file", "--insecure");

        run("check", http + token).assertSuccess();
        run("check", peer + secret).assertSuccess();
        run("check", peer + "http: 0.0.0.0:2\ninsecure: true").assertSuccess();
        assertThat(run("check", peer + secretFile("secret-file", "short")).err())
                .contains("24 or more")
                .doesNotContain("short");
    }

    @Test
    void directoryOfVersion010GetsNoExemption() throws IOException {
        String label =
                "coterie data folder\nformat 2\ncluster 00000000000000aa\nnode n1\nshards 1\nfolder 1\n";
        CRC32C checksum = new CRC32C();
        checksum.update(label.getBytes(UTF_8));
        Files.writeString(
                directory.resolve("coterie.folder"),
                label + "checksum " + HexFormat.of().toHexDigits((int) checksum.getValue()) + "\n");

        assertThat(run("check", "id: n1\ndata: " + directory + "\npeer: 0.0.0.0:1").status())
                .isEqualTo(2);
    }
}
