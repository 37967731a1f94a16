package coterie.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.config.Configuration;
import coterie.config.NodeIdentity;
import coterie.config.Setting;
import coterie.config.SettingSources;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/** Checks that the Dockerfile and the Compose file agree. The long part "hosts" runs them. */
@Tag("ci")
class DockerTest {

    private static final List<String> NODES = List.of("n1", "n2", "n3");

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
                .forEachEntry((name, value) -> environment.put(name, value.asString()));
        return environment;
    }

    @Test
    void eachServiceIsAnInitialMemberWithItsOwnVolumeAndLoopbackPort() throws IOException {
        Map<String, String> environment = containerEnvironment();
        for (String id : NODES) {
            JsonNode service = composeFileAt("/services/" + id);
            assertThat(service.get("command"))
                    .map(JsonNode::asString)
                    .containsExactly("serve", "--id", id);
            SettingSources sources =
                    new SettingSources().environment(environment, Assertions::fail);
            sources.flag(Setting.ID, id);

            NodeIdentity node = Configuration.from(sources).identity();

            assertThat(node.initialMembers()).hasSameSizeAs(NODES);
            assertThat(node.initialMembers().get(node.id()))
                    .hasToString(id + ":" + node.peer().port());
            assertThat(service.get("ports"))
                    .map(JsonNode::asString)
                    .containsExactly(id.replace("n", "127.0.0.1:810") + ":" + node.http().port());
            assertThat(service.get("volumes"))
                    .map(JsonNode::asString)
                    .containsExactly(id + ":" + environment.get("COTERIE_DATA"));
        }
    }
}
