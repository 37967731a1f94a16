package coterie.cli.endtoend.network;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.setup.ProductionPage;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.ring.await.Await;
import coterie.ring.ports.TestPorts;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("ci")
class CertificateExpiryTest {
    private static final Duration YEAR = Duration.ofDays(365);
    private static final String COMMAND = "coterie setup DIR --renew";

    @TempDir private Path dir;

    private static CertificateBuilder lasting(String name, Duration life) {
        return new CertificateBuilder()
                .subject("CN=" + name)
                .addSanIpAddress("127.0.0.1")
                .notAfter(Instant.now().plus(life));
    }

    private static X509Bundle ca(String name, Duration life) throws Exception {
        return lasting(name, life).setIsCertificateAuthority(true).buildSelfSigned();
    }

    private void issue(String file, X509Bundle ca, Duration life) throws Exception {
        X509Bundle issued = lasting("n1", life).buildIssuedBy(ca);
        Files.writeString(
                dir.resolve(file), issued.getCertificatePEM() + issued.getPrivateKeyPEM());
    }

    private String[] command(String... words) {
        Stream<String> settings =
                Stream.of(
                        "--id=n1",
                        "--data=@/n1",
                        "--http=127.0.0.1:0",
                        "--partitions=8",
                        "--cluster=n1=127.0.0.1:" + TestPorts.next(),
                        "--tls.ca=@/ca.pem",
                        "--tls.cert=@/node.pem",
                        "--tls.key=@/node.pem",
                        "--tls.http-cert=@/web.pem",
                        "--tls.http-key=@/web.pem");
        return Stream.concat(
                        Stream.of(words), settings.map(flag -> flag.replace("@", dir.toString())))
                .toArray(String[]::new);
    }

    @ParameterizedTest
    @CsvSource({"31, 31, 31,", "30, 99, 99, ca.pem", "99, 30, 99, node.pem", "99, 99, 30, web.pem"})
    void theFirstCertificateToExpireIsNamedThirtyDaysAhead(
            int caDays, int nodeDays, int webDays, @Nullable String file) throws Exception {
        X509Bundle ca = ca("current", Duration.ofDays(caDays));
        Files.writeString(
                dir.resolve("ca.pem"),
                ca("unused", Duration.ofDays(1)).getCertificatePEM() + ca.getCertificatePEM());
        issue("node.pem", ca, Duration.ofDays(nodeDays));
        issue("web.pem", ca, Duration.ofDays(webDays));
        Files.writeString(
                dir.resolve("web.pem"),
                ca("obsolete", Duration.ofHours(-1)).getCertificatePEM(),
                StandardOpenOption.APPEND);

        CliResult result = CliResult.run(command("config", "check"));

        result.assertSuccess();
        assertThat(result.err()).matches(file == null ? "" : ".*" + file + " .*within 30 days.*\n");
    }

    @Test
    void aRunningNodeWarnsInItsLogAndStatusUntilTheRenewal() throws Exception {
        X509Bundle ca = ca("current", YEAR);
        Path caFile = Files.writeString(dir.resolve("ca.pem"), ca.getCertificatePEM());
        issue("node.pem", ca, YEAR);
        issue("web.pem", ca, YEAR);
        try (NodeUnderTest node = NodeUnderTest.start(dir, command("serve"))) {
            String url = node.nextLine().substring("ready ".length());
            Supplier<CliResult> status =
                    () -> CliResult.run("status", "--url", url, "--ca=" + caFile);

            issue("node.pem", ca, Duration.ofDays(10));
            Await.until("the log warns", () -> node.stderr().contains(COMMAND));
            Pattern documented =
                    Pattern.compile(ProductionPage.lastOutput("Renew the certificates"));
            Await.until("status warns", () -> documented.matcher(status.get().out()).find());
            assertThat(status.get().out()).doesNotContain("expired");

            expireWhileInUse(node, ca);
            Await.until(
                    "status reports the fault",
                    () -> status.get().out().contains("n1 has an expired certificate"));

            issue("node.pem", ca, YEAR);
            Await.until(
                    "the warning ends",
                    () -> !status.get().assertSuccess().contains("certificate"));
            assertThat(node.stderr()).containsOnlyOnce("within 10 days");

            issue("web.pem", ca, Duration.ofHours(-1));
            Await.until("commands name the remedy", () -> status.get().err().contains(COMMAND));
        }
    }

    /** A node loads only a valid certificate, so this repeats if the node was too slow. */
    private void expireWhileInUse(NodeUnderTest node, X509Bundle ca) throws Exception {
        while (!node.stderr().contains("expired at")) {
            int logged = node.stderr().length();
            issue("node.pem", ca, Duration.ofSeconds(5));
            Await.until(
                    "the certificate expires",
                    () ->
                            node.stderr()
                                    .substring(logged)
                                    .matches("(?s).*(expired at|valid now).*"));
        }
    }
}
