package coterie.benchmarks.load;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The servers under test.
 *
 * @param endpoints their addresses; at least one
 * @param routing how requests are spread over them
 * @param cpuTime reads their CPU time
 * @param driver the store's own client, or null for the load generator's requests to Coterie
 */
public record SystemUnderTest(
        List<Endpoint> endpoints,
        Routing routing,
        CpuTimeReader cpuTime,
        @Nullable StoreDriver driver) {
    /** Servers with Coterie's HTTP API. */
    public SystemUnderTest(List<Endpoint> endpoints, Routing routing, CpuTimeReader cpuTime) {
        this(endpoints, routing, cpuTime, null);
    }
}
