package coterie.benchmarks.load;

import java.util.List;

/**
 * The servers under test.
 *
 * @param endpoints at least one
 * @param routing how requests are spread over them
 * @param processes reads their CPU time
 */
public record SystemUnderTest(
        List<Endpoint> endpoints, Routing routing, CpuTime processes, WireProtocol protocol) {
    /** Servers that speak HTTP. */
    public SystemUnderTest(List<Endpoint> endpoints, Routing routing, CpuTime processes) {
        this(endpoints, routing, processes, WireProtocol.HTTP);
    }
}
