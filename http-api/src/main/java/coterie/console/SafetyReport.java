package coterie.console;

import coterie.http.document.HintsDocument;
import coterie.replication.api.StrongStatus;
import coterie.replication.repair.AntiEntropyStatus;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What a node knows about the safety of its data.
 *
 * @param full whether a shard refuses writes for want of space
 * @param stoppedPartitions those of shards whose disk has failed
 * @param unverified by member, the partitions in which it may lack what no hint will bring
 * @param comparedAtMillis by partition, since when it was seen to be equal on each other replica
 * @param awaitedMembers those that must confirm that its copied data directory is current
 */
public record SafetyReport(
        boolean ready,
        boolean full,
        Set<Integer> stoppedPartitions,
        long divergedUpdates,
        List<HintsDocument.Target> hints,
        Map<String, Set<Integer>> unverified,
        Map<Integer, Long> comparedAtMillis,
        AntiEntropyStatus antiEntropy,
        StrongStatus strong,
        List<String> awaitedMembers) {

    public static final MemberReports.Topic<SafetyReport> TOPIC =
            new MemberReports.Topic<>(
                    "safety", SafetyReport.class, Map.of("awaitedMembers", List.of()));
}
