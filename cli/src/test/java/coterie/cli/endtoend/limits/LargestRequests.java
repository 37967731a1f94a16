package coterie.cli.endtoend.limits;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import coterie.cli.endtoend.limits.Crowd.Request;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * The largest legal requests of each route, and the stored data that makes their responses large.
 */
final class LargestRequests {
    private static final int MIB = 1 << 20;
    private static final int KEYS = 16;
    private static final int MULTIPLEXED_REQUESTS = 64;
    private static final int ITEM_BYTES = 400_000;
    private static final byte[] NO_BODY = {};
    private static final String BINARY = "application/octet-stream";
    private static final String JSON = "application/json";

    /** These routes have small requests and responses, whatever is stored. */
    private static final String SMALL_ROUTES =
            "/|/console/\\{id}|/health/(live|ready)|/metrics|/openapi.json|/v1/(advice|anti-entropy|buckets|hints)"
                    + "|/v1/caller(/access-key)?|/v1/buckets/\\{bucket}|/v1/locks/\\{name}"
                    + "|/v1/tokens/\\{id}(/rotate|/previous)?"
                    + "|/v1/node(/(compaction|scrub|buckets|horizon|backup/completed))?"
                    + "|/v1/node/backups/\\{id}(/(prepare|pause|resume|failure))?"
                    + "|/v1/cluster(/(ring|preference-list|cancel|continue|accept-loss|upgrade|fencing-floor"
                    + "|safety|load|usage|storage|staleness|availability))?"
                    + "|/v1/cluster/members/\\{id}(/(leave|remove|replace|trust))?";

    /**
     * @param mustSucceed false if the request names something that does not exist, because it would
     *     otherwise change the cluster
     */
    record Case(String name, boolean mustSucceed, IntFunction<Request> requests) {}

    private final BiFunction<String, String, String> place;
    private final byte[] value = random(MIB);

    /**
     * @param place takes a bucket and a name, and returns a key whose replicas suit the test
     */
    LargestRequests(BiFunction<String, String, String> place) {
        this.place = place;
    }

    /** The requests that store what the cases read. */
    List<Request> preparation() {
        List<Request> writes = new ArrayList<>();
        writes.add(request("PUT", "/v1/buckets/feed", JSON, bytes("{\"changes\":\"1d\"}")));
        writes.add(
                dynamo(
                        "CreateTable",
                        """
                        {"TableName":"items","BillingMode":"PAY_PER_REQUEST",
                         "KeySchema":[{"AttributeName":"p","KeyType":"HASH"}],
                         "AttributeDefinitions":[{"AttributeName":"p","AttributeType":"N"}]}\
                        """));
        for (int i = 0; i < KEYS; i++) {
            writes.add(request("PUT", path("kv", "b", "value", i), BINARY, value));
            writes.add(request("PUT", path("kv", "b", "shared", i), BINARY, random(32_000)));
            writes.add(request("PUT", path("strong", "b", "value", i), BINARY, value));
            writes.add(request("PUT", path("kv", "b", "doomed", i), BINARY, value));
            writes.add(request("PUT", path("strong", "b", "doomed", i), BINARY, value));
            writes.add(request("PUT", path("strong", "b", "quotes", i), "text/plain", filled('"')));
            writes.add(request("PUT", path("strong", "b", "controls", i), "text/plain", filled(1)));
        }
        for (int i = 0; i < 5; i++) {
            writes.add(request("PUT", path("kv", "feed", "value", i), BINARY, value));
            writes.add(request("PUT", "/v1/kv/ranges@/" + collection() + i, BINARY, value));
            writes.add(request("PUT", "/v1/strong/ranges@/" + collection() + i, BINARY, value));
        }
        byte[] siblings = restoreBody(10, MIB);
        for (String target :
                List.of(
                        path("kv-restore", "b", "siblings", 0),
                        path("kv-restore", "b", "deleted", 0),
                        path("kv-restore", "feed", "siblings", 0),
                        "/v1/kv-restore/ranges@/" + collection() + "2s")) {
            writes.add(request("PUT", target, JSON, siblings));
        }
        writes.add(
                request(
                        "PUT",
                        path("kv-restore", "b", "siblings", 1),
                        JSON,
                        restoreBody(100, 100_000)));
        writes.add(request("POST", path("kv", "b", "map", 0), JSON, mapUpdate(10_000, 80)));
        for (int first = 0; first < 10_000; first += 1_000) {
            writes.add(
                    batch(
                            first,
                            1_000,
                            i -> entry("names", "k".repeat(395) + i, "\"op\":\"put\",\"json\":1")));
        }
        for (int first = 0; first < 10_000; first += 100) {
            int offset = first;
            writes.add(
                    request(
                            "PUT",
                            "/v1/transactions/names" + first,
                            JSON,
                            keysBody(
                                    100,
                                    i ->
                                            entry(
                                                    "names",
                                                    "k".repeat(395) + (offset + i),
                                                    "\"json\":1"))));
        }
        writes.add(dynamo("BatchWriteItem", batchWrite(0)));
        writes.add(dynamo("BatchWriteItem", batchWrite(25)));
        return writes;
    }

    /**
     * Returns no case for a route that this class does not know.
     *
     * @param route a method and a path, as in the API's description
     */
    List<Case> casesOf(String route) {
        String method = route.substring(0, route.indexOf(' '));
        String pattern = route.substring(route.indexOf(' ') + 1);
        return switch (pattern) {
            case "/v1/kv/{bucket}/{key}" -> ordinaryKeyCases(method);
            case "/v1/strong/{bucket}/{key}" -> strongKeyCases(method);
            case "/v1/kv/{bucket}", "/v1/strong/{bucket}" ->
                    listingCases(method, pattern.replace("{bucket}", ""));
            case "/v1/kv-export/{bucket}" ->
                    List.of(
                            same("keys", request(method, "/v1/kv-export/names?limit=10000")),
                            same("values", request(method, "/v1/kv-export/b?prefix=value")),
                            same("siblings", request(method, "/v1/kv-export/b?prefix=siblings")));
            case "/v1/siblings/{bucket}/{key}" ->
                    List.of(
                            read("GET", "siblings", "value", KEYS),
                            read("GET", "siblings", "siblings", 2));
            case "/v1/kv-json/{bucket}/{key}" -> List.of(write("kv-json", JSON, jsonString()));
            case "/v1/strong-json/{bucket}/{key}" ->
                    List.of(write("strong-json", JSON, jsonString()));
            case "/v1/strong-restore/{bucket}/{key}" ->
                    List.of(write("strong-restore", BINARY, random(3 * MIB)));
            case "/v1/kv-restore/{bucket}/{key}" -> restoreCases("kv-restore", "");
            case "/v1/kv-import/{bucket}/{key}" -> restoreCases("kv-import", "?force=true");
            case "/v1/batch" -> batchCases();
            case "/v1/changes/{bucket}" ->
                    List.of(same("page", request("GET", "/v1/changes/feed?since=start")));
            case "/v1/transactions/{id}" -> List.of(transaction());
            case "/v1/snapshot" ->
                    List.of(snapshot("value"), snapshot("quotes"), snapshot("controls"));
            case "/v1/node/backup" ->
                    List.of(new Case("stream", false, _ -> request("GET", pattern)));
            case "/v1/tokens" -> List.of(small(method, pattern, 2 * MIB));
            default ->
                    pattern.matches(SMALL_ROUTES)
                            ? List.of(small(method, pattern, 256))
                            : List.of();
        };
    }

    private List<Case> ordinaryKeyCases(String method) {
        return switch (method) {
            case "GET", "HEAD" ->
                    List.of(
                            read(method, "kv", "value", KEYS),
                            read(method, "kv", "siblings", 2),
                            read(method, "kv", "map", 1),
                            new Case(
                                    "watch",
                                    true,
                                    _ ->
                                            request(
                                                    method,
                                                    path("kv", "b", "siblings", 0) + "?wait=1s")));
            case "PUT" -> List.of(write("kv", BINARY, value));
            case "POST" -> {
                byte[] update = padded(mapUpdate(10_000, 80), 2 * MIB);
                yield List.of(
                        new Case(
                                "map",
                                true,
                                i ->
                                        request(
                                                "POST",
                                                path("kv", "b", "updated", i % 4),
                                                JSON,
                                                update)));
            }
            case "PATCH" -> List.of(touch("kv", "siblings", 2), touch("kv", "value", KEYS));
            case "DELETE" -> List.of(read("DELETE", "kv", "deleted", 1));
            default -> List.of();
        };
    }

    private List<Case> strongKeyCases(String method) {
        return switch (method) {
            case "GET", "HEAD" -> List.of(read(method, "strong", "value", KEYS));
            case "PUT" -> List.of(write("strong", BINARY, value));
            // The proposer must load each value to find that it is no integer.
            case "POST" -> {
                byte[] body = bytes("{\"increment\":1}");
                yield List.of(
                        new Case(
                                "value",
                                false,
                                i ->
                                        request(
                                                "POST",
                                                path("strong", "b", "value", i % KEYS),
                                                JSON,
                                                body)));
            }
            case "PATCH" -> List.of(touch("strong", "value", KEYS));
            case "DELETE" -> List.of(read("DELETE", "strong", "written", KEYS));
            default -> List.of();
        };
    }

    private List<Case> listingCases(String method, String prefix) {
        return method.equals("DELETE")
                ? List.of(
                        same("values", request(method, prefix + "b?prefix=doomed")),
                        same("keys", request(method, prefix + "names?limit=10000&all=true")))
                : List.of(
                        same("keys", request(method, prefix + "names?limit=10000")),
                        same(
                                "range",
                                request(
                                        method,
                                        prefix + "ranges@?values=true&prefix=" + collection())));
    }

    private List<Case> batchCases() {
        String put = "\"op\":\"put\",\"overwrite\":true,\"base64\":\"" + base64(MIB) + "\"";
        Request puts = batch(0, 5, i -> entry("b", key("b", "written", i), put));
        Request gets =
                batch(
                        0,
                        1_000,
                        i ->
                                entry(
                                        "b",
                                        i < KEYS
                                                ? key("b", "value", i)
                                                : i < 18
                                                        ? key("b", "siblings", i % 2)
                                                        : "absent" + i,
                                        "\"op\":\"get\""));
        return List.of(
                same(
                        "puts",
                        new Request(
                                "POST",
                                puts.target(),
                                puts.headers(),
                                padded(puts.body(), 8 * MIB))),
                same("gets", gets),
                same("multiplexed-gets", multiplexed("GET", "shared", 0)),
                same("multiplexed-large-gets", multiplexed("GET", "value", 0)),
                same("multiplexed-puts", multiplexed("PUT", "written", 3_900)));
    }

    private Request multiplexed(String method, String name, int valueBytes) {
        String line =
                joined(
                        0,
                        MULTIPLEXED_REQUESTS,
                        i ->
                                "{\"method\":\"%s\",\"path\":\"%s\",\"length\":%s%s}"
                                        .formatted(
                                                method,
                                                path("kv", "b", name, i % KEYS),
                                                valueBytes,
                                                valueBytes > 0
                                                        ? ",\"coterie-overwrite\":\"true\""
                                                        : ""));
        byte[] head = bytes("[" + line + "]\n");
        return request(
                "POST",
                "/v1/batch",
                "application/vnd.coterie.multiplex",
                padded(head, head.length + MULTIPLEXED_REQUESTS * valueBytes));
    }

    /** The DynamoDB API has one route, outside the route table. */
    List<Case> dynamoCases() {
        String keys = joined(0, 39, i -> "{\"p\":{\"N\":\"" + i + "\"}}");
        String smallValues = joined(0, 190_000, _ -> "{\"NULL\":true}");
        return List.of(
                same("BatchWriteItem", dynamo("BatchWriteItem", batchWrite(50))),
                same(
                        "BatchGetItem",
                        dynamo(
                                "BatchGetItem",
                                "{\"RequestItems\":{\"items\":{\"Keys\":[" + keys + "]}}}")),
                same("Scan", dynamo("Scan", "{\"TableName\":\"items\"}")),
                same(
                        "TransactGetItems",
                        dynamo(
                                "TransactGetItems",
                                "{\"TransactItems\":["
                                        + joined(
                                                0,
                                                10,
                                                i ->
                                                        "{\"Get\":{\"TableName\":\"items\",\"Key\":{\"p\":{\"N\":\""
                                                                + i
                                                                + "\"}}}}")
                                        + "]}")),
                new Case(
                        "TransactWriteItems",
                        true,
                        number ->
                                dynamo(
                                        "TransactWriteItems",
                                        "{\"TransactItems\":["
                                                + joined(
                                                        100 + number % 4 * 10,
                                                        10,
                                                        i ->
                                                                "{\"Put\":{\"TableName\":\"items\","
                                                                        + item(i)
                                                                        + "}}")
                                                + "]}")),
                same(
                        "PutItem",
                        dynamo(
                                "PutItem",
                                "{\"TableName\":\"items\",\"Item\":{\"p\":{\"N\":\"200\"},\"l\":{\"L\":["
                                        + smallValues
                                        + "]}}}")));
    }

    private Case read(String method, String route, String name, int keys) {
        return new Case(name, true, i -> request(method, path(route, "b", name, i % keys)));
    }

    private Case write(String route, String type, byte[] body) {
        Map<String, String> headers =
                route.startsWith("kv")
                        ? headers("Content-Type", type, "Coterie-Overwrite", "true")
                        : headers("Content-Type", type);
        return new Case(
                "value",
                true,
                i -> new Request("PUT", path(route, "b", "written", i % KEYS), headers, body));
    }

    private Case touch(String route, String name, int keys) {
        return new Case(
                name,
                true,
                i ->
                        new Request(
                                "PATCH",
                                path(route, "b", name, i % keys),
                                headers("Coterie-TTL", "1d"),
                                NO_BODY));
    }

    private List<Case> restoreCases(String route, String query) {
        return List.of(
                restore(route, query, "siblings", restoreBody(10, MIB)),
                restore(route, query, "one-value", restoreBody(1, 11 * MIB)));
    }

    /** A restore of a key that exists is parsed and forwarded too, before it fails. */
    private Case restore(String route, String query, String name, byte[] body) {
        return new Case(
                name,
                true,
                i ->
                        request(
                                "PUT",
                                path(route, "b", route + "-" + name, i < 0 ? i : i % 4) + query,
                                JSON,
                                body));
    }

    private Case transaction() {
        String field = "\"base64\":\"" + base64(MIB) + "\"";
        List<byte[]> bodies =
                IntStream.range(0, 4)
                        .mapToObj(set ->
                                padded(
                                        keysBody(
                                                4,
                                                i ->
                                                        entry(
                                                                "b",
                                                                key("b", "transacted", 4 * set + i),
                                                                field)),
                                        8 * MIB))
                        .toList();
        SplittableRandom ids = new SplittableRandom(1);
        return new Case(
                "values",
                true,
                i ->
                        request(
                                "PUT",
                                "/v1/transactions/t" + nextId(ids),
                                JSON,
                                bodies.get(Math.floorMod(i, 4))));
    }

    private static synchronized long nextId(SplittableRandom ids) {
        return ids.nextLong();
    }

    private Case snapshot(String name) {
        return same(
                name,
                request(
                        "POST",
                        "/v1/snapshot",
                        JSON,
                        keysBody(
                                KEYS,
                                i -> "{\"bucket\":\"b\",\"key\":\"" + key("b", name, i) + "\"}")));
    }

    private static Case small(String method, String pattern, int bodyBytes) {
        String target = pattern.replaceAll("\\{\\w+}", "absent");
        boolean hasBody = method.startsWith("P");
        return new Case(
                "small",
                false,
                _ ->
                        request(
                                method,
                                target,
                                JSON,
                                hasBody ? padded(bytes("{}"), bodyBytes) : NO_BODY));
    }

    private static Case same(String name, Request request) {
        return new Case(name, true, _ -> request);
    }

    private String key(String bucket, String name, int number) {
        return place.apply(bucket, name + Math.abs(number) + (number < 0 ? "x" : ""));
    }

    private String path(String route, String bucket, String name, int number) {
        // A negative number is a request by itself, which needs a new key only for a restore.
        int index = List.of("kv-restore", "kv-import").contains(route) ? number : Math.abs(number);
        return "/v1/" + route + "/" + bucket + "/" + key(bucket, name, index);
    }

    private String collection() {
        return place.apply("ranges@", "c") + "/";
    }

    private static Request request(String method, String target) {
        return new Request(method, target, headers(), NO_BODY);
    }

    private static Request request(String method, String target, String type, byte[] body) {
        return new Request(method, target, headers("Content-Type", type), body);
    }

    /** All nodes and clients share a few cores, so the timeout is the longest. */
    private static Map<String, String> headers(String... namesAndValues) {
        Map<String, String> headers = new HashMap<>(Map.of("Coterie-Timeout-Ms", "60000"));
        for (int i = 0; i < namesAndValues.length; i += 2) {
            headers.put(namesAndValues[i], namesAndValues[i + 1]);
        }
        return headers;
    }

    private static Request dynamo(String operation, String json) {
        return new Request(
                "POST",
                "/",
                Map.of(
                        "Content-Type",
                        "application/x-amz-json-1.0",
                        "X-Amz-Target",
                        "DynamoDB_20120810." + operation),
                bytes(json));
    }

    private static Request batch(int first, int count, IntFunction<String> entries) {
        return request(
                "POST",
                "/v1/batch",
                JSON,
                bytes("{\"requests\":[" + joined(first, count, entries) + "]}"));
    }

    private static String batchWrite(int first) {
        return "{\"RequestItems\":{\"items\":["
                + joined(first, 25, i -> "{\"PutRequest\":{" + item(i) + "}}")
                + "]}}";
    }

    private static final String ITEM_VALUE = base64(ITEM_BYTES);

    private static String item(int number) {
        return "\"Item\":{\"p\":{\"N\":\"" + number + "\"},\"v\":{\"B\":\"" + ITEM_VALUE + "\"}}";
    }

    private static String entry(String bucket, String key, String fields) {
        return "{\"bucket\":\"" + bucket + "\",\"key\":\"" + key + "\"," + fields + "}";
    }

    private static byte[] keysBody(int count, IntFunction<String> entries) {
        return bytes("{\"keys\":[" + joined(0, count, entries) + "]}");
    }

    private static byte[] restoreBody(int values, int valueBytes) {
        String value =
                "{\"contentType\":\"" + BINARY + "\",\"base64\":\"" + base64(valueBytes) + "\"}";
        return bytes("[" + joined(0, values, _ -> value) + "]");
    }

    private static byte[] mapUpdate(int elements, int elementBytes) {
        return bytes(
                "{\"add\":{\"s\":["
                        + joined(
                                10_000,
                                elements,
                                i -> "\"" + "e".repeat(elementBytes - 5) + i + "\"")
                        + "]}}");
    }

    private static byte[] jsonString() {
        return padded(bytes("\"" + base64(MIB * 3 / 4 - 3) + "\""), MIB);
    }

    private static String joined(int first, int count, IntFunction<String> parts) {
        return IntStream.range(first, first + count).mapToObj(parts).collect(joining(","));
    }

    private static byte[] padded(byte[] json, int length) {
        byte[] padded = Arrays.copyOf(json, length);
        Arrays.fill(padded, json.length, length, (byte) ' ');
        return padded;
    }

    private static byte[] filled(int character) {
        byte[] text = new byte[MIB];
        Arrays.fill(text, (byte) character);
        return text;
    }

    private static String base64(int length) {
        return Base64.getEncoder().encodeToString(random(length));
    }

    /** Random bytes are not compressed. */
    private static byte[] random(int length) {
        byte[] bytes = new byte[length];
        new SplittableRandom(length).nextBytes(bytes);
        return bytes;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
