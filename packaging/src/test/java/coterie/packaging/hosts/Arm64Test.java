package coterie.packaging.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.await.Await;
import coterie.ring.ports.TestPorts;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Moves data between x86-64 and ARM64. The emulator has the pages and the memory model of x86-64,
 * so a preloaded library gives LMDB the larger pages of some ARM systems.
 */
@Tag("long")
@Tag("hosts")
class Arm64Test {

    /** The values have 30 bytes to 9 kB, so most are compressed and some need several pages. */
    private static final String FUNCTIONS =
            """
            export COTERIE_URL=http://127.0.0.1:$PORT COTERIE_JAVA_OPTS
            send() { curl -fsS --noproxy '*' -H 'Coterie-Timeout-Ms: 60000' "$@"; }
            values() { for i in $(seq 300); do printf "%0$((i * 30))d\\n" $i; done; }
            put() {
                values | nl -w 1 -s ' ' |
                    sed -E 's/(.*) (.*)/{"op":"put","bucket":"'$1'","key":"k\\1","text":"\\2"}/' |
                    send -H 'Content-Type: application/x-ndjson' --data-binary @- $COTERIE_URL/v1/batch |
                    grep -c '"status":204' | grep -x 300
                send --retry 30 --retry-delay 1 -X PUT -d $1 $COTERIE_URL/v1/strong/strong/$1
            }
            has() {
                send -w '\\n' "$COTERIE_URL/v1/kv/$1/k[1-300]" | cmp - <(values)
                send --retry 30 --retry-delay 1 $COTERIE_URL/v1/strong/strong/$1 | grep -x $1
            }
            """;

    @TempDir private Path directory;
    private final int peerPort = TestPorts.next();
    private Host x86;

    @BeforeEach
    void unpackArchive() {
        x86 =
                Host.local()
                        .in(directory)
                        .with(
                                "PORT=%s COTERIE_JAVA_OPTS='%s'; export JAVA_HOME='%s'"
                                        .formatted(
                                                TestPorts.next(),
                                                Systems.JAVA_OPTIONS,
                                                System.getProperty("java.home")))
                        .with(FUNCTIONS);
        x86.run("tar -xzf '%s' --strip-components=1".formatted(Systems.ARCHIVE));
    }

    /** Starts a node on the host, runs a script on x86-64, and ends the node. */
    private void serve(Host host, String data, String script, Consumer<Host.Running> end) {
        Host.Running node =
                host.start(
                        """
                        exec ./coterie serve --id n1 --data %s --http 127.0.0.1:$PORT --peer 127.0.0.1:%s \
                            --cluster n1=127.0.0.1:%2$s --partitions 8 --storage.shards 1
                        """
                                .formatted(data, peerPort));
        try {
            Await.until(
                    "the node is ready",
                    () -> node.output().contains("ready http") || !node.process().isAlive());
            assertThat(node.output()).contains("ready http");
            x86.run(script);
            assertThat(node.output()).doesNotContain("corrupt", "ERROR");
            end.accept(node);
        } finally {
            node.kill();
        }
    }

    private void serve(Host host, String data, String script) {
        serve(
                host,
                data,
                script,
                node -> {
                    node.process().destroy();
                    node.finish();
                });
    }

    @Test
    void directoriesAndBackupsMoveInBothDirections() {
        Host arm = x86.with("JAVA_HOME='" + Systems.get("arm64") + "/java'");
        assertThat(arm.run("$(./coterie --java-home)/bin/java -XshowSettings:properties -version"))
                .contains("os.arch = aarch64");
        serve(x86, "data", "put x86; ./coterie backup x86.zip");

        serve(arm, "data", "has x86; put arm; ./coterie backup arm.zip", Host.Running::kill);
        serve(x86, "data", "has x86; has arm");

        arm.run("./coterie restore --whole-cluster --id n1 --data on-arm x86.zip");
        serve(arm, "on-arm", "has x86");
        x86.run("./coterie restore --whole-cluster --id n1 --data on-x86 arm.zip");
        serve(x86, "on-x86", "has x86; has arm");
    }

    @ParameterizedTest
    @CsvSource({"4096, 16384", "16384, 4096", "32768, 4096"})
    void aDirectoryIsUsedAndCompactedWithAnotherPageSize(int before, int after) {
        x86.run("gcc -shared -fPIC -o pages.so '%s/page-size.c'".formatted(Systems.SCRIPTS));
        String pages = "export LD_PRELOAD=$PWD/pages.so LMDB_PAGE_BYTES=";
        String size = "test $(od -An -tu4 -j40 -N4 data/shard-0/data.mdb) = ";
        serve(x86.with(pages + before), "data", "put first; " + size + before);

        serve(
                x86.with(pages + after),
                "data",
                "has first; put second; ./coterie compact; has first; put third; " + size + after);

        serve(x86, "data", "has first; has second; has third");
    }
}
