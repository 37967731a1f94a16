package coterie.benchmarks.load;

import java.util.List;

/**
 * The servers under test.
 *
 * @param endpoints their addresses; at least one
 * @param routing how requests are spread over them
 * @param cpuTime reads their CPU time
 */
public record SystemUnderTest(
        List<Endpoint> endpoints, Routing routing, CpuTimeReader cpuTime, WireProtocol protocol) {
    /** Servers that speak HTTP. */
    public SystemUnderTest(List<Endpoint> endpoints, Routing routing, CpuTimeReader cpuTime) {
        this(endpoints, routing, cpuTime, WireProtocol.HTTP);
    }
}
