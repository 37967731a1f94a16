package coterie.server.timeline;

import coterie.cluster.shard.ReplicaTrust;
import coterie.cluster.status.Losses;
import coterie.ring.NodeId;
import coterie.storage.HintBacklog;
import coterie.storage.row.PendingRepair;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Describes a node's hints and unverified partitions, with one subject for each member. */
final class RepairLines {

    /** The maximum number of partition ranges in one line. */
    static final int MAX_RANGES = 32;

    private final NodeId self;
    private final StateLog log;

    // Members stay in these maps, so that the end of their backlog is noticed.
    private final Map<NodeId, Long> hintCounts = new TreeMap<>();
    private final Map<NodeId, BitSet> missedPartitions = new TreeMap<>();

    RepairLines(NodeId self, StateLog log) {
        this.self = self;
        this.log = log;
    }

    void observeHints(List<HintBacklog> backlogs) {
        hintCounts.replaceAll((_, _) -> 0L);
        backlogs.forEach(backlog -> hintCounts.merge(backlog.target(), backlog.hints(), Long::sum));
        hintCounts.forEach((target, count) -> {
            String subject = "hints for " + target;
            if (count == 0) {
                log.setNormal(subject, subject + " are drained");
            } else {
                log.set(subject, subject + " are pending", count.toString());
            }
        });
    }

    /**
     * Every dropped hint leaves a pending repair, whether it expired, did not fit or was corrupt.
     */
    void observeRepairs(List<PendingRepair> repairs) {
        BitSet own = new BitSet();
        missedPartitions.values().forEach(BitSet::clear);
        ReplicaTrust.unverified(self, repairs)
                .forEach((member, ids) -> {
                    BitSet partitions =
                            member.equals(self)
                                    ? own
                                    : missedPartitions.computeIfAbsent(member, _ -> new BitSet());
                    ids.forEach(partitions::set);
                });
        observe(own, self + " may lack data", "the partitions of " + self + " are verified");
        missedPartitions.forEach((target, partitions) ->
                observe(
                        partitions,
                        "hints for " + target + " were dropped",
                        "the partitions with dropped hints for " + target + " are verified"));
    }

    void observeLosses(Losses losses) {
        if (losses.count() == 0) {
            log.setNormal("losses", self + " has no lost data any more");
        } else {
            log.set("losses", self + " has lost " + losses.describe() + " to corruption");
        }
    }

    private void observe(BitSet unverified, String cause, String verified) {
        if (unverified.isEmpty()) {
            log.setNormal(cause, verified);
        } else {
            log.set(cause, cause + ", so partitions are unverified", ranges(unverified));
        }
    }

    private static String ranges(BitSet partitions) {
        List<String> ranges = new ArrayList<>();
        int first = partitions.nextSetBit(0);
        while (first >= 0 && ranges.size() < MAX_RANGES) {
            int last = partitions.nextClearBit(first) - 1;
            ranges.add(first + (last == first ? "" : "-" + last));
            first = partitions.nextSetBit(last + 1);
        }
        return String.join(", ", ranges)
                + (first < 0 ? "" : ", ...")
                + " ("
                + partitions.cardinality()
                + " in all)";
    }
}
