package coterie.http.edge;

import static coterie.http.BadInputTest.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import coterie.http.RawClient;
import coterie.manual.ManualPage;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnknownHeadersTest {

    @AutoClose private final ApiServer api = new ApiServer(3, new FakeStrongKeys());

    @ParameterizedTest
    @CsvSource({
        "Coterie-Expiry, Coterie-Expires",
        "COTERIE-QOURUM, Coterie-Quorum",
        "Coterie_R, Coterie-R",
        "CoterieTTL, Coterie-TTL",
        "X-Coterie-W, Coterie-W",
        "Coterie-Version, If-Match"
    })
    void aWriteWithAnUnknownHeaderStoresNothingAndGetsTheNearestName(String name, String nearest) {
        RawClient.Response response = api.put("/v1/kv/b/k", "x", name + ": 1");

        assertProblem(response, 400, "bad-request", "'" + name + "'");
        assertProblem(response, 400, "bad-request", "'" + nearest + "'");
        assertThat(api.store.puts).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "GET, /v1/kv/b/k",
        "DELETE, /v1/kv/b/k",
        "GET, /v1/kv/b",
        "PUT, /v1/strong/b/k",
        "POST, /v1/batch",
        "POST, /v1/locks/l",
        "GET, /v1/changes/b",
        "GET, /v1/cluster",
        "GET, /health/ready"
    })
    void everyKindOfRouteRejectsAnUnknownHeader(String method, String path) {
        assertProblem(
                api.request(method, path, "Coterie-Timeout: 5"),
                400,
                "bad-request",
                "'Coterie-Timeout-Ms'");
    }

    /** Clients send their settings with every request. */
    @Test
    void aRouteAcceptsDocumentedHeadersThatPromiseNothingThere() {
        String[] documented =
                ManualPage.named("http-api").rows("## Request headers").stream()
                        .flatMap(row -> ManualPage.codeSpans(row.getFirst()).stream())
                        .filter(name -> name.startsWith("Coterie-"))
                        .filter(name ->
                                Stream.of(RequestOption.values())
                                        .noneMatch(option -> name.contentEquals(option.header())))
                        .map(name -> name + ": 1")
                        .toArray(String[]::new);

        assertThat(documented).isNotEmpty();
        assertThat(api.request("GET", "/health/live", documented).status()).isEqualTo(200);
    }

    @Test
    void theHeadersOfOtherSoftwareAreAccepted() {
        RawClient.Response response =
                api.put("/v1/kv/b/k", "x", "X-Other: 1", "Via: 1.1 coterie", "coterie-w: 1");

        assertThat(response.status()).isEqualTo(204);
    }

    @Test
    void aLongNameIsShortened() {
        String name = "Coterie-".repeat(UnknownHeaders.MAX_NAME_LENGTH / "Coterie-".length());

        assertProblem(
                api.put("/v1/kv/b/k", "x", name + "x: 1"), 400, "bad-request", "'" + name + "'");
    }
}
