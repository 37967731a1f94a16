package coterie.console;

import coterie.cluster.membership.ClockStatus;
import coterie.cluster.status.Health;
import coterie.cluster.status.Lag;
import coterie.console.SafetyAssessment.Reason;
import coterie.document.CorruptionDocument;
import coterie.node.safety.Finding;
import coterie.node.safety.MemberFault;
import coterie.node.safety.Verdict;
import coterie.ring.NodeId;
import coterie.storage.map.IdSpace;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Describes the findings of a safety assessment, each with its remedy. */
final class SafetyTexts {

    private static final Pattern NUMBER = Pattern.compile("\\d+");
    private static final Pattern WORD_START = Pattern.compile("\\B(?=\\p{Upper})");

    /** Orders the numbers in members' names by their value, so that n2 precedes n10. */
    static final Comparator<String> BY_NAME =
            Comparator.comparing(SafetyTexts::padNumbers).thenComparing(Comparator.naturalOrder());

    /** A reason's sentences, and the fields that repeat parts of them. */
    private record Text(String sentences, @Nullable String target, @Nullable Long count) {

        Reason toReason(Verdict verdict, String kind, @Nullable NodeId member) {
            return new Reason(
                    verdict,
                    sentences,
                    kind,
                    member == null ? null : member.value(),
                    target,
                    count);
        }
    }

    /** As an argument of a text, it also sets the field {@code count}. */
    private record Count(long number, String noun) {
        @Override
        public String toString() {
            return number + " " + noun + (number == 1 ? "" : "s");
        }
    }

    private SafetyTexts() {}

    static Stream<Reason> describe(Finding finding, Map<NodeId, SafetyReport> reports) {
        String kind =
                finding instanceof Finding.Reported reported
                        ? kindOf(reported.fault().name())
                        : kindOf(
                                WORD_START
                                        .matcher(finding.getClass().getSimpleName())
                                        .replaceAll("_"));
        return texts(finding, reports)
                .map(text -> text.toReason(finding.verdict(), kind, finding.member()));
    }

    private static String kindOf(String name) {
        return name.toLowerCase(Locale.ROOT).replace('_', '-');
    }

    private static Stream<Text> texts(Finding finding, Map<NodeId, SafetyReport> reports) {
        return switch (finding) {
            case Finding.Reported(NodeId member, MemberFault fault) ->
                    texts(fault, member.value(), Objects.requireNonNull(reports.get(member)));
            case Finding.UnreachableRegion(String region) ->
                    text(
                            "The region %s is unreachable. If it is only cut off, it may still accept"
                                    + " writes, so restore the network. If it is destroyed, see docs/regions.md.",
                            region);
            case Finding.SmallRegion(String region, int n, int members) ->
                    text(
                            "Keys should have %s replicas in the region %s, but only %s members store"
                                    + " data there. Add members.",
                            n, region, members);
            case Finding.NoLocalMajority(String region) ->
                    text(
                            "Local quorums fail for some keys in the region %s, because too few of"
                                    + " their replicas there are healthy.",
                            region);
            case Finding.SmallCluster(int _, int members) when members == 1 ->
                    text("One member stores all data, so there is no second copy. Add members.");
            case Finding.SmallCluster(int n, int members) ->
                    text(
                            "Keys should have %s replicas, but only %s members store data. Add members.",
                            n, members);
            case Finding.SingleCopy _ -> text("Some buckets are configured to keep only one copy.");
            case Finding.NoMajority(int n, int partitions, List<NodeId> missing) ->
                    text(
                            "%s With N = %s, no majority of the replicas is healthy in %s.%s",
                            remedy(missing),
                            n,
                            new Count(partitions, "partition"),
                            missing.isEmpty() ? "" : " Default requests fail there.");
            case Finding.StoppedByChange(int partitions, List<NodeId> missing) ->
                    text(
                            "Requests fail in %s, because the ring change needs %s. The leader returns to"
                                    + " the old ring within a ring lease. If it does not, run 'coterie cancel'.",
                            new Count(partitions, "partition"), join(missing));
            case Finding.SickDisk(NodeId member, Health health) ->
                    diskFault(member.value(), health);
            case Finding.Unreachable(NodeId member, long partitions) ->
                    text(
                            "%s is unreachable. Restart it, or replace it. It stores a replica of %s.",
                            member.value(), new Count(partitions, "partition"));
            case Finding.Rebuilding(NodeId member, long partitions) ->
                    text(
                            "%s is being removed as dead, and its replicas of %s are not rebuilt yet."
                                    + " Keep all other members running until the change ends.",
                            member.value(), new Count(partitions, "partition"));
            case Finding.Unreported(NodeId member) ->
                    text("%s does not report its state. Check its log.", member.value());
            case Finding.Unverified(NodeId member, long partitions) ->
                    text(
                            "%s may lack writes in %s. Wait for anti-entropy repair.",
                            member.value(), new Count(partitions, "partition"));
            case Finding.Uncopied(String bucket, int done, int partitions) ->
                    text(
                            "The n or w of the bucket '%s' has changed, and its keys are being copied: %s of"
                                    + " %s partitions are done. This ends only while all members run.",
                            bucket, done, partitions);
            case Finding.Lagging(Lag.Kind kind, List<NodeId> members) ->
                    text(
                            "%s may lack %s. Keep all members running and connected until repair finishes.",
                            join(members), writes(kind));
        };
    }

    private static Stream<Text> texts(MemberFault fault, String name, SafetyReport report) {
        return switch (fault) {
            case CORRUPT_SHARD -> corruptShards(name, report.corruption());
            case LOST_DATA ->
                    text(
                            "%s has lost data to corruption, and 'coterie status' names it. Its"
                                    + " reads fail. Restore it from a backup, or give it up with"
                                    + " 'coterie accept-loss'. See docs/failures.md#lost-keys-and-ranges.",
                            name);
            case CORRUPT_ROWS ->
                    text(
                            "%s has %s. Keep the other replicas running until the repair finishes.",
                            name,
                            new Count(report.unrepairedRows() - report.losses(), "corrupt row"));
            case STOPPED_SHARD ->
                    text(
                            "%s has a shard whose disk has failed. Check the disk, and its log.",
                            name);
            case SICK_DISK -> diskFault(name, report.health());
            case EXPIRED_CERTIFICATE ->
                    text(
                            "%s has an expired certificate, so no member can connect to it again."
                                    + " Stop no node until you have renewed it.",
                            name);
            case NOT_READY -> text("%s is starting or stopping. Wait for it.", name);
            case UNCONFIRMED_DIRECTORY ->
                    text(
                            "%s runs on a copied data directory, and waits for %s to confirm that it is"
                                    + " current. Start those members, or see 'coterie trust --help'.",
                            name, String.join(", ", report.awaitedMembers()));
            case DIVERGED_UPDATES ->
                    text(
                            "%s rejected %s that conflicted with its data. Keep its data directory,"
                                    + " and report a bug.",
                            name, new Count(report.divergedUpdates(), "update"));
            case FULL_DISK ->
                    text(
                            "%s has a full disk and rejects writes. Add disk space, or delete data.",
                            name);
            case HINTS ->
                    report.hints().stream()
                            .map(hints -> hints(name + " holds", hints.hints(), hints.target()));
            case LOST_STRONG_KEYS ->
                    text(
                            "%s finds too few replicas of the strong keys in %s. Bring back the lost"
                                    + " disks, or see 'coterie accept-loss --help'.",
                            name, new Count(report.strong().lostPartitions(), "partition"));
            case FETCHING_STRONG_KEYS ->
                    text(
                            "%s is fetching the strong keys of %s. Wait before you stop another node.",
                            name, new Count(report.strong().learningPartitions(), "partition"));
            case UNREPAIRED_STRONG_KEYS ->
                    text(
                            "%s could not repair %s. Check that all members can reach each other.",
                            name, new Count(report.strong().unrepairedKeys(), "strong key"));
            case NO_CLUSTER_TIME -> noClusterTime(name, report.clock());
            case CLOCK_STEP -> clockStep(report.clock().stepSeconds());
            case CLOCK_OFFSET -> clockOffset(name, report.clock().offsetSeconds());
        };
    }

    /** Advice that does not affect the verdict. */
    static List<Reason> notes(NodeId member, SafetyReport report) {
        List<Reason> notes = new ArrayList<>();
        BiConsumer<String, String> note =
                (kind, text) ->
                        notes.add(new Reason(Verdict.SAFE, text, kind, member.value(), null, null));
        report.advice().forEach(text -> note.accept("advice", text));
        if (!report.corruption().setAside().isEmpty()) {
            note.accept(
                    "set-aside",
                    member
                            + " has set corrupt files aside in "
                            + String.join(", ", report.corruption().setAside())
                            + ". Check its log and disk. Move them elsewhere, or delete"
                            + " them if the cluster is safe and you miss no data.");
        }
        for (String bucket : report.bucketsShortOfIdSpace()) {
            note.accept(
                    "id-space",
                    ("A map in the bucket '%s' has used over %s%% of its space for request ids."
                                    + " The log of %s names it. Keep all members and anti-entropy repair"
                                    + " running, or spread the increments over several keys.")
                            .formatted(bucket, IdSpace.WARNING_PERCENT, member));
        }
        return notes;
    }

    static Reason unreachableZone(Verdict verdict, String zone, List<String> members) {
        String text =
                "The zone %s is down: its %s members are unreachable (%s). Restart them, or restore the network."
                        .formatted(zone, members.size(), join(members));
        return new Reason(verdict, text, "unreachable-zone", null, null, (long) members.size());
    }

    /** Combines the reasons of several members that hold hints for the same target. */
    static Reason sumOfHints(List<Reason> parts) {
        Reason first = parts.getFirst();
        long sum = parts.stream().mapToLong(part -> Objects.requireNonNull(part.count())).sum();
        return hints(parts.size() + " members hold", sum, Objects.requireNonNull(first.target()))
                .toReason(first.verdict(), first.kind(), null);
    }

    private static String remedy(List<NodeId> missing) {
        return switch (missing.size()) {
            case 0 -> "Replicas are awaiting repair. Keep all members running until it finishes.";
            case 1 -> join(missing) + " is unavailable. Restart it, or replace it.";
            default -> join(missing) + " are unavailable. Restart them.";
        };
    }

    private static String writes(Lag.Kind kind) {
        return switch (kind) {
            case STRONG -> "writes of strong keys";
            case ORDINARY, RECORDED -> "writes of ordinary keys";
            case METADATA -> "changes of the cluster metadata";
        };
    }

    private static Stream<Text> corruptShards(String name, CorruptionDocument corruption) {
        return corruption.shards().stream()
                .flatMap(shard ->
                        text(
                                "%s has a corrupt %s: %s. Its recovery is automatic.",
                                name, shard.file(), shard.problem()));
    }

    private static Text hints(String holders, long hints, String target) {
        return new Text(
                "%s %s for %s. Delivery is automatic once that member accepts writes."
                        .formatted(holders, new Count(hints, "hint"), target),
                target,
                hints);
    }

    private static Stream<Text> diskFault(String name, Health health) {
        String cause =
                switch (health) {
                    case DISK_SLOW ->
                            "a slow disk: its syncs take far longer than those of its peers";
                    case DISK_HUNG -> "a hung disk: a sync does not return";
                    default -> "a failed disk: writes return errors";
                };
        return text("%s has %s. Check the disk, or replace the node.", name, cause);
    }

    private static Stream<Text> noClusterTime(String name, ClockStatus clock) {
        return text(
                "%s %s. Check that most members are reachable, and that their clocks agree.",
                name,
                clock.missing()
                        ? "has no cluster time, so it rejects expiry and change feeds"
                        : "cannot renew its cluster time");
    }

    private static Stream<Text> clockStep(long seconds) {
        return text(
                "Most clocks have stepped %s, so values may expire late. If the clocks are wrong,"
                        + " correct them within an hour, and restart no node. Otherwise wait for an"
                        + " hour, or restart the nodes one at a time.",
                seconds > 0 ? "forward" : "back");
    }

    private static Stream<Text> clockOffset(String name, long seconds) {
        return text(
                "The clock of %s is %s s %s the others. Check its time synchronisation.",
                name, Math.abs(seconds), seconds > 0 ? "ahead of" : "behind");
    }

    @SuppressWarnings("AnnotateFormatMethod") // The annotation is not a dependency.
    private static Stream<Text> text(String format, Object... arguments) {
        Long count = null;
        for (Object argument : arguments) {
            if (argument instanceof Count(long number, String _)) {
                count = number;
            }
        }
        return Stream.of(new Text(format.formatted(arguments), null, count));
    }

    private static String join(List<?> members) {
        return members.stream()
                .map(Object::toString)
                .sorted(BY_NAME)
                .collect(Collectors.joining(", "));
    }

    private static String padNumbers(String name) {
        return NUMBER.matcher(name)
                .replaceAll(number ->
                        "0".repeat(NodeId.MAX_LENGTH - number.group().length()) + number.group());
    }
}
