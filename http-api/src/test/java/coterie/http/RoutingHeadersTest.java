package coterie.http;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.metadata.Command;
import coterie.cluster.status.Health;
import coterie.ring.ClusterId;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class RoutingHeadersTest {
    @AutoClose private final ApiServer api = new ApiServer(4);

    @Test
    void readinessNamesTheRegionAndTheHealth() {
        assertThat(api.request("GET", "/health/ready").header("Coterie-Region")).isEqualTo("home");
        assertThat(api.request("GET", "/health/ready").header("Coterie-Health"))
                .isEqualTo("healthy");
    }

    @Test
    void unhealthyNodeSaysSoInEveryResponseAndFailsOnlyTheStricterCheck() {
        assertThat(api.request("GET", "/v1/kv/b/k").header("Coterie-Health")).isNull();
        assertThat(api.request("GET", "/health/ready?healthy=true").status()).isEqualTo(200);

        api.store.health = Health.CUT_OFF;

        assertThat(api.request("GET", "/v1/kv/b/k").header("Coterie-Health")).isEqualTo("cut-off");
        assertThat(api.request("GET", "/health/ready").status()).isEqualTo(200);
        assertThat(api.request("GET", "/health/ready?healthy=true").status()).isEqualTo(503);
        assertThat(api.request("GET", "/health/ready?healthy=yes").status()).isEqualTo(400);
    }

    @Test
    void nodeThatIsNotReadyNamesItsRegionOnlyWhileItAcceptsRequests() {
        api.gate.reportNotReadyWhile(() -> "the node is cut off");

        assertThat(api.request("GET", "/health/ready").status()).isEqualTo(503);
        assertThat(api.request("GET", "/health/ready").text()).contains("the node is cut off");
        assertThat(api.request("GET", "/health/ready").header("Coterie-Region")).isEqualTo("home");
        assertThat(api.request("GET", "/v1/kv/b/k").status()).isEqualTo(404);

        api.gate.drain();

        assertThat(api.request("GET", "/health/ready").header("Coterie-Region")).isNull();
    }

    @Test
    void responsesNameTheClusterByItsCurrentId() {
        String bootstrapId = api.request("GET", "/v1/cluster").json().path("cluster").asString();
        assertThat(api.request("GET", "/health/live").header("Coterie-Cluster"))
                .isEqualTo(bootstrapId);

        api.store.commit(new Command.Identify(new ClusterId("0123456789abcdef")));

        for (String path : List.of("/health/live", "/v1/kv/b/k", "/nowhere")) {
            assertThat(api.request("GET", path).header("Coterie-Cluster"))
                    .isEqualTo("0123456789abcdef");
        }
    }

    @Test
    void aRequestForAnotherClusterIsRejected() {
        String id = api.request("GET", "/v1/cluster").json().path("cluster").asString();
        for (String path :
                List.of(
                        "/health/ready",
                        "/v1/kv/b/k",
                        "/v1/buckets/b",
                        "/v1/cluster",
                        "/v1/cluster/ring")) {
            assertThat(api.request("GET", path, "Coterie-Cluster: " + id).status()).isIn(200, 404);
            assertThat(api.request("GET", path, "Coterie-Cluster: other").text())
                    .contains("not-ready", "'other'");
        }
    }
}
