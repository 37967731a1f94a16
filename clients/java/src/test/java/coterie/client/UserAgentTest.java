package coterie.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class UserAgentTest {

    @Test
    void requestsAndProbesNameTheVersionUnlessTheCallerSetsTheHeader() throws IOException {
        try (MockNode node = new MockNode();
                Coterie client = node.builder().region("home").build()) {
            client.send(Request.of("GET", "/default")).join();
            assertThat(node.count("/health/ready")).isPositive();
            assertThat(node.valuesOf("User-Agent"))
                    .allMatch(agent -> agent.matches("coterie-java/\\d+\\.\\d+\\.\\d+\\S*"));

            client.with("user-agent", "shop/1").send(Request.of("GET", "/own")).join();
            assertThat(node.received)
                    .filteredOn(request -> request.line().equals("GET /own"))
                    .extracting(request -> request.headers().get("User-Agent"))
                    .containsExactly(List.of("shop/1"));
        }
    }
}
