package coterie.http.keys;

import static coterie.http.BadInputTest.assertProblem;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.api.Failure;
import coterie.cluster.api.SnapshotOutcome;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest.Part;
import coterie.cluster.register.Condition;
import coterie.cluster.register.FencingToken;
import coterie.cluster.register.Version;
import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import coterie.http.RawClient;
import coterie.http.keys.body.MultiKeyBody;
import coterie.ring.Key;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Parsing of transaction and snapshot bodies, and the responses to their outcomes. */
class TransactionRoutesTest {

    private static final String TRANSACTION_PATH = "/v1/transactions/t1";
    private static final Key KEY = Key.of("b", new byte[] {'k'});
    private static final String CHECK_ENTRY = "{'bucket':'b','key':'k','ifVersion':'a-1'}";

    private final FakeStrongKeys strong = new FakeStrongKeys();

    @AutoClose private final ApiServer api = new ApiServer(3, strong);

    private static String body(String entries) {
        return ("{'keys':[" + entries + "]}").replace('\'', '"');
    }

    private static String entries(int count, String extraFields) {
        return IntStream.range(0, count)
                .mapToObj(i -> "{'bucket':'b','key':'k" + i + "'" + extraFields + "}")
                .collect(Collectors.joining(","));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "'json': {'a': 1.10, 'a': 1e999}|application/json|{'a': 1.10, 'a': 1e999}",
                "'json':12345678901234567890123|application/json|12345678901234567890123",
                "'json':null|application/json|null",
                "'json':'ü\\n'|application/json|'ü\\n'",
                "'text':'\\u00fc'|text/plain; charset=utf-8|ü",
                "'text':''|text/plain; charset=utf-8|``",
                "'base64':'aGk='|application/octet-stream|hi",
                "'base64':'aGk=','contentType':'image/png'|image/png|hi"
            })
    void embeddedValueIsParsedToItsExactBytes(String value, String type, String bytes) {
        for (String byteOrderMark : List.of("", "\uFEFF")) {
            RawClient.Response response =
                    api.put(
                            TRANSACTION_PATH,
                            byteOrderMark + body("{" + value + " ,'bucket':'b','key':'%6B'}"));

            assertThat(response.text()).isEqualTo("{\"version\":\"c0ffee-0\"}");
            assertThat(strong.transactions().getLast().parts())
                    .containsExactly(
                            new Part(
                                    KEY,
                                    Condition.Always.ALWAYS,
                                    new Content(type, bytes.replace('\'', '"').getBytes(UTF_8))));
        }
    }

    @Test
    void checkOnlyAndDeleteEntriesAreParsed() {
        api.put(
                TRANSACTION_PATH,
                body(CHECK_ENTRY + ",{'bucket':'c','key':'k','ifAbsent':true,'delete':true}"));

        assertThat(strong.transactions().getLast().parts())
                .containsExactly(
                        new Part(KEY, new Condition.Unchanged(new Version(10, 1)), null),
                        new Part(
                                Key.of("c", KEY.bytes()),
                                Condition.Absent.ABSENT,
                                Tombstone.TOMBSTONE));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "{'bucket':'b','key':'%6b'}|repeats 'b/k'",
                "{'bucket':'/v1/kv/carts','key':'x'}|only strong keys can take part",
                "{'bucket':'~transactions','key':'x'}|'~transactions' as bucket",
                "{'bucket':'b'}|lacks 'key'",
                "{'bucket':'b','key':''}|1 to 400 bytes",
                "{'bucket':'b','key':7}|a JSON string",
                "{'bucket':'b','key':'100%'}|%25",
                "{'bucket':'b','key':'\\ud800'}|surrogate",
                "{'bucket':'b','key':'x','key':'y'}|each once",
                "{'bucket':'b','key':'x','ifversion':'a-1'}|has 'ifversion'",
                "{'bucket':'b','key':'x','ifVersion':null}|'null' as ifVersion",
                "{'bucket':'b','key':'x','ifVersion':'new'}|'new' as ifVersion",
                "{'bucket':'b','key':'x','ifVersion':'a-1','ifAbsent':true}|one condition",
                "{'bucket':'b','key':'x','ifAbsent':false}|true or omitted",
                "{'bucket':'b','key':'x','json':1,'delete':true}|[json, delete]",
                "{'bucket':'b','key':'x','base64':'!'}|base64",
                "{'bucket':'b','key':'x','contentType':'a/b'}|has a contentType",
                "{'bucket':'b','key':'x','text':'','contentType':'\\u0000expiring'}|printable",
                "'/v1/kv/b/x'|must be an object"
            })
    void invalidEntryIsRejectedWithItsIndex(String entry, String expectedDetail) {
        assertProblem(
                api.put(TRANSACTION_PATH, body(CHECK_ENTRY + "," + entry)),
                400,
                "bad-request",
                "keys[1]",
                expectedDetail);
        assertThat(strong.transactions()).isEmpty();
    }

    @Test
    void truncatedBodyIsRejectedAndReleasesItsQuota() {
        String completeBody = body(CHECK_ENTRY + "," + entries(4, ",'json':[1,'x']"));
        for (int length = 0; length < completeBody.length(); length++) {
            assertProblem(
                    api.put(TRANSACTION_PATH, completeBody.substring(0, length)),
                    400,
                    "bad-request");
        }
        assertProblem(
                api.put(TRANSACTION_PATH, completeBody + completeBody),
                400,
                "bad-request",
                "unexpected text follows");
        assertThat(api.put(TRANSACTION_PATH, completeBody).status()).isEqualTo(200);
        assertThatThrownBy(() ->
                        MultiKeyBody.parseSnapshotKeys(
                                completeBody.getBytes(StandardCharsets.UTF_16)))
                .hasMessageContaining("UTF-8");
    }

    @Test
    void limitViolationsAreRejectedWithTheLimit() {
        assertThat(api.put(TRANSACTION_PATH, body(entries(128, ""))).status()).isEqualTo(200);
        assertProblem(
                api.put(TRANSACTION_PATH, body(entries(129, ""))),
                400,
                "bad-request",
                "129 keys",
                "1 to 128");
        assertProblem(api.put(TRANSACTION_PATH, body("")), 400, "bad-request", "0 keys");
        assertProblem(
                api.put(TRANSACTION_PATH + "%20", body(CHECK_ENTRY)),
                400,
                "bad-request",
                "'t1 '",
                "1 to 64");
        assertProblem(
                api.put(TRANSACTION_PATH, body(CHECK_ENTRY), "If-None-Match: *"),
                400,
                "bad-request",
                "If-None-Match");
        assertProblem(
                api.put(TRANSACTION_PATH, body(CHECK_ENTRY), "Coterie-Fence: job=1"),
                400,
                "bad-request",
                "has never been acquired");
        assertProblem(
                api.put(TRANSACTION_PATH, body(entries(1, ",'text':'" + "x".repeat(1_001) + "'"))),
                413,
                "value-too-large",
                "'b/k0'",
                "1000");
        String mebibyte = ",'text':'" + "x".repeat(1 << 20) + "'";
        assertThat(
                        MultiKeyBody.parseTransactionParts(
                                body(entries(4, mebibyte)).getBytes(UTF_8),
                                1 << 20,
                                (_, _) -> Value.NEVER))
                .hasSize(4);
        assertThatThrownBy(() ->
                        MultiKeyBody.parseTransactionParts(
                                body(entries(5, mebibyte)).getBytes(UTF_8),
                                1 << 20,
                                (_, _) -> Value.NEVER))
                .hasMessageContaining("4194304");
    }

    private RawClient.Response responseFor(TransactionOutcome outcome) {
        strong.nextTransactionOutcomes.add(outcome);
        return api.put(TRANSACTION_PATH, body(CHECK_ENTRY));
    }

    @Test
    void failedOutcomesReportTheirKeyAndWhetherToRetry() {
        RawClient.Response versionMismatch =
                responseFor(
                        new TransactionOutcome.Rejected(
                                KEY, new StrongOutcome.ConditionFailed(new Version(10, 2))));
        assertProblem(versionMismatch, 412, "precondition-failed", "ifVersion is a-1");
        assertThat(versionMismatch.text())
                .endsWith("\"version\":\"a-2\",\"bucket\":\"b\",\"key\":\"k\"}");
        assertProblem(
                responseFor(
                        new TransactionOutcome.Rejected(
                                KEY, new StrongOutcome.ConditionFailed(null))),
                412,
                "precondition-failed",
                "no value under 'b/k'");
        assertProblem(
                responseFor(
                        new TransactionOutcome.Rejected(
                                KEY, new StrongOutcome.Fenced(new FencingToken("job", 2)))),
                412,
                "fenced",
                "token 2");
        assertProblem(responseFor(StrongOutcome.IdInUse.ID_IN_USE), 409, "id-in-use", "'t1'");
        RawClient.Response contended = responseFor(new Failure.Contended(KEY));
        assertProblem(contended, 503, "contended", "'b/k'", "send the same request again");
        assertThat(contended.json().path("outcome").asString()).isEqualTo("unknown");
    }

    @Test
    void snapshotReturnsKeysInRequestOrder() {
        api.put("/v1/strong/b/k", "1.10", "Content-Type: application/json");
        String requestBody = body("{'bucket':'b','key':'none'},{'bucket':'b','key':'k'}");

        assertThat(api.send("POST", "/v1/snapshot", requestBody).text())
                .isEqualTo(
                        body(
                                "{'bucket':'b','key':'none'},{'bucket':'b','key':'k',"
                                        + "'version':'c0ffee-1','contentType':'application/json','json':1.10}"));
        assertProblem(
                api.send("POST", "/v1/snapshot", body(CHECK_ENTRY)),
                400,
                "bad-request",
                "'ifVersion'");
        assertProblem(
                api.send("POST", "/v1/snapshot", requestBody, "Coterie-Fence: job=1"),
                400,
                "bad-request",
                "snapshot");
        strong.nextSnapshot = SnapshotOutcome.TooLarge.TOO_LARGE;
        assertProblem(
                api.send("POST", "/v1/snapshot", requestBody), 413, "value-too-large", "16777216");
    }
}
