package coterie.packaging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import coterie.config.Configuration;
import coterie.config.NodeIdentity;
import coterie.config.Setting;
import coterie.config.SettingSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Checks the Dockerfile and the Compose file without a Docker engine. */
@Tag("ci")
class DockerTest {

    private static final List<String> NODES = List.of("n1", "n2", "n3");

    @TempDir private Path directory;

    private static String dockerfile() throws IOException {
        return Files.readString(Shell.ROOT.resolve("Dockerfile")).replace("\\\n", "");
    }

    private static JsonNode composeFileAt(String pointer) throws IOException {
        return new YAMLMapper()
                .readTree(Shell.ROOT.resolve("compose.yaml").toFile())
                .requiredAt(pointer);
    }

    private static Map<String, String> containerEnvironment() throws IOException {
        Map<String, String> environment = new HashMap<>();
        Pattern.compile("(COTERIE_\\w+)=(\\S+)")
                .matcher(dockerfile())
                .results()
                .forEach(variable -> environment.put(variable.group(1), variable.group(2)));
        composeFileAt("/x-node/environment")
                .forEachEntry((name, value) -> environment.put(name, value.asText()));
        return environment;
    }

    @Test
    void eachServiceIsAnInitialMemberWithItsOwnVolumeAndLoopbackPort() throws IOException {
        Map<String, String> environment = containerEnvironment();
        for (String id : NODES) {
            JsonNode service = composeFileAt("/services/" + id);
            assertThat(service.get("command"))
                    .map(JsonNode::asText)
                    .containsExactly("serve", "--id", id);
            SettingSources sources =
                    new SettingSources().environment(environment, Assertions::fail);
            sources.flag(Setting.ID, id);

            NodeIdentity node = Configuration.from(sources).identity();

            assertThat(node.initialMembers()).hasSameSizeAs(NODES);
            assertThat(node.initialMembers().get(node.id()))
                    .hasToString(id + ":" + node.peer().port());
            assertThat(service.get("ports"))
                    .map(JsonNode::asText)
                    .containsExactly(id.replace("n", "127.0.0.1:810") + ":" + node.http().port());
            assertThat(service.get("volumes"))
                    .map(JsonNode::asText)
                    .containsExactly(id + ":" + environment.get("COTERIE_DATA"));
        }
    }

    @Test
    @Tag("long")
    @Tag("tools")
    @EnabledOnOs(OS.LINUX)
    void theBuildStageWorksOnACloneAndTheServicesFormACluster() throws Exception {
        Shell shell = new Shell(directory).with("URL", Shell.ROOT.toUri());
        shell.run(
                """
                git clone -q "$URL" clone
                (cd clone && tar -cf - $(sed -n 's/^!//p' .dockerignore)) | tar -xf -
                """);
        shell.run(dockerfile().replaceFirst("(?s).*?\nRUN ([^\n]*).*", "$1"));

        assertThat(directory.resolve("unpacked/clients/python/coterie/__init__.py")).exists();
        assertThat(directory.resolve("unpacked/clients/typescript/src/index.ts")).exists();

        List<Process> nodes = new ArrayList<>();
        try {
            for (String id : NODES) {
                nodes.add(containerShell(id).start("exec unpacked/coterie serve --id " + id));
            }
            for (Process node : nodes) {
                assertThat(
                                node.inputReader(UTF_8)
                                        .lines()
                                        .anyMatch(line -> line.startsWith("ready ")))
                        .isTrue();
            }
            String requests =
                    """
                    curl -fsS --noproxy '*' --retry 5 -X PUT -H 'Coterie-W: 3' -d tea http://n1:8101/v1/kv/carts/ann
                    unpacked/coterie get carts ann --url http://n3:8101
                    """;
            assertThat(shell.run(withLoopbackHosts(requests))).contains("tea");
        } finally {
            for (Process node : nodes) {
                node.destroyForcibly().waitFor();
            }
        }
    }

    private Shell containerShell(String id) throws IOException {
        Shell shell = new Shell(directory);
        for (Map.Entry<String, String> variable : containerEnvironment().entrySet()) {
            shell =
                    shell.with(
                            variable.getKey(),
                            withLoopbackHosts(variable.getValue().replace("0.0.0.0", id)));
        }
        return shell.with("COTERIE_DATA", directory.resolve(id));
    }

    /** Replaces each container's host name with its own loopback address. */
    private static String withLoopbackHosts(String text) {
        return text.replaceAll("\\bn(\\d):", "127.0.81.$1:");
    }
}
