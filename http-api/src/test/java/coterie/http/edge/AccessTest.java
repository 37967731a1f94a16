package coterie.http.edge;

import static coterie.http.BadInputTest.assertProblem;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.cluster.metadata.MetadataCodec;
import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.http.edge.Router.Route;
import coterie.security.AccessKeys;
import coterie.security.Secrets;
import io.vertx.core.http.HttpMethod;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Authentication and authorization. */
class AccessTest {

    @AutoClose private final ApiServer api = withTokenSupport(new ApiServer(3));

    private static ApiServer withTokenSupport(ApiServer api) {
        // Access tokens need cluster version 0.2, which this command sets, and a cluster id.
        api.store.commit(new Command.SetStrongCopies(3));
        return api;
    }

    /** Creates a token, and returns its Authorization header. */
    private String createToken(String name, String role, String... authorization) {
        RawClient.Response response =
                api.put("/v1/tokens/" + name, "{\"roles\":[\"" + role + "\"]}", authorization);
        assertThat(response.status()).as(response.text()).isEqualTo(200);
        return "Authorization: Bearer " + response.json().path("token").asString();
    }

    @Test
    void everyRouteNeedsItsRoleOnceThereIsAToken() {
        String admin = createToken("root", "admin");
        String otherBucketAdmin = createToken("elsewhere", "admin:y*", admin);
        String reader = createToken("reader", "read:x", admin);
        String writer = createToken("writer", "write", admin);
        for (Route route : api.routes()) {
            for (HttpMethod method : route.methods()) {
                String path = route.path().template().replaceAll("\\{\\w+}", "x");
                boolean isRead = method.equals(HttpMethod.GET) || method.equals(HttpMethod.HEAD);
                boolean isKeyRoute =
                        path.matches(
                                "/v1/(kv|siblings|strong|locks|changes)(-json|-import|-export)?/.*");
                boolean isAdminRoute =
                        path.matches("/v1/(tokens|node/b|\\w+-restore).*")
                                || (!isRead && path.matches("/v1/(cluster|buckets|anti|node).*"));
                Predicate<String> isForbidden =
                        token -> api.request(method.name(), path, token).status() == 403;

                assertThat(
                                List.of(
                                        api.request(method.name(), path).status() == 401,
                                        isForbidden.test(otherBucketAdmin),
                                        isForbidden.test(reader),
                                        isForbidden.test(writer),
                                        isForbidden.test(admin)))
                        .as("%s %s", method, path)
                        .containsExactly(
                                !path.matches("/(health/.*|console/.*|openapi.json)?"),
                                isAdminRoute || isKeyRoute || path.startsWith("/v1/buckets/"),
                                isAdminRoute || (isKeyRoute && !isRead),
                                isAdminRoute,
                                false);
            }
        }
        assertThat(api.request("PUT", "/v1/kv-import/x/x?force=true", writer).status())
                .isEqualTo(403);
    }

    @Test
    void backupRoleOpensOnlyTheBackupRoutesAndBucketAdminOnlyItsBucket() {
        String admin = createToken("root", "admin");
        String backup = createToken("nightly", "backup", admin);
        String owner = createToken("owner", "admin:x", admin);
        String stranger = createToken("stranger", "read:y", admin);
        for (Route route : api.routes()) {
            for (HttpMethod method : route.methods()) {
                String path = route.path().template().replaceAll("\\{\\w+}", "x");
                Predicate<String> isAllowed =
                        token -> api.request(method.name(), path, token).status() != 403;
                boolean isOpen = isAllowed.test(stranger);

                assertThat(List.of(isAllowed.test(backup), isAllowed.test(owner)))
                        .as("%s %s", method, path)
                        .containsExactly(
                                isOpen || path.startsWith("/v1/node/backup"),
                                isOpen || route.path().template().matches(".*\\{(bucket|name)}.*"));
            }
        }
    }

    @Test
    void restoredTokensMustMakeTheCallerAnAdmin() {
        String body = "{\"tokens\":[{\"name\":\"anonymous\",\"hash\":\"\",\"roles\":[\"%s\"]}]}";

        for (String role : List.of("write", "admin:x")) {
            assertProblem(
                    api.send("POST", "/v1/tokens", body.formatted(role)),
                    409,
                    "conflict",
                    "lock you out");
        }
        api.send("POST", "/v1/tokens", body.formatted("admin"));

        assertThat(api.store.metadata().credentials()).containsOnlyKeys("anonymous");
    }

    @Test
    void otherBucketIsNotAccessibleThroughPathBodyOrFencingToken() {
        String admin = createToken("root", "admin");
        String shop = createToken("shop", "write:carts-*", admin);
        String twoBucketBody =
                "{\"keys\":[{\"bucket\":\"carts-1\",\"key\":\"k\"},{\"bucket\":\"bank\",\"key\":\"k\"}]}";

        assertThat(api.put("/v1/kv/carts-1/k", "first use", shop).status()).isEqualTo(204);
        assertThat(api.request("GET", "/v1/kv/%63arts-1/k", shop).text()).isEqualTo("first use");
        assertProblem(
                api.request("GET", "/v1/kv/carts-1%2F..%2Fbank/k", shop),
                400,
                "bad-request",
                "bucket");
        assertProblem(
                api.request("GET", "http://x/v1/kv/bank/k", shop), 403, "forbidden", "read:bank");
        assertProblem(
                api.put("/v1/transactions/t", twoBucketBody, shop), 403, "forbidden", "write:bank");
        assertProblem(
                api.send("POST", "/v1/snapshot", twoBucketBody, shop),
                403,
                "forbidden",
                "read:bank");
        assertProblem(
                api.put("/v1/strong/carts-1/k", "v", shop, "Coterie-Fence: bank=1"),
                403,
                "forbidden",
                "write:bank");
        assertProblem(
                api.request(
                        "GET",
                        "/v1/strong/b/k",
                        createToken("r", "read", admin),
                        "Coterie-Fence: l=1"),
                403,
                "forbidden",
                "write:b,");
        assertThat(api.registry.get("coterie.http.held.bytes").gauge().value()).isLessThan(500);
    }

    @Test
    void revokedTokenStaysInvalidWhenItsNameIsReused() {
        String admin = createToken("root", "admin");
        String revokedToken = createToken("shop", "read", admin);
        assertThat(api.request("GET", "/v1/node", revokedToken).status()).isEqualTo(200);

        assertThat(api.request("DELETE", "/v1/tokens/shop", admin).status()).isEqualTo(204);
        assertProblem(api.request("GET", "/v1/node", revokedToken), 401, "unauthorized", "revoked");
        String newToken = createToken("shop", "read", admin);

        assertThat(
                        Stream.of(revokedToken, newToken, revokedToken)
                                .map(token -> api.request("GET", "/v1/node", token).status()))
                .containsExactly(401, 200, 401);
        assertThat(new String(MetadataCodec.encode(api.store.metadata()), ISO_8859_1))
                .contains("$2a$")
                .doesNotContain(newToken.substring(newToken.length() - 20));
        assertThat(api.request("GET", "/v1/tokens", admin).text())
                .contains("read:*")
                .doesNotContain("$2a$");
    }

    @Test
    void atLeastOneAdminIsRequiredAndMayBeAnonymous() {
        assertProblem(
                api.put("/v1/tokens/r", "{\"roles\":[\"read\"]}"), 409, "conflict", "admin:*");
        createToken("anonymous", "admin");
        String admin = createToken("root", "admin");
        assertProblem(
                api.put("/v1/tokens/root", "{\"roles\":[\"admin\"]}"), 409, "conflict", "taken");
        assertProblem(
                api.put("/v1/tokens/r", "{\"roles\":[\"boss\"]}"), 400, "bad-request", "'boss'");

        assertThat(api.request("DELETE", "/v1/tokens/anonymous").status()).isEqualTo(204);

        assertThat(api.request("GET", "/v1/node").requiredHeader("WWW-Authenticate"))
                .startsWith("Bearer");
        assertProblem(api.request("DELETE", "/v1/tokens/root", admin), 409, "conflict", "admin:*");
    }

    @Test
    void basicCredentialsFromProxyAreIgnored() {
        String basic = "Authorization: Basic YW5uOnNlY3JldA==";
        String admin = createToken("root", "admin");
        assertProblem(api.request("GET", "/v1/node", basic), 401, "unauthorized", "requires");
        createToken("anonymous", "read", admin);
        assertThat(api.request("GET", "/v1/caller", basic).text()).contains("anonymous");
    }

    private String rotate(String name, String authorization) {
        RawClient.Response response =
                api.request("POST", "/v1/tokens/" + name + "/rotate", authorization);
        assertThat(response.json().path("name").asString()).as(response.text()).isEqualTo(name);
        return "Authorization: Bearer " + response.json().path("token").asString();
    }

    private List<Integer> statuses(String... tokens) {
        return Stream.of(tokens)
                .map(token -> api.request("GET", "/v1/node", token).status())
                .toList();
    }

    @Test
    void oldAndNewTokensWorkAfterRotationUntilOldOneIsRevoked() {
        String first = createToken("ops", "admin");
        String second = rotate("ops", first);
        assertThat(statuses(first, second)).containsExactly(200, 200);
        assertThat(api.request("GET", "/v1/caller", second).text())
                .isEqualTo(api.request("GET", "/v1/caller", first).text());
        assertThat(api.request("GET", "/v1/tokens", second).text())
                .isEqualTo(
                        "{\"tokens\":[{\"name\":\"ops\",\"kind\":\"token\",\"roles\":[\"admin:*\"],\"previous\":1}]}");
        assertProblem(api.request("DELETE", "/v1/tokens/ops", second), 409, "conflict", "admin:*");
        assertThat(statuses(first, second)).containsExactly(200, 200);

        String third = rotate("ops", second);
        assertThat(api.request("DELETE", "/v1/tokens/ops/previous", first).status()).isEqualTo(204);

        assertThat(statuses(first, second, third)).containsExactly(401, 401, 200);
        assertProblem(
                api.request("DELETE", "/v1/tokens/ops/previous", third),
                404,
                "not-found",
                "previous");
        assertProblem(
                api.put("/v1/tokens/ops", "{\"roles\":[\"read\"]}", third),
                409,
                "conflict",
                "taken");
    }

    @Test
    void revokingANameRevokesAllItsTokens() {
        String admin = createToken("root", "admin");
        String first = createToken("shop", "read", admin);
        String second = rotate("shop", admin);
        assertThat(api.request("DELETE", "/v1/tokens/shop", admin).status()).isEqualTo(204);
        assertThat(statuses(first, second)).containsExactly(401, 401);
    }

    @Test
    void rotatingRevokedTokenOnStaleNodeFailsAndCreatesNoToken() {
        String admin = createToken("root", "admin");
        createToken("shop", "read", admin);
        api.store.commitWithoutNotifying(new Command.RevokeCredential("shop"));
        assertProblem(
                api.request("POST", "/v1/tokens/shop/rotate", admin), 409, "conflict", "revoked");
        assertThat(api.store.metadata().credentials()).containsOnlyKeys("root");
    }

    @Test
    void rotationIsRejectedForOverlongAnonymousOrUnknownName() {
        String admin = createToken("root", "admin");
        createToken("anonymous", "read", admin);
        createToken("a".repeat(54), "read", admin);
        createToken("a".repeat(55), "read", admin);
        rotate("a".repeat(54), admin);
        assertProblem(
                api.request("POST", "/v1/tokens/" + "a".repeat(55) + "/rotate", admin),
                409,
                "conflict",
                "64");
        assertProblem(
                api.request("POST", "/v1/tokens/anonymous/rotate", admin),
                409,
                "conflict",
                "no access token");
        assertProblem(
                api.request("POST", "/v1/tokens/nobody/rotate", admin),
                404,
                "not-found",
                "'nobody'");
    }

    @Test
    void invalidTokensAreRejectedWithIncreasingDelay() {
        createToken("root", "admin");
        long startNanos = System.nanoTime();
        for (int i = 0; i < 4; i++) {
            assertThat(api.put("/v1/kv/b/k", "v", "Authorization: Bearer guess").status())
                    .isEqualTo(401);
        }
        assertThat(Duration.ofNanos(System.nanoTime() - startNanos).toMillis())
                .isGreaterThanOrEqualTo(15 * Authentication.FIRST_DELAY_MILLIS);
    }

    @Test
    void repeatedTokenGuessesFromOneAddressAreThrottled() {
        String wrongToken = createToken("root", "admin").replaceFirst(".{8}$", "AAAAAAAA");
        List<Integer> statuses = new ArrayList<>();
        try (ExecutorService guessers = Executors.newVirtualThreadPerTaskExecutor()) {
            IntStream.range(0, 40)
                    .mapToObj(_ ->
                            CompletableFuture.supplyAsync(
                                    () -> api.request("GET", "/v1/node", wrongToken).status(),
                                    guessers))
                    .toList()
                    .forEach(status -> statuses.add(status.join()));
        }

        assertThat(statuses).containsOnly(401, 429);
    }

    @Test
    void certificateCredentialIsRejectedWithoutClientCa() {
        assertProblem(
                api.put("/v1/tokens/ops", "{\"roles\":[\"admin\"],\"certificate\":true}"),
                409,
                "conflict",
                "tls.client-ca");
        assertThat(api.request("GET", "/v1/node").status()).isEqualTo(200);
    }

    @Test
    void rootTokenEnablesAuthenticationAndCreatesTokens(@TempDir Path directory)
            throws IOException {
        String token = "r".repeat(Secrets.MIN_LENGTH);
        Path file = Files.writeString(directory.resolve("token"), "\uFEFF" + token + "\r\n");
        try (ApiServer secured =
                new ApiServer(
                        ApiServer.limits(1 << 20),
                        new AccessPolicy(
                                Secrets.read(file),
                                new HostCheck(Set.of(), false),
                                false,
                                new AccessKeys(Secrets.NONE)))) {
            assertThat(secured.request("GET", "/v1/node").status()).isEqualTo(401);
            assertThat(
                            secured.put(
                                            "/v1/tokens/a",
                                            "{\"roles\":[\"admin\"]}",
                                            "Authorization: bearer " + token)
                                    .status())
                    .isEqualTo(200);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "Origin: http://other.example, 403",
        "Origin: http://localhost:3000, 403",
        "Origin: null, 403",
        "Sec-Fetch-Site: cross-site, 403",
        "Sec-Fetch-Site: same-site, 403",
        "Origin: http://localhost, 202",
        "Sec-Fetch-Site: same-origin, 202",
        "Sec-Fetch-Site: none, 202"
    })
    void crossOriginRequestIsRejectedWithAndWithoutTokens(String header, int status) {
        assertThat(api.request("POST", "/v1/anti-entropy", header).status()).isEqualTo(status);
        assertThat(
                        api.request(
                                        "POST",
                                        "/v1/anti-entropy",
                                        header,
                                        createToken("root", "admin"))
                                .status())
                .isEqualTo(status);
    }

    @Test
    void publicHostNameIsRejectedToPreventDnsRebinding() {
        try (ApiServer dev =
                        new ApiServer(
                                ApiServer.limits(1 << 20),
                                new AccessPolicy(
                                        Secrets.NONE,
                                        new HostCheck(Set.of(), true),
                                        false,
                                        new AccessKeys(Secrets.NONE)));
                RawClient client = dev.client()) {
            ToIntFunction<String> status =
                    host ->
                            client.send("GET /v1/node HTTP/1.1\r\nHost: " + host + "\r\n\r\n")
                                    .receive()
                                    .status();
            assertThat(
                            Stream.of(
                                            "other.example:8101",
                                            "127.0.0.1.other.example",
                                            "localhost.example")
                                    .mapToInt(status))
                    .containsOnly(403);
            assertThat(
                            Stream.of(
                                            "localhost:8101",
                                            "127.0.0.1",
                                            "[::1]:1",
                                            "host.docker.internal")
                                    .mapToInt(status))
                    .containsOnly(200);
        }
    }

    private static int statusForHost(ApiServer server, String host, String... headers) {
        try (RawClient client = server.client()) {
            String lines = Stream.of(headers).map(line -> line + "\r\n").collect(joining());
            return client.send("GET /v1/node HTTP/1.1\r\nHost: " + host + "\r\n" + lines + "\r\n")
                    .receive()
                    .status();
        }
    }

    @Test
    void hostIsCheckedWheneverARequestNeedsNoToken() {
        String page = "page.example:8101";
        assertThat(statusForHost(api, page)).isEqualTo(403);
        assertThat(statusForHost(api, page, "Authorization: Bearer any")).isEqualTo(403);
        assertThat(statusForHost(api, page, "X-Forwarded-For: 127.0.0.1")).isEqualTo(403);
        for (String host :
                List.of("n1:8101", "localhost.", "db.ns.svc", "db.ns.svc.cluster.local")) {
            assertThat(statusForHost(api, host)).as(host).isEqualTo(200);
        }

        String token = createToken("ops", "admin");
        assertThat(statusForHost(api, page)).isEqualTo(401);
        assertThat(statusForHost(api, page, token)).isEqualTo(200);

        api.store.commit(
                new Command.AddCredential(
                        new Credential(Credential.ANONYMOUS, "", List.of(Grant.parse("read")))));
        assertThat(statusForHost(api, page)).isEqualTo(403);
        assertThat(statusForHost(api, page, "Authorization: Basic YTpi")).isEqualTo(403);
        assertThat(statusForHost(api, page, "Authorization: AWS4-any")).isEqualTo(403);
        assertThat(statusForHost(api, page, "Authorization: Bearer any")).isEqualTo(401);
        assertThat(statusForHost(api, page, token)).isEqualTo(200);
    }
}
