package coterie.http.keys;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.replication.api.WriteOutcome;
import coterie.replication.strong.register.RequestId;
import coterie.storage.version.CausalContext;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The requests with which 0.4.0 imports a map into a bucket that has a ttl. */
class LegacyMapImportTest {

    @AutoClose private final ApiServer api = new ApiServer(3);

    private static String id(String context, String map) {
        byte[] json = map.replace('\'', '"').getBytes(UTF_8);
        return "Coterie-Request-Id: "
                + Long.toUnsignedString(RequestId.hash("0 " + context, json).getLong(), 36);
    }

    private RawClient.Response post(String key, String update, String... headers) {
        api.store.nextWrite = new WriteOutcome.Written(CausalContext.EMPTY, api.store.receipt(2));
        return api.send("POST", "/v1/kv/" + key, update.replace('\'', '"'), headers);
    }

    @Test
    void onlyAnImportIsMadeToForceItsUpdate() {
        api.store.clusterMillis = 1_800_000_000_000L;
        String token = api.put("/v1/kv/b/old", "v").header("Coterie-Context");
        String context = "Coterie-Context: " + token;
        api.put("/v1/buckets/b", "{\"ttl\":\"1h\"}");
        String map = "{'counters':{'n':5},'sets':{'s':['a']},'registers':{'r':1.10}}";
        String update = "{'increment':{'n':5},'add':{'s':['a']},'assign':{'r':1.10},'clear':['n']}";
        String flags = "{'enable':['f'],'clear':[],'increment':{}}";

        assertThat(post("b/k", update, id("null", map)).status()).isEqualTo(409);
        assertThat(post("b/k", flags, id("null", "{'flags':['f']}")).status()).isEqualTo(409);
        assertThat(post("b/old", update, id("null", map), context).text()).contains("force");
        assertThat(post("b/old", update, id("" + token, map), context).text()).contains("force");

        assertThat(post("b/k?force=true", update, id("null", map)).status()).isEqualTo(204);
        assertThat(post("permanent/k", update, id("null", map)).status()).isEqualTo(204);
        assertThat(post("b/k", update, id("null", "{}")).header("Coterie-Expires")).isNotNull();
    }
}
