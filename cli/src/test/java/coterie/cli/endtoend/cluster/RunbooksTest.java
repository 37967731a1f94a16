package coterie.cli.endtoend.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.RandomText;
import coterie.ring.await.Await;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Causes the incidents of {@code docs/failures.md}, and follows it and the other operators' pages.
 */
class RunbooksTest {

    private static final int CACHE_KEYS = 12;

    private Runbook book;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        book = new Runbook(directory);
    }

    @AfterEach
    void close() {
        book.close();
    }

    @Test
    @Tag("ci")
    void aClusterRecoversFromACrashCorruptionAndALostDisk() throws IOException {
        book.bootstrap(3);
        book.run("put carts ann green-tea --w all");
        book.run("put carts bob brown-rice --w all");
        book.run("update shop map --add items=black-beans --increment visits=3 --w all");
        book.run("put shop value red-lentils --content-type text/csv --w all");
        crashANode();
        Files.createDirectory(book.file("/backups"));
        book.run("backup-all /backups/monday");
        // A stop moves the values from the commit log into the data file.
        book.stop(1, 2, 3);
        book.start(1, 2, 3);
        book.awaitSafe();
        damageADisk();
        loseAKey();
        loseARange();
        loseADisk();
    }

    private void crashANode() {
        book.read("failures", "## First steps", "## A node is down");
        book.awaitStatus();
        book.process(3).kill();
        book.run("put carts carla milk");
        book.awaitStatus();
        book.serve(3);
        book.awaitStatus();
    }

    private void damageADisk() throws IOException {
        book.read("failures", "## A damaged disk");
        corrupt("green-tea", 3);
        book.check("scrub");
        assertThat(book.api().get("/v1/kv/carts/ann?replica=n3").body())
                .asString()
                .isEqualTo("green-tea");
        corrupt("carla", 3);
        book.check("scrub");
        book.awaitStatus();
    }

    private void loseAKey() throws IOException {
        book.read("failures", "### A lost key");
        corrupt("brown-rice", 1, 2, 3);
        book.check("scrub", 1, 1);
        book.awaitStatus();
        assertThat(book.api().get("/v1/kv/carts/bob").body()).asString().contains("data-lost");
        book.check("restore-all");
        book.check("export");
        book.check("import");
        book.awaitStatus();
        assertThat(book.run("get carts bob")).isEqualTo("brown-rice");
        restoreALostMapAndValue();
    }

    private void restoreALostMapAndValue() throws IOException {

        String map = book.run("get shop map");
        book.run("export shop --prefix value >value.jsonl");
        // A flush of the recent writes could copy a page just before its damage, and keep a key
        // intact.
        book.stop(1, 2, 3);
        corrupt("black-beans", 1, 2, 3);
        corrupt("red-lentils", 1, 2, 3);
        book.start(1, 2, 3);
        for (String key : List.of("map", "value")) {
            Await.until(
                    key + " is lost", () -> book.api().get("/v1/kv/shop/" + key).status() == 503);
        }

        book.stop(3);
        CliResult refused = book.execute(1, "import shop value.jsonl");
        assertThat(refused.status())
                .as("a primary that is down may have a newer value: %s", refused.out())
                .isOne();
        book.start(3);
        book.run("restore-all /backups/monday --bucket shop --only-missing");

        book.awaitSafe();
        assertThat(book.run("get shop map")).isEqualTo(map);
        assertThat(book.api().get("/v1/kv/shop/value").contentType()).isEqualTo("text/csv");
    }

    private void loseARange() throws IOException {
        book.read("failures", "### A lost range");
        book.run("bucket cache --n 1");
        book.awaitSafe();
        for (int key = 0; key < CACHE_KEYS; key++) {
            book.run("put cache k" + key + " cached");
        }
        book.awaitSafe();
        book.run("backup-all /backups/tuesday");
        book.stop(3);
        Files.move(book.data(3).resolve("shard-0"), book.file("lost-shard"));
        book.start(3);
        book.awaitStatus();
        book.check("accept-loss");
        book.awaitStatus();
        assertCacheIsRefilledBy("restore-all");
    }

    private void loseADisk() throws IOException {
        book.read("failures", "## A lost disk");
        book.process(3).kill();
        Files.move(book.data(3), Files.createDirectories(book.file("/mnt/old")).resolve("coterie"));
        book.serve(3);
        book.awaitStatus();
        book.check("export-all");
        // The numbers depend on the order in which the export meets the buckets.
        try (var files = Files.newDirectoryStream(book.file("dump"), "*-cache.jsonl")) {
            Files.move(files.iterator().next(), book.file("dump/2-cache.jsonl"));
        }
        assertCacheIsRefilledBy("import");
    }

    private void assertCacheIsRefilledBy(String command) {
        assertThat(book.api().getJson("/v1/kv/cache").path("keys")).hasSizeLessThan(CACHE_KEYS);
        book.check(command);
        assertThat(book.api().getJson("/v1/kv/cache").path("keys")).hasSize(CACHE_KEYS);
    }

    /** Overwrites a byte of the text in the data files of the nodes. */
    private void corrupt(String text, int... nodes) throws IOException {
        for (int node : nodes) {
            Path path = book.data(node).resolve("shard-0/data.mdb");
            String bytes = Files.readString(path, ISO_8859_1);
            try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
                assertThat(bytes.indexOf(text)).as(text).isPositive();
                for (int at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1)) {
                    file.seek(at);
                    file.write('?');
                }
            }
        }
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void aNodeResumesWhenItsFullDiskIsEnlarged() throws IOException {
        String disk = Files.createDirectory(book.file("disk3")).toString();
        assumeTrue(
                succeeds("mount", "-t", "tmpfs", "-o", "size=40m", "tmpfs", disk),
                "this user may not mount a small disk");
        try {
            book.bootstrap(3);
            book.read("failures", "## A full disk");
            String value = RandomText.of(500_000);
            for (int key = 0; key < 100; key++) {
                book.run("put photos k" + key + " v" + value);
            }
            book.awaitStatus();
            assertThat(succeeds("mount", "-o", "remount,size=1g", disk)).isTrue();
            book.awaitStatus();
        } finally {
            succeeds("umount", "--lazy", disk);
        }
    }

    private static boolean succeeds(String... command) throws IOException {
        return Await.exitStatus(new ProcessBuilder(command).start()) == 0;
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void twoOfFiveNodesRecoverTheVotersAndTheStrongKeys() throws IOException {
        book.bootstrap(5);
        book.run("put accounts ann 1 --strong");
        book.awaitSafe();
        book.read("failures", "## Lost voters", "## Lost replicas of strong keys");
        for (int node : List.of(3, 4, 5)) {
            book.process(node).kill();
            Files.move(book.data(node), book.file("lost" + node));
        }
        book.awaitStatus();
        book.stop(1, 2);
        book.check("recover", 2, 0);
        book.check("recover");
        book.check("recover");
        // Two of five members serve too few partitions to become ready.
        book.launch(1, 2);
        Await.until("n1 responds", () -> book.execute(1, "status").status() == 0);
        book.join(3, 4, 5);
        // Each of them raises the epoch before it looks for its strong keys.
        for (String id : List.of("n3", "n4", "n5")) {
            Await.until(
                    id + " reports the loss",
                    () -> book.run("status").contains(id + " finds too few replicas"));
        }
        book.awaitStatus();
        book.check("accept-loss");
        book.awaitStatus();
        book.run("put accounts ann 2 --strong");
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void anOperatorBootstrapsChangesAndRestoresACluster() throws IOException {
        book.read("operating", "## Bootstrap a cluster", "## Stop a node");
        String bootstrap = book.check("bootstrap", 1, 0);
        book.run(2, bootstrap);
        book.run(3, bootstrap);
        book.serve(1, 2, 3);
        book.awaitStatus();
        book.run("put carts ann tea");
        book.awaitStatus();
        restoreANode();
        changeTheMembers();

        book.read(
                "operating",
                "## Zones and weights",
                "## Changing addresses",
                "## Reclaiming disk space");
        book.check("set");
        book.stop(3);
        book.serve(3);
        book.awaitStatus();
        book.check("compact");
        assertThat(book.run("get carts ann")).isEqualTo("tea");
    }

    private void restoreANode() throws IOException {
        book.read("node-backups", "## Back up a node", "## Restore one node");
        book.check("backup");
        book.stop(2);
        Files.move(book.data(2), book.file("lost"));
        book.check("restore", 2, 0);
        book.start(2);
        book.awaitSafe();
    }

    private void changeTheMembers() {
        book.read("operating", "## Change the members");
        book.serve(4);
        book.awaitStatus();
        book.serve(5);
        assertThat(book.process(4).exitStatus()).isZero();
        book.awaitSafe();
        book.process(5).kill();
        book.run("leave n5");
        book.awaitStatus();
        book.check("cancel");
        book.check("remove");
        book.join(6);
        book.awaitSafe();
        book.check("leave");
        assertThat(book.process(6).exitStatus()).isZero();
    }
}
