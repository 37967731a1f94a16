package coterie.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.Main;
import coterie.config.Configuration;
import coterie.config.NodeIdentity;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.console.SafetyAssessment;
import coterie.console.SafetyAssessment.Reason;
import coterie.http.protocol.Json;
import coterie.node.safety.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/** Checks the settings of the image and the manifests, and runs the scripts with fake commands. */
@Tag("ci")
class KubernetesTest {

    @TempDir private Path directory;

    private Shell fakePod(String name) throws Exception {
        Shell shell =
                new Shell(directory)
                        .with("PATH", directory + ":" + System.getenv("PATH"))
                        .with("POD_NAME", name)
                        .with("POD_NAMESPACE", "ns")
                        .with("POD_UID", "aa-1")
                        .with("TMPDIR", directory);
        for (MatchResult variable :
                Pattern.compile("(COTERIE_\\w+)=(\\S+)")
                        .matcher(Files.readString(Shell.ROOT.resolve("Dockerfile")))
                        .results()
                        .toList()) {
            shell = shell.with(variable.group(1), withTestPaths(variable.group(2)));
        }
        for (JsonNode variable : manifest("StatefulSet").findValue("env")) {
            shell =
                    variable.has("value")
                            ? shell.with(
                                    variable.get("name").asString(),
                                    withTestPaths(variable.get("value").asString()))
                            : shell;
        }
        Files.writeString(
                directory.resolve("coterie.yaml"),
                withTestPaths(manifest("ConfigMap").at("/data/coterie.yaml").asString()));
        shell.run(
                """
                echo abcdefghijklmnopqrstuvwxyz | tee secret root-token token dynamodb-key
                cat >coterie <<'END'
                #!/bin/sh
                [ "$1" != config ] || exec cat printed
                if [ "$1" = status ]; then
                    echo "$@" >>requests
                    [ "$2" != --without ] || { ! cat forecast; exit; }
                    exec sed 's/^{/{"members":[{}],/' "$VERDICT.json"
                fi
                echo "$@"
                END
                cat >curl <<'END'
                #!/bin/sh
                echo "$@" >>requests
                case $* in
                    *"//$DOWN."*) exit 7 ;;
                    */upgrade) grep -qx "Authorization: Bearer $(cat root-token)" && cat upgrade ;;
                    */v1/cluster) grep -qx "Authorization: Bearer $(cat root-token)" && echo "$MEMBERS" ;;
                esac
                END
                echo '# tls.ca:' >printed
                chmod +x coterie curl
                """);
        return shell;
    }

    @Test
    void theCronJobHasValidOptionsAndReceivesNoClientTraffic() throws IOException {
        JsonNode job =
                new YAMLMapper()
                        .readTree(
                                Shell.PACKAGING_DIRECTORY
                                        .resolve("kubernetes/backup.yaml")
                                        .toFile());
        String[] arguments =
                job.findValue("args").valueStream().map(JsonNode::asString).toArray(String[]::new);

        var command = Main.commands().parseArgs(arguments).subcommand();

        JsonNode service = manifest("Service");
        assertThat(job.findValue("env").findValue("value").asString())
                .isEqualTo(
                        "http://%s:%s",
                        service.at("/metadata/name").asString(), service.findValue("port"));
        assertThat(job.findValuesAsString("mountPath"))
                .contains(command.matchedOption("--work").stringValues().getFirst());
        assertThat(job.findValue("labels")).isNotEqualTo(service.findValue("selector"));
    }

    private String withTestPaths(String text) {
        return text.replaceAll("/(etc|run|var/lib)/coterie", directory.toString())
                .replace("$(POD_NAMESPACE)", "ns");
    }

    private static JsonNode manifest(String kind) throws IOException {
        return new YAMLMapper()
                        .readerFor(JsonNode.class)
                        .<JsonNode>readValues(
                                Shell.PACKAGING_DIRECTORY
                                        .resolve("kubernetes/coterie.yaml")
                                        .toFile())
                        .readAll()
                        .stream()
                        .filter(document -> document.path("kind").asString().equals(kind))
                        .findFirst()
                        .orElseThrow();
    }

    private static String commandAt(String pointer) throws IOException {
        return containerSpecAt(pointer + "/command")
                .valueStream()
                .map(word -> word.asString().replace("/opt/coterie", "\"$SOURCES\""))
                .collect(Collectors.joining(" "));
    }

    private static JsonNode containerSpecAt(String pointer) throws IOException {
        return manifest("StatefulSet").at("/spec/template/spec/containers/0" + pointer);
    }

    private void storeNodeId(String id) throws IOException {
        Files.writeString(directory.resolve("coterie.folder"), "format 3\nnode " + id + "\n");
    }

    /**
     * Runs start.sh, and returns the identity that {@code serve} would derive from its arguments.
     */
    private NodeIdentity startPod(Shell pod) throws Exception {
        SettingSources sources =
                new SettingSources()
                        .file(directory.resolve("coterie.yaml"))
                        .environment(
                                pod.environment(),
                                unknown -> {
                                    throw new AssertionError(unknown);
                                });
        String[] arguments = pod.run(commandAt("")).strip().split(" ", -1);
        for (int i = 1; i < arguments.length; i += 2) {
            String flag = arguments[i];
            sources.flag(
                    Stream.of(Setting.values())
                            .filter(setting -> flag.equals("--" + setting.key()))
                            .findFirst()
                            .orElseThrow(),
                    arguments[i + 1]);
        }
        return Configuration.from(sources).identity();
    }

    @Test
    void aPodListensOnTheManifestsPortsAndContactsAnotherPod() throws Exception {
        storeNodeId("coterie-0");
        NodeIdentity node = startPod(fakePod("coterie-0"));
        assertThat(manifest("StatefulSet").findValuesAsString("containerPort"))
                .containsExactly("" + node.http().port(), "" + node.peer().port());
        assertThat(node.join()).asString().contains("coterie-1.coterie-peers.ns.svc:9101");
        assertThat(manifest("PodDisruptionBudget").at("/spec/selector"))
                .isEqualTo(manifest("StatefulSet").at("/spec/selector"));
    }

    @Test
    void emptyPodWaitsForTheBootstrapStepAlthoughAnotherPodHasStarted() throws Exception {
        Shell pod = fakePod("coterie-1").with("MEMBERS", "{\"leader\":null}");
        pod.run("echo 'echo node coterie-1 >coterie.folder' >sleep; chmod +x sleep");

        assertThat(pod.run(commandAt("")))
                .contains("run bootstrap.sh", "serve --id coterie-1 ")
                .doesNotContain("--cluster");
        String command = pod.run("\"$SOURCES/kubernetes/bootstrap.sh\" --partitions 256").strip();
        assertThat(command).contains("--id coterie-1", "coterie-2=coterie-2.coterie-peers.ns.svc");
        assertThat(Main.commands().parseArgs(command.split(" ", -1)).errors()).isEmpty();
    }

    @Test
    void addedPodJoinsWithNodeIdThatIsStoredOnItsVolume() throws Exception {
        NodeIdentity first = startPod(fakePod("coterie-3"));
        assertThat(first.join()).isNotNull();
        storeNodeId(first.id().value());
        assertThat(startPod(fakePod("coterie-3").with("POD_UID", "bb-2")).id().value())
                .isEqualTo("coterie-3-aa");
    }

    @ParameterizedTest
    @CsvSource({"coterie-3, coterie-3-old", "coterie-2, coterie-2"})
    void podWithLostVolumeRejoinsWithItsOldNodeIdThroughRunningPod(String name, String id)
            throws Exception {
        String members =
                """
                {"leader":null,"members":[{"id":"coterie-30-x","http":"h:1","peer":"coterie-30.%3$s:9101"},\
                {"id":"%2$s","http":"%1$s.%3$s:8101","peer":"%1$s.%3$s:9101","zone":"default"}]}
                """
                        .formatted(name, id, "coterie-peers.ns.svc");
        NodeIdentity node =
                startPod(fakePod(name).with("MEMBERS", members).with("DOWN", "coterie-0"));
        assertThat(node.id().value()).isEqualTo(id);
        assertThat(node.join()).asString().contains("coterie-1.");
    }

    @Test
    void aPodLeavesItsVolumeEmptyForRestoreAndThenTakesTheRestoredId() throws Exception {
        Path volume = Files.createDirectory(directory.resolve("volume"));
        Shell pod = fakePod("coterie-3").with("COTERIE_DATA", volume);
        startPod(pod);
        assertThat(volume).isEmptyDirectory();
        Files.writeString(volume.resolve("coterie.folder"), "node coterie-3-old\n");
        assertThat(startPod(pod).id().value()).isEqualTo("coterie-3-old");
    }

    @ParameterizedTest
    @CsvSource({
        "'# tls.ca:', http, ''",
        "'tls.ca: \"/tls/ca.crt\"   # coterie.yaml:3', https, /tls/ca.crt"
    })
    void theProbesAndScriptsUseTlsIfTheNodeDoes(String configOutput, String scheme, String ca)
            throws Exception {
        Shell pod = fakePod("coterie-3");
        Files.writeString(directory.resolve("printed"), configOutput + "\n");
        storeNodeId(startPod(pod).id().value());
        assertThat(directory.resolve("requests"))
                .content()
                .contains(ca + " -H @- " + scheme + "://coterie-0.");

        pod.run("rm requests");
        for (String probe : List.of("startup", "liveness", "readiness")) {
            pod.run(commandAt("/" + probe + "Probe/exec"));
        }
        String health = scheme + "://127.0.0.1:8101/health/";
        assertThat(Files.readAllLines(directory.resolve("requests")))
                .map(request -> request.substring(request.lastIndexOf(' ') + 1))
                .containsExactly(health + "live", health + "live", health + "ready");
    }

    @Test
    void aFailedProbeRestartsTheNodeSoonAndShardsMatchTheCpuRequest() throws Exception {
        assertThat(manifest("StatefulSet").findValue("terminationGracePeriodSeconds").asInt())
                .isBetween(60, 120);
        fakePod("coterie-0");
        assertThat(
                        Settings.from(new SettingSources().file(directory.resolve("coterie.yaml")))
                                .storage()
                                .shards())
                .hasValue(
                        Settings.Storage.defaultShards(
                                containerSpecAt("/resources/requests/cpu").asInt()));
    }

    /**
     * Runs update.sh, and returns what it prints.
     *
     * @param rounds one line per polling round: the available pods, the cluster's health, and each
     *     pod's state
     */
    private List<String> runUpdateScript(String configuration, String rounds) throws Exception {
        return runUpdateScript(configuration, rounds, "unverified");
    }

    private List<String> runUpdateScript(String configuration, String rounds, String kind)
            throws Exception {
        Files.writeString(directory.resolve("rounds"), rounds);
        for (Verdict verdict : Verdict.values()) {
            List<Reason> reasons =
                    List.of(
                            new Reason(verdict, "Wait.", kind, null, null, null),
                            new Reason(Verdict.SAFE, "A note.", "advice", "n1", null, null));
            Files.write(
                    directory.resolve(verdict + ".json"),
                    Json.bytes(
                            new SafetyAssessment(
                                    verdict, reasons, null, List.of(), List.of(), List.of(), 0)));
        }
        return fakePod("c-0")
                .with("CONFIGURATION", configuration)
                .run(
                        """
                        cat >kubectl <<'END'
                        #!/bin/sh
                        [ "$1" = --context=x ] && shift || exit 1
                        IFS=, read -r available verdict pods <rounds
                        case $* in
                            'get statefulset'*configMap*) echo settings ;;
                            'get configmap settings '*) echo "$CONFIGURATION" ;;
                            'patch statefulset coterie -p '*) echo "$5" >patch ;;
                            'get statefulset'*) echo "7:7:new:3:$available" ;;
                            'get pods'*'-o name') echo pod/c-0 ;;
                            'get pods'*) echo "$pods" | tr , '\\n' ;;
                            exec*) shift 5; VERDICT=$verdict "$@" 2>/dev/null ;;
                            *) echo "$@" ;;
                        esac
                        END
                        printf '#!/bin/sh\\nsed -i 1d rounds; test -s rounds' >sleep
                        chmod +x kubectl sleep
                        "$SOURCES/kubernetes/update.sh" --context=x || echo status $?
                        """)
                .lines()
                .toList();
    }

    @Test
    void anUpdateRestartsAReadyPodOnlyWhileAllOthersAreAvailable() throws Exception {
        assertThat(manifest("StatefulSet").at("/spec/updateStrategy/type").asString())
                .isEqualTo("OnDelete");
        String rounds =
                """
                2,degraded,c-0 old False,c-1 old True,c-2 old True
                2,safe,c-0 new False,c-1 old True,c-2 old True
                2,safe,c-0 new True,c-1 old True,c-2 old True
                3,safe,c-0 new True,c-1 old True,c-2 old True
                3,safe,c-0 new True,c-1 old True
                3,safe,c-0 new True2026-01-01,c-1 old True,c-2 new True
                3,safe,c-0 new True,c-1 old True,c-2 new True
                3,safe,c-0 new True,c-1 new True,c-2 new True
                """;
        assertThat(runUpdateScript("", rounds))
                .map(line -> line.replaceFirst(":.*", ""))
                .containsExactly(
                        "delete pod c-0",
                        "waiting",
                        "waiting",
                        "delete pod c-2",
                        "waiting",
                        "waiting",
                        "delete pod c-1",
                        "all 3 pods are up to date");
    }

    @Test
    void anUpdateWaitsUntilTheClusterIsSafe() throws Exception {
        Files.writeString(directory.resolve("coterie-ca"), "/tls/ca.crt\n");
        String rounds =
                """
                3,degraded,c-0 old True,c-1 new True,c-2 new True
                3,no-response,c-0 old True,c-1 new True,c-2 new True
                3,safe,c-0 old True,c-1 new True,c-2 new True
                3,at-risk,c-0 new True,c-1 new True,c-2 new True
                3,safe,c-0 new True,c-1 new True,c-2 new True
                """;
        assertThat(runUpdateScript("", rounds))
                .containsExactly(
                        "waiting: the cluster's health is degraded. Wait.",
                        "waiting: the cluster's health is unknown.",
                        "delete pod c-0",
                        "waiting: the cluster's health is at-risk. Wait.",
                        "all 3 pods are up to date");
        assertThat(directory.resolve("requests"))
                .content()
                .contains("--url https://c-0.coterie-peers.ns.svc:8101 --ca /tls/ca.crt");
    }

    @ParameterizedTest
    @CsvSource({
        "0.1, 200, true",
        "0.9, 200, true",
        "'', 404, true",
        "0.10, 200, false",
        "0.11, 200, false"
    })
    void anUpdateRestartsNoPodOfAClusterThatNeedsAFullStop(
            String version, int status, boolean isRefused) throws Exception {
        Files.writeString(
                directory.resolve("upgrade"),
                "{\"clusterVersion\":\"%s\",\"nodeVersion\":\"0.10\"} %s"
                        .formatted(version, status));
        String rounds =
                """
                2,degraded,c-0 old True,c-1 old False,c-2 old True
                3,safe,c-0 new True,c-1 new True,c-2 new True
                """;

        List<String> output = runUpdateScript("", rounds);

        if (isRefused) {
            assertThat(output)
                    .satisfiesExactly(
                            line -> assertThat(line).contains("below 0.10", "full stop"),
                            line -> assertThat(line).isEqualTo("status 1"));
            assertThat(directory.resolve("patch")).doesNotExist();
        } else {
            assertThat(output).containsExactly("delete pod c-1", "all 3 pods are up to date");
        }
    }

    @Test
    void anUpdateOfAClusterThatIsTooSmallToBeSafeNamesTheWayOut() throws Exception {
        String rounds =
                """
                3,degraded,c-0 old True,c-1 old True,c-2 new True
                3,degraded,c-0 new True,c-1 new True,c-2 new True
                3,safe,c-0 new True,c-1 new True,c-2 new True
                """;

        assertThat(runUpdateScript("", rounds, "small-cluster"))
                .filteredOn(line -> !line.startsWith("waiting: "))
                .satisfiesExactly(
                        line -> assertThat(line).endsWith("kubectl --context=x delete pod c-1"),
                        line -> assertThat(line).contains("No pod is outdated"),
                        line -> assertThat(line).isEqualTo("all 3 pods are up to date"));
    }

    @Test
    void anUpdateWarnsOfRequestsThatARestartStops() throws Exception {
        Files.writeString(directory.resolve("coterie.folder"), "node c-0-aa\n");
        Files.writeString(
                directory.resolve("forecast"), "coterie: requests would fail without c-0-aa\n");
        String rounds =
                """
                3,safe,c-0 old True,c-1 new True,c-2 new True
                3,safe,c-0 new True,c-1 new True,c-2 new True
                """;

        assertThat(runUpdateScript("", rounds))
                .startsWith(
                        "warning: while c-0 restarts:",
                        "coterie: requests would fail without c-0-aa",
                        "delete pod c-0");
        assertThat(directory.resolve("requests")).content().contains("status --without c-0-aa ");
    }

    private JsonNode annotationsAfterUpdate(String configuration) throws Exception {
        runUpdateScript(configuration, "3,safe,c-0 new True,c-1 new True,c-2 new True\n");
        return Json.parseObject(Files.readAllBytes(directory.resolve("patch")))
                .requiredAt("/spec/template/metadata/annotations");
    }

    @Test
    void anUpdateChangesThePodTemplateOnlyIfTheConfigMapHasChanged() throws Exception {
        assertThat(annotationsAfterUpdate("n: 3"))
                .isEqualTo(annotationsAfterUpdate("n: 3"))
                .isNotEqualTo(annotationsAfterUpdate("n: 5"));
    }

    /**
     * In a container the script is PID 1, which ignores signals that have no handler. Here, a
     * missing handler would show as exit status 143.
     */
    @Test
    void aPodThatWaitsForTheClusterHandlesSigterm() throws Exception {
        Shell pod = fakePod("coterie-3");
        pod.run("echo 'exit 7' >curl");
        Process process = pod.start("exec " + commandAt(""));
        try {
            assertThat(process.inputReader().readLine()).contains("retrying");
            process.toHandle().destroy();
            assertThat(process.waitFor()).isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    @Test
    void aPodUsesTheDynamoDbKeyIfPresentAndStillStartsWithoutIt() throws Exception {
        Shell pod = fakePod("coterie-0");
        storeNodeId("coterie-0");
        pod.run("echo 'echo \"[$COTERIE_DYNAMODB_KEY_FILE]\"' >>coterie");
        assertThat(pod.run(commandAt(""))).contains("[" + directory.resolve("dynamodb-key") + "]");
        Files.delete(directory.resolve("dynamodb-key"));
        assertThat(pod.run(commandAt(""))).contains("dynamodb-key is missing", "serve", "[]");
    }

    @Test
    void theBaseImageIsPinned() throws IOException {
        assertThat(Files.readAllLines(Shell.ROOT.resolve("Dockerfile")))
                .filteredOn(line -> line.contains("eclipse-temurin:"))
                .singleElement()
                .asString()
                .containsPattern("@sha256:\\p{XDigit}{64}$");
    }

    @Test
    void aPodThatStopsRemainsAMember() throws Exception {
        assertThat(containerSpecAt("").has("lifecycle")).isFalse();
    }

    /** After a full stop, no pod is ready until a majority of them have found each other. */
    @Test
    void podsStartAndFindEachOtherWhileNoneIsReady() throws IOException {
        assertThat(manifest("StatefulSet").at("/spec/podManagementPolicy").asString())
                .isEqualTo("Parallel");
        assertThat(Shell.PACKAGING_DIRECTORY.resolve("kubernetes/coterie.yaml"))
                .content()
                .contains("publishNotReadyAddresses: true");
    }
}
