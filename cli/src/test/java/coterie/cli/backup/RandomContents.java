package coterie.cli.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.DynamoClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.http.keys.body.MapDocument;
import coterie.ring.Key;
import coterie.storage.map.MapUpdate;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Fills a cluster of three nodes through ordinary requests. Writes on both sides of a network
 * partition take keys beyond the limits.
 */
final class RandomContents {

    static final int VALUE_BYTES = 256 << 10;
    static final int SIBLINGS = 4;
    static final List<String> BUCKETS = List.of("plain", "lww", "expiring@");
    static final String TABLE = "items";
    static final String CREATE_TABLE =
            """
            {"TableName":"items","BillingMode":"PAY_PER_REQUEST",
             "KeySchema":[{"AttributeName":"p","KeyType":"HASH"}],
             "AttributeDefinitions":[{"AttributeName":"p","AttributeType":"S"}]}\
            """;

    private static final List<String> TYPES =
            List.of(
                    "application/json",
                    "text/plain; charset=UTF-16",
                    "text/plain; charset=unknown",
                    "text/plain; name=\"é\u0085ÿ\"",
                    "text/plain;\tq=1",
                    "no type",
                    ApiClient.OBJECT_DOCUMENT_TYPE,
                    "a/%41+b",
                    "x".repeat(255),
                    MapDocument.CONTENT_TYPE);
    private static final List<String> BODIES =
            List.of(
                    "",
                    " 1.10\n",
                    "{}",
                    "{\"flags\":[\"b\",\"a\"]}",
                    "{\"counters\":{\"c\":1}}",
                    "\uFEFF[]",
                    "\"\\ud800 😀\"",
                    "[".repeat(1_000) + "]".repeat(1_000),
                    "9".repeat(1_001));
    private static final List<String> REGISTERS =
            List.of(
                    "null",
                    "-0.10e400",
                    "\"\\ud800\\u0000😀\"",
                    "{\"a\":1,\"a\":2}",
                    "[".repeat(998) + "]".repeat(998));
    private static final List<String> EXPIRIES =
            List.of(
                    "",
                    "Coterie-TTL: none\r\n",
                    "Coterie-TTL: 36500d\r\n",
                    "Coterie-Expires: 9999-12-31T23:59:59.999Z\r\n");

    private final EmbeddedCluster cluster;
    private final SplittableRandom random;
    private final List<Runnable> duringPartition = new ArrayList<>();
    private int keyCount;

    RandomContents(EmbeddedCluster cluster, long seed) {
        this.cluster = cluster;
        this.random = new SplittableRandom(seed);
    }

    void write() {
        send(0, "PUT", "/v1/buckets/lww", "", "{\"conflict\":\"last-write-wins\"}");
        send(0, "PUT", "/v1/buckets/expiring@", "", "{\"ttl\":\"1d\",\"overwrite\":true}");
        for (String type : TYPES) {
            for (KeySpacePath space : KeySpacePath.values()) {
                for (int i = 0; i < 4; i++) {
                    put(
                            0,
                            newKey(space, pick(BUCKETS)),
                            type,
                            pick(EXPIRIES),
                            i == 0 ? bytes(VALUE_BYTES) : body());
                }
            }
        }
        for (String body : BODIES) {
            put(
                    0,
                    newKey(),
                    pick(List.of(TYPES.getFirst(), TYPES.getLast())),
                    "",
                    body.getBytes(UTF_8));
        }
        put(0, newKey(), "a/b", "Coterie-Expires: 1970-01-01T00:00:00Z\r\n", body());
        BUCKETS.forEach(this::writeSiblings);
        writeMaps();
        writeItems();
        cluster.localCluster().isolate(Set.of(cluster.localCluster().nodes().getLast()));
        duringPartition.forEach(Runnable::run);
        cluster.localCluster().isolate(Set.of());
    }

    private void onBothSides(IntConsumer write) {
        duringPartition.add(() -> IntStream.of(0, 2).forEach(write));
    }

    private void writeSiblings(String bucket) {
        String full = newKey(KeySpacePath.ORDINARY, bucket);
        boolean isLarge = bucket.equals("plain");
        onBothSides(node -> {
            for (int i = 0; i < SIBLINGS; i++) {
                put(node, full, "a/b", expiryAt(node), isLarge ? bytes(VALUE_BYTES) : body());
            }
        });
        String deleted = newKey(KeySpacePath.ORDINARY, bucket);
        String mixed = newKey(KeySpacePath.ORDINARY, bucket);
        put(0, deleted, "a/b", "", body());
        duringPartition.add(() -> {
            send(0, "DELETE", deleted, "", "");
            put(2, deleted, pick(TYPES), expiryAt(2), body());
            update(0, mixed, "{\"increment\":{\"c\":" + random.nextLong() + "}}");
            put(2, mixed, pick(TYPES), expiryAt(2), body());
        });
    }

    private void writeMaps() {
        for (String register : REGISTERS) {
            update(
                    0,
                    newKey(),
                    "{\"assign\":{\"f\":%s},\"add\":{\"f\":[\"\",\"%s\"]},\"enable\":[\"%s\"],\"increment\":{\"f\":0}}"
                            .formatted(register, "😀".repeat(256), "€".repeat(85)));
        }
        String entries = newKey();
        boolean isSet = random.nextBoolean();
        onBothSides(node ->
                update(
                        node,
                        entries,
                        IntStream.range(
                                        0,
                                        node == 0 ? MapUpdate.MAX_ENTRIES : random.nextInt(1, 99))
                                .mapToObj(i -> "\"" + node + i + (isSet ? "\"" : "\":" + i))
                                .collect(
                                        Collectors.joining(
                                                ",",
                                                isSet ? "{\"add\":{\"s\":[" : "{\"increment\":{",
                                                isSet ? "]}}" : "}}"))));
        String large = newKey();
        onBothSides(node ->
                update(
                        node,
                        large,
                        "{\"assign\":{\"r%s\":\"%s\"}}"
                                .formatted(node, "x".repeat(VALUE_BYTES - 200))));
        // This map is within the limits, but its JSON is six times as large.
        String escaped = newKey();
        for (int i = 0; i < 60; i++) {
            update(0, escaped, "{\"add\":{\"s\":[\"" + i + "\\u0001".repeat(1_000) + "\"]}}");
        }
        String counter = newKey();
        onBothSides(
                node -> update(node, counter, "{\"increment\":{\"c\":" + Long.MIN_VALUE + "}}"));
        String increment =
                "{\"op\":\"update\",\"bucket\":\"plain\",\"key\":\"huge\",\"increment\":{\"c\":%s}}\n"
                        .formatted(Long.MAX_VALUE);
        for (int i = 0; i < 3; i++) {
            send(
                    0,
                    "POST",
                    "/v1/batch",
                    "Content-Type: application/x-ndjson\r\n",
                    increment.repeat(700));
        }
    }

    private void writeItems() {
        DynamoClient dynamo = new DynamoClient(cluster.api(0));
        dynamo.call("CreateTable", CREATE_TABLE);
        String nested = "{\"L\":[".repeat(31) + "{\"NULL\":true}" + "]}".repeat(31);
        List<String> attributes =
                List.of(
                        "\"a\":{\"S\":\"" + "\\u0001".repeat(400 * 1_024 - 3) + "\"}",
                        "\"" + "n".repeat(65_000) + "\":{\"BS\":[\"\",\"AP8=\"]}",
                        "\"a\":{\"NS\":[\"1e-130\",\"-"
                                + "9".repeat(38)
                                + "e88\",\""
                                + random.nextLong()
                                + "\"]}",
                        "\"Items\":" + nested,
                        "\"😀\":{\"M\":{}},\"s\":{\"S\":\"\"}");
        for (int i = 0; i < attributes.size(); i++) {
            dynamo.call(
                    "PutItem",
                    "{\"TableName\":\"items\",\"Item\":{\"p\":{\"S\":\"%s\"},%s}}"
                            .formatted(i, attributes.get(i)));
        }
    }

    /** The isolated node may lack cluster time. */
    private String expiryAt(int node) {
        return node == 0 ? pick(EXPIRIES) : "Coterie-TTL: none\r\n";
    }

    private String newKey() {
        return newKey(KeySpacePath.ORDINARY, pick(BUCKETS));
    }

    private String newKey(KeySpacePath space, String bucket) {
        byte[] key =
                random.nextBoolean()
                        ? bytes(pick(List.of(1, 9, Key.MAX_KEY_BYTES)))
                        : "-/../%2F//+ ?".getBytes(UTF_8);
        key[0] = (byte) keyCount++;
        return space.path(bucket, key);
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private byte[] body() {
        return random.nextInt(4) == 0 ? bytes(random.nextInt(99)) : pick(BODIES).getBytes(UTF_8);
    }

    private byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private void update(int node, String path, String json) {
        send(node, "POST", path + "?force=true", node == 0 ? pick(EXPIRIES) : "", json);
    }

    private void put(int node, String path, String type, String expiry, byte[] body) {
        send(node, "PUT", path, "Content-Type: " + type + "\r\n" + expiry, body);
    }

    private void send(int node, String method, String path, String headers, String body) {
        send(node, method, path, headers, body.getBytes(UTF_8));
    }

    /** Uses a socket, because the JDK's client alters odd headers. */
    private void send(int node, String method, String path, String headers, byte[] body) {
        String options =
                path.startsWith("/v1/kv/") ? "Coterie-W: 1\r\nCoterie-Overwrite: false\r\n" : "";
        String head =
                "%s %s HTTP/1.0\r\nCoterie-Timeout-Ms: 30000\r\nContent-Length: %s\r\n%s\r\n"
                        .formatted(method, path, body.length, options + headers);
        try (Socket socket =
                new Socket(
                        InetAddress.getLoopbackAddress(),
                        URI.create(cluster.url(node)).getPort())) {
            socket.getOutputStream().write(head.getBytes(ISO_8859_1));
            socket.getOutputStream().write(body);
            assertThat(new String(socket.getInputStream().readAllBytes(), ISO_8859_1))
                    .as(head)
                    .matches("(?s)HTTP/1.. 2.*")
                    .doesNotContain("problem");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
