package coterie.packaging.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.manual.Example;
import coterie.manual.ManualPage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Builds the Dockerfile, and runs the image as {@code installing.md} says. */
@Tag("long")
@Tag("hosts")
class DockerEngineTest {

    private static final List<Example> EXAMPLES =
            ManualPage.named("installing").examples("## Docker");
    private static final String FUNCTIONS =
            """
            URL=http://127.0.0.1:8101
            serve() {
                docker run -d --name coterie -p 127.0.0.1:8101:8101 -v coterie:/var/lib/coterie "$@" \
                    coterie serve --id n1 --insecure --cluster n1=127.0.0.1:9101
            }
            """;
    private static final String READY = "curl -fsS -m 20 $URL/health/ready";
    private static final String WRITE = "docker exec coterie coterie put greetings first hello";
    private static final String READ = "curl -fsS -m 20 $URL/v1/kv/greetings/first | grep -x hello";

    @TempDir private static Path directory;
    private static @Nullable Box box;
    private static Host host;

    @BeforeAll
    static void buildImage() throws IOException {
        box = Systems.usesOwn("docker info") ? null : Box.withDocker();
        host = (box == null ? Host.local().in(directory) : box.host()).with(FUNCTIONS);
        Host.local()
                .in(Systems.ROOT)
                .run(
                        "git ls-files -zco --exclude-standard | tar -c --null -T - --ignore-failed-read | "
                                + host.pipeTo("tar -x"));
        if (box != null) {
            useStandIns();
        }
        host.run(EXAMPLES.getFirst().commands().lines().findFirst().orElseThrow());
    }

    /** A box reaches no registry, so Debian 13 with this JDK replaces both base images. */
    private static void useStandIns() {
        String path = "PATH=/opt/maven/bin:/opt/java/bin:/usr/sbin:/usr/bin";
        Host local =
                Host.local()
                        .with(
                                """
                                set -o pipefail
                                base() {
                                    tar -c --exclude='./etc/apt/sources.list*' --exclude='./var/lib/apt/lists/*' \
                                        --exclude=src.zip --exclude=_remote.repositories -C '%s' . -C '%s' \
                                        --transform='s,^\\(bin\\|conf\\|lib\\|release\\),opt/java/&,S' \
                                        bin conf lib release "$@"
                                }
                                """
                                        .formatted(
                                                Systems.get("base"),
                                                System.getProperty("java.home")));
        local.run("base | " + host.pipeTo("docker import -c 'ENV " + path + "' - stand-in-base"));
        Path repository = Path.of(System.getProperty("localRepository"));
        local.run(
                "base --transform='s,^maven,opt/&,S;s,^%s,root/.m2/repository,S' -C '%s' maven -C '%s' '%1$s' | %s"
                        .formatted(
                                repository.getFileName(),
                                Systems.get("maven").getParent(),
                                repository.getParent(),
                                host.pipeTo(
                                        "docker import -c 'ENV MAVEN_ARGS=--offline "
                                                + path
                                                + "' - stand-in-builder")));
        host.run(
                "sed -i 's/^ARG BASE=.*/ARG BASE=stand-in-base/; s/^ARG BUILDER=.*/ARG BUILDER=stand-in-builder/'"
                        + " Dockerfile");
    }

    @AfterAll
    static void shutDown() throws IOException {
        if (box != null) {
            box.close();
        }
    }

    @AfterEach
    void removeContainers() {
        host.run(
                """
                for id in $(docker ps -aqf name=^coterie); do docker logs --tail 60 $id; docker rm -fv $id; done
                docker volume ls -qf name=^coterie | xargs -r docker volume rm
                docker network ls -qf name=^coterie | xargs -r docker network rm
                """);
    }

    private static void assertStopsWithStatus0(String container) {
        assertThat(
                        host.run(
                                "docker stop -t 90 %s >/dev/null; docker wait %1$s"
                                        .formatted(container)))
                .isEqualTo("0");
    }

    @Test
    void oneNodeServesAlsoAsProcess1WithAReadOnlyRoot() {
        host.run(EXAMPLES.getFirst());
        host.await("docker logs coterie | grep ^ready");
        host.run(WRITE);
        assertThat(
                        host.run(
                                "! docker run --rm -v coterie:/var/lib/coterie coterie serve --id n1 --insecure"))
                .contains("in use");
        assertStopsWithStatus0("coterie");

        host.run(
                "docker rm coterie; serve --read-only --cap-drop ALL --security-opt no-new-privileges");
        host.await(READ);

        assertThat(host.run("docker exec coterie cat /proc/1/cmdline")).contains("-XX:AOTCache=");
        assertThat(host.run("docker logs coterie")).doesNotContain("ERROR");
        assertStopsWithStatus0("coterie");
    }

    @Test
    void theSmallestContainerHasRoomForACommandWhichDiesFirstIfThereIsNone() {
        String mib =
                String.join(" ", ManualPage.named("sizing").section("## Memory and cores"))
                        .replaceFirst(".*Give a node at least (\\d+) MiB.*", "$1");
        host.run("serve --init -m %sm --memory-swap %1$sm".formatted(mib));
        host.await(READY);
        host.run(
                """
                send() { curl -sZ --parallel-immediate --parallel-max $1 -o /dev/null -w '%{http_code}\\n' "${@:2}"; }
                load() {
                    head -c $1 /dev/urandom >value
                    send $2 "$URL/v1/kv/load/k[1-$3]" >reads &
                    send $2 -X PUT -H 'Coterie-Overwrite: true' --data-binary @value "$URL/v1/kv/load/k[1-$3]" >writes
                    wait
                    sort reads writes | uniq -c
                }
                load 1024 32 20000
                load 100000 32 2000
                for round in 1 2 3 4 5; do load 1000000 16 300; done
                """);

        host.run("docker exec coterie coterie status");
        String greedy = "COTERIE_JAVA_OPTS='-Xms%sm -XX:+AlwaysPreTouch'".formatted(mib);
        assertThat(host.run("docker exec -e " + greedy + " coterie coterie status || echo $?"))
                .isEqualTo("137");

        host.run(WRITE);
        assertStopsWithStatus0("coterie");
    }

    @Test
    void aCrashReportOutlivesItsContainer() {
        host.run("serve --init --read-only");
        host.await(READY);

        host.run("docker exec coterie pkill -SEGV java; docker wait coterie");

        String report =
                host.run("docker logs coterie 2>&1 | sed -n '/is saved as/ { n; s/^# //p; }'");
        assertThat(report).startsWith("/");
        host.run("docker rm coterie; serve");
        host.await(READY);
        assertThat(host.run("docker exec coterie head -n 40 " + report)).contains("SIGSEGV");
    }

    @Test
    void aCommandRunsBesideANodeWithAJmxPort() {
        host.run(
                """
                jmx=$(echo -Dcom.sun.management.jmxremote.{{,rmi.}port=9010,host=127.0.0.1,{ssl,authenticate}=false})
                serve -e COTERIE_JAVA_OPTS="$jmx"
                """);
        host.await(READY);

        host.run(WRITE);
        host.run("docker exec coterie bash -c ': </dev/tcp/127.0.0.1/9010'");
    }

    @Test
    void aBindMountOfAnotherUserIsExplained() {
        assertThat(
                        host.run(
                                """
                                mkdir -p data
                                ! docker run --rm -v "$PWD/data:/var/lib/coterie" coterie \
                                    bootstrap --id n1 --cluster n1=127.0.0.1:9101 --partitions 8
                                """))
                .contains("/var/lib/coterie", "user id 8101");
    }

    @Test
    void composeStartsAClusterThatSurvivesAKillAndNewAddresses() {
        String safe = "docker compose exec n1 coterie status --wait-safe 3m";
        String read = "curl -fsS http://127.0.0.1:810%s/v1/kv/greetings/first | grep -x hello";

        assertThat(host.run(EXAMPLES.get(1).commands())).contains("hello", "health: ");

        host.run(safe + "; docker compose kill n3");
        host.await(read.formatted(2));
        host.run("docker compose start n3; " + safe);
        // In this order, the containers get each other's addresses.
        host.run("docker compose down; for node in n3 n1 n2; do docker compose up -d $node; done");
        host.await(safe);
        host.run(read.formatted(3));
        assertThat(host.run("docker compose down --volumes 2>/dev/null; docker volume ls -q"))
                .doesNotContain("coterie");
    }

    /** The containers have the StatefulSet's command, environment, mounts and security context. */
    @Test
    void thePodsScriptsBootstrapAClusterAndRejoinWithAnEmptyVolume() {
        Host pods =
                host.with(
                        """
                        pod() {
                            docker run -d --init --name coterie-$1 --network coterie-pods \
                                --network-alias coterie-$1.coterie-peers.default.svc \
                                --read-only --tmpfs /tmp --cap-drop ALL --security-opt no-new-privileges -m 768m \
                                -v coterie-$1:/var/lib/coterie -v "$PWD/config:/etc/coterie:ro" \
                                -v "$PWD/secrets:/run/coterie:ro" -e POD_NAME=coterie-$1 -e POD_UID=$RANDOM-0 \
                                -e PEER_DOMAIN=coterie-peers.default.svc \
                                -e COTERIE_CONFIG=/etc/coterie/coterie.yaml \
                                -e COTERIE_ROOT_TOKEN_FILE=/run/coterie/root-token \
                                -e COTERIE_DYNAMODB_KEY_FILE=/run/coterie/dynamodb-key \
                                --entrypoint /opt/coterie/kubernetes/start.sh coterie
                        }
                        script() { docker exec coterie-$1 /opt/coterie/kubernetes/$2 "${@:3}"; }
                        inside() { docker exec coterie-$1 coterie "${@:2}" --token-file /run/coterie/root-token; }
                        """);
        pods.run(
                """
                mkdir -p config secrets
                sed -n '/^  coterie.yaml: |/,/^---/s/^    //p' packaging/kubernetes/coterie.yaml >config/coterie.yaml
                for name in secret root-token dynamodb-key; do
                    od -An -N32 -tx1 /dev/urandom | tr -d ' \\n' >secrets/$name
                done
                docker network create coterie-pods
                for number in 0 1 2; do pod $number; done
                for number in 0 1 2; do script $number bootstrap.sh --partitions 256; done
                """);
        pods.await("script 0 probe.sh ready && script 1 probe.sh ready && script 2 probe.sh ready");
        pods.run("inside 0 put greetings first hello; inside 0 status --wait-safe 3m");

        pods.run("docker rm -f coterie-2; docker volume rm coterie-2; pod 2");

        pods.await("script 2 probe.sh ready");
        pods.run("script 2 probe.sh live; inside 0 status --wait-safe 3m");
        assertThat(pods.run("inside 2 get greetings first")).isEqualTo("hello");
        assertStopsWithStatus0("coterie-0");
    }
}
