package coterie.http.keys;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Coverage;
import coterie.cluster.api.Failure;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.api.ReadOutcome;
import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ExportRouteTest {

    @AutoClose private final ApiServer api = new ApiServer(3);

    private List<String> export(String query) {
        RawClient.Response response = api.request("GET", "/v1/kv-export/b" + query);
        assertThat(response.status()).isEqualTo(200);
        return response.text().lines().toList();
    }

    @Test
    void pageBeginsWithItsCountAndHasADocumentForEachKey() {
        List.of("a", "b", "c").forEach(key -> api.put("/v1/kv/b/" + key, "v"));

        List<String> lines = export("?limit=2");

        assertThat(lines).hasSize(3).startsWith("{\"count\":2,\"next\":\"b\"}");
        assertThat(lines.get(2)).startsWith("{\"bucket\":\"b\",\"key\":\"b\",\"context\":");
        assertThat(export("?after=b")).hasSize(2).startsWith("{\"count\":1}");
        assertThat(export("?prefix=x")).containsExactly("{\"count\":0}");
    }

    @Test
    void onlyKeysWithoutAListedValueAreRead() {
        QuorumReceipt receipt = new QuorumReceipt(List.of(), 1, new NodeId("n1"), Epoch.FIRST);
        Dot dot = new Dot(new Actor(1, 1), 1);
        Siblings value =
                Siblings.of(
                        CausalContext.EMPTY.withAllUpTo(dot),
                        List.of(new Sibling(dot, 0, new Content("text/plain", new byte[] {'v'}))));
        api.store.nextList =
                new ListOutcome.Listed(
                        List.of(new byte[] {'a'}, new byte[] {'b'}),
                        null,
                        new Coverage(List.of(new NodeId("n3")), true),
                        Arrays.asList(new ReadOutcome.Read(value, receipt), null));

        List<String> lines = export("");

        assertThat(lines.getFirst())
                .isEqualTo("{\"count\":2,\"partial\":true,\"missingReplicas\":[\"n3\"]}");
        assertThat(lines.get(1)).startsWith("{\"bucket\"").contains("\"text\":\"v\"");
        assertThat(lines.get(2)).startsWith("{\"status\":404,");
    }

    @Test
    void failedListingFailsTheRequest() {
        api.store.nextList = Failure.Overloaded.OVERLOADED;

        assertThat(api.request("GET", "/v1/kv-export/b").status()).isEqualTo(429);
    }
}
