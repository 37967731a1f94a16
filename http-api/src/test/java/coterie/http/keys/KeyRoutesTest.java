package coterie.http.keys;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.ListRequest;
import coterie.cluster.bucket.ReplicaCount;
import coterie.http.ApiServer;
import coterie.http.RawClient;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Reads, writes and listings of values. */
class KeyRoutesTest {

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
    void getReturnsWrittenValueAndContentType() {
        RawClient.Response put =
                api.put("/v1/kv/b/k1", "{\"a\": 1.10}", "Content-Type: application/json");
        assertThat(put.status()).isEqualTo(204);
        assertThat(put.header("Coterie-Context")).isNotEmpty();
        assertThat(put.header("Coterie-Replicas")).isEqualTo("n1,n2");
        assertThat(put.header("Coterie-Quorum-Met")).isEqualTo("2/2");
        assertThat(put.header("Coterie-Coordinator")).isEqualTo("n1");
        assertThat(put.header("Coterie-Epoch")).isEqualTo("1");

        RawClient.Response response = api.request("GET", "/v1/kv/b/k1");
        assertThat(response.status()).isEqualTo(200);
        assertThat(response.text()).isEqualTo("{\"a\": 1.10}");
        assertThat(response.header("Content-Type")).isEqualTo("application/json");
        assertThat(response.header("Coterie-Replicas")).isEqualTo("n1,n2");
        assertThat(response.header("ETag")).matches("\"[0-9a-f]{32}\"");
        assertThat(response.requiredHeader("Vary").split(", ")).contains("accept");
    }

    @Test
    void responsesHaveExactlyTheExpectedHeaders() {
        assertThat(api.put("/v1/kv/golden/k", "x").headers().keySet())
                .containsExactly(
                        "cache-control",
                        "coterie-cluster",
                        "coterie-context",
                        "coterie-coordinator",
                        "coterie-epoch",
                        "coterie-quorum-met",
                        "coterie-replicas",
                        "date");
        assertThat(api.request("GET", "/v1/kv/golden/k").headers().keySet())
                .containsExactly(
                        "cache-control",
                        "content-length",
                        "content-type",
                        "coterie-cluster",
                        "coterie-context",
                        "coterie-coordinator",
                        "coterie-epoch",
                        "coterie-quorum-met",
                        "coterie-replicas",
                        "cross-origin-resource-policy",
                        "date",
                        "etag",
                        "vary",
                        "x-content-type-options");
        assertThat(api.request("GET", "/v1/kv/golden").headers().keySet())
                .containsExactly(
                        "cache-control",
                        "content-length",
                        "content-type",
                        "coterie-cluster",
                        "coterie-coordinator",
                        "coterie-epoch",
                        "cross-origin-resource-policy",
                        "date",
                        "x-content-type-options");
        assertThat(api.request("GET", "/v1/kv/golden/%zz").headers().keySet())
                .containsExactly(
                        "cache-control",
                        "content-length",
                        "content-type",
                        "coterie-cluster",
                        "cross-origin-resource-policy",
                        "date",
                        "x-content-type-options");
    }

    @Test
    void headIsGetWithoutTheBody() {
        api.put("/v1/kv/b/head", "twelve bytes", "Content-Type: text/plain");
        RawClient.Response get = api.request("GET", "/v1/kv/b/head");
        RawClient.Response head = api.request("HEAD", "/v1/kv/b/head");
        assertThat(head.status()).isEqualTo(200);
        // The two responses may have different dates.
        head.headers().remove("date");
        get.headers().remove("date");
        assertThat(head.headers()).isEqualTo(get.headers()).containsEntry("content-length", "12");
    }

    @Test
    void contentTypeDefaultsToOctetStream() {
        api.put("/v1/kv/b/octets", "x");
        assertThat(api.request("GET", "/v1/kv/b/octets").header("Content-Type"))
                .isEqualTo("application/octet-stream");
    }

    @Test
    void blindWritesBecomeSiblingsAndAWriteWithTheirContextResolvesThem() {
        api.put("/v1/kv/b/s", "one", "Content-Type: text/plain");
        api.put("/v1/kv/b/s", "two", "Content-Type: text/plain");
        RawClient.Response siblings = api.request("GET", "/v1/kv/b/s");
        assertThat(siblings.status()).isEqualTo(300);
        assertThat(siblings.header("Content-Type"))
                .isEqualTo("application/vnd.coterie.object+json");
        assertThat(siblings.json().get("siblings")).hasSize(2);
        assertThat(siblings.json().get("context").asString())
                .isEqualTo(siblings.header("Coterie-Context"));
        assertThat(siblings.json().at("/siblings/0/text").asString()).isEqualTo("one");
        assertThat(siblings.json().at("/siblings/0/writtenAt").asString())
                .isEqualTo("2026-11-21T10:00:00.123Z");

        api.put("/v1/kv/b/s", "both", "Coterie-Context: " + siblings.header("Coterie-Context"));
        assertThat(api.request("GET", "/v1/kv/b/s").text()).isEqualTo("both");
    }

    @Test
    void valueAndConcurrentTombstoneAreReturnedAsSiblings() {
        String context = api.put("/v1/kv/b/t", "one").header("Coterie-Context");
        api.put("/v1/kv/b/t", "two");
        api.request("DELETE", "/v1/kv/b/t", "Coterie-Context: " + context);
        RawClient.Response response = api.request("GET", "/v1/kv/b/t");
        assertThat(response.status()).isEqualTo(300);
        assertThat(response.json().get("siblings")).hasSize(2);
        assertThat(response.json().findValue("deleted").asBoolean()).isTrue();
    }

    @Test
    void aDeletedKeyIsNotFoundButHasAContext() {
        api.put("/v1/kv/b/gone", "x");
        assertThat(api.request("DELETE", "/v1/kv/b/gone").status()).isEqualTo(204);
        RawClient.Response response =
                api.request("GET", "/v1/kv/b/gone", "Accept: application/vnd.coterie.object+json");
        assertThat(response.status()).isEqualTo(404);
        assertThat(response.header("Content-Type")).isEqualTo("application/problem+json");
        assertThat(response.header("Coterie-Context")).isNotEmpty();
        assertThat(api.request("DELETE", "/v1/kv/b/never-was").status()).isEqualTo(204);
    }

    @Test
    void missingKeyReturns404WithoutContext() {
        RawClient.Response response = api.request("GET", "/v1/kv/b/nothing");
        assertThat(response.status()).isEqualTo(404);
        assertThat(response.json().get("type").asString())
                .isEqualTo("urn:coterie:problem:not-found");
        assertThat(response.json().path("bucket").asString()).isEqualTo("b");
        assertThat(response.json().path("key").asString()).isEqualTo("nothing");
        assertThat(response.header("Coterie-Context")).isNull();
    }

    @Test
    void keyIsRestOfPathPercentDecodedOnce() {
        api.put("/v1/kv/keys/a//b", "slashes");
        api.put("/v1/kv/keys/../x", "dots");
        api.put("/v1/kv/keys/a+b", "plus");
        api.put("/v1/kv/keys/100%25", "percent");
        api.put("/v1/kv/keys/%2541", "once");
        api.put("/v1/kv/keys/%FF%00", "bytes");
        assertThat(api.request("GET", "/v1/kv/keys/a%2F%2fb").text()).isEqualTo("slashes");
        assertThat(api.request("GET", "/v1/kv/keys/%2e./x").text()).isEqualTo("dots");
        assertThat(api.request("GET", "/v1/kv/keys/a%2Bb").text()).isEqualTo("plus");
        assertThat(api.request("GET", "/v1/kv/keys/a%20b").status()).isEqualTo(404);
        assertThat(api.request("GET", "/v1/kv/keys/A").status()).isEqualTo(404);
        assertThat(api.request("GET", "/v1/kv/keys").json().get("keys"))
                .extracting(node -> node.asString())
                .containsExactly("%2541", "../x", "100%25", "a+b", "a//b", "%FF\u0000");
    }

    @Test
    void listingIsPaginated() {
        for (String key : new String[] {"p1", "p2", "p3", "q1", "%FFa", "%FFb"}) {
            api.put("/v1/kv/pages/" + key, "x");
        }
        var first = api.request("GET", "/v1/kv/pages?limit=2&prefix=p").json();
        assertThat(first.toString()).isEqualTo("{\"keys\":[\"p1\",\"p2\"],\"next\":\"p2\"}");
        var second = api.request("GET", "/v1/kv/pages?limit=2&prefix=p&after=p2").json();
        assertThat(second.toString()).isEqualTo("{\"keys\":[\"p3\"]}");
        var binaryKeys = api.request("GET", "/v1/kv/pages?prefix=%25FF&after=%25FFa").json();
        assertThat(binaryKeys.toString()).isEqualTo("{\"keys\":[\"%FFb\"]}");
    }

    @Test
    void listingPassesRequestedRToTheStore() {
        for (String r : new String[] {"quorum", "2", "9"}) {
            assertThat(api.request("GET", "/v1/kv/pages", "Coterie-R: " + r).status())
                    .as(r)
                    .isEqualTo(200);
        }
        api.request("GET", "/v1/kv/pages");
        assertThat(
                        api.store.listRequests.stream()
                                .map(ListRequest::r)
                                .toList()
                                .reversed()
                                .subList(0, 4))
                .containsExactly(
                        null,
                        new ReplicaCount.Exactly(9),
                        new ReplicaCount.Exactly(2),
                        ReplicaCount.Symbolic.QUORUM);
        assertThat(api.request("GET", "/v1/kv/pages", "Coterie-R: 0").text())
                .contains("invalid-quorum", "Coterie-R is 0");
    }

    @Test
    void acceptHeaderSelectsObjectDocument() {
        api.put(
                "/v1/kv/b/acc",
                "{\"n\":12345678901234567890.10}",
                "Content-Type: application/json");
        String document = "application/vnd.coterie.object+json";
        RawClient.Response response = api.request("GET", "/v1/kv/b/acc", "Accept: " + document);
        assertThat(response.status()).isEqualTo(200);
        assertThat(response.header("Content-Type")).isEqualTo(document);
        assertThat(response.text()).contains("\"json\":{\"n\":12345678901234567890.10}");
        assertThat(response.header("ETag"))
                .isNotEqualTo(api.request("GET", "/v1/kv/b/acc").header("ETag"));
        assertThat(api.request("GET", "/v1/kv/b/acc", "Accept: */*").text()).startsWith("{\"n\"");
        assertThat(api.request("GET", "/v1/kv/b/acc", "Accept: " + document + ";q=0.2, */*").text())
                .startsWith("{\"n\"");
        assertThat(
                        api.request("GET", "/v1/kv/b/acc", "Accept: " + document + ", */*;q=0.1")
                                .header("Content-Type"))
                .isEqualTo(document);
        assertThat(api.request("GET", "/v1/kv/b/acc", "Accept: " + document + ";q=0").text())
                .startsWith("{\"n\"");
    }

    @Test
    void siblingIsEmbeddedAsExactlyOneOfJsonTextOrBase64() {
        assertThat(embeddedForm("application/json", "[1,2]")).isEqualTo("json");
        assertThat(embeddedForm("application/geo+json; v=1", "{}")).isEqualTo("json");
        assertThat(embeddedForm("application/json", "{oops")).isEqualTo("base64");
        assertThat(embeddedForm("application/json", "1 2")).isEqualTo("base64");
        assertThat(embeddedForm("text/plain", "grüß dich")).isEqualTo("text");
        assertThat(embeddedForm("text/plain; charset=us-ascii", "grüß")).isEqualTo("base64");
        assertThat(embeddedForm("text/plain; charset=ISO-2022-CN", "read only"))
                .isEqualTo("base64");
        assertThat(embeddedForm("text/plain; charset=no-such", "x")).isEqualTo("base64");
        assertThat(embeddedForm("text/plain", "")).isEqualTo("text");
        assertThat(embeddedForm("image/png", "x")).isEqualTo("base64");
    }

    private static String embeddedForm(String contentType, String body) {
        String context = api.request("GET", "/v1/kv/b/form").header("Coterie-Context");
        api.put(
                "/v1/kv/b/form",
                body,
                "Content-Type: " + contentType,
                context == null ? "X-None: 1" : "Coterie-Context: " + context);
        var sibling =
                api.request("GET", "/v1/kv/b/form", "Accept: application/vnd.coterie.object+json")
                        .json()
                        .at("/siblings/0");
        assertThat(sibling.get("contentType").asString()).isEqualTo(contentType);
        StringBuilder forms = new StringBuilder();
        for (String name : new String[] {"json", "text", "base64"}) {
            forms.append(sibling.has(name) ? name : "");
        }
        return forms.toString();
    }

    @Test
    void conditionalReadsFollowHttpSemantics() {
        api.put("/v1/kv/b/cond", "x");
        String tag = api.request("GET", "/v1/kv/b/cond").header("ETag");
        RawClient.Response notModified =
                api.request("GET", "/v1/kv/b/cond", "If-None-Match: \"other\", W/" + tag);
        assertThat(notModified.status()).isEqualTo(304);
        assertThat(notModified.header("ETag")).isEqualTo(tag);
        assertThat(notModified.header("Coterie-Context")).isNotEmpty();
        String[] twoLines = {"If-None-Match: \"other\"", "If-None-Match: " + tag};
        assertThat(api.request("GET", "/v1/kv/b/cond", twoLines).status()).isEqualTo(304);
        String[] twoIfMatchLines = {"If-Match: \"other\"", "If-Match: " + tag};
        assertThat(api.request("GET", "/v1/kv/b/cond", twoIfMatchLines).status()).isEqualTo(200);
        assertThat(api.request("GET", "/v1/kv/b/cond", "If-None-Match: \"other\"").status())
                .isEqualTo(200);
        assertThat(api.request("GET", "/v1/kv/b/cond", "If-Match: " + tag).status()).isEqualTo(200);
        assertThat(api.request("GET", "/v1/kv/b/cond", "If-Match: W/" + tag).status())
                .isEqualTo(200);
        RawClient.Response mismatch = api.request("GET", "/v1/kv/b/cond", "If-Match: \"other\"");
        assertThat(mismatch.status()).isEqualTo(412);
        assertThat(mismatch.json().get("type").asString())
                .isEqualTo("urn:coterie:problem:precondition-failed");
    }

    @Test
    void repeatedCoterieHeaderIsRejected() {
        int before = api.store.gets.size();
        RawClient.Response rejected =
                api.request("GET", "/v1/kv/b/hdr", "Coterie-R: one", "Coterie-R: all");
        assertThat(rejected.status()).isEqualTo(400);
        assertThat(rejected.json().get("detail").asString())
                .isEqualTo("Coterie-R is given more than once");
        assertThat(api.store.gets).hasSize(before);
    }

    @Test
    void headersReachTheStore() {
        api.request(
                "GET",
                "/v1/kv/b/hdr",
                "Coterie-N: 2",
                "Coterie-R: one",
                "Coterie-Timeout-Ms: 60000");
        var get = api.store.gets.getLast();
        assertThat(get.n()).isEqualTo(2);
        assertThat(get.r()).isEqualTo(ReplicaCount.Symbolic.ONE);
        assertThat(get.timeoutNanos()).isEqualTo(60_000_000_000L);
        api.put(
                "/v1/kv/b/hdr",
                "x",
                "Coterie-W: 3",
                "coterie-quorum: strict",
                "Coterie-Consistency: eventual");
        var put = api.store.puts.getLast();
        assertThat(put.options().n()).isNull();
        assertThat(put.options().w()).isEqualTo(new ReplicaCount.Exactly(3));
        assertThat(put.context()).isNull();
        assertThat(put.timeoutNanos()).isEqualTo(5_000_000_000L);
    }

    @Test
    void replicaParameterReadsFromOneReplica() {
        api.put("/v1/kv/b/rep", "x");
        RawClient.Response response = api.request("GET", "/v1/kv/b/rep?replica=n2");
        assertThat(response.text()).isEqualTo("x");
        assertThat(response.header("Coterie-Replicas")).isEqualTo("n2");
        assertThat(api.request("GET", "/v1/kv/b/rep?replica=n9").status()).isEqualTo(404);
    }

    @Test
    void chunkedBodyIsStoredCompletely() {
        try (RawClient client = api.client()) {
            client.send(
                    "PUT /v1/kv/b/chunked HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n");
            client.send("5\r\nhello\r\n").send("6\r\n world\r\n0\r\n\r\n");
            assertThat(client.receive().status()).isEqualTo(204);
            assertThat(client.request("GET", "/v1/kv/b/chunked").text()).isEqualTo("hello world");
        }
    }

    @Test
    void pipelinedRequestsGetResponsesInOrder() {
        try (RawClient client = api.client()) {
            StringBuilder pipeline = new StringBuilder();
            for (int i = 0; i < 20; i++) {
                pipeline.append(
                                "PUT /v1/kv/pipe/k HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n")
                        .append(String.format(Locale.ROOT, "%02d", i));
                pipeline.append("GET /v1/kv/pipe/other" + i + " HTTP/1.1\r\nHost: x\r\n\r\n");
            }
            client.send(pipeline.toString().getBytes(StandardCharsets.UTF_8));
            for (int i = 0; i < 20; i++) {
                assertThat(client.receive().status()).isIn(204, 409);
                assertThat(client.receive().status()).isEqualTo(404);
            }
        }
    }
}
