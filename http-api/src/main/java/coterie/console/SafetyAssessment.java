package coterie.console;

import static coterie.console.MemberAssessment.pluralize;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;
import coterie.console.MemberReports.MemberResponse;
import coterie.http.document.HintsDocument;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.Health;
import coterie.replication.repair.AntiEntropyStatus;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An assessment of whether the cluster's data is safe, with reasons. The verdict is that of the
 * most severe reason.
 *
 * @param reasons the most severe first
 */
public record SafetyAssessment(
        Verdict verdict,
        List<Reason> reasons,
        List<Node> nodes,
        List<Partition> partitions,
        List<Region> regions) {

    /** The safety levels, from best to worst. */
    public enum Verdict {
        /** Every replica is available and verified, and lacks only writes in flight. */
        SAFE,
        /** There is a problem, but a majority of each key's replicas is healthy. */
        DEGRADED,
        /** A member is running, but does not report its state. */
        UNKNOWN,
        /** Some keys have no healthy majority, or a single member stores all data. */
        AT_RISK;

        @JsonValue
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** A problem, its remedy and its severity. */
    public record Reason(Verdict verdict, String text) {}

    /**
     * A region as all members see it.
     *
     * @param oldest whether it comes first in the global preference lists
     * @param lagSeconds for how long a member has been known to lack writes, or 0
     * @param lagKnown false if the lag may be longer, because a member does not report it or the
     *     region stores no replicas
     */
    public record Region(
            @JsonUnwrapped RegionStatus status,
            boolean oldest,
            long lagSeconds,
            boolean lagKnown) {}

    /** The status of one member. If it sent no report, it has only an id and a state. */
    public record Node(
            String id,
            String state,
            List<HintsDocument.Target> hints,
            @Nullable AntiEntropyStatus antiEntropy) {}

    /**
     * The replicas of a partition in all regions, for the largest N in use. They are in the order
     * of the global preference list.
     *
     * @param comparedAt when one replica last found all others equal to itself, or null
     */
    public record Partition(
            int id,
            List<String> replicas,
            List<String> missing,
            List<String> unverified,
            @Nullable String comparedAt) {

        /** How many of the first n replicas are available and verified. */
        long healthyReplicas(int n) {
            return replicas.stream().limit(n).filter(this::isHealthy).count();
        }

        boolean isHealthy(String replica) {
            return !missing.contains(replica) && !unverified.contains(replica);
        }
    }

    /**
     * Assesses the cluster from the members' reports.
     *
     * @param ring the ring that serves reads
     * @param replicaCounts every N in use
     * @param healthOf what the members have announced, in case their reports are late
     */
    public static SafetyAssessment of(
            Ring ring,
            SortedSet<Integer> replicaCounts,
            SortedMap<NodeId, MemberResponse<SafetyReport>> responses,
            Function<NodeId, Health> healthOf) {
        List<SafetyReport> reports =
                responses.values().stream()
                        .map(MemberResponse::report)
                        .filter(Objects::nonNull)
                        .toList();
        List<Partition> partitions =
                ring.partitioner().all().stream()
                        .map(element ->
                                partition(
                                        element.value(),
                                        ring.replicas(element).nodes(replicaCounts.last()),
                                        responses,
                                        reports))
                        .toList();
        List<Reason> reasons = new ArrayList<>();
        RegionAssessment regions =
                new RegionAssessment(ring, member -> isMissing(responses.get(member)));
        reasons.addAll(regions.reasons(replicaCounts, partitions));
        replicaCounts.forEach(
                n -> checkReplicaCount(n, ring.nonStandbyCount(), partitions, reasons));
        // Missing and sick members are listed first,
        // because they are the reason why other members hold hints.
        responses.entrySet().stream()
                .filter(member -> !regions.isInUnreachableRegion(member.getKey()))
                .sorted(Comparator.comparing(member -> !isMissingOrSick(member.getValue())))
                .forEach(member ->
                        checkMember(
                                member.getKey(),
                                member.getValue(),
                                healthOf.apply(member.getKey()),
                                partitions,
                                reasons));
        LagAssessment lag = new LagAssessment(ring, responses);
        reasons.addAll(lag.reasons());
        reasons.sort(Comparator.comparing(Reason::verdict).reversed());
        return new SafetyAssessment(
                reasons.isEmpty() ? Verdict.SAFE : reasons.getFirst().verdict(),
                reasons.stream().distinct().toList(),
                responses.entrySet().stream()
                        .map(element -> node(element.getKey(), element.getValue()))
                        .toList(),
                partitions,
                RegionAssessment.merge(reports).stream().map(lag::describe).toList());
    }

    private static Partition partition(
            int id,
            List<NodeId> replicas,
            Map<NodeId, MemberResponse<SafetyReport>> responses,
            List<SafetyReport> reports) {
        return new Partition(
                id,
                names(replicas, _ -> true),
                names(
                        replicas,
                        replica ->
                                isMissing(responses.get(replica))
                                        || cannotStore(responses.get(replica), id)),
                names(
                        replicas,
                        replica ->
                                reports.stream()
                                        .anyMatch(report ->
                                                report.unverified()
                                                        .getOrDefault(replica.value(), Set.of())
                                                        .contains(id))),
                reports.stream()
                        .map(report -> report.comparedAtMillis().get(id))
                        .filter(Objects::nonNull)
                        .max(Comparator.naturalOrder())
                        .map(millis -> Instant.ofEpochMilli(millis).toString())
                        .orElse(null));
    }

    private static List<String> names(List<NodeId> nodes, Predicate<NodeId> filter) {
        return nodes.stream().filter(filter).map(NodeId::value).toList();
    }

    /** A member that rejects the request is running, so it does not count as missing. */
    private static boolean isMissing(@Nullable MemberResponse<SafetyReport> response) {
        return response == null
                || (response.state() != ReplicaState.OK && response.state() != ReplicaState.FAILED);
    }

    private static boolean isMissingOrSick(MemberResponse<SafetyReport> response) {
        SafetyReport report = response.report();
        return report == null ? isMissing(response) : report.health().isDiskFault();
    }

    private static boolean cannotStore(
            @Nullable MemberResponse<SafetyReport> response, int partition) {
        SafetyReport report = response == null ? null : response.report();
        // A failure that has stopped only some shards leaves the others working.
        return report != null
                && ((report.health().isDiskUnusable() && report.stoppedPartitions().isEmpty())
                        || report.stoppedPartitions().contains(partition));
    }

    private static void checkReplicaCount(
            int configuredN, int members, List<Partition> partitions, List<Reason> reasons) {
        int n = Math.min(configuredN, members);
        if (members == 1) {
            reasons.add(
                    new Reason(
                            Verdict.AT_RISK,
                            "One member stores all data, so there is no second copy. Add members."));
        } else if (n < configuredN) {
            reasons.add(
                    new Reason(
                            Verdict.DEGRADED,
                            "Keys should have %s replicas, but only %s members store data. Add members."
                                    .formatted(configuredN, n)));
        } else if (n == 1) {
            reasons.add(
                    new Reason(Verdict.SAFE, "Some buckets are configured to keep only one copy."));
        }
        List<Partition> withoutMajority =
                partitions.stream()
                        .filter(partition -> 2 * partition.healthyReplicas(n) <= n)
                        .toList();
        if (!withoutMajority.isEmpty()) {
            reasons.add(
                    new Reason(
                            Verdict.AT_RISK,
                            remedy(withoutMajority, n)
                                    + " With N = %s, no majority of the replicas is healthy in %s."
                                            .formatted(
                                                    n,
                                                    pluralize(
                                                            withoutMajority.size(), "partition"))));
        }
    }

    /**
     * Returns advice that names the unavailable members of the partitions without a healthy
     * majority.
     */
    private static String remedy(List<Partition> withoutMajority, int n) {
        TreeSet<String> missing = new TreeSet<>();
        for (Partition partition : withoutMajority) {
            partition.replicas().stream()
                    .limit(n)
                    .filter(partition.missing()::contains)
                    .forEach(missing::add);
        }
        return switch (missing.size()) {
            case 0 -> "Replicas are awaiting repair. Keep all members running until it finishes.";
            case 1 -> missing.first() + " is unavailable. Restart it, or replace it.";
            default -> String.join(", ", missing) + " are unavailable. Restart them.";
        };
    }

    private static void checkMember(
            NodeId id,
            MemberResponse<SafetyReport> response,
            Health health,
            List<Partition> partitions,
            List<Reason> reasons) {
        String name = id.value();
        long partitionCount =
                partitions.stream()
                        .filter(partition -> partition.replicas().contains(name))
                        .count();
        SafetyReport report = response.report();
        if (report != null) {
            MemberAssessment.check(name, report, reasons);
        } else if (response.state() == ReplicaState.TIMEOUT && health.isDiskFault()) {
            reasons.add(new Reason(Verdict.DEGRADED, name + MemberAssessment.diskFault(health)));
        } else if (isMissing(response)) {
            reasons.add(
                    new Reason(
                            partitionCount > 0 ? Verdict.DEGRADED : Verdict.SAFE,
                            name
                                    + " is unreachable. Restart it, or replace it. It stores a replica of "
                                    + pluralize(partitionCount, "partition")
                                    + "."));
        } else {
            reasons.add(
                    new Reason(
                            Verdict.UNKNOWN,
                            name
                                    + " does not report its state. If it runs an older version, upgrade it."));
        }
        long unverified =
                partitions.stream()
                        .filter(partition -> partition.unverified().contains(name))
                        .count();
        if (unverified > 0) {
            reasons.add(
                    new Reason(
                            Verdict.DEGRADED,
                            name
                                    + " may lack writes in "
                                    + pluralize(unverified, "partition")
                                    + ". Wait for anti-entropy repair."));
        }
    }

    private static Node node(NodeId id, MemberResponse<SafetyReport> response) {
        SafetyReport report = response.report();
        return report == null
                ? new Node(id.value(), response.stateName(), List.of(), null)
                : new Node(id.value(), response.stateName(), report.hints(), report.antiEntropy());
    }
}
