package coterie.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.ArchivedClasses;
import coterie.manual.Example;
import coterie.manual.ManualPage;
import coterie.ring.ports.TestPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the ten steps of {@code docs/production.md} on loopback, and connects other TLS clients. The
 * long part "hosts" follows the whole page on real hosts.
 */
class ProductionPageTest {

    private static final Path ROOT = Path.of(System.getProperty("coterie.root"));
    private static final Path STAND_INS =
            ROOT.resolve("cli/src/test/resources/coterie/cli/setup/hosts.sh");
    private static final ManualPage PAGE = ManualPage.named("production");

    /** Prometheus, Python and Node.js are optional, as elsewhere in the CI tier. */
    private static final String OTHER_CLIENTS =
            """
            url=https://10.0.0.1:8101
            curl -sS --cacert "$COTERIE_CA" -w 'anonymous: %{http_code}' $url/v1/kv/carts/alice
            if command -v prometheus; then scrape; fi
            if command -v python3; then python3 -c '
            import ssl, sys, urllib.request
            tls = ssl.create_default_context(cafile=sys.argv[2])
            tls.verify_flags |= ssl.VERIFY_X509_STRICT
            urllib.request.urlopen(sys.argv[1], context=tls)' $url/health/live "$COTERIE_CA"; fi
            if command -v node; then
                NODE_EXTRA_CA_CERTS=$COTERIE_CA node -e "fetch('$url/health/live')"
            fi
            """;

    @TempDir Path dir;

    /** The documented outputs, by the file that gets the actual one. */
    private final Map<String, String> expectedOutputs = new LinkedHashMap<>();

    private final int port = TestPorts.next();

    @Test
    @Tag("ci")
    void tenStepsLeadToASafeClusterWithATokenAndABackup() throws Exception {
        assertThat(PAGE.examples("## Ten steps")).hasSize(10);

        String metricsPage = Files.readString(ROOT.resolve("docs/metrics.md"));
        Files.writeString(dir.resolve("scrape.yml"), local(metricsPage.split("```(yaml)?", -1)[1]));

        String output =
                run(
                        commands("Ten steps")
                                + commands("Monitor the cluster")
                                + "run_nightly_job\n"
                                + OTHER_CLIENTS);

        assertThat(output).contains("health: safe", "256 partitions", "anonymous: 401");
        assertThat(dir.resolve("backups")).isDirectoryRecursivelyContaining("glob:**/backup.json");
        assertThat(dir.resolve("hosts/127.0.0.1/var/log/coterie/audit.log")).exists();
    }

    private String commands(String heading) {
        StringBuilder script = new StringBuilder();
        for (Example example : PAGE.examples("## " + heading)) {
            String file = "output-" + expectedOutputs.size();
            expectedOutputs.put(file, example.output());
            script.append("{\n" + example.commands() + "} >" + file + "; cat " + file + "\n");
        }
        return script.toString();
    }

    private String local(String text) {
        return text.replace("10.0.0.", "127.0.0.").replace(":8101", ":" + port);
    }

    private String run(String commands) throws Exception {
        var _ = TestPorts.loopback(2);

        Files.writeString(
                dir.resolve("page.sh"), Files.readString(STAND_INS) + "set -v\n" + local(commands));
        List<String> command = new ArrayList<>(List.of("bash", "page.sh"));
        command.addAll(ArchivedClasses.javaCommand());
        Path output = dir.resolve("output");
        ProcessBuilder builder = new ProcessBuilder(command).directory(dir.toFile());
        Map<String, String> environment = builder.environment();
        environment.keySet().retainAll(List.of("PATH"));
        environment.put("WORK", dir.toString());
        environment.put("UNIT", ROOT.resolve("packaging/debian/coterie.service").toString());
        environment.put("HTTP_PORT", String.valueOf(port));
        environment.put("PEER_PORT", String.valueOf(TestPorts.next()));
        environment.put("PROMETHEUS_PORT", String.valueOf(TestPorts.next()));
        Process shell = builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();
        try {
            assertThat(shell.waitFor(20, TimeUnit.MINUTES)).as("the commands end").isTrue();
            assertThat(shell.exitValue()).as("the exit status").isZero();
            expectedOutputs.forEach((file, expected) ->
                    assertThat(dir.resolve(file))
                            .content()
                            .matches(Example.pattern(local(expected)) + "\\s*"));
            return Files.readString(output);
        } finally {
            shell.descendants().forEach(ProcessHandle::destroyForcibly);
            shell.destroyForcibly();
            System.out.println(Files.readString(output));
        }
    }

    @AfterEach
    void stopNodes() throws IOException {
        try (Stream<Path> files = Files.walk(dir, 3)) {
            for (Path file : files.filter(path -> path.endsWith("pid")).toList()) {
                ProcessHandle.of(Long.parseLong(Files.readString(file).strip()))
                        .ifPresent(ProcessHandle::destroyForcibly);
                System.out.println(file + "\n" + Files.readString(file.resolveSibling("log")));
            }
        }
    }
}
