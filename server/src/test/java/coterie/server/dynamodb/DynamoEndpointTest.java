package coterie.server.dynamodb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.Grant;
import coterie.console.UsageReport;
import coterie.dynamodb.DynamoRequest;
import coterie.dynamodb.DynamoResponse;
import coterie.dynamodb.operation.TableUse;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.ErrorType;
import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.http.RawClient.Response;
import coterie.http.edge.AccessPolicy;
import coterie.http.edge.HostCheck;
import coterie.http.edge.HttpEdge;
import coterie.http.edge.ReadinessGate;
import coterie.ring.ClusterId;
import coterie.ring.Key;
import coterie.ring.await.Await;
import coterie.security.AccessKeys;
import coterie.security.Secrets;
import coterie.storage.memory.HeapCost;
import coterie.telemetry.Logging;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import java.util.function.DoublePredicate;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Tests the DynamoDB HTTP endpoint with a fake database behind it. */
@Isolated("reads a shared logger")
class DynamoEndpointTest {

    private static final int LIMIT_BYTES = 1 << 20;
    private static final String HOST = "Host: localhost";

    private final List<DynamoRequest> requests = new CopyOnWriteArrayList<>();
    private volatile Consumer<Consumer<DynamoResponse>> database =
            listener -> listener.accept(ok(2));

    @AutoClose private final ApiServer api = start(new Secrets(List.of("k".repeat(32))));

    private ApiServer start(Secrets keys) {
        return start(keys, LIMIT_BYTES);
    }

    private ApiServer start(Secrets keys, int limitBytes) {
        ApiServer server =
                new ApiServer(
                        ApiServer.limits(limitBytes),
                        new AccessPolicy(
                                Secrets.NONE,
                                new HostCheck(Set.of(), true),
                                false,
                                new AccessKeys(keys)));
        server.store.commit(new Command.SetStrongCopies(3));
        server.store.commit(new Command.Identify(new ClusterId("00000000000000aa")));
        server.mount((edge, dependencies) -> new DynamoEndpoint(this::execute, edge, dependencies));
        return server;
    }

    private void execute(DynamoRequest request, Consumer<DynamoResponse> listener) {
        requests.add(request);
        database.accept(listener);
    }

    private static DynamoResponse ok(int bytes) {
        return new DynamoResponse(200, " ".repeat(bytes).getBytes(UTF_8), null);
    }

    private static String request(String operation, String... headers) {
        return "POST / HTTP/1.1\r\nX-Amz-Target: DynamoDB_20120810."
                + operation
                + "\r\nContent-Length: 2\r\n"
                + String.join("\r\n", headers)
                + "\r\n\r\n{}";
    }

    private static Response send(ApiServer server, String request) {
        try (RawClient client = server.client()) {
            Response response = client.send(request).receive();
            CRC32 checksum = new CRC32();
            checksum.update(response.body());
            assertThat(response.headers())
                    .containsKey("x-amzn-requestid")
                    .containsEntry("x-amz-crc32", Long.toString(checksum.getValue()))
                    .containsEntry("content-type", "application/x-amz-json-1.0");
            return response;
        }
    }

    private Response call(String operation, String... headers) {
        return send(api, request(operation, headers));
    }

    private static void assertError(Response response, int status, String name) {
        assertThat(response.json().path("__type").asString()).contains("#" + name);
        assertThat(response.status()).isEqualTo(status);
    }

    private static String createAdminTokenHeader(ApiServer server, String name) {
        return "Authorization: Bearer "
                + server.put("/v1/tokens/" + name, "{\"roles\":[\"admin\"]}")
                        .json()
                        .path("token")
                        .asString();
    }

    private static String wronglySigned(String id) {
        String now = Instant.now().toString().replaceAll("[-:]|\\.\\d+", "");
        return request(
                "GetItem",
                HOST,
                "X-Amz-Date: " + now,
                "Authorization: AWS4-HMAC-SHA256 Signature=0, Credential=%s/%.8s/r/dynamodb/aws4_request"
                                .formatted(id, now)
                        + ", SignedHeaders=host;x-amz-date;x-amz-target");
    }

    private void awaitBufferedBytes(DoublePredicate isExpected) {
        Await.until(
                "the expected bytes are buffered",
                () -> isExpected.test(api.registry.get("coterie.http.held.bytes").gauge().value()));
    }

    @Test
    void requestThatIsThrottledBeforeItsTableIsKnownCountsUnderItsCaller() {
        database =
                listener ->
                        listener.accept(
                                DynamoResponse.of(
                                        new DynamoException(ErrorType.ACCESS_DENIED, "no")));
        assertError(call("GetItem", HOST), 400, "AccessDenied");
        database =
                listener ->
                        listener.accept(
                                DynamoResponse.of(
                                        new DynamoException(ErrorType.THROTTLING, "later")));
        assertError(call("PutItem", HOST), 400, "Throttling");

        Await.until(
                "it is counted",
                () ->
                        api.edge().usage().report().rows().stream()
                                .anyMatch(row -> row.failures() == 1));
        assertThat(api.edge().usage().report().rows())
                .extracting(UsageReport.Row::label)
                .containsExactly(
                        new UsageReport.Label(
                                UsageReport.Space.TABLE,
                                "",
                                "anonymous",
                                UsageReport.Kind.WRITE,
                                "",
                                0,
                                0));
    }

    private void awaitFailures(long count) {
        Await.until(
                "the failures are counted",
                () ->
                        api.edge().usage().report().rows().stream()
                                        .mapToLong(UsageReport.Row::failures)
                                        .sum()
                                == count);
    }

    @Test
    void requestThatIsThrottledForItsBodyIsCounted() {
        try (RawClient slow = api.client()) {
            slow.send(
                    request("PutItem", HOST).replace(": 2", ": " + LIMIT_BYTES)
                            + " ".repeat(LIMIT_BYTES - 3));
            awaitBufferedBytes(bytes -> bytes == HeapCost.ofArray(LIMIT_BYTES));

            assertError(call("GetItem", HOST), 400, "Throttling");

            awaitFailures(1);
            assertThat(api.edge().usage().report().rows())
                    .extracting(UsageReport.Row::label)
                    .containsExactly(
                            new UsageReport.Label(
                                    UsageReport.Space.TABLE,
                                    "",
                                    "",
                                    UsageReport.Kind.READ,
                                    "",
                                    0,
                                    0));
            assertThat(api.registry.scrape()).contains("coterie_dynamodb_throttled_total 1");
            assertThat(api.edge().meter().trafficReport(Duration.ZERO).overloaded()).isEqualTo(1);
        }
    }

    @Test
    void unprocessedItemsOfABatchCountAsFailures() {
        database =
                listener -> {
                    TableUse.Listener uses = requests.getLast().onUse();
                    List<Key> keys =
                            Stream.of("a", "b", "c")
                                    .map(name -> Key.of("t", name.getBytes(UTF_8)))
                                    .toList();
                    keys.forEach(key ->
                            uses.accept(
                                    new TableUse(
                                            "orders", TableUse.Kind.READ, key, () -> "id", 0)));
                    uses.onUnprocessed(keys.get(0), ErrorType.THROTTLING);
                    uses.onUnprocessed(keys.get(2), ErrorType.INTERNAL_SERVER_ERROR);
                    listener.accept(ok(2));
                };

        assertThat(call("BatchGetItem", HOST).status()).isEqualTo(200);

        awaitFailures(2);
        assertThat(api.edge().usage().report().rows())
                .extracting(UsageReport.Row::requests)
                .containsExactly(3L);
        assertThat(api.registry.scrape()).contains("coterie_dynamodb_throttled_total 1");
    }

    @Test
    void clusterWithoutTokensAcceptsAnyKeyAndForwardsHostHeaderUnchanged() {
        assertThat(call("GetItem", "Host: [fd00::7]:8101", "Authorization: AWS4-nonsense").status())
                .isEqualTo(200);

        assertThat(requests.getFirst().host()).isEqualTo("[fd00::7]:8101");
        assertThat(requests.getFirst().caller()).isEmpty();
        awaitBufferedBytes(bytes -> bytes == 0);
    }

    @ParameterizedTest
    @CsvSource({
        "Host: localhost, Sec-Fetch-Site: cross-site, AccessDenied",
        "Host: localhost, Origin: http://other.test, AccessDenied",
        "Host: rebound.test, A: b, AccessDenied",
        "Host: not a host, A: b, Validation",
        "No: host, A: b, Validation",
        "Host: localhost, Expect: nothing, Validation"
    })
    void invalidHttpRequestIsRejectedInDynamoDbErrorFormat(
            String host, String header, String error) {
        assertError(call("DeleteTable", host, header), 400, error);
        assertThat(requests).isEmpty();
    }

    @Test
    void oversizedHeadersAndBodiesAreRejectedUnread() {
        assertError(
                call("PutItem", HOST, "A: " + "b".repeat(HttpEdge.MAX_HEADER_BYTES)),
                400,
                "Validation");
        Response oversized =
                send(api, request("PutItem", HOST).replace(": 2", ": " + (LIMIT_BYTES + 1)));
        assertError(oversized, 413, "Request");
        assertThat(oversized.text()).contains("limits.bytes, which is " + LIMIT_BYTES + " bytes");
    }

    @Test
    void aBodyAbove16MibNamesThatLimit() {
        try (ApiServer large = start(Secrets.NONE, 1 << 30)) {
            Response response = send(large, request("PutItem", HOST).replace(": 2", ": 16777217"));

            assertError(response, 413, "Request");
            assertThat(response.text()).contains("body size limit of 16777216 bytes");
        }
    }

    @Test
    void exceptionAndDrainingNodeReturnInternalServerError() {
        database =
                _ -> {
                    throw new IllegalStateException("injected failure");
                };
        assertError(call("GetItem", HOST), 500, "InternalServerError");
        awaitBufferedBytes(bytes -> bytes == 0);
        api.gate.drain();
        assertError(call("GetItem", HOST), 500, "InternalServerError");
        assertThat(requests).hasSize(1);
    }

    @Test
    void unreadResponsesThrottleEverythingButWritesThatHaveStarted() throws Exception {
        BlockingQueue<Consumer<DynamoResponse>> started = new LinkedBlockingQueue<>();
        database = started::add;
        try (RawClient writer = api.client();
                RawClient reader = api.client();
                RawClient stalled = api.client()) {
            writer.send(request("UpdateItem", HOST));
            reader.send(request("GetItem", HOST));
            var waiting = List.of(started.take(), started.take());
            stalled.send(request("Scan", HOST));
            started.take().accept(ok(16 << 20));
            // A response is counted when it has been handed to the connection.
            awaitBufferedBytes(
                    _ -> api.registry.get("coterie.http.requests.running").gauge().value() == 2);

            assertError(call("PutItem", HOST), 400, "Throttling");
            waiting.forEach(listener -> listener.accept(ok(400_000)));

            assertThat(writer.receive().status()).isEqualTo(200);
            assertError(reader.receive(), 400, "Throttling");
        }
        awaitBufferedBytes(bytes -> bytes == 0);
    }

    @Test
    void retryAfterHeaderIsSentOnlyWhileNodeIsStarting() {
        ReadinessGate gate = new ReadinessGate("starting");
        api.mount((edge, dependencies) ->
                new DynamoEndpoint(this::execute, edge, dependencies, gate));
        assertThat(call("GetItem", HOST).headers()).containsEntry("x-amz-retry-after", "2000");
        gate.drain();
        assertThat(call("GetItem", HOST).headers()).doesNotContainKey("x-amz-retry-after");
    }

    @Test
    void metricsNameOnlyKnownOperations() {
        call("Query", HOST);
        call("Invented", "Host: rebound.test");

        assertThat(api.registry.scrape())
                .contains("coterie_dynamodb_requests_seconds_count{operation=\"Query\"} 1")
                .contains(
                        "coterie_dynamodb_errors_total{error=\"access-denied\",operation=\"other\"} 1")
                .doesNotContain("Invented");
    }

    @Test
    void onceThereIsATokenEveryRequestNeedsCredentials() {
        String token = createAdminTokenHeader(api, "ops");

        assertError(call("GetItem", HOST), 400, "MissingAuthenticationToken");
        assertError(
                call("GetItem", HOST, "Authorization: AWS4-nonsense"), 400, "IncompleteSignature");
        assertError(
                call("GetItem", HOST, "Authorization: Bearer wrong"), 400, "UnrecognizedClient");
        assertError(send(api, wronglySigned("ops")), 400, "UnrecognizedClient");
        assertError(send(api, wronglySigned("anonymous")), 400, "UnrecognizedClient");
        assertThat(api.registry.get("coterie.http.wrong.tokens").counter().count()).isEqualTo(3);
        call("GetItem", HOST, token);
        api.put("/v1/tokens/anonymous", "{\"roles\":[\"read\"]}", token);
        send(api, wronglySigned("anonymous"));

        assertThat(requests).extracting(DynamoRequest::caller).containsExactly("ops", "");
        assertThat(requests.getLast().hasRole().test(Grant.Role.WRITE, "orders")).isFalse();
        awaitBufferedBytes(bytes -> bytes == 0);
    }

    @Test
    void aKeyThatTheClusterDidNotIssueIsAnonymous() {
        try (ApiServer serverWithoutKeyFile = start(Secrets.NONE)) {
            for (ApiServer server : List.of(api, serverWithoutKeyFile)) {
                server.put("/v1/tokens/anonymous", "{\"roles\":[\"admin\"]}");
                String token = createAdminTokenHeader(server, "ops");
                assertThat(send(server, wronglySigned("dev")).status()).isEqualTo(200);
                assertThat(
                                send(
                                                server,
                                                request(
                                                        "GetItem",
                                                        HOST,
                                                        "Authorization: AWS4-nonsense"))
                                        .status())
                        .isEqualTo(200);
                assertThat(send(server, wronglySigned("ops")).status())
                        .isEqualTo(server.equals(serverWithoutKeyFile) ? 200 : 400);
                server.request("DELETE", "/v1/tokens/anonymous", token);
                assertError(send(server, wronglySigned("dev")), 400, "UnrecognizedClient");
            }
        }
        assertThat(requests).extracting(DynamoRequest::caller).containsOnly("");
    }

    @Test
    void signedRequestInFlightSucceedsWhenAnonymousRolesAreCreated() {
        try (RawClient client = api.client()) {
            client.send(wronglySigned("dev").replace("{}", "{"));
            awaitBufferedBytes(bytes -> bytes > 0);
            api.put("/v1/tokens/anonymous", "{\"roles\":[\"admin\"]}");
            assertThat(client.send("}").receive().status()).isEqualTo(200);
        }
    }

    private static byte[] gzip(int members, int bytesEach) throws IOException {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        for (int i = 0; i < members; i++) {
            try (GZIPOutputStream member = new GZIPOutputStream(compressed)) {
                member.write(ok(bytesEach).body());
            }
        }
        return compressed.toByteArray();
    }

    private Response sendGzipped(byte[] body) {
        String headers =
                request("PutItem", HOST, "Content-Encoding: gzip")
                        .replace(": 2", ": " + body.length)
                        .replace("{}", "");
        try (RawClient client = api.client()) {
            return client.send(headers).send(body).receive();
        }
    }

    @Test
    void aGzippedBodyIsInflatedUpToTheLimit() throws IOException {
        assertThat(sendGzipped(gzip(64, LIMIT_BYTES / 64)).status()).isEqualTo(200);
        assertThat(requests.getFirst().body().length).isEqualTo(LIMIT_BYTES);
        assertThat(requests.getFirst().body()).isEqualTo(ok(LIMIT_BYTES).body());
        assertError(sendGzipped(gzip(1, LIMIT_BYTES + 1)), 413, "RequestEntityTooLarge");
        assertError(sendGzipped(Arrays.copyOf(gzip(1, 100), 20)), 400, "Validation");
        assertError(sendGzipped(ok(100).body()), 400, "Validation");
        assertError(sendGzipped(gzip(20_000, 0)), 400, "Validation");
        assertThat(requests).hasSize(1);
        awaitBufferedBytes(bytes -> bytes == 0);
    }

    @Test
    void anAccessKeyNeedsATokenAndTheKeyFile() {
        String path = "/v1/caller/access-key";
        assertThat(api.request("GET", path).status()).isEqualTo(409);
        assertThat(
                        api.request("GET", path, createAdminTokenHeader(api, "ops"))
                                .json()
                                .path("accessKeyId")
                                .asString())
                .isEqualTo("ops");
        try (ApiServer serverWithoutKeyFile = start(Secrets.NONE)) {
            assertThat(
                            serverWithoutKeyFile
                                    .request(
                                            "GET",
                                            path,
                                            createAdminTokenHeader(serverWithoutKeyFile, "ops"))
                                    .text())
                    .contains("dynamodb.key-file");
            assertThat(send(serverWithoutKeyFile, wronglySigned("ops")).text())
                    .contains("dynamodb.key-file");
        }
    }

    @Test
    void aChangeOfATableIsAudited() throws Exception {
        BlockingQueue<String> lines = new LinkedBlockingQueue<>();
        AppenderBase<ILoggingEvent> appender =
                new AppenderBase<>() {
                    @Override
                    protected void append(ILoggingEvent event) {
                        lines.add(event.getFormattedMessage());
                    }
                };
        appender.start();
        Logger audit = (Logger) LoggerFactory.getLogger(Logging.AUDIT);
        audit.addAppender(appender);
        try {
            call("GetItem", HOST);
            database =
                    listener -> {
                        assertThat(requests.getLast().hasRole().test(Grant.Role.ADMIN, "orders"))
                                .isTrue();
                        requests.getLast().auditLogger().accept(() -> listener.accept(ok(2)));
                    };
            call("DeleteTable", HOST);
            assertThat(Await.next(lines)).isEqualTo("begins DeleteTable orders");

            assertThat(Await.next(lines)).isEqualTo("DeleteTable orders 200");
        } finally {
            audit.detachAppender(appender);
        }
    }
}
