package coterie.cluster.status;

import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;

/**
 * What one node knows about writes that have not reached all their replicas. The component names
 * are JSON fields of a report.
 *
 * @param nextSlot the first slot of the metadata log that the node has not stored
 * @param changes the changes of the metadata that the node has stored
 */
public record LagReport(List<Lag> lags, long nextSlot, List<Change> changes) {

    /** Stands for the report of a version that does not track lag. */
    public static final LagReport UNKNOWN = new LagReport(List.of(), Long.MAX_VALUE, List.of());

    /** A change of the metadata, which a node with a lower {@code nextSlot} lacks. */
    public record Change(long nextSlot, long ageMillis) {}

    /**
     * Returns the lags of the cluster. If all members have reported and there is none, then the
     * loss of any one region loses only writes that are in flight.
     */
    public static List<Lag> combine(SortedMap<NodeId, LagReport> reports) {
        List<Lag> lags = new ArrayList<>();
        List<Change> changes =
                reports.values().stream()
                        .flatMap(report -> report.changes.stream())
                        .filter(change -> change.ageMillis >= Lag.IN_FLIGHT_MILLIS)
                        .toList();
        reports.forEach((member, report) -> {
            lags.addAll(report.lags);
            for (Change change : changes) {
                if (report.nextSlot < change.nextSlot) {
                    lags.add(new Lag(member.value(), Lag.Kind.METADATA, change.ageMillis));
                }
            }
        });
        return Lag.longest(lags);
    }
}
