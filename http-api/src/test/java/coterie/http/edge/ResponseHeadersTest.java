package coterie.http.edge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.ReadOutcome;
import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.http.keys.body.ObjectDocument;
import coterie.http.protocol.DateHeader;
import coterie.ring.Key;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The response headers on which proxies, caches and clients rely. */
class ResponseHeadersTest {

    private static ApiServer api;

    @BeforeAll
    static void start() {
        api = new ApiServer(3);
    }

    @AfterAll
    static void stop() {
        api.close();
    }

    @Test
    void everyResponseHasDateAndCacheControl() {
        api.put("/v1/kv/b/k", "x");
        String tag = api.request("GET", "/v1/kv/b/k").requiredHeader("ETag");
        assertCacheHeaders(api.request("GET", "/v1/kv/b/k"), 200, "no-cache");
        assertCacheHeaders(
                api.request("GET", "/v1/kv/b/k", "If-None-Match: " + tag), 304, "no-cache");
        assertCacheHeaders(
                api.request("GET", "/v1/kv/b/k", "If-Match: \"other\""), 412, "no-store");
        assertCacheHeaders(api.request("HEAD", "/v1/kv/b/k"), 200, "no-cache");
        api.put("/v1/kv/b/k", "y");
        assertCacheHeaders(api.request("GET", "/v1/kv/b/k"), 300, "no-cache");
        assertCacheHeaders(api.put("/v1/kv/b/k2", "x"), 204, "no-store");
        assertCacheHeaders(api.request("GET", "/v1/kv/b/nothing"), 404, "no-store");
        assertCacheHeaders(api.request("GET", "/nowhere"), 404, "no-store");
        assertCacheHeaders(api.request("POST", "/v1/node"), 405, "no-store");
        for (String path :
                new String[] {
                    "/v1/kv/b",
                    "/v1/buckets/b",
                    "/v1/cluster",
                    "/v1/cluster/ring",
                    "/v1/node",
                    "/v1/hints",
                    "/health/live",
                    "/health/ready",
                    "/metrics",
                    "/openapi.json"
                }) {
            assertCacheHeaders(api.request("GET", path), 200, "no-store");
        }
        try (RawClient client = api.client()) {
            assertCacheHeaders(client.send("no request\r\n\r\n").receive(), 400, "no-store");
        }
    }

    /** A cache would keep the partial headers, because a later 304 does not remove them. */
    @Test
    void aPartialReadIsNotCached() {
        api.store.storeLarge("b", "partial", 1);
        String tag = api.request("GET", "/v1/kv/b/partial").requiredHeader("ETag");
        for (boolean isUnchanged : List.of(false, true)) {
            api.store.nextRead =
                    new ReadOutcome.Read(
                            api.store.siblings(Key.of("b", "partial".getBytes(UTF_8))),
                            api.store.receipt(1),
                            null,
                            new Failure.QuorumNotMet(2, 1, List.of(), Failure.Outcome.NOTHING_DONE),
                            false);

            var response =
                    api.request(
                            "GET",
                            "/v1/kv/b/partial",
                            "If-None-Match: " + (isUnchanged ? tag : "\"other\""));

            assertCacheHeaders(response, isUnchanged ? 304 : 200, "no-store");
            assertThat(response.header("ETag")).isEqualTo(tag);
        }
    }

    private static void assertCacheHeaders(
            RawClient.Response response, int status, String caching) {
        assertThat(response.status()).isEqualTo(status);
        assertThat(response.header("Cache-Control")).as(response.toString()).isEqualTo(caching);
        assertThat(response.header("Coterie-Cluster")).matches("[0-9a-f]{16}");
        assertThat(response.requiredHeader("Date"))
                .matches("[A-Z][a-z]{2}, \\d{2} [A-Z][a-z]{2} \\d{4} \\d{2}:\\d{2}:\\d{2} GMT");
    }

    @Test
    void dateHeaderIsCachedPerSecond() {
        AtomicLong millis = new AtomicLong(784_111_777_999L);
        DateHeader date = new DateHeader(millis::get);
        CharSequence first = date.now();
        assertThat(first).hasToString("Sun, 06 Nov 1994 08:49:37 GMT");
        millis.addAndGet(-999);
        assertThat(date.now()).isSameAs(first);
        millis.addAndGet(1_000);
        assertThat(date.now()).hasToString("Sun, 06 Nov 1994 08:49:38 GMT");
        millis.set(0);
        assertThat(date.now()).hasToString("Thu, 01 Jan 1970 00:00:00 GMT");
    }

    @Test
    void varyListsHeadersThatAffectTheResponse() {
        api.put("/v1/kv/b/vary", "x");
        assertThat(api.request("GET", "/v1/kv/b/vary").requiredHeader("Vary").split(", "))
                .containsExactlyInAnyOrder(
                        "accept",
                        "Coterie-N",
                        "Coterie-R",
                        "Coterie-Overlap",
                        "Coterie-Quorum",
                        "Coterie-Context",
                        "Coterie-Consistency",
                        "Coterie-Session");
    }

    @Test
    void repeatedAcceptHeadersAreCombined() {
        api.put("/v1/kv/b/lines", "x", "Content-Type: text/plain");
        String[] lines = {"Accept: text/html", "Accept: " + ObjectDocument.CONTENT_TYPE};
        assertThat(api.request("GET", "/v1/kv/b/lines", lines).header("Content-Type"))
                .isEqualTo(ObjectDocument.CONTENT_TYPE);
        assertThat(api.request("GET", "/v1/kv/b/lines", lines[0]).header("Content-Type"))
                .isEqualTo("text/plain");
    }

    @Test
    void contentTypeIsReturnedUnchanged() {
        for (String type :
                new String[] {
                    "text/plain",
                    "Text/HTML;Charset=\"utf-8\"",
                    "text/plain ;  charset=UTF-8 ; format=flowed",
                    "text/plain;\tname=\"a b\"",
                    "application/x; name=\"na\u00efve.txt\"",
                    "application/x; name=\"" + utf8AsLatin1("na\u00efve \u65e5\u672c.txt") + "\"",
                    "nonsense",
                    ";",
                    "x/" + "y".repeat(253)
                }) {
            assertThat(api.put("/v1/kv/type/k", "x", "Content-Type: " + type).status())
                    .as(type)
                    .isEqualTo(204);
            String context = api.request("GET", "/v1/kv/type/k").requiredHeader("Coterie-Context");
            assertThat(api.request("GET", "/v1/kv/type/k").header("Content-Type")).isEqualTo(type);
            api.request("DELETE", "/v1/kv/type/k", "Coterie-Context: " + context);
        }
    }

    /** Maps each UTF-8 byte to one character, as in an HTTP header. */
    private static String utf8AsLatin1(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    }

    @Test
    void expectHeaderIsIgnoredInHttp10() {
        try (RawClient client = api.client()) {
            client.send(
                    "PUT /v1/kv/b/old HTTP/1.0\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\nx");
            assertThat(client.receive().status()).isEqualTo(204);
        }
        try (RawClient client = api.client()) {
            client.send("GET /v1/kv/b/old HTTP/1.0\r\nExpect: unknown\r\n\r\n");
            assertThat(client.receive().text()).isEqualTo("x");
        }
    }

    @Test
    void storageCountersHaveOnlyTheNameWithTotal() {
        assertThat(api.request("GET", "/metrics").text().lines())
                .filteredOn(line -> line.startsWith("coterie_storage_reads"))
                .containsExactly("coterie_storage_reads_total 1.0");
    }
}
