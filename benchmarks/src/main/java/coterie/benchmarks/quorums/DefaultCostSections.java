package coterie.benchmarks.quorums;

import coterie.replication.api.Quorum.Kind;
import java.util.ArrayList;
import java.util.List;

/**
 * The cluster configurations and quorum kinds that are measured by default. The first is the
 * baseline for the others.
 */
final class DefaultCostSections {

    private DefaultCostSections() {}

    /**
     * @param isShort whether to omit the least informative sections
     */
    static List<CostBenchmarkRunner.Section> of(boolean isShort) {
        List<CostBenchmarkRunner.Section> sections = new ArrayList<>();
        add(sections, 3, LatencyProfile.NONE, NodeCondition.QUIET, true, Kind.STRICT);
        add(sections, 3, LatencyProfile.NONE, NodeCondition.QUIET, true, Kind.SLOPPY);
        add(sections, 5, LatencyProfile.NONE, NodeCondition.QUIET, true, Kind.STRICT);
        add(sections, 3, LatencyProfile.NONE, NodeCondition.QUIET, false, Kind.STRICT);
        add(sections, 3, LatencyProfile.NONE, NodeCondition.SLOW, true, Kind.STRICT);
        add(sections, 3, LatencyProfile.NONE, NodeCondition.DEAD, true, Kind.STRICT);
        add(sections, 3, LatencyProfile.NONE, NodeCondition.DEAD, true, Kind.SLOPPY);
        add(sections, 3, LatencyProfile.LNKD_SSD, NodeCondition.QUIET, true, Kind.STRICT);
        if (!isShort) {
            add(sections, 3, LatencyProfile.NONE, NodeCondition.QUIET, false, Kind.SLOPPY);
            add(sections, 3, LatencyProfile.NONE, NodeCondition.SLOW, true, Kind.SLOPPY);
            add(sections, 5, LatencyProfile.NONE, NodeCondition.QUIET, true, Kind.SLOPPY);
            add(sections, 5, LatencyProfile.NONE, NodeCondition.QUIET, false, Kind.STRICT);
            add(sections, 5, LatencyProfile.NONE, NodeCondition.SLOW, true, Kind.STRICT);
            add(sections, 5, LatencyProfile.NONE, NodeCondition.DEAD, true, Kind.STRICT);
            add(sections, 5, LatencyProfile.NONE, NodeCondition.DEAD, true, Kind.SLOPPY);
            add(sections, 3, LatencyProfile.LNKD_DISK, NodeCondition.QUIET, true, Kind.STRICT);
            add(sections, 3, LatencyProfile.YMMR, NodeCondition.QUIET, true, Kind.STRICT);
            add(sections, 3, LatencyProfile.WAN, NodeCondition.QUIET, true, Kind.STRICT);
        }
        return List.copyOf(sections);
    }

    private static void add(
            List<CostBenchmarkRunner.Section> sections,
            int nodes,
            LatencyProfile links,
            NodeCondition fault,
            boolean synced,
            Kind quorum) {
        sections.add(
                new CostBenchmarkRunner.Section(
                        new ClusterSetup(nodes, links, fault, synced), quorum));
    }
}
