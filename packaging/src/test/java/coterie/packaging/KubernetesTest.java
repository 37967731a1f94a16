package coterie.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import coterie.cli.Main;
import coterie.config.Configuration;
import coterie.config.Identity;
import coterie.config.Setting;
import coterie.config.SettingSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The image's and the manifests' settings, and what the pod's scripts ask of stand-ins for curl and
 * coterie.
 */
@Tag("ci")
class KubernetesTest {

    @TempDir private Path folder;

    private Shell pod(String name) throws Exception {
        Shell shell =
                new Shell(folder)
                        .with("PATH", folder + ":" + System.getenv("PATH"))
                        .with("POD_NAME", name)
                        .with("POD_NAMESPACE", "ns")
                        .with("POD_UID", "aa-1")
                        .with("FOUNDING", true)
                        .with("SERVICE_ACCOUNT", folder);
        for (MatchResult variable :
                Pattern.compile("(COTERIE_\\w+)=(\\S+)")
                        .matcher(Files.readString(Shell.SOURCES.resolve("Dockerfile")))
                        .results()
                        .toList()) {
            shell = shell.with(variable.group(1), local(variable.group(2)));
        }
        for (JsonNode variable : manifest("StatefulSet").findValue("env")) {
            shell =
                    variable.has("value")
                            ? shell.with(
                                    variable.get("name").asText(),
                                    local(variable.get("value").asText()))
                            : shell;
        }
        Files.writeString(
                folder.resolve("coterie.yaml"),
                local(manifest("ConfigMap").at("/data/coterie.yaml").asText()));
        shell.run(
                """
                echo abcdefghijklmnopqrstuvwxyz | tee secret root-token token
                printf '#!/bin/sh\\necho "$@"' >coterie
                printf '#!/bin/sh\\necho "$SCALE"' >curl
                chmod +x coterie curl
                """);
        return shell;
    }

    private String local(String text) {
        return text.replaceAll("/(etc|run|var/lib)/coterie", folder.toString())
                .replace("$(POD_NAMESPACE)", "ns");
    }

    private static JsonNode manifest(String kind) throws IOException {
        return new YAMLMapper()
                        .readerFor(JsonNode.class)
                        .<JsonNode>readValues(
                                Shell.SOURCES.resolve("kubernetes/coterie.yaml").toFile())
                        .readAll()
                        .stream()
                        .filter(one -> one.path("kind").asText().equals(kind))
                        .findFirst()
                        .orElseThrow();
    }

    private static String script(String pointer) throws IOException {
        return manifest("StatefulSet")
                .at("/spec/template/spec/containers/0" + pointer + "/command/0")
                .asText()
                .replace("/opt/coterie", "\"$SOURCES\"");
    }

    /** As which node the pod starts, by the rules of {@code serve}. */
    private Identity started(Shell pod) throws Exception {
        SettingSources sources =
                new SettingSources()
                        .file(folder.resolve("coterie.yaml"))
                        .environment(
                                pod.environment(),
                                unknown -> {
                                    throw new AssertionError(unknown);
                                });
        String[] words = pod.run(script("")).strip().split(" ", -1);
        for (int at = 1; at < words.length; at += 2) {
            String flag = words[at];
            sources.flag(
                    Stream.of(Setting.values())
                            .filter(setting -> flag.equals("--" + setting.key()))
                            .findFirst()
                            .orElseThrow(),
                    words[at + 1]);
        }
        return Configuration.from(sources).identity();
    }

    @Test
    void aFirstPodFoundsUntilItIsToldNotTo() throws Exception {
        Identity founder = started(pod("coterie-0"));
        assertThat(founder.cluster())
                .hasSize(3)
                .containsEntry(founder.id(), founder.advertisePeer());
        assertThat(manifest("StatefulSet").findValuesAsText("containerPort"))
                .containsExactly("" + founder.http().port(), "" + founder.peer().port());
        assertThat(started(pod("coterie-0").with("FOUNDING", false)).join())
                .asString()
                .contains("coterie-1.coterie-peers.ns.svc:9101");
        assertThat(manifest("PodDisruptionBudget").at("/spec/selector"))
                .isEqualTo(manifest("StatefulSet").at("/spec/selector"));
    }

    @Test
    void aLaterPodJoinsUnderAnIdThatStaysWithItsVolume() throws Exception {
        assertThat(started(pod("coterie-3")).join()).isNotNull();
        assertThat(started(pod("coterie-3").with("POD_UID", "bb-2")).id().value())
                .isEqualTo("coterie-3-aa");
    }

    @ParameterizedTest
    @CsvSource({
        "'\"replicas\": 3', true",
        "'\"replicas\": 4', false",
        "'\"replicas\": 1', false",
        "'', false"
    })
    void aPodLeavesTheRingOnlyWhenItIsScaledAway(String spec, boolean leaves) throws Exception {
        Shell pod =
                pod("coterie-3")
                        .with(
                                "SCALE",
                                "{\"spec\": {\n" + spec + "},\n\"status\": {\"replicas\": 3}}");
        started(pod);
        String asked = pod.run(script("/lifecycle/preStop/exec")).strip();
        assertThat(asked.startsWith("leave coterie-3-aa --wait")).isEqualTo(leaves);
        if (leaves) {
            assertThat(Main.commands().parseArgs(asked.split(" ", -1)).errors()).isEmpty();
        }
    }
}
