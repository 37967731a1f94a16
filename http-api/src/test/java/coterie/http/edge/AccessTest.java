package coterie.http.edge;

import static coterie.http.BadInputTest.assertProblem;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.replication.membership.metadata.Command;
import coterie.replication.membership.metadata.MetadataCodec;
import coterie.ring.ClusterId;
import coterie.security.Secrets;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.Route;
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

/** Who is served, and with what. */
class AccessTest {

    @AutoClose private final ApiServer api = upgraded(new ApiServer(3));

    private static ApiServer upgraded(ApiServer api) {
        api.store.agree(new Command.SetStrongCopies(3));
        api.store.agree(new Command.Identify(new ClusterId("00000000000000aa")));
        return api;
    }

    /** Makes a token, and returns its header. */
    private String create(String name, String role, String... by) {
        RawClient.Response made =
                api.put("/v1/tokens/" + name, "{\"roles\":[\"" + role + "\"]}", by);
        assertThat(made.status()).as(made.text()).isEqualTo(200);
        return "Authorization: Bearer " + made.json().path("token").asText();
    }

    @Test
    void everyRouteNeedsItsRoleOnceThereIsAToken() {
        String admin = create("root", "admin");
        String elsewhere = create("elsewhere", "admin:y*", admin);
        String reader = create("reader", "read:x", admin);
        String writer = create("writer", "write", admin);
        for (Route route : api.routes()) {
            for (HttpMethod method :
                    route.methods() == null ? Set.<HttpMethod>of() : route.methods()) {
                String path = route.getName().replaceAll("\\{\\w+}", "x");
                boolean reads = method.equals(HttpMethod.GET) || method.equals(HttpMethod.HEAD);
                boolean ofKeys = path.matches("/v1/(kv|siblings|strong|locks|changes)/.*");
                boolean ofAdmins =
                        path.matches("/v1/(tokens|node/b).*")
                                || (!reads && path.matches("/v1/(cluster|buckets|anti|node).*"));
                Predicate<String> isForbidden =
                        token -> api.request(method.name(), path, token).status() == 403;

                assertThat(
                                List.of(
                                        api.request(method.name(), path).status() == 401,
                                        isForbidden.test(elsewhere),
                                        isForbidden.test(reader),
                                        isForbidden.test(writer),
                                        isForbidden.test(admin)))
                        .as("%s %s", method, path)
                        .containsExactly(
                                !path.matches("/(health/.*|console/.*|openapi.json)?"),
                                ofAdmins || ofKeys || path.startsWith("/v1/buckets/"),
                                ofAdmins || (ofKeys && !reads),
                                ofAdmins,
                                false);
            }
        }
    }

    @Test
    void noOtherBucketIsReachedThroughAPathABodyOrAFence() {
        String admin = create("root", "admin");
        String shop = create("shop", "write:carts-*", admin);
        String both =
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
        assertProblem(api.put("/v1/transactions/t", both, shop), 403, "forbidden", "write:bank");
        assertProblem(api.send("POST", "/v1/snapshot", both, shop), 403, "forbidden", "read:bank");
        assertProblem(
                api.put("/v1/strong/carts-1/k", "v", shop, "Coterie-Fence: bank=1"),
                403,
                "forbidden",
                "write:bank");
        assertProblem(
                api.request(
                        "GET", "/v1/strong/b/k", create("r", "read", admin), "Coterie-Fence: l=1"),
                403,
                "forbidden",
                "write:b,");
        assertThat(api.registry.get("coterie.http.held.bytes").gauge().value()).isLessThan(500);
    }

    @Test
    void aRevokedTokenStaysOutWhenItsNameIsGivenAgain() {
        String admin = create("root", "admin");
        String old = create("shop", "read", admin);
        assertThat(api.request("GET", "/v1/node", old).status()).isEqualTo(200);

        assertThat(api.request("DELETE", "/v1/tokens/shop", admin).status()).isEqualTo(204);
        assertProblem(api.request("GET", "/v1/node", old), 401, "unauthorized", "revoked");
        String next = create("shop", "read", admin);

        assertThat(
                        Stream.of(old, next, old)
                                .map(token -> api.request("GET", "/v1/node", token).status()))
                .containsExactly(401, 200, 401);
        assertThat(new String(MetadataCodec.encode(api.store.agreed()), ISO_8859_1))
                .contains("$2a$")
                .doesNotContain(next.substring(next.length() - 20));
        assertThat(api.request("GET", "/v1/tokens", admin).text())
                .contains("read:*")
                .doesNotContain("$2a$");
    }

    @Test
    void anAdminAlwaysRemainsAndAnonymousMayBeOne() {
        assertProblem(
                api.put("/v1/tokens/r", "{\"roles\":[\"read\"]}"), 409, "conflict", "admin:*");
        create("anonymous", "admin");
        String admin = create("root", "admin");
        assertProblem(
                api.put("/v1/tokens/root", "{\"roles\":[\"admin\"]}"), 409, "conflict", "taken");
        assertProblem(
                api.put("/v1/tokens/r", "{\"roles\":[\"boss\"]}"), 400, "bad-request", "'boss'");

        assertThat(api.request("DELETE", "/v1/tokens/anonymous").status()).isEqualTo(204);

        assertThat(api.request("GET", "/v1/node").given("WWW-Authenticate")).startsWith("Bearer");
        assertProblem(api.request("DELETE", "/v1/tokens/root", admin), 409, "conflict", "admin:*");
    }

    @Test
    void aLoginThatAProxyPassesOnCountsAsNoToken() {
        String basic = "Authorization: Basic YW5uOnNlY3JldA==";
        String admin = create("root", "admin");
        assertProblem(api.request("GET", "/v1/node", basic), 401, "unauthorized", "requires");
        create("anonymous", "read", admin);
        assertThat(api.request("GET", "/v1/caller", basic).text()).contains("anonymous");
    }

    private String rotate(String name, String by) {
        RawClient.Response made = api.request("POST", "/v1/tokens/" + name + "/rotate", by);
        assertThat(made.json().path("name").asText()).as(made.text()).isEqualTo(name);
        return "Authorization: Bearer " + made.json().path("token").asText();
    }

    private List<Integer> statuses(String... tokens) {
        return Stream.of(tokens)
                .map(token -> api.request("GET", "/v1/node", token).status())
                .toList();
    }

    @Test
    void theOnlyAdminRotatesItsTokenAndBothWorkUntilThePreviousIsRevoked() {
        String first = create("ops", "admin");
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
        String admin = create("root", "admin");
        String first = create("shop", "read", admin);
        String second = rotate("shop", admin);
        assertThat(api.request("DELETE", "/v1/tokens/shop", admin).status()).isEqualTo(204);
        assertThat(statuses(first, second)).containsExactly(401, 401);
    }

    @Test
    void aRotationAtANodeThatMissedARevocationLeavesNoToken() {
        String admin = create("root", "admin");
        create("shop", "read", admin);
        api.store.missNews(new Command.RevokeCredential("shop"));
        assertProblem(
                api.request("POST", "/v1/tokens/shop/rotate", admin), 409, "conflict", "revoked");
        assertThat(api.store.agreed().credentials()).containsOnlyKeys("root");
    }

    @Test
    void aNameThatCannotBeRotatedIsRejectedWithTheReason() {
        String admin = create("root", "admin");
        create("anonymous", "read", admin);
        create("a".repeat(54), "read", admin);
        create("a".repeat(55), "read", admin);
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
    void wrongTokensAreAnsweredEverMoreSlowly() {
        create("root", "admin");
        long begun = System.nanoTime();
        for (int i = 0; i < 4; i++) {
            assertThat(api.put("/v1/kv/b/k", "v", "Authorization: Bearer guess").status())
                    .isEqualTo(401);
        }
        assertThat(Duration.ofNanos(System.nanoTime() - begun).toMillis())
                .isGreaterThanOrEqualTo(15 * Authentication.FIRST_DELAY_MILLIS);
    }

    @Test
    void anAddressThatKeepsGuessingASecretIsNotHashedFor() {
        String wrong = create("root", "admin").replaceFirst(".{8}$", "AAAAAAAA");
        List<Integer> statuses = new ArrayList<>();
        try (ExecutorService guessers = Executors.newVirtualThreadPerTaskExecutor()) {
            IntStream.range(0, 40)
                    .mapToObj(_ ->
                            CompletableFuture.supplyAsync(
                                    () -> api.request("GET", "/v1/node", wrong).status(), guessers))
                    .toList()
                    .forEach(status -> statuses.add(status.join()));
        }

        assertThat(statuses).containsOnly(401, 429);
    }

    @Test
    void aCertificateThatNoClientCouldShowGetsNoRole() {
        assertProblem(
                api.put("/v1/tokens/ops", "{\"roles\":[\"admin\"],\"certificate\":true}"),
                409,
                "conflict",
                "tls.client-ca");
        assertThat(api.request("GET", "/v1/node").status()).isEqualTo(200);
    }

    @Test
    void aRootTokenClosesTheNodeFromTheStartAndNoTokenIsMadeDuringAnUpgrade(@TempDir Path directory)
            throws IOException {
        String token = "r".repeat(Secrets.MIN_LENGTH);
        Path file = Files.writeString(directory.resolve("token"), "\uFEFF" + token + "\r\n");
        try (ApiServer closed =
                new ApiServer(
                        ApiServer.limits(1 << 20),
                        new AccessPolicy(Secrets.read(file), false, false))) {
            assertThat(closed.request("GET", "/v1/node").status()).isEqualTo(401);
            assertProblem(
                    closed.put(
                            "/v1/tokens/a",
                            "{\"roles\":[\"admin\"]}",
                            "Authorization: bearer " + token,
                            "Coterie-Timeout-Ms: 60"),
                    503,
                    "not-ready",
                    "every member");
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
    void aPageOfAnotherOriginIsRejectedWithAndWithoutTokens(String header, int status) {
        assertThat(api.request("POST", "/v1/anti-entropy", header).status()).isEqualTo(status);
        assertThat(
                        api.request("POST", "/v1/anti-entropy", header, create("root", "admin"))
                                .status())
                .isEqualTo(status);
    }

    @Test
    void aNameThatWasTurnedToLoopbackIsRejected() {
        try (ApiServer dev =
                        new ApiServer(
                                ApiServer.limits(1 << 20),
                                new AccessPolicy(Secrets.NONE, true, false));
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
}
