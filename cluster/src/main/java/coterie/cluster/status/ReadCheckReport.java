package coterie.cluster.status;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * A node's recent read checks. The component names are JSON fields of a report.
 *
 * @param percent the least share of its reads that the node checks
 * @param weakened the buckets in which it has coordinated writes that need fewer primaries than the
 *     bucket's own settings. The bucket of {@link ReadCheckCount.Setting#OTHER} stands for all
 */
public record ReadCheckReport(int percent, List<ReadCheckCount> counts, List<String> weakened) {

    /** Returns the cluster's counts. One member's writes can put another's reads in doubt. */
    public static List<ReadCheckCount> combine(List<ReadCheckReport> reports) {
        Set<String> weakened =
                reports.stream()
                        .flatMap(report -> report.weakened.stream())
                        .collect(Collectors.toCollection(TreeSet::new));
        String other = ReadCheckCount.Setting.OTHER.bucket();
        if (weakened.contains(other)) {
            reports.forEach(report ->
                    report.counts.forEach(count -> weakened.add(count.setting().bucket())));
        }
        if (!weakened.isEmpty()) {
            weakened.add(other);
        }
        return ReadCheckCount.sum(
                reports.stream()
                        .flatMap(report -> report.counts.stream())
                        .map(count ->
                                weakened.contains(count.setting().bucket())
                                        ? count.withDoubtsAsUnknown()
                                        : count)
                        .toList());
    }
}
