package coterie.console;

import com.fasterxml.jackson.annotation.JsonValue;
import coterie.console.MemberReports.MemberResponse;
import coterie.http.document.HintsDocument;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.StrongStatus;
import coterie.replication.membership.ClockStatus;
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
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An assessment of whether the cluster's data is safe, with reasons. The verdict is that of the
 * most severe reason.
 *
 * @param reasons the most severe first
 */
public record SafetyAssessment(
        Verdict verdict, List<Reason> reasons, List<Node> nodes, List<Partition> partitions) {

    /** The safety levels, from best to worst. */
    public enum Verdict {
        /** Each replica is there and verified, and no write waits as a hint. */
        SAFE,
        /** Something is amiss, and a majority of each key's replicas is sound. */
        DEGRADED,
        /** A member runs, and does not say how it is. */
        UNKNOWN,
        /** Some keys have no sound majority, or the cluster has one copy of all. */
        AT_RISK;

        @JsonValue
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** A problem, its remedy and its severity. */
    public record Reason(Verdict verdict, String text) {}

    /** The status of one member. If it sent no report, it has only an id and a state. */
    public record Node(
            String id,
            String state,
            List<HintsDocument.Target> hints,
            @Nullable AntiEntropyStatus antiEntropy) {}

    /**
     * The replicas of a partition, for the largest N in use.
     *
     * @param comparedAt when one replica last found all others equal to itself, or null
     */
    public record Partition(
            int id,
            List<String> replicas,
            List<String> missing,
            List<String> unverified,
            @Nullable String comparedAt) {

        /** How many of the first n are there and verified. */
        long sound(int n) {
            return replicas.stream()
                    .limit(n)
                    .filter(one -> !missing.contains(one) && !unverified.contains(one))
                    .count();
        }
    }

    /**
     * Judges by the ring that reads go by.
     *
     * @param copies each N that keys are written with
     */
    public static SafetyAssessment of(
            Ring ring,
            SortedSet<Integer> copies,
            SortedMap<NodeId, MemberResponse<SafetyReport>> answers) {
        List<SafetyReport> reports =
                answers.values().stream()
                        .map(MemberResponse::report)
                        .filter(Objects::nonNull)
                        .toList();
        int most = Math.min(copies.last(), ring.claimingMembers());
        List<Partition> partitions =
                ring.partitioner().all().stream()
                        .map(one ->
                                partition(
                                        one.value(),
                                        ring.preferenceList(one, most).primaries(),
                                        answers,
                                        reports))
                        .toList();
        List<Reason> reasons = new ArrayList<>();
        copies.forEach(n -> judgeCopies(n, ring.claimingMembers(), partitions, reasons));
        // A missing member is the cause of other members' hints, so it comes first.
        answers.entrySet().stream()
                .sorted(Comparator.comparing(member -> !isMissing(member.getValue())))
                .forEach(member ->
                        judgeMember(member.getKey(), member.getValue(), partitions, reasons));
        reasons.sort(Comparator.comparing(Reason::verdict).reversed());
        return new SafetyAssessment(
                reasons.isEmpty() ? Verdict.SAFE : reasons.getFirst().verdict(),
                reasons.stream().distinct().toList(),
                answers.entrySet().stream().map(one -> node(one.getKey(), one.getValue())).toList(),
                partitions);
    }

    private static Partition partition(
            int id,
            List<NodeId> replicas,
            Map<NodeId, MemberResponse<SafetyReport>> answers,
            List<SafetyReport> reports) {
        return new Partition(
                id,
                names(replicas, _ -> true),
                names(
                        replicas,
                        one -> isMissing(answers.get(one)) || hasStopped(answers.get(one), id)),
                names(
                        replicas,
                        one ->
                                reports.stream()
                                        .anyMatch(report ->
                                                report.unverified()
                                                        .getOrDefault(one.value(), Set.of())
                                                        .contains(id))),
                reports.stream()
                        .map(report -> report.comparedAtMillis().get(id))
                        .filter(Objects::nonNull)
                        .max(Comparator.naturalOrder())
                        .map(millis -> Instant.ofEpochMilli(millis).toString())
                        .orElse(null));
    }

    private static List<String> names(List<NodeId> nodes, Predicate<NodeId> isMeant) {
        return nodes.stream().filter(isMeant).map(NodeId::value).toList();
    }

    /** A member that rejects the request is there. */
    private static boolean isMissing(@Nullable MemberResponse<SafetyReport> answer) {
        return answer == null
                || (answer.state() != ReplicaState.OK && answer.state() != ReplicaState.FAILED);
    }

    private static boolean hasStopped(
            @Nullable MemberResponse<SafetyReport> answer, int partition) {
        SafetyReport report = answer == null ? null : answer.report();
        return report != null && report.stoppedPartitions().contains(partition);
    }

    private static void judgeCopies(
            int wanted, int members, List<Partition> partitions, List<Reason> reasons) {
        int n = Math.min(wanted, members);
        if (members == 1) {
            reasons.add(
                    new Reason(
                            Verdict.AT_RISK,
                            "One member stores all data, so there is no second copy. Add members."));
        } else if (n < wanted) {
            reasons.add(
                    new Reason(
                            Verdict.DEGRADED,
                            "Keys should have %s replicas, but only %s members store data. Add members."
                                    .formatted(wanted, n)));
        } else if (n == 1) {
            reasons.add(
                    new Reason(Verdict.SAFE, "Some buckets are configured to keep only one copy."));
        }
        List<Partition> lacking = partitions.stream().filter(one -> 2 * one.sound(n) <= n).toList();
        if (!lacking.isEmpty()) {
            reasons.add(
                    new Reason(
                            Verdict.AT_RISK,
                            remedy(lacking, n)
                                    + " With N = %s, no majority of the replicas is healthy in %s."
                                            .formatted(n, count(lacking.size(), "partition"))));
        }
    }

    /** Names the members that deprive the partitions of their majority. */
    private static String remedy(List<Partition> lacking, int n) {
        TreeSet<String> missing = new TreeSet<>();
        for (Partition partition : lacking) {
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

    private static void judgeMember(
            NodeId id,
            MemberResponse<SafetyReport> answer,
            List<Partition> partitions,
            List<Reason> reasons) {
        String name = id.value();
        long held = partitions.stream().filter(one -> one.replicas().contains(name)).count();
        SafetyReport report = answer.report();
        if (report != null) {
            judgeReport(name, report, reasons);
            judgeClock(
                    name, report.clock(), text -> reasons.add(new Reason(Verdict.DEGRADED, text)));
        } else if (isMissing(answer)) {
            reasons.add(
                    new Reason(
                            held > 0 ? Verdict.DEGRADED : Verdict.SAFE,
                            name
                                    + " is unreachable. Restart it, or replace it. It stores a replica of "
                                    + count(held, "partition")
                                    + "."));
        } else {
            reasons.add(
                    new Reason(
                            Verdict.UNKNOWN,
                            name
                                    + " does not report its state. If it runs an older version, upgrade it."));
        }
        long unverified =
                partitions.stream().filter(one -> one.unverified().contains(name)).count();
        if (unverified > 0) {
            reasons.add(
                    new Reason(
                            Verdict.DEGRADED,
                            name
                                    + " may lack writes in "
                                    + count(unverified, "partition")
                                    + ". Wait for anti-entropy repair."));
        }
    }

    private static void judgeReport(String name, SafetyReport report, List<Reason> reasons) {
        Consumer<String> degraded = text -> reasons.add(new Reason(Verdict.DEGRADED, name + text));
        if (!report.ready()) {
            degraded.accept(" is starting or stopping. Wait for it.");
        }
        if (!report.awaitedMembers().isEmpty()) {
            degraded.accept(
                    " runs on a copied data directory, and waits for "
                            + String.join(", ", report.awaitedMembers())
                            + " to confirm that it is current. Start those members, or see 'coterie trust --help'.");
        }
        if (!report.stoppedPartitions().isEmpty()) {
            degraded.accept(" has a shard whose disk has failed. Check the disk, then restart it.");
        }
        if (report.divergedUpdates() > 0) {
            degraded.accept(
                    " rejected "
                            + count(report.divergedUpdates(), "update")
                            + " that conflicted with its data. Keep its data directory, and report a bug.");
        }
        if (report.full()) {
            degraded.accept(" has a full disk and rejects writes. Add disk space, or delete data.");
        }
        for (HintsDocument.Target hints : report.hints()) {
            degraded.accept(
                    " holds "
                            + count(hints.hints(), "hint")
                            + " for "
                            + hints.target()
                            + ". Delivery is automatic once that member accepts writes.");
        }
        StrongStatus strong = report.strong();
        if (strong.lostPartitions() > 0) {
            reasons.add(
                    new Reason(
                            Verdict.AT_RISK,
                            name
                                    + " finds too few replicas of the strong keys in "
                                    + count(strong.lostPartitions(), "partition")
                                    + ". Bring back the lost disks, or see 'coterie accept-loss --help'."));
        } else if (strong.learningPartitions() > 0) {
            degraded.accept(
                    " is fetching the strong keys of "
                            + count(strong.learningPartitions(), "partition")
                            + ". Wait before you stop another node.");
        }
        if (strong.unrepairedKeys() > 0) {
            degraded.accept(
                    " could not repair "
                            + count(strong.unrepairedKeys(), "strong key")
                            + ". Check that all members can reach each other.");
        }
    }

    private static void judgeClock(String name, ClockStatus clock, Consumer<String> degraded) {
        if (clock.missing() || clock.stale()) {
            degraded.accept(
                    name
                            + (clock.missing()
                                    ? " has no cluster time, so it rejects expiry and change feeds."
                                    : " cannot renew its cluster time.")
                            + " Check that most members are reachable, and that their clocks agree.");
        }
        if (clock.stepSeconds() != 0) {
            degraded.accept(
                    "Most clocks have stepped "
                            + (clock.stepSeconds() > 0 ? "forward" : "back")
                            + ", so values may expire late. If the clocks are wrong, correct them"
                            + " within an hour, and restart no node. Otherwise wait for an hour,"
                            + " or restart the nodes one at a time.");
        }
        if (clock.offsetSeconds() != 0) {
            degraded.accept(
                    "The clock of %s is %s s %s the others. Check its time synchronisation."
                            .formatted(
                                    name,
                                    Math.abs(clock.offsetSeconds()),
                                    clock.offsetSeconds() > 0 ? "ahead of" : "behind"));
        }
    }

    private static String count(long number, String thing) {
        return number + " " + thing + (number == 1 ? "" : "s");
    }

    private static Node node(NodeId id, MemberResponse<SafetyReport> answer) {
        SafetyReport report = answer.report();
        return report == null
                ? new Node(id.value(), answer.stateName(), List.of(), null)
                : new Node(id.value(), answer.stateName(), report.hints(), report.antiEntropy());
    }
}
