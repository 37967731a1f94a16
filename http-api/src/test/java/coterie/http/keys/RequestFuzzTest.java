package coterie.http.keys;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.register.Version;
import coterie.features.strong.lock.LockName;
import coterie.http.admin.BucketRoutes;
import coterie.http.admin.MemberPatch;
import coterie.http.admin.TokenRoutes;
import coterie.http.edge.Expiry;
import coterie.http.edge.HeaderValues;
import coterie.http.keys.body.ContextTokens;
import coterie.http.keys.body.LockBody;
import coterie.http.keys.body.MapUpdateBody;
import coterie.http.keys.body.MediaType;
import coterie.http.keys.body.MultiKeyBody;
import coterie.http.keys.body.MultiplexedRequest;
import coterie.http.keys.body.ObjectDocument;
import coterie.http.protocol.Json;
import coterie.http.protocol.KeyPath;
import coterie.http.protocol.PercentEncoding;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.protocol.RequestTarget;
import coterie.ring.Key;
import coterie.ring.property.Fuzz;
import coterie.security.AccessTokens;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import io.vertx.core.MultiMap;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Every input is either accepted or rejected with a problem. None causes a {@code 500}. */
@Tag("fuzzing")
class RequestFuzzTest {

    private static final Key KEY = Key.of("b", new byte[] {'k'});

    private static void fuzz(Fuzz.Parser<String> parser, String... validInput) {
        Fuzz.texts(List.of(validInput), parser, RequestRejectedException.class);
    }

    private static void fuzzJson(Fuzz.Parser<byte[]> parser, String validInput) {
        fuzz(text -> parser.parse(text.getBytes(ISO_8859_1)), validInput.replace("'", "\""));
    }

    /**
     * Builds headers from values that are separated by {@code ~}. Strips control characters, which
     * Netty does not allow in header values.
     */
    private static MultiMap headers(String values, String... names) {
        MultiMap headers = MultiMap.caseInsensitiveMultiMap();
        String[] headerValues = values.replaceAll("\\p{Cntrl}", "").split("~", -1);
        for (int i = 0; i < Math.min(headerValues.length, names.length); i++) {
            headers.add(names[i], headerValues[i].strip());
        }
        return headers;
    }

    @Test
    void targetsAreParsedOrRejected() {
        fuzz(
                text -> RequestTarget.of(text).parseAllowedParameters(Set.of("a", "b")),
                "http://h/v1/kv/b?a=%41&b",
                "/x?a=1");
        fuzz(
                text ->
                        ChangesQuery.parse(
                                headers(""), RequestTarget.of("/v1/changes/b?" + text), 64),
                "strong=true&prefix=%41&part=1/4&limit=10&wait=5s");
        fuzz(
                text ->
                        assertThat(KeyPath.key("/v1/kv/" + text + "/k").bucket())
                                .isEqualTo(KeyPath.targetBucket("/v1/kv/" + text + "/k")),
                "b%61/a%2F%ff");
        fuzz(
                text ->
                        assertThat(
                                        PercentEncoding.decode(
                                                PercentEncoding.encode(text.getBytes(ISO_8859_1))))
                                .isEqualTo(text.getBytes(ISO_8859_1)),
                "100%\303\274");
    }

    @Test
    void headersAreParsedOrRejected() {
        fuzz(
                text ->
                        RequestHeaders.read(
                                headers(
                                        text,
                                        "Coterie-N",
                                        "Coterie-R",
                                        "Coterie-Quorum",
                                        "Coterie-Timeout-Ms",
                                        "Coterie-Consistency"),
                                RequestKind.READ,
                                BucketProperties.DEFAULT,
                                3),
                "3~2~strict~500~eventual",
                "2~all");
        fuzz(
                text -> StrongKeyHeaders.condition(headers(text, "If-Match", "If-None-Match")),
                StrongKeyHeaders.entityTag(new Version(0xab, 7)));
        fuzz(text -> Expiry.of(headers(text, "Coterie-TTL")), "36500d", "none");
        fuzz(text -> Expiry.of(headers(text, "Coterie-Expires")), "2040-02-29T23:59:59.5+01:00");
        fuzz(text -> StrongKeyHeaders.fencingToken(headers(text, "Coterie-Fence")), "lock=17");
        fuzz(text -> MediaType.of(text).charset(), "text/plain; a=b; charset=\"utf-8\"");
        fuzz(
                text -> AcceptHeader.prefersObjectDocument(text, "a/b"),
                ObjectDocument.CONTENT_TYPE + ";q=0.5, a/*;q=0.25, */*");
        fuzz(text -> HeaderValues.matchesEntityTag(text, "\"c\""), "W/\"a\", \"b\"");
        fuzz(AccessTokens::nameOf, "name." + "s".repeat(32));
        CausalContext context = CausalContext.of(List.of(new Dot(new Actor(1, 1), 3)), List.of());
        Fuzz.texts(
                List.of(ContextTokens.encode(KEY, context, 5L)),
                text -> ContextTokens.decode(KEY, text),
                IllegalArgumentException.class);
    }

    @Test
    void onePassOverABatchFindsTheRequestsThatSplittingFinds() {
        String get = "{'op':'get','bucket':'b','key':'k'}";
        String put = "{'op':'put','bucket':'b','key':'k',\n'json':{'a':[1,'}']}}";
        fuzzJson(body -> assertSameRequests(body, true), "\357\273\277" + put + "\r\n" + get + put);
        fuzzJson(
                body -> assertSameRequests(body, false),
                "{'requests':[" + get + ",\n" + put + "]}");
    }

    private static void assertSameRequests(byte[] body, boolean isNdjson) {
        List<BatchBody.Entry> entries = BatchBody.parseIfWellFormed(body, isNdjson);
        Supplier<List<BatchBody.Entry>> split =
                () ->
                        BatchSplitter.split(body, isNdjson).stream()
                                .map(slice -> BatchBody.parse(body, slice))
                                .toList();
        if (entries == null) {
            assertThatExceptionOfType(RequestRejectedException.class).isThrownBy(split::get);
            return;
        }
        assertThatCode(split::get).doesNotThrowAnyException();
        // Only the parser counts a lone carriage return as the end of a line.
        assertThat(entries)
                .usingRecursiveComparison()
                .ignoringFields("fields.location")
                .isEqualTo(split.get());
    }

    @Test
    void bodiesAreParsedOrRejected() {
        fuzzJson(
                body ->
                        MultiKeyBody.parseTransactionParts(
                                body, 100, (expiry, _) -> expiry.expiresAtMillis()),
                "{'keys':[{'bucket':'b','key':'%41','ifAbsent':true,'ttl':'5m','json':[1]}, "
                        + "{'bucket':'b','key':'t','contentType':'text/x;charset=latin1','text':'x'}, "
                        + "{'bucket':'b','key':'c','expiresAt':'2040-01-01T00:00:00Z','base64':'AA=='}]}");
        fuzzJson(
                body -> LockBody.parseAcquire(new LockName("l"), body),
                "{'owner':'a','ttl':'10s','wait':'1s'}");
        fuzzJson(
                body -> MapUpdateBody.parse(body, "id", "", 1_000),
                "{'increment':{'n':-1},'add':{'s':['a']},'assign':{'r':[1]},'clear':['f']}");
        fuzzJson(
                body -> {
                    for (MultiplexedRequest request : MultiplexedRequest.parseFrame(body)) {
                        request.rejectUnusedFields();
                        assertThat(request.key()).isNotNull();
                        assertThat(request.content().sizeBytes()).isNotNegative();
                    }
                },
                "[{'method':'GET','path':'/v1/kv/b/%41'},"
                        + "{'method':'PUT','path':'/v1/kv/b/k','content-type':'a/b','length':2}]\nxy");
        fuzzJson(LockBody::parseToken, "{'token':17}");
        fuzzJson(body -> MemberPatch.of(Json.parseObject(body)), "{'weight':2,'zone':'a'}");
        fuzzJson(
                body ->
                        BucketRoutes.parseProperties(
                                Json.parseObject(body), BucketProperties.DEFAULT, 3),
                "{'n':3,'r':2,'w':'all','quorum':'strict','conflict':'siblings','ttl':'1h','changes':'7d'}");
        fuzzJson(
                body -> TokenRoutes.parseCredential("a", Json.parseObject(body)),
                "{'roles':['read:a*','admin'],'certificate':true}");
    }
}
