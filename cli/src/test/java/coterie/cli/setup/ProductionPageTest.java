package coterie.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.ArchivedClasses;
import coterie.ring.ports.TestPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of {@code docs/production.md}, with loopback addresses and free ports. */
class ProductionPageTest {

    private static final Path ROOT = Path.of(System.getProperty("coterie.root"));
    private static final Path STAND_INS =
            ROOT.resolve("cli/src/test/resources/coterie/cli/setup/hosts.sh");
    private static final Pattern INSTRUCTION =
            Pattern.compile("(?s)```sh\n(.*?) *```|Repeat steps? (\\d+(?:(?:, | and )\\d+)*)");

    /** Python and Node.js are optional, as elsewhere in the CI tier. */
    private static final String OTHER_CLIENTS =
            """
            url=https://10.0.0.1:8101
            curl -sS --cacert "$COTERIE_CA" -w 'anonymous: %{http_code}' $url/v1/kv/carts/alice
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

    @Test
    @Tag("ci")
    void tenStepsLeadToASafeClusterWithATokenAndABackup() throws Exception {
        assertThat(instructions("Ten steps")).hasSize(10);

        String output = run(commands("Ten steps") + "run_nightly_job\n" + OTHER_CLIENTS);

        assertThat(output).contains("health: safe", "256 partitions", "anonymous: 401");
        assertThat(dir.resolve("backups")).isDirectoryRecursivelyContaining("glob:**/backup.json");
        assertThat(dir.resolve("hosts/127.0.0.1/var/log/coterie/audit.log")).exists();
    }

    @Test
    @Tag("long")
    @Tag("processes")
    void theLaterProceduresWorkOnThatCluster() throws Exception {
        var _ =
                run(
                        commands("Ten steps")
                                + commands("Add a node")
                                + "destroy 10.0.0.2\n"
                                + commands("Replace a disk")
                                + commands("Add a region")
                                + commands("Renew the certificates")
                                + """
                                served() {
                                    curl -s --cacert "$COTERIE_CA" -w '%{certs}' https://10.0.0.1:8101/health/live
                                }
                                until [[ $(served) = *"$(sed -n 2p cluster/10.0.0.1/node.pem)"* ]]; do :; done
                                coterie status --wait-safe 10m >status
                                coterie get carts alice --url https://10.1.0.1:8101 >value
                                run_nightly_job
                                """);

        assertThat(dir.resolve("value")).content().contains("tea");
        assertThat(dir.resolve("status"))
                .content()
                .containsPattern("n2 +active .* b .*127.0.0.5")
                .containsPattern("n4 +active")
                .containsPattern("e3 +active");
    }

    private static List<MatchResult> instructions(String heading) throws IOException {
        String page = Files.readString(ROOT.resolve("docs/production.md"));
        String section = page.split("\n## " + heading + "\n", -1)[1].split("\n## ", -1)[0];
        return INSTRUCTION.matcher(section).results().toList();
    }

    private static String commands(String heading) throws IOException {
        List<MatchResult> steps = instructions("Ten steps");
        StringBuilder script = new StringBuilder();
        for (MatchResult instruction : instructions(heading)) {
            if (instruction.group(1) != null) {
                script.append(instruction.group(1));
            } else {
                for (String number : instruction.group(2).split("\\D+", -1)) {
                    script.append(steps.get(Integer.parseInt(number) - 1).group(1));
                }
            }
        }
        return script.toString();
    }

    private String run(String commands) throws Exception {
        var _ = TestPorts.loopback(2);
        int port = TestPorts.next();
        String local =
                commands.replace("10.0.0.", "127.0.0.")
                        .replace("10.1.0.", "127.0.0.1")
                        .replace(":8101", ":" + port);
        Files.writeString(dir.resolve("page.sh"), Files.readString(STAND_INS) + "set -v\n" + local);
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
        Process shell = builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();
        try {
            assertThat(shell.waitFor(20, TimeUnit.MINUTES)).as("the commands end").isTrue();
            assertThat(shell.exitValue()).as("the exit status").isZero();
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
