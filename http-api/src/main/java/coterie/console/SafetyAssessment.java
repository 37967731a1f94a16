package coterie.console;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import coterie.cluster.status.Health;
import coterie.cluster.status.Lag;
import coterie.console.MemberReports.MemberResponse;
import coterie.document.HintsDocument;
import coterie.node.safety.ClusterSafety;
import coterie.node.safety.Verdict;
import coterie.replication.repair.AntiEntropyStatus;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.ser.std.ToStringSerializer;

/**
 * The document that presents a {@link ClusterSafety}.
 *
 * @param reasons the most severe first
 * @param summary what a large cluster shows in place of the reasons, or null
 * @param warnings how many of the reasons call for an action, but do not change the verdict
 */
public record SafetyAssessment(
        @JsonSerialize(using = ToStringSerializer.class) Verdict verdict,
        List<Reason> reasons,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<Reason> summary,
        List<Node> nodes,
        List<Partition> partitions,
        List<Region> regions,
        int warnings) {

    /**
     * A problem, its remedy and its severity. The text is for people, and the rest for programs.
     *
     * @param target the member for which hints are held
     * @param count how many partitions, hints or other things are affected
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record Reason(
            @JsonSerialize(using = ToStringSerializer.class) Verdict verdict,
            String text,
            String kind,
            @Nullable String member,
            @Nullable String target,
            @Nullable Long count) {}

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
            @Nullable AntiEntropyStatus antiEntropy,
            long losses) {}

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
            @Nullable String comparedAt) {}

    /**
     * Assesses the cluster from the members' reports.
     *
     * @param replicaCounts every N in use
     * @param healthOf what the members have announced, in case their reports are late
     */
    public static SafetyAssessment of(
            Membership membership,
            SortedSet<Integer> replicaCounts,
            SortedMap<NodeId, MemberResponse<SafetyReport>> responses,
            Function<NodeId, Health> healthOf) {
        SortedMap<NodeId, ClusterSafety.Response> members = new TreeMap<>();
        SortedMap<NodeId, SafetyReport> reports = new TreeMap<>();
        responses.forEach((member, response) -> {
            SafetyReport report = response.report();
            members.put(
                    member,
                    new ClusterSafety.Response(response.state(), report, healthOf.apply(member)));
            if (report != null) {
                reports.put(member, report);
            }
        });
        Ring ring = membership.topology().readRing();
        ClusterSafety safety = new ClusterSafety(membership, replicaCounts, members);
        Map<String, RegionStatus> regions = new TreeMap<>();
        reports.values().stream()
                .flatMap(report -> report.regions().stream())
                .forEach(region -> regions.merge(region.name(), region, RegionStatus::withLagsOf));
        List<Reason> warnings = new ArrayList<>();
        reports.forEach((member, report) -> warnings.addAll(SafetyTexts.notes(member, report)));
        List<Reason> reasons = reasons(safety, reports, warnings);
        return new SafetyAssessment(
                safety.verdict(),
                reasons,
                ReasonSummary.of(reasons, membership),
                responses.entrySet().stream()
                        .map(element -> node(element.getKey(), element.getValue()))
                        .toList(),
                safety.partitions().stream().map(element -> partition(element, reports)).toList(),
                regions.values().stream().map(region -> region(region, ring, safety)).toList(),
                warnings.size());
    }

    /** Several members can report the same problem, such as a step of the clocks. */
    private static List<Reason> reasons(
            ClusterSafety safety, Map<NodeId, SafetyReport> reports, List<Reason> warnings) {
        Map<String, Reason> byText = new LinkedHashMap<>();
        Stream.concat(
                        safety.findings().stream()
                                .flatMap(finding -> SafetyTexts.describe(finding, reports)),
                        warnings.stream())
                .forEach(reason -> byText.putIfAbsent(reason.text(), reason));
        return List.copyOf(byText.values());
    }

    private static Partition partition(
            ClusterSafety.Partition partition, Map<NodeId, SafetyReport> reports) {
        int id = partition.id().value();
        return new Partition(
                id,
                names(partition.replicas()),
                names(partition.missing()),
                names(partition.unverified()),
                reports.values().stream()
                        .map(report -> report.comparedAtMillis().get(id))
                        .filter(Objects::nonNull)
                        .max(Comparator.naturalOrder())
                        .map(millis -> Instant.ofEpochMilli(millis).toString())
                        .orElse(null));
    }

    private static List<String> names(List<NodeId> nodes) {
        return nodes.stream().map(NodeId::value).toList();
    }

    private static Region region(RegionStatus region, Ring ring, ClusterSafety safety) {
        List<NodeId> members =
                ring.members().stream()
                        .filter(member -> member.region().equals(region.name()))
                        .map(Member::id)
                        .toList();
        return new Region(
                region,
                ring.regions().getFirst().equals(region.name()),
                Lag.longestSeconds(safety.lags(), members),
                safety.isLagKnown() && ring.regions().contains(region.name()));
    }

    private static Node node(NodeId id, MemberResponse<SafetyReport> response) {
        SafetyReport report = response.report();
        return report == null
                ? new Node(id.value(), response.stateName(), List.of(), null, 0)
                : new Node(
                        id.value(),
                        response.stateName(),
                        report.hints(),
                        report.antiEntropy(),
                        report.losses());
    }
}
