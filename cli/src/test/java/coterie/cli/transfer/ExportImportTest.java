package coterie.cli.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.config.Settings;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.server.HostContext;
import coterie.server.local.LocalCluster;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator.SplittableGenerator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Tests that export followed by import preserves keys and values exactly. */
@Tag("ci")
@Tag("properties")
class ExportImportTest {

    private static final List<Charset> CHARSETS = List.copyOf(Charset.availableCharsets().values());

    private static final List<String> JSON =
            List.of(
                    "\"remember the milk\"",
                    "\"\"",
                    "\"a \\\"quoted\\\" \\\\ \\u00fc, ü and 😀\"",
                    "0",
                    "-0",
                    "1.10",
                    "12345678901234567890.10e-7",
                    "true",
                    "null",
                    "[]",
                    "[1, \"}\", {\"json\": \",\"}]",
                    "{}",
                    "{\"json\":{\"siblings\":[{\"text\":\"\"}]},\n \"b\":\t1}",
                    "{\"twice\":1,\"twice\":2}");

    @TempDir private static Path directory;

    private static LocalCluster cluster;
    private static ApiClient client;

    private final AtomicInteger examples = new AtomicInteger();

    @BeforeAll
    static void startCluster() throws Exception {
        HostContext host =
                new HostContext(
                        1,
                        "test",
                        error -> {
                            throw new IllegalStateException(error);
                        });
        cluster =
                new LocalCluster(
                        1,
                        NodeUnderTest.freePorts(1).getFirst(),
                        Files.createDirectory(directory.resolve("cluster")),
                        Settings.defaults(),
                        host);
        cluster.start();
        client = new ApiClient(cluster.urls().getFirst());
    }

    @AfterAll
    static void stopCluster() throws Exception {
        cluster.stop();
    }

    /** A value and its content type. Null bytes mean a delete. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record TestValue(String type, byte @Nullable [] bytes) {
        @Override
        public String toString() {
            return type + " " + (bytes == null ? "deleted" : HexFormat.of().formatHex(bytes));
        }

        static TestValue from(SplittableGenerator random) {
            return switch (random.nextInt(8)) {
                case 0, 1, 2 -> {
                    Gen<String> whitespace = Gen.texts(" \t\r\n", 0, 2);
                    String trailing = random.nextBoolean() ? "" : whitespace.generate(random);
                    String json = Gen.oneOf(JSON).generate(random) + trailing;
                    yield new TestValue(
                            random.nextBoolean() ? "application/json" : "application/geo+json; v=1",
                            (whitespace.generate(random) + json).getBytes(StandardCharsets.UTF_8));
                }
                case 3, 4, 5 -> {
                    Charset charset = Gen.oneOf(CHARSETS).generate(random);
                    String text = Gen.texts("az \r\n\"\\\u0000äß€漢字ん한😀", 0, 9).generate(random);
                    yield new TestValue(
                            "text/plain; charset=" + charset.name(),
                            charset.canEncode()
                                    ? text.getBytes(charset)
                                    : Gen.bytes(0, 9).generate(random));
                }
                case 6 -> new TestValue("text/plain", Gen.bytes(0, 9).generate(random));
                default -> new TestValue("image/png", Gen.bytes(0, 99).generate(random));
            };
        }
    }

    /** A key and the values that are written to it as siblings. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Entry(byte[] key, List<TestValue> values) {
        @Override
        public String toString() {
            return HexFormat.of().formatHex(key) + " = " + values;
        }

        static Entry from(SplittableGenerator random) {
            List<TestValue> values =
                    new ArrayList<>(Gen.lists(TestValue::from, 1, 3).generate(random));
            if (values.size() == 3) {
                values.set(random.nextInt(3), new TestValue("", null));
            }
            return new Entry(Gen.bytes(1, 12).generate(random), values);
        }

        void write(String bucket) {
            String path = KeySpacePath.ORDINARY.path(bucket, key);
            Map<String, String> text = Map.of("Content-Type", "text/plain");
            String context =
                    client.request("PUT", path, text, new byte[0]).requireSuccess().context();
            for (TestValue value : values) {
                Map<String, String> headers =
                        Map.of(
                                "Content-Type",
                                value.type(),
                                "Coterie-Context",
                                String.valueOf(context));
                String method = value.bytes() == null ? "DELETE" : "PUT";
                client.request(method, path, headers, value.bytes()).requireSuccess();
            }
        }
    }

    private static CliResult run(String... arguments) {
        List<String> withUrl = new ArrayList<>(List.of(arguments));
        withUrl.add("--url");
        withUrl.add(cluster.urls().getFirst());
        return CliResult.run(withUrl.toArray(String[]::new));
    }

    /** Returns a key's siblings without their dots and write times, which an import changes. */
    private static List<String> siblings(String bucket, byte[] key) {
        Map<String, String> headers = Map.of("Accept", ApiClient.OBJECT_DOCUMENT_TYPE);
        JsonNode document =
                ResponseJson.parse(
                        client.request(
                                        "GET",
                                        KeySpacePath.ORDINARY.path(bucket, key),
                                        headers,
                                        null)
                                .requireSuccess()
                                .body());
        List<String> siblings = new ArrayList<>();
        for (JsonNode sibling : document.get("siblings")) {
            ((ObjectNode) sibling).remove(List.of("dot", "writtenAt"));
            siblings.add(sibling.toString());
        }
        return siblings.stream().sorted().toList();
    }

    @Test
    void importOfExportRestoresEveryValueAndIsIdempotent() {
        Property.forAll(
                120,
                Gen.lists(Entry::from, 1, 8),
                entries -> {
                    String from = "from" + examples.incrementAndGet();
                    String to = "to" + examples.get();
                    entries.forEach(entry -> entry.write(from));
                    CliResult exported = run("export", from);
                    assertThat(exported.status()).as(exported.err()).isZero();
                    Path file = Files.writeString(directory.resolve(from), exported.out());

                    assertThat(run("import", from, file.toString()).err())
                            .contains(": 0 stored, " + exported.out().lines().count());
                    CliResult imported = run("import", to, file.toString());
                    assertThat(imported.status()).as(imported.err()).isZero();
                    for (Entry entry : entries) {
                        assertRestored(entry, from, to);
                    }
                    assertThat(run("import", to, file.toString()).err()).contains(": 0 stored, ");
                    assertThat(run("keys", to).out()).isEqualTo(run("keys", from).out());
                });
    }

    private static void assertRestored(Entry entry, String from, String to) {
        assertThat(siblings(to, entry.key())).isEqualTo(siblings(from, entry.key()));
        ApiClient.ApiResponse before = client.get(KeySpacePath.ORDINARY.path(from, entry.key()));
        ApiClient.ApiResponse after = client.get(KeySpacePath.ORDINARY.path(to, entry.key()));
        assertThat(after.status()).isEqualTo(before.status());
        if (before.status() == 200) {
            assertThat(after.body()).isEqualTo(before.body());
            assertThat(after.contentType()).isEqualTo(before.contentType());
        }
    }
}
