package coterie.http.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.http.ApiServer;
import coterie.http.FakeStore;
import coterie.http.RawClient;
import coterie.http.keys.body.ContextTokens;
import coterie.http.keys.body.ContextTokens.ClientContext;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.Target;
import coterie.storage.update.Observation;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the context tokens of last-write-wins buckets, which carry the latest write time to the
 * client and back.
 */
class ContextTokenWriteTimeTest {

    private static final Key KEY = Key.of("b", "last".getBytes(StandardCharsets.UTF_8));
    private static final QuorumReceipt RECEIPT =
            new QuorumReceipt(List.of(Target.primary(FakeStore.N1)), 1, FakeStore.N1, Epoch.FIRST);

    @Test
    void tokenRoundTripsWithAndWithoutWriteTime() {
        for (long millis : new long[] {0, -1, 1_795_255_200_123L, Long.MAX_VALUE}) {
            String token = ContextTokens.encode(KEY, CausalContext.EMPTY, millis);
            assertThat(ContextTokens.decode(KEY, token))
                    .isEqualTo(new ClientContext(CausalContext.EMPTY, millis, Observation.NONE));
        }
        String plain = ContextTokens.encode(KEY, CausalContext.EMPTY, null);
        assertThat(plain).startsWith("AQ");
        assertThat(ContextTokens.decode(KEY, plain))
                .isEqualTo(new ClientContext(CausalContext.EMPTY, null, Observation.NONE));
    }

    @Test
    void tokenIsRejectedForAnotherKeyOrWithAlteredWriteTime() {
        String token = ContextTokens.encode(KEY, CausalContext.EMPTY, 77L);
        Key otherKey = Key.of("b", "other".getBytes(StandardCharsets.UTF_8));
        assertThatThrownBy(() -> ContextTokens.decode(otherKey, token))
                .hasMessageContaining("belongs to another key");
        String altered = token.substring(0, 3) + 'B' + token.substring(4);
        assertThatThrownBy(() -> ContextTokens.decode(KEY, altered))
                .hasMessageContaining("was altered");
    }

    @Test
    void writeTimeFromResponseReachesStoreWithNextWrite() {
        try (ApiServer api = new ApiServer(3)) {
            String path = "/v1/kv/b/last";
            api.put(path, "one");
            Siblings siblings = api.store.siblings(KEY);
            api.store.nextRead = new ReadOutcome.Read(siblings, RECEIPT, 5_000L);
            RawClient.Response read = api.request("GET", path);
            assertThat(read.status()).isEqualTo(200);
            String readContext = read.header("Coterie-Context");

            api.store.nextWrite = new WriteOutcome.Written(siblings.context(), RECEIPT, 5_001L);
            String writeContext =
                    api.put(path, "two", "Coterie-Context: " + readContext)
                            .header("Coterie-Context");
            assertThat(api.store.puts.getLast().latestWriteMillis()).isEqualTo(5_000);
            assertThat(api.store.puts.getLast().context()).isEqualTo(siblings.context());

            api.request("DELETE", path, "Coterie-Context: " + writeContext);
            assertThat(api.store.puts.getLast().latestWriteMillis()).isEqualTo(5_001);
            assertThat(api.request("GET", path, "Coterie-Context: " + writeContext).status())
                    .isEqualTo(404);
        }
    }
}
