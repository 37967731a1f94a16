package coterie.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.config.Settings;
import coterie.server.LocalCluster;
import coterie.server.ProcessShare;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The data folders of three nodes as the first release left them: imported records, siblings, a
 * large value, a tombstone, buckets' properties, and hints for a node that was killed.
 */
class ReleasedFoldersTest {

    private static final List<String> BUCKETS = List.of("cities", "notes", "hinted", "lww");

    @TempDir private Path folder;

    @Test
    void theFoldersOfTheFirstReleaseOpenWhole() throws Exception {
        unpack("/released/5c7f553.zip");
        SortedMap<String, SortedSet<String>> expected = new TreeMap<>();
        for (String line : Files.readAllLines(folder.resolve("expected.jsonl"))) {
            JsonNode record = KeyPages.parse(line.getBytes(StandardCharsets.UTF_8));
            SortedSet<String> siblings = new TreeSet<>();
            record.path("siblings").forEach(sibling -> siblings.add(told(sibling, "value")));
            expected.put(name(record), siblings);
        }
        LocalCluster cluster =
                new LocalCluster(
                        3,
                        NodeUnderTest.freePorts(3).getFirst(),
                        folder.resolve("data"),
                        Settings.defaults(),
                        new ProcessShare(1, "test", broken -> {}));
        cluster.start();
        try {
            for (String url : List.of(cluster.urls().getFirst(), cluster.urls().getLast())) {
                ProcessCluster.await(url + " has all", () -> held(url).equals(expected));
            }
            JsonNode bucket =
                    KeyPages.parse(
                            new ApiClient(cluster.urls().get(1)).get("/v1/buckets/lww").body());
            assertThat(bucket.path("n").asInt()).isEqualTo(2);
            assertThat(bucket.path("conflict").asText()).isEqualTo("last-write-wins");
            ApiClient first = new ApiClient(cluster.urls().getFirst());
            ProcessCluster.await(
                    "they take strong keys",
                    () ->
                            first.request("PUT", "/v1/strong/b/k", Map.of(), new byte[1]).status()
                                    == 204);
        } finally {
            cluster.stop();
        }
    }

    private void unpack(String resource) throws IOException {
        try (InputStream packed = ReleasedFoldersTest.class.getResourceAsStream(resource);
                ZipInputStream files = new ZipInputStream(Objects.requireNonNull(packed))) {
            for (ZipEntry entry = files.getNextEntry();
                    entry != null;
                    entry = files.getNextEntry()) {
                Path file = folder.resolve(entry.getName());
                Files.createDirectories(Objects.requireNonNull(file.getParent()));
                Files.copy(files, file);
            }
        }
    }

    private static SortedMap<String, SortedSet<String>> held(String url) {
        SortedMap<String, SortedSet<String>> held = new TreeMap<>();
        for (String bucket : BUCKETS) {
            Ended exported = Ended.of("export", bucket, "--url", url);
            for (String line : exported.out().lines().toList()) {
                JsonNode document = KeyPages.parse(line.getBytes(StandardCharsets.UTF_8));
                SortedSet<String> siblings = new TreeSet<>();
                for (JsonNode sibling : document.path("siblings")) {
                    siblings.add(told(sibling, "json", "text", "base64", "deleted"));
                }
                held.put(name(document), siblings);
            }
        }
        return held;
    }

    private static String name(JsonNode record) {
        return record.path("bucket").asText() + "/" + record.path("key").asText();
    }

    /** Type and value of a sibling, with the members of objects in the order of their names. */
    private static String told(JsonNode sibling, String... fields) {
        for (String field : fields) {
            if (sibling.has(field)) {
                return sibling.path("contentType").asText() + " " + sorted(sibling.get(field));
            }
        }
        return "nothing";
    }

    private static String sorted(JsonNode value) {
        if (!value.isObject()) {
            return value.toString();
        }
        SortedMap<String, String> members = new TreeMap<>();
        value.properties()
                .forEach(member -> members.put(member.getKey(), sorted(member.getValue())));
        return members.toString();
    }
}
