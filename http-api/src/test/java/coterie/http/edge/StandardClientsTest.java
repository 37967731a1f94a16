package coterie.http.edge;

import static coterie.http.BadInputTest.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import coterie.http.RawClient;
import coterie.manual.ManualPage;
import coterie.replication.api.StrongOutcome;
import coterie.replication.strong.register.Version;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/** Requests as HTTP libraries, browsers and proxies send them. */
@Isolated("reads a shared logger")
class StandardClientsTest {

    private final FakeStrongKeys strong = new FakeStrongKeys();

    @AutoClose private final ApiServer api = new ApiServer(3, strong);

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
                .map(key -> key.asText())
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
    void aMisspeltHeaderIsNamedInEveryResponseAndLoggedOnce() {
        List<ILoggingEvent> log =
                captureLog(() -> {
                    RawClient.Response put = api.put("/v1/kv/b/k", "x", "Coterie-Qourum: strict");
                    assertThat(put.status()).isEqualTo(204);
                    assertThat(put.header("Coterie-Ignored")).isEqualTo("Coterie-Qourum");
                    assertThat(reportedIgnoredHeaders("coterie-qourum: strict"))
                            .isEqualTo("coterie-qourum");
                });
        assertThat(log).singleElement().asString().contains("'coterie-qourum'", "'coterie-quorum'");
        assertThat(
                        reportedIgnoredHeaders(
                                "Coterie_R: 1", "X-Coterie-R: 1", "X-Other: 1", "coterie-r: 1"))
                .isEqualTo("Coterie_R, X-Coterie-R");
    }

    @Test
    void noDocumentedRequestHeaderIsReportedAsUnknown() {
        String[] documented =
                ManualPage.named("http-api").rows("## Request headers").stream()
                        .flatMap(row -> ManualPage.codeSpans(row.getFirst()).stream())
                        .filter(name -> name.startsWith("Coterie-"))
                        .map(name -> name + ": 1")
                        .toArray(String[]::new);
        assertThat(documented).isNotEmpty();
        assertThat(api.request("GET", "/v1/node", documented).header("Coterie-Ignored")).isNull();
    }

    @Test
    void reportingOfUnknownHeadersIsBoundedInResponseAndLog() {
        String[] unknownHeaders =
                IntStream.range(0, UnknownHeaders.MAX_LOGGED + 1)
                        .mapToObj(i -> "Coterie-" + i + "x".repeat(100) + ": 1")
                        .toArray(String[]::new);
        List<ILoggingEvent> log =
                captureLog(() -> {
                    assertThat(reportedIgnoredHeaders(unknownHeaders).split(", "))
                            .hasSize(UnknownHeaders.MAX_REPORTED)
                            .allMatch(name -> name.length() == UnknownHeaders.MAX_NAME_LENGTH);
                    List.of(unknownHeaders).forEach(this::reportedIgnoredHeaders);
                });
        assertThat(log).hasSize(UnknownHeaders.MAX_LOGGED);
    }

    private String reportedIgnoredHeaders(String... headers) {
        return api.request("GET", "/v1/kv/b/missing", headers).requiredHeader("Coterie-Ignored");
    }

    private static List<ILoggingEvent> captureLog(Runnable requests) {
        Logger logger = (Logger) LoggerFactory.getLogger(UnknownHeaders.class);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        logger.addAppender(lines);
        try {
            requests.run();
        } finally {
            logger.detachAppender(lines);
        }
        return lines.list;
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
    void ifMatchWildcardRejectedByOldNodeReturns409() {
        strong.nextOutcome = new StrongOutcome.ConditionFailed(new Version(1, 1));
        assertProblem(api.put("/v1/strong/b/k", "1", "If-Match: *"), 409, "conflict", "0.2.0");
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
