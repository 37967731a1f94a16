package coterie.http.edge;

import static coterie.http.BadInputTest.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import coterie.http.RawClient;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Requests as HTTP libraries, browsers and proxies send them. */
class StandardClientsTest {

    @AutoClose private final ApiServer api = new ApiServer(3, new FakeStrongKeys());

    @Test
    void plusMeansSpaceInQueryButNotInPath() {
        for (String bucket : List.of("/v1/kv/b", "/v1/strong/b")) {
            for (String key : List.of("a%20a", "a%20b", "a+c")) {
                api.put(bucket + "/" + key, "x");
            }
            assertThat(keys(bucket + "?prefix=a+")).containsExactly("a a", "a b");
            assertThat(keys(bucket + "?after=a+a")).containsExactly("a b", "a+c");
            assertThat(keys(bucket + "?prefix=a%2B")).containsExactly("a+c");
        }
    }

    private List<String> keys(String target) {
        return api.request("GET", target)
                .json()
                .get("keys")
                .valueStream()
                .map(key -> key.asString())
                .toList();
    }

    @Test
    void valueResponsesForbidCrossOriginEmbedding() {
        for (String key :
                List.of("/v1/kv/b/one", "/v1/strong/b/one", "/v1/kv/b/two", "/v1/kv/b/two")) {
            api.put(key, "run()", "Content-Type: text/javascript");
            assertThat(api.request("GET", key).headers())
                    .containsEntry("x-content-type-options", "nosniff")
                    .containsEntry("cross-origin-resource-policy", "same-origin");
        }
    }

    @Test
    void ifMatchAcceptsEntityTagWeakenedByProxy() {
        String key = "/v1/strong/b/k";
        assertThat(api.put(key, "1").header("Coterie-Version")).isEqualTo("c0ffee-1");
        assertThat(api.request("GET", key).header("Coterie-Version")).isEqualTo("c0ffee-1");
        assertThat(api.put(key, "2", "If-Match: W/\"c0ffee-1\"").status()).isEqualTo(204);
        assertThat(api.put(key, "3", "If-Match: W/\"c0ffee-1\"").status()).isEqualTo(412);
    }

    @Test
    void hostRewrittenByProxyAllowsConsoleButRejectsOtherOrigins() {
        String origin = "Origin: http://kv.example";
        assertThat(api.request("GET", "/console/main.js", origin).status()).isEqualTo(200);
        assertThat(api.put("/v1/kv/b/k", "x", origin, "Coterie-Console: 1").status())
                .isEqualTo(204);
        assertProblem(
                api.put("/v1/kv/b/k", "x", origin),
                403,
                "forbidden",
                "Host is 'localhost'",
                "proxy");
        String preflight = "Access-Control-Request-Headers: coterie-console";
        assertThat(api.request("OPTIONS", "/v1/kv/b/k", origin, preflight).status()).isEqualTo(403);
        assertThat(
                        api.put(
                                        "/v1/kv/b/k",
                                        "x",
                                        "Sec-Fetch-Site: cross-site",
                                        "Coterie-Console: 1")
                                .status())
                .isEqualTo(403);
    }

    @Test
    void siblingsRouteReturns200ForOneOrManyValues() {
        assertThat(api.request("GET", "/v1/siblings/b/a/b").status()).isEqualTo(404);
        for (int count = 1; count <= 2; count++) {
            api.put("/v1/kv/b/a/b", "x");
            RawClient.Response read = api.request("GET", "/v1/siblings/b/a/b");
            assertThat(read.status()).isEqualTo(200);
            assertThat(read.json().get("siblings")).hasSize(count);
            assertThat(
                            api.request(
                                            "GET",
                                            "/v1/siblings/b/a/b",
                                            "If-None-Match: " + read.requiredHeader("ETag"))
                                    .status())
                    .isEqualTo(304);
        }
    }
}
