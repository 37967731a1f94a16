package coterie.packaging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a real node under the seccomp filter that systemd derives from the Debian unit. */
@Tag("ci")
class SystemCallFilterTest {

    private static final String SERVE =
            """
            exec python3 "$SOURCES/src/test/python/under_unit.py" unit "$SOURCES/../coterie" serve \
                --id n1 --data data --http 127.0.0.1:0 --peer 127.0.0.1:0 \
                --cluster n1=127.0.0.1:9101 --partitions 8 --storage.shards 1 2>log
            """;
    private static final String CLIENT =
            """
            send() { curl -sS --noproxy '*' -H 'Coterie-Timeout-Ms: 60000' "$@"; }
            CARTS=$URL/v1/kv/carts
            """;
    private static final String NONE_BLOCKED = "coterie_storage_blocking_reads_total 0.0";

    @TempDir private Path directory;

    @Test
    void readsBlockAndTheNodeWarnsOnceOnlyIfMincoreIsRemovedFromTheUnit() throws Exception {
        String unit = Files.readString(Shell.PACKAGING_DIRECTORY.resolve("debian/coterie.service"));

        assertThat(serve(unit, "send -X PUT -d tea $CARTS/ann; send $CARTS/absent $URL/metrics"))
                .contains(NONE_BLOCKED)
                .doesNotContain("coterie_storage_reads_total 0.0");
        assertThat(directory.resolve("log")).content().doesNotContain("mincore", "not permitted");

        // After a restart, the value is in LMDB and not in the memtable.
        assertThat(serve(unit.replace("mincore", ""), "send $CARTS/ann $CARTS/ann $URL/metrics"))
                .startsWith("teatea")
                .contains("coterie_storage_deferred_reads_total 0.0")
                .doesNotContain(NONE_BLOCKED);
        assertThat(directory.resolve("log")).content().containsOnlyOnce("mincore");
    }

    /** Starts the node, sends the requests, and stops the node. Returns the responses. */
    private String serve(String unit, String requests) throws Exception {
        Shell shell =
                new Shell(directory)
                        .with("COTERIE_CLASSPATH", System.getProperty("java.class.path"));
        shell.assumeInstalled("systemd-analyze");
        shell.assumeInstalled("python3");
        Files.writeString(directory.resolve("unit"), unit);
        Process node = shell.start(SERVE);
        try {
            String ready = node.inputReader(UTF_8).readLine();
            assertThat(ready).as("%s", shell.run("cat log")).startsWith("ready ");
            String responses = shell.with("URL", ready.split(" ", -1)[1]).run(CLIENT + requests);
            node.toHandle().destroy();
            assertThat(node.waitFor()).isZero();
            return responses;
        } finally {
            node.destroyForcibly();
        }
    }
}
