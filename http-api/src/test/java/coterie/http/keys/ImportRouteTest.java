package coterie.http.keys;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.http.ApiServer;
import coterie.http.RawClient;
import java.util.Base64;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Imports of ordinary keys, alone and in batches. */
class ImportRouteTest {

    private static final String FLAG = "{'map':'eyJmbGFncyI6WyJmIl19'}";

    @AutoClose private final ApiServer api = new ApiServer(3);

    private RawClient.Response put(String query, String values) {
        return api.put("/v1/kv-import/b/k" + query, ("[" + values + "]").replace('\'', '"'));
    }

    private static String plain(String base64) {
        return "{'contentType':'text/plain','base64':'" + base64 + "'}";
    }

    private String batch(String fields) {
        String line = ("{'bucket':'b','key':'k'," + fields + "}\n").replace('\'', '"');
        return api.send("POST", "/v1/batch", line, "Content-Type: " + BatchRoute.NDJSON_TYPE)
                .text();
    }

    @Test
    void statusSaysWhetherTheKeyWasStoredUnchangedOrKept() {
        assertThat(put("?mode=if-missing", plain("YQ==")).status()).isEqualTo(201);
        assertThat(put("", plain("YQ==")).status()).isEqualTo(204);
        assertThat(put("?mode=if-missing", plain("Yg==")).status()).isEqualTo(412);
        assertThat(batch("'op':'delete','mode':'if-missing'")).startsWith("{\"status\":412");
        assertThat(api.request("GET", "/v1/kv/b/k").text()).isEqualTo("a");

        assertThat(batch("'op':'put','mode':'replace','text':'b'")).startsWith("{\"status\":201");
        assertThat(batch("'op':'put','mode':'replace','text':'b'")).startsWith("{\"status\":204");
        assertThat(api.request("GET", "/v1/kv/b/k").text()).isEqualTo("b");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "'op':'get','mode':'replace' | only a put or a delete",
                "'op':'update','enable':['f'],'mode':'replace' | only a put or a delete",
                "'op':'put','text':'a','overwrite':false,'mode':'replace' | without overwrite",
                "'op':'put','text':'a','mode':'merge' | replace or if-missing"
            })
    void modeThatCannotActIsRejected(String fields, String detail) {
        assertThat(batch(fields)).startsWith("{\"status\":400").contains(detail);
    }

    @Test
    void expiryCannotBeKept() {
        RawClient.Response response = put("", "{'contentType':'a/b','base64':'','ttl':'keep'}");

        assertThat(response.status()).isEqualTo(400);
        assertThat(response.text()).contains("a duration or none");
    }

    @Test
    void keyBeyondTheLimitsIsRejectedWithoutForce() {
        String flags =
                IntStream.range(0, ApiServer.MAX_VALUE_BYTES / 2)
                        .mapToObj(i -> "\"" + i + "\"")
                        .collect(Collectors.joining(",", "{\"flags\":[", "]}"));
        Base64.Encoder base64 = Base64.getEncoder();

        assertThat(put("", FLAG + "," + plain("YQ==")).text())
                .contains("map beside other siblings");
        assertThat(put("", "{'map':'" + base64.encodeToString(flags.getBytes(UTF_8)) + "'}").text())
                .contains("too-many-siblings");
        assertThat(
                        put(
                                        "",
                                        plain(
                                                base64.encodeToString(
                                                        new byte[ApiServer.MAX_VALUE_BYTES + 1])))
                                .status())
                .isEqualTo(413);
        assertThat(api.request("GET", "/v1/kv/b/k").status()).isEqualTo(404);
    }
}
