package coterie.cli.monitor;

import coterie.cli.output.PlanText;
import coterie.document.ClusterDocument;
import coterie.document.HintsDocument;
import coterie.document.NodeDocument;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Estimates when repair will have finished, from the members' reports at two moments. */
final class RepairForecast {

    private RepairForecast() {}

    /**
     * The remaining repair work for a member: hints to be delivered to it, or keys that it has yet
     * to copy.
     */
    record Backlog(String member, String unit, long amount) {}

    /** The backlogs of the members that have reported, because only those can be repaired. */
    static List<Backlog> backlogs(ClusterDocument cluster, Map<String, NodeDocument> reports) {
        List<Backlog> backlogs = new ArrayList<>();
        reports.forEach((id, node) -> {
            long hints =
                    reports.values().stream()
                            .flatMap(holder -> holder.hints().stream())
                            .filter(targetHints -> targetHints.target().equals(id))
                            .mapToLong(HintsDocument.Target::hints)
                            .sum();
            backlogs.add(new Backlog(id, "hints", hints));
            if (node.unverified().stream().anyMatch(partition -> partition.target().equals(id))
                    && cluster.change() == null) {
                backlogs.add(
                        new Backlog(
                                id,
                                "keys",
                                expectedKeys(cluster, reports, id) - node.storage().keys()));
            }
        });
        backlogs.removeIf(backlog -> backlog.amount() <= 0);
        return backlogs;
    }

    /**
     * Estimates how many keys the member should have. Keys spread evenly over partitions, so it
     * extrapolates from the member with the most keys per partition.
     */
    private static long expectedKeys(
            ClusterDocument cluster, Map<String, NodeDocument> reports, String id) {
        double share = fractionOfKeys(cluster, id);
        return (long)
                reports.entrySet().stream()
                        .filter(other -> fractionOfKeys(cluster, other.getKey()) > 0)
                        .mapToDouble(other ->
                                other.getValue().storage().keys()
                                        * share
                                        / fractionOfKeys(cluster, other.getKey()))
                        .max()
                        .orElse(0);
    }

    /** The share of all keys that a member stores with three replicas. */
    private static double fractionOfKeys(ClusterDocument cluster, String id) {
        ClusterDocument.Member member = cluster.member(id);
        if (member == null) {
            return 0;
        }
        return cluster.membersByRegion().getOrDefault(member.region(), List.of()).size() <= 3
                ? 1
                : Math.min(1, 3.0 * member.partitions() / cluster.partitions());
    }

    /** A line for each backlog that has shrunk. */
    static List<String> lines(List<Backlog> earlier, List<Backlog> later, Duration interval) {
        List<String> lines = new ArrayList<>();
        for (Backlog current : later) {
            for (Backlog previous : earlier) {
                long done = previous.amount() - current.amount();
                if (previous.member().equals(current.member())
                        && previous.unit().equals(current.unit())
                        && done > 0) {
                    long seconds =
                            (long)
                                    Math.ceil(
                                            (double) current.amount()
                                                    / done
                                                    * interval.toMillis()
                                                    / 1_000);
                    lines.add(
                            "%s is catching up: %s %s to go, about %s left"
                                    .formatted(
                                            current.member(),
                                            current.amount(),
                                            current.unit(),
                                            PlanText.formatSeconds(seconds)));
                }
            }
        }
        return lines;
    }
}
