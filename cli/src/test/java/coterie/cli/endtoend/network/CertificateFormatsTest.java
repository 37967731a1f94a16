package coterie.cli.endtoend.network;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the certificate and key formats that OpenSSL and CAs produce. Each test starts with files
 * created by the commands in {@code docs/security.md}.
 */
@Tag("ci")
class CertificateFormatsTest {

    /** {@code issue FILE CA NAME KEY-TYPE [OPTION…]} writes FILE.pem and FILE.key. */
    private static final String ISSUE =
            """
            issue() {
                file=$1 ca=$2 name=$3 type=$4; shift 4
                openssl req -x509 -newkey $type -nodes -CA $ca.pem -CAkey $ca.key -subj /O=$file \\
                    -addext "subjectAltName=DNS:$name,IP:127.0.0.1" -keyout $file.key -out $file.pem "$@"
            }
            """;

    @TempDir private Path dir;

    private Process shell(String script) throws IOException {
        return new ProcessBuilder("/bin/sh", "-ec", ISSUE + script)
                .directory(dir.toFile())
                .redirectErrorStream(true)
                .start();
    }

    private void run(String script) throws Exception {
        Process process = shell(script);
        String printed = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(printed).isZero();
    }

    @BeforeEach
    void createCertificatesAsDocumented() throws Exception {
        assumeTrue(
                shell("openssl version | grep -q '^OpenSSL [3-9]'").waitFor() == 0,
                "needs OpenSSL 3");
        Path manual = Path.of(System.getProperty("coterie.root"), "docs", "security.md");
        run(
                Pattern.compile("openssl req .*\\\\\n.*")
                        .matcher(Files.readString(manual))
                        .results()
                        .map(MatchResult::group)
                        .collect(Collectors.joining("\n")));
    }

    private Path settings(String extraYaml) throws IOException {
        String yaml = "tls:\n  ca: @ca.pem\n  cert: @n1.pem\n  key: @n1.key\n" + extraYaml;
        return Files.writeString(dir.resolve("tls.yaml"), yaml.replace("@", dir + "/"));
    }

    private CliResult check(String extraYaml) throws IOException {
        return CliResult.run(
                "config",
                "check",
                "--id=n1",
                "--data=d",
                "--peer=127.0.0.1:1",
                "--config=" + settings(extraYaml));
    }

    /** Python 3.13 applies the equivalent of {@code -x509_strict} by default. */
    @Test
    void documentedCertificatesPassStrictVerification() throws Exception {
        run("openssl verify -x509_strict -purpose sslserver -CAfile ca.pem n1.pem");
        assertThat(check("").assertSuccess()).contains("in order");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cat n1.key n1.pem ca.pem >all; cp all n1.pem; cp all n1.key",
                "cat ca.key >>ca.pem; sed -i 's/$/\\r/' ca.pem n1.pem n1.key",
                "issue mid ca mid ed25519; issue n1 mid n1 ed448; cat ca.pem mid.pem n1.pem >all; mv all n1.pem",
                "openssl pkcs12 -export -in n1.pem -inkey n1.key -passout pass: -out p12;"
                        + " openssl pkcs12 -in p12 -passin pass: -noenc | tee n1.pem >n1.key",
                "(openssl ecparam -name prime256v1; openssl ec -in n1.key) >all; mv all n1.key",
                "issue n1 ca N1.db.example rsa:2048; openssl rsa -traditional -in n1.key -out n1.key",
                "issue n1 ca n1 rsa-pss",
                "openssl x509 -in n1.pem -outform der -out der; mv der n1.pem"
            })
    void commonCertificateAndKeyFormatsAreAccepted(String script) throws Exception {
        run(script);
        assertThat(check("").assertSuccess()).contains("in order");
    }

    @Test
    void unusableFileIsReportedWithSpecificReason() throws Exception {
        run("openssl pkey -in n1.key -aes128 -passout pass:x -out locked; mv locked n1.key");
        assertThat(check("").err()).contains("its key is encrypted");
        run("openssl genrsa -out n1.key 2048");
        assertThat(check("").err()).contains("its RSA key is not the key of");
        run("issue n1 ca n10.db.example ed25519");
        assertThat(check("").err()).contains("n10.db.example", "must have n1");
        run("issue n1 ca n1 ed25519 -addext extendedKeyUsage=serverAuth");
        assertThat(check("").err()).contains("lacks clientAuth", "tls.http-cert");
        assertThat(check("  http-cert: @n1.pem").err()).contains("tls.http-key is missing");
        run("head -n 3 ca.pem >>n1.pem");
        assertThat(check("").err()).contains("truncated");
    }

    @Test
    void nodesShareAnEd25519WildcardAndClientsSeeASeparateCertificateThatIsRenewed()
            throws Exception {
        String web =
                """
                openssl req -x509 -newkey ed25519 -nodes -subj /CN=%1$s -keyout %1$s.key -out %1$s.pem
                issue web %1$s db.example ed25519 -addext extendedKeyUsage=serverAuth
                cat web.pem web.key >next; mv next both.pem
                """;
        run("issue n1 ca '*.db.example' ed25519\n" + web.formatted("public"));
        SettingSources sources =
                new SettingSources()
                        .file(settings("  http-cert: @both.pem\n  http-key: @both.pem"));
        try (EmbeddedCluster cluster = new EmbeddedCluster(dir, 2, sources)) {
            String ca = "--ca=" + dir + "/";
            cluster.run(0, "put", "b", "k", "v", "--w=all", "--quorum=strict", ca + "public.pem")
                    .assertSuccess();
            assertThat(cluster.run(1, "get", "b", "k", ca + "ca.pem").status()).isEqualTo(1);
            run(web.formatted("later"));
            await(
                    "the certificate is renewed",
                    () -> cluster.run(1, "get", "b", "k", ca + "later.pem").status() == 0);
        }
    }
}
