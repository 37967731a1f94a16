package coterie.packaging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.ports.TestPorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Applies the manifests to a real API server, with its controllers and scheduler. */
@Tag("long")
@Tag("deployment")
class KubernetesApiTest {

    private static final String APPLY = "kubectl apply --warnings-as-errors -f ";
    private static final String MANIFESTS = "\"$SOURCES/kubernetes\"";

    /** Zone a has the largest machines, which the scheduler would otherwise prefer. */
    private static final String MACHINES_AND_VOLUMES =
            """
            for machine in a1:900 a2:900 a3:900 b1:20 c1:20; do
                name=${machine%:*} size=${machine#*:}
                echo "---
                {apiVersion: v1, kind: Node, status: {capacity: {cpu: $size, memory: $((size * 2))Gi, pods: 99}},
                 metadata: {name: $name,
                            labels: {kubernetes.io/hostname: $name, topology.kubernetes.io/zone: ${name%?}}}}"
            done | kubectl create -f -
            for volume in $(seq 20); do
                echo "---
                {apiVersion: v1, kind: PersistentVolume, metadata: {name: v$volume},
                 spec: {capacity: {storage: 20Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /unused}}}"
            done | kubectl create -f -
            """;

    private static ControlPlane kubernetes;

    @TempDir private Path directory;

    private final int httpPort = TestPorts.next();

    @BeforeAll
    static void start(@TempDir Path home) throws Exception {
        kubernetes = new ControlPlane(home);
        kubernetes.start();
        kubernetes.newNamespace("setup", home).run(MACHINES_AND_VOLUMES);
    }

    @AfterAll
    static void stop() throws InterruptedException {
        kubernetes.stop();
    }

    private static void awaitScheduledPods(int count) throws Exception {
        kubernetes.await(
                "test $(kubectl get pods -o name --field-selector spec.nodeName!= | wc -l) = "
                        + count);
    }

    private static JsonNode get(Shell shell, String object) throws Exception {
        return new JsonMapper().readTree(shell.run("kubectl get -o json " + object));
    }

    @Test
    void podsSpreadOverZones() throws Exception {
        Shell shell = kubernetes.newNamespace("zones", directory);
        shell.run(APPLY + MANIFESTS);
        awaitScheduledPods(3);

        assertThat(get(shell, "pods").findValuesAsString("nodeName"))
                .map(machine -> machine.charAt(0))
                .containsExactlyInAnyOrder('a', 'b', 'c');
    }

    @Test
    void theCronJobBacksUpThroughTheServiceWithTheDocumentedCertificate() throws Exception {
        Shell shell = kubernetes.newNamespace("shop", directory);
        shell.run(
                """
                tar -xzf "$SOURCES/target/coterie-$VERSION.tar.gz" --strip-components=1
                cp "$SOURCES"/kubernetes/*.yaml packaging/kubernetes
                sed -n '/^service=/,/^perl /p; /secret generic coterie /,/^kubectl apply/H; ${x;p;}' \
                    "$SOURCES/../docs/installing.md" | sh -e
                kubectl apply -f packaging/kubernetes/backup.yaml
                kubectl create job nightly --from=cronjob/coterie-backup
                echo 127.0.0.1 coterie coterie.shop.svc coterie-0.coterie-peers.shop.svc >hosts
                """);
        kubernetes.await("test $(kubectl get pods -o name | wc -l) = 4");
        JsonNode job = get(shell, "pods -l app=coterie-backup").at("/items/0");
        Shell pod = container(shell, get(shell, "pod coterie-0"));
        Process node =
                pod.with("HTTP", httpPort)
                        .with("PEER", TestPorts.next())
                        .start(
                                """
                                exec ../coterie serve --id coterie-0 --data data --partitions 8 \
                                    --cluster coterie-0=127.0.0.1:$PEER --http 127.0.0.1:$HTTP \
                                    --advertise-http coterie-0.$PEER_DOMAIN:$HTTP 2>log
                                """);
        try {
            String firstLine = node.inputReader(UTF_8).readLine();
            assertThat(firstLine).as(pod.run("cat log")).startsWith("ready ");
            pod.with("HTTP", httpPort)
                    .run(
                            """
                            export COTERIE_TOKEN=$(cat run/coterie/root-token)
                            ../coterie token create admin --role admin --url https://coterie.shop.svc:$HTTP
                            ../coterie token create nightly --role backup >token
                            """);
            String arguments =
                    job.findValue("args")
                            .valueStream()
                            .map(word -> localize(word.asString()).replace("s3://", ""))
                            .collect(Collectors.joining(" "));

            Shell backup = container(shell, job);
            backup.with("COTERIE_TOKEN", pod.run("cat token").strip())
                    .run("../coterie " + arguments);

            assertThat(backup.dir().resolve("BUCKET/coterie")).isNotEmptyDirectory();
            assertThat(backup.run("ls run/tls")).isEqualTo("ca.crt\n");
        } finally {
            node.destroyForcibly().waitFor();
        }
    }

    /** Stands in for the kubelet: returns a shell with the pod's variables and mounted files. */
    private Shell container(Shell kubectl, JsonNode pod) throws Exception {
        Path root = directory.resolve(pod.at("/metadata/name").asString());
        for (JsonNode mount : pod.findValue("volumeMounts")) {
            Path target = root.resolve(mount.get("mountPath").asString().substring(1));
            for (JsonNode volume : pod.at("/spec/volumes")) {
                if (volume.get("name").equals(mount.get("name"))) {
                    mount(kubectl, volume, Files.createDirectories(target));
                }
            }
        }
        String javaOptions = "-XX:TieredStopAtLevel=1 -Djdk.net.hosts.file=../hosts";
        Shell shell = new Shell(root).with("COTERIE_JAVA_OPTS", javaOptions);
        for (JsonNode variable : pod.findValue("env")) {
            String field = "/" + variable.findPath("fieldPath").asString().replace('.', '/');
            String value = variable.path("value").asString(pod.at(field).asString());
            for (Map.Entry<String, String> earlier : shell.environment().entrySet()) {
                value = value.replace("$(" + earlier.getKey() + ")", earlier.getValue());
            }
            shell = shell.with(variable.get("name").asString(), localize(value));
        }
        return shell;
    }

    private void mount(Shell kubectl, JsonNode volume, Path target) throws Exception {
        if (volume.has("configMap")) {
            JsonNode map = get(kubectl, "configmap " + volume.at("/configMap/name"));
            for (Map.Entry<String, JsonNode> file : map.get("data").properties()) {
                Files.writeString(
                        target.resolve(file.getKey()), localize(file.getValue().asString()));
            }
        } else if (volume.has("secret")) {
            JsonNode secret = get(kubectl, "secret " + volume.at("/secret/secretName"));
            List<String> selected = volume.findValuesAsString("key");
            for (Map.Entry<String, JsonNode> file : secret.get("data").properties()) {
                if (selected.isEmpty() || selected.contains(file.getKey())) {
                    Files.write(
                            target.resolve(file.getKey()),
                            Base64.getDecoder().decode(file.getValue().asString()));
                }
            }
        }
    }

    private String localize(String text) {
        return text.replaceAll("/(etc|run|var)/", "$1/").replace(":8101", ":" + httpPort);
    }
}
